using Moldau.Insight;
using Moldau.Metadata;
using Moldau.Storage;

namespace Moldau.Broker.Recovery.Reports;

/// <summary>Reads the damage of a node and the progress of its scrubber, for reports and metrics. Touches no disk. Thread-safe.</summary>
internal sealed class IntegrityReporter(LogStore store, DamageTable table, DamageHistory history, TimeProvider time)
{
    /// <summary>Maximum number of damaged ranges in a report. Each takes about 400 bytes.</summary>
    private const int ReportedRanges = 2000;

    public IntegrityReport Report()
    {
        // In this order, so that a pass that is reported as complete is reported with all that it has found.
        IReadOnlyList<DirectoryPass> passes = Passes();
        IReadOnlyList<DamageEntry> ranges = Ranges();
        return new IntegrityReport
        {
            Damage = [.. ranges.Take(ReportedRanges), .. history.Entries],
            OmittedRanges = Math.Max(0, ranges.Count - ReportedRanges),
            Passes = passes,
        };
    }

    /// <summary>Returns the ranges that are damaged now, the most urgent first.</summary>
    /// <remarks>The table learns of a range only when the loop of the repairs is free, so that the logs are asked too.</remarks>
    public IReadOnlyList<DamageEntry> Ranges()
    {
        long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        DamageStatus[] inLogs =
        [
            .. from log in store.LogsWhere(static log => log.Damage.Count > 0 && log.Partition.Topic != TopicNames.ClusterMetadata)
            from range in log.Damage
            select new DamageStatus(log.Partition, Path.Join(log.FolderPath, range.FileName), range, DamageState.Repairing, "", nowMs),
        ];
        return
        [
            .. table
                .Open.UnionBy(inLogs, static each => (each.Partition, each.Range.From, each.Range.To))
                .OrderByDescending(static each => each.State)
                .Select(DamageTexts.EntryOf),
        ];
    }

    /// <summary>Returns the current or last pass over each log directory.</summary>
    public IReadOnlyList<DirectoryPass> Passes() =>
        [.. store.Scrubber.Progress.Zip(store.AllDirectories, static (progress, directory) => new DirectoryPass(progress.Directory)
                {
                    Number = progress.Pass,
                    IsRunning = progress.IsRunning,
                    IsOffline = directory.IsOffline,
                    BytesDone = progress.BytesDone,
                    BytesTotal = progress.BytesTotal,
                    StartedMs = progress.Started?.ToUnixTimeMilliseconds(),
                    EndedMs = progress.Ended?.ToUnixTimeMilliseconds(),
                })];
}
