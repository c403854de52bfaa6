using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Broker.Backups.Restoring;
using Moldau.Commands.Storage;
using Moldau.Metadata.Configuration;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Restore;
using Moldau.Starting;

namespace Moldau.Commands.Stores;

/// <summary><c>moldau restore</c>.</summary>
internal static class RestoreCommand
{
    private const string SecretVariable = "MOLDAU_BACKUP_SECRET";

    private static readonly Option<string> Data = new("--data")
    {
        Description =
            "A new or empty directory, or that of an interrupted restore. "
            + "With --cluster or --node-config it gets a directory for each node: node1, node2 and so on.",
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
            $"A node's properties file, for the credentials of the object store and {BackupConfigKeys.Secret.Name}. "
            + $"That may also be in {SecretVariable}. Default: the first --node-config.",
        HelpName = "FILE",
    };

    private static readonly Option<bool> KeepRetention = new("--keep-retention")
    {
        Description = "Leave retention.ms of each topic as it was, even if it deletes restored records at once.",
    };

    public static Command Create()
    {
        var command = new Command("restore", "Restore a cluster from its backup in object storage (disaster recovery).")
        {
            BackupStores.From,
            Data,
            RestoreTime.At,
            RestoreTime.Inconsistent,
            Cluster,
            Node,
            TakeOver,
            Force,
            Unsecured,
            Download,
            Salvage,
            Confirmation.Consent,
            DryRun.Option,
            KeepRetention,
            Config,
            StoreArguments.Set,
            BackupStores.Json,
        };
        command.SetAction(static (parsed, _) => RunAsync(parsed));
        return command.WithExamples(
            "moldau restore --from s3://bucket/prod --data drill",
            "moldau restore --from s3://bucket/prod --data before --at 2026-01-31T09:55Z",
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
        if (parsed.GetValue(Force) && !parsed.GetValue(TakeOver))
            throw new UsageException("--force needs --take-over");
        TimeProvider clock = OfflineNode.Scheduler.Time;
        AskedTime? time = RestoreTime.Of(parsed, clock, parsed.GetValue(TakeOver));
        var nodes = RestoreNodes.Of(parsed.GetValue(Data)!, parsed.GetValue(Cluster), parsed.GetValue(Node)!);
        using var stores = new BackupStores(parsed, parsed.GetValue(Config) ?? parsed.GetValue(Node)!.FirstOrDefault());
        using var signals = new StopSignals();
        var progress = new RestoreProgressDisplay(Console.Error, Terminal.IsInteractive, clock);
        try
        {
            RestoreOptions options = OptionsOf(parsed, nodes, stores) with
            {
                AtMs = time?.Ms,
                Progress = progress.Show,
                Retrying = progress.Retrying,
            };
            ClusterRestore restore = await ClusterRestore.PlanAsync(options, OfflineNode.Scheduler, signals.Token);
            progress.End();
            List<string> tables = options.TakesOver ? await TableTakeOver.PlanAsync(restore, stores.Values, clock, signals.Token) : [];
            RestorePlan plan = restore.Plan with { Notes = [.. restore.Plan.Notes, .. tables] };
            var shown = new RestorePlanOutput(plan, $"in {options.Store.Address}", time is null ? "the latest state" : "the cluster", time)
            {
                Salvages = options.Salvages,
            };
            (bool json, string? accepted) = (parsed.GetValue(BackupStores.Json), parsed.GetValue(Confirmation.Consent));
            if (!json)
                shown.Write(clock);
            if (plan.FindObjection(accepted) is var objection && (objection is not null || parsed.GetValue(DryRun.Option)))
                return Stop(shown, objection, json);
            RestoreReport report = await restore.RunAsync(accepted, signals.Token);
            progress.End();
            RestoreOutput.Write(report, plan, options, nodes, json ? shown.ToJson() : null);
            return ExitCode.Success;
        }
        finally
        {
            progress.End();
        }
    }

    private static int Stop(RestorePlanOutput plan, string? objection, bool json)
    {
        if (json)
            JsonText.Write(new JsonObject { ["plan"] = plan.ToJson(), ["error"] = objection });
        if (objection is null)
            return ExitCode.Success;
        Terminal.Error(objection);
        return ExitCode.Failure;
    }

    private static RestoreOptions OptionsOf(ParseResult parsed, RestoreNodes nodes, BackupStores stores) =>
        new(stores.Open(stores.Url), stores.Url, nodes.Nodes)
        {
            AllowsInconsistent = parsed.GetValue(RestoreTime.Inconsistent),
            KeepsRetention = parsed.GetValue(KeepRetention),
            Cluster = parsed.GetValue(Cluster),
            Secret = (stores.Values.Get(BackupConfigKeys.Secret) ?? Environment.GetEnvironmentVariable(SecretVariable))?.Trim()
                is { Length: > 0 } secret
                ? secret
                : null,
            DownloadBytes = DownloadBytesOf(parsed.GetValue(Download)!),
            TakesOver = parsed.GetValue(TakeOver),
            IsForced = parsed.GetValue(Force),
            IsUnsecured = parsed.GetValue(Unsecured),
            Salvages = parsed.GetValue(Salvage),
            OpenOrigin = stores.Open,
            SupplementOf = SchemaIdSupplement.For,
        };

    private static long DownloadBytesOf(string text) =>
        text == "all" ? long.MaxValue
        : ByteSize.TryParse(text, out long bytes) ? bytes
        : throw new UsageException($"--download {text}: expected a size such as 500M or 20G, or 'all'");
}
