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
        Description = "The store with the backup, as for 'moldau start --store'.",
        HelpName = "URL",
        Required = true,
    };

    private static readonly Option<string> Data = new("--data")
    {
        Description = "A new or empty directory. With --cluster it gets a directory for each node: node1, node2 and so on.",
        HelpName = "DIR",
        Required = true,
    };

    private static readonly Option<string?> Cluster = new("--cluster")
    {
        Description = "The addresses of the new nodes, as for 'moldau start --cluster'. Default: a single node.",
        HelpName = "HOST:PORT,...",
    };

    private static readonly Option<bool> TakeOver = new("--take-over")
    {
        Description = "Make the new cluster the owner of the store, which the old one then cannot use. Otherwise it only reads from it.",
    };

    private static readonly Option<string> Download = new("--download")
    {
        Description = "How much old data of topics without a tier is copied to the disk, or 'all'. The rest is read from the store.",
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
            $"A node's properties file, for the credentials of the store and {BackupConfigKeys.Secret.Name}. That may also be in {SecretVariable}.",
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
            TakeOver,
            Download,
            Salvage,
            Config,
            Set,
            Json,
        };
        command.SetAction(static (parsed, _) => RunAsync(parsed));
        return command.WithExamples(
            "moldau restore --from s3://bucket/prod --data drill",
            "moldau restore --from /mnt/store --data new --take-over --cluster host1:9092,host2:9092,host3:9092"
        );
    }

    /// <summary>Returns the URL of a store as a node finds it from any working directory, and as an item of a list.</summary>
    /// <exception cref="UsageException">It is empty.</exception>
    public static string Portable(string url)
    {
        if (string.IsNullOrWhiteSpace(url))
            throw new UsageException("--from: the folder or URL of the store is empty");
        string whole = url.Contains("://", StringComparison.Ordinal) ? url.Trim() : Path.GetFullPath(url.Trim());
        return whole.Contains(',') ? new Uri(whole).AbsoluteUri.Replace(",", "%2C", StringComparison.Ordinal) : whole;
    }

    private static async Task<int> RunAsync(ParseResult parsed)
    {
        string url = Portable(parsed.GetValue(From)!);
        string? cluster = parsed.GetValue(Cluster);
        string[] directories = DirectoriesOf(parsed.GetValue(Data)!, cluster);
        ConfigValues values = ValuesOf(parsed, url);
        List<IObjectStore> stores = [];
        using var signals = new StopSignals();
        var progress = new ProgressLine("Restoring", Terminal.IsInteractive ? Console.Error : null, OfflineNode.Scheduler.Time);
        try
        {
            var options = new RestoreOptions(Open(url), url, [.. directories.Select(static each => new NewNode(OfflineNode.Files, each))])
            {
                Cluster = cluster,
                Secret = (values.Get(BackupConfigKeys.Secret) ?? Environment.GetEnvironmentVariable(SecretVariable))?.Trim()
                    is { Length: > 0 } secret
                    ? secret
                    : null,
                DownloadBytes = DownloadBytesOf(parsed.GetValue(Download)!),
                TakesOver = parsed.GetValue(TakeOver),
                Salvages = parsed.GetValue(Salvage),
                OpenOrigin = Open,
                Progress = (done, all) => progress.Show(done, all, $"{done} of {all} partitions"),
            };
            RestoreReport report = await ClusterRestore.RunAsync(options, OfflineNode.Scheduler, signals.Token);
            progress.End();
            RestoreOutput.Write(report, options, parsed.GetValue(Json));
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

    private static ConfigValues ValuesOf(ParseResult parsed, string url)
    {
        // The file need not name a store of its own.
        string[] sets = [.. KeyValueParser.ForNode(parsed.GetValue(Set)), $"{BackupConfigKeys.Enable.Name}=false"];
        ConfigValues values = new StartSettings(parsed.GetValue(Config), null, null, sets).Load().Options.Values;
        List<string> warnings = [];
        StoreOptions.CheckOther(url, values, warnings);
        warnings.ForEach(static warning => Terminal.Warning(warning));
        return values;
    }

    private static string[] DirectoriesOf(string data, string? cluster)
    {
        if (string.IsNullOrWhiteSpace(data) || Path.GetFullPath(data).Contains(','))
            throw new UsageException("--data: expected a directory, without a comma in its path");
        string root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(data));
        if (cluster is null)
            return [root];
        int count = ClusterAddresses.Parse(cluster).Length;
        NewDirectories.RequireEmpty([new NewNode(OfflineNode.Files, root)]);
        return [.. Enumerable.Range(1, count).Select(node => Path.Join(root, $"node{node}"))];
    }

    private static long DownloadBytesOf(string text) =>
        text == "all" ? long.MaxValue
        : ByteSize.TryParse(text, out long bytes) ? bytes
        : throw new UsageException($"--download {text}: expected a size such as 500M or 20G, or 'all'");
}
