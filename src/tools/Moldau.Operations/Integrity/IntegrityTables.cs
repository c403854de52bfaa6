using Moldau.Insight;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Integrity;

/// <summary>Builds the tables about scrubbing and damage that the command line and the console show.</summary>
internal static class IntegrityTables
{
    /// <summary>Returns a row for each log directory.</summary>
    public static Listing Passes(ClusterIntegrity integrity)
    {
        var listing = new Listing(
            new("Broker", "node", true),
            new("Directory", "directory"),
            new("Scrub", "scrub"),
            new("Read", "bytesDone", true),
            new("Of", "bytesTotal", true),
            new("Last complete pass (UTC)", "ended")
        );
        foreach ((int broker, IntegrityReport report) in integrity.Reports.OrderBy(static each => each.Key))
        {
            foreach (DirectoryPass pass in report.Passes)
                listing.Add(broker, pass.Directory, StateOf(pass), pass.BytesDone, pass.BytesTotal, TimeOf(pass.EndedMs));
        }

        return listing;
    }

    /// <summary>Returns a row for each damaged range or file.</summary>
    public static Listing Damage(IEnumerable<BrokerDamage> damage)
    {
        var listing = new Listing(
            new("Broker", "node", true),
            new("State", "state"),
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("First offset", "firstOffset", true),
            new("Last offset", "lastOffset", true),
            new("File", "file"),
            new("Found (UTC)", "found"),
            new("Details", "reason")
        );
        foreach ((int broker, DamageEntry entry) in damage)
        {
            bool hasRecords = entry.To > entry.From;
            listing.Add(
                broker,
                entry.State,
                entry.Topic,
                entry.Topic is null ? null : entry.Partition,
                hasRecords ? entry.From : null,
                hasRecords ? entry.To - 1 : null,
                entry.Path,
                TimeOf(entry.FoundMs),
                DetailsOf(entry)
            );
        }

        return listing;
    }

    /// <summary>Returns what is wrong, and what has become of it.</summary>
    public static string DetailsOf(DamageEntry entry) =>
        entry switch
        {
            { Reason: "" } => entry.Problem,
            { State: DamageStates.Repaired, Topic: not null } => $"{entry.Problem}; repaired {entry.Reason}",
            _ => $"{entry.Problem}; {entry.Reason}",
        };

    private static string? TimeOf(long? ms) => ms is { } known ? Numbers.Time(known) : null;

    private static string StateOf(DirectoryPass pass) =>
        pass.IsOffline ? "offline"
        : pass.IsRunning ? "running"
        : pass.StartedMs is null ? "not started"
        : pass.EndedMs >= pass.StartedMs ? "complete"
        : "interrupted";
}
