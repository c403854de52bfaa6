using System.CommandLine;
using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Commands.Storage;
using Moldau.ObjectStores;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Restore;
using Moldau.Starting;
using Moldau.Tiering.Backups;

namespace Moldau.Commands.Stores;

/// <summary><c>moldau backup list</c>.</summary>
internal static class BackupListCommand
{
    public static Command Create()
    {
        var command = new Command("list", "List the times to which a backup can be restored.")
        {
            BackupStores.From,
            BackupCommand.Config,
            StoreArguments.Set,
            BackupStores.Json,
        };
        command.SetAction(static (parsed, _) => RunAsync(parsed));
        return command.WithExamples("moldau backup list --from s3://bucket/prod");
    }

    private static async Task<int> RunAsync(ParseResult parsed)
    {
        using var stores = new BackupStores(parsed, parsed.GetValue(BackupCommand.Config));
        using var signals = new StopSignals();
        IObjectStore store = stores.Open(stores.Url);
        var reader = new BackupReader(store);
        List<PointName> points = await reader.ListPointsAsync(signals.Token);
        BackupState state = await reader.ReadNewestAsync(static (_, failure) => Terminal.Warning(failure.Message), signals.Token);
        if (points.Count == 0 && state.Cover() is null)
            throw RestoreSource.NoBackup(store);
        var listing = new Listing(
            new("Time", "time"),
            new("Consistent", "consistent"),
            new("History", "history", true),
            new("Taken over", "takenOver"),
            new("Then an outage from", "outageFrom")
        );
        List<uint> histories = [.. points.Select(static point => point.History).Distinct()];
        List<long> outages = await reader.ListOutagesAsync(signals.Token);
        foreach (PointName point in points)
            listing.Add(
                $"{point}",
                point.IsConsistent,
                histories.IndexOf(point.History) + 1,
                point.TakenOverMs > 0 ? PointName.Format(point.TakenOverMs) : null,
                outages.Find(each => PointRules.Find(points, each, allowsInconsistent: true) == point) is > 0 and var ms
                    ? PointName.Format(ms)
                    : null
            );
        listing.Write(parsed.GetValue(BackupStores.Json));
        if (points.Count == 0)
            Terminal.Warning(PointRules.ExplainLack(points, 0));
        string reach = points.Count > 0 ? "Each point stands for the time up to the next, or to an outage. " : "";
        if (state.Cover() is not null && !parsed.GetValue(BackupStores.Json))
            Console.Error.WriteLine(reach + await DescribeAsync(reader, state, signals.Token));
        return ExitCode.Success;
    }

    private static async Task<string> DescribeAsync(BackupReader reader, BackupState newest, CancellationToken cancellation) =>
        await new BackupTimes(reader, OfflineNode.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds()).FindDoubtAsync(newest, cancellation)
        ?? BackupCommand.Describe(newest.Cover()!);
}
