using System.CommandLine;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Configuration;
using Moldau.Commands.Storage;
using Moldau.Metadata.Configuration;
using Moldau.ObjectStores;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Starting;

namespace Moldau.Commands.Stores;

/// <summary><c>moldau restore</c>.</summary>
internal static class RestoreCommand
{
    private const string SecretVariable = "MOLDAU_BACKUP_SECRET";

    private static readonly Option<string> From = new("--from")
    {
        Description = "The object store with the backup, as for 'moldau start --store'.",
        HelpName = "URL",
        Required = true,
    };

    private static readonly Option<string> Data = new("--data")
    {
        Description =
            "A new or empty directory, or that of an interrupted restore. With --cluster or --node-config it gets a directory for each node: node1, node2 and so on.",
        HelpName = "DIR",
        Required = true,
    };

    private static readonly Option<string?> Cluster = new("--cluster")
    {
        Description = "The addresses of the new nodes, as for 'moldau start --cluster'. Default: a single node.",
        HelpName = "HOST:PORT,...",
    };

    private static readonly Option<string[]> Node = new("--node-config")
    {
        Description =
            "The properties file of a new node, for its id, roles and place in the quorum. Repeat it for each node, instead of --cluster.",
        HelpName = "FILE",
        DefaultValueFactory = static _ => [],
    };

    private static readonly Option<bool> TakeOver = new("--take-over")
    {
        Description =
            "Make the new cluster the owner of the object store, which the old one then cannot use. Otherwise it only reads from it.",
    };

    private static readonly Option<bool> Force = new("--force")
    {
        Description = "With --take-over: do not check whether the old cluster still writes to the object store.",
    };

    private static readonly Option<bool> Unsecured = new("--unsecured")
    {
        Description = "Let the new nodes start without the TLS, SASL and authorizer of the old ones.",
    };

    private static readonly Option<string> Download = new("--download")
    {
        Description =
            "How much old data of topics without tiered storage is copied to the disk, or 'all'. The rest is read from the object store.",
        HelpName = "SIZE",
        DefaultValueFactory = static _ => "1G",
    };

    private static readonly Option<bool> Salvage = new("--salvage")
    {
        Description = "Restore what can be read of partitions with damaged or missing objects, instead of failing.",
    };

    private static readonly Option<string?> Config = new("--config", "-c")
    {
        Description =
            $"A node's properties file, for the credentials of the object store and {BackupConfigKeys.Secret.Name}. That may also be in {SecretVariable}. Default: the first --node-config.",
        HelpName = "FILE",
    };

    private static readonly Option<string[]> Set = new("--set")
    {
        Description = "Set a configuration key; overrides the file. Repeatable.",
        HelpName = "KEY=VALUE",
        DefaultValueFactory = static _ => [],
    };

    private static readonly Option<bool> Json = new("--json") { Description = "Write JSON." };

    public static Command Create()
    {
        var command = new Command("restore", "Restore a cluster from its backup in object storage (disaster recovery).")
        {
            From,
            Data,
            Cluster,
            Node,
            TakeOver,
            Force,
            Unsecured,
            Download,
            Salvage,
            Config,
            Set,
            Json,
        };
        command.SetAction(static (parsed, _) => RunAsync(parsed));
        return command.WithExamples(
            "moldau restore --from s3://bucket/prod --data drill",
            "moldau restore --from /mnt/store --data new --take-over --cluster host1:9092,host2:9092,host3:9092",
            "moldau restore --from /mnt/store --data new --take-over --node-config broker.properties --node-config controller.properties"
        );
    }

    /// <summary>Returns the URL of a store as a node finds it from any working directory, and as an item of a list.</summary>
    /// <exception cref="UsageException">It is empty.</exception>
    public static string Portable(string url)
    {
        if (string.IsNullOrWhiteSpace(url))
            throw new UsageException("--from: the folder or URL of the object store is empty");
        string whole = url.Contains("://", StringComparison.Ordinal) ? url.Trim() : Path.GetFullPath(url.Trim());
        return whole.Contains(',') ? new Uri(whole).AbsoluteUri.Replace(",", "%2C", StringComparison.Ordinal) : whole;
    }

    private static async Task<int> RunAsync(ParseResult parsed)
    {
        string url = Portable(parsed.GetValue(From)!);
        if (parsed.GetValue(Force) && !parsed.GetValue(TakeOver))
            throw new UsageException("--force needs --take-over");
        var nodes = RestoreNodes.Of(parsed.GetValue(Data)!, parsed.GetValue(Cluster), parsed.GetValue(Node)!);
        ConfigValues values = ValuesOf(parsed, url);
        List<IObjectStore> stores = [];
        using var signals = new StopSignals();
        var progress = new RestoreProgressDisplay(Console.Error, Terminal.IsInteractive, OfflineNode.Scheduler.Time);
        try
        {
            RestoreOptions options = OptionsOf(parsed, url, nodes, values, Open) with
            {
                Progress = progress.Show,
                Retrying = progress.Retrying,
            };
            RestoreReport report = await ClusterRestore.RunAsync(options, OfflineNode.Scheduler, signals.Token);
            progress.End();
            RestoreOutput.Write(report, options, nodes, parsed.GetValue(Json));
            return ExitCode.Success;
        }
        finally
        {
            progress.End();
            stores.ForEach(static store => store.Dispose());
        }

        IObjectStore Open(string each)
        {
            stores.Add(StoreOptions.OpenOther(each, values, OfflineNode.Scheduler, ProgramStores.Providers));
            return stores[^1];
        }
    }

    private static RestoreOptions OptionsOf(
        ParseResult parsed,
        string url,
        RestoreNodes nodes,
        ConfigValues values,
        Func<string, IObjectStore> open
    ) =>
        new(open(url), url, nodes.Nodes)
        {
            Cluster = parsed.GetValue(Cluster),
            Secret = (values.Get(BackupConfigKeys.Secret) ?? Environment.GetEnvironmentVariable(SecretVariable))?.Trim()
                is { Length: > 0 } secret
                ? secret
                : null,
            DownloadBytes = DownloadBytesOf(parsed.GetValue(Download)!),
            TakesOver = parsed.GetValue(TakeOver),
            IsForced = parsed.GetValue(Force),
            IsUnsecured = parsed.GetValue(Unsecured),
            Salvages = parsed.GetValue(Salvage),
            OpenOrigin = open,
            SupplementOf = SchemaIdSupplement.For,
        };

    private static ConfigValues ValuesOf(ParseResult parsed, string url)
    {
        // The file need not name a store of its own.
        string[] sets = [.. KeyValueParser.ForNode(parsed.GetValue(Set)), $"{BackupConfigKeys.Enable.Name}=false"];
        ConfigValues values = new StartSettings(parsed.GetValue(Config) ?? parsed.GetValue(Node)!.FirstOrDefault(), null, null, sets)
            .Load()
            .Options.Values;
        List<string> warnings = [];
        StoreOptions.CheckOther(url, values, warnings);
        warnings.ForEach(static warning => Terminal.Warning(warning));
        return values;
    }

    private static long DownloadBytesOf(string text) =>
        text == "all" ? long.MaxValue
        : ByteSize.TryParse(text, out long bytes) ? bytes
        : throw new UsageException($"--download {text}: expected a size such as 500M or 20G, or 'all'");
}
