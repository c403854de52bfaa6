using System.Collections.Concurrent;
using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Backups.Verifying;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Objects;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Restore;

/// <summary>Represents something that restores would miss.</summary>
/// <param name="Reason">Names the object and what is wrong with it.</param>
/// <param name="Partition">The partition; null for a round, metadata or a restore point.</param>
/// <param name="From">The first offset that it costs.</param>
/// <param name="To">The offset after the last one.</param>
/// <param name="Points">The restore points that it affects, oldest first.</param>
/// <param name="IsInNewest">Whether it affects the newest state.</param>
internal sealed record AuditProblem(
    string Reason,
    RemotePartition? Partition,
    long From,
    long To,
    IReadOnlyList<PointName> Points,
    bool IsInNewest
);

/// <summary>Tells what a verification has found.</summary>
/// <param name="Points">The restore points that were checked.</param>
/// <param name="ReadBytes">The size of the records that were read.</param>
/// <param name="Problems">What restores would miss.</param>
/// <param name="Newest">Up to when the newest state has everything; null if it is lost.</param>
internal sealed record AuditReport(IReadOnlyList<PointName> Points, long ReadBytes, IReadOnlyList<AuditProblem> Problems, Coverage? Newest)
{
    /// <summary>Gets why the times of the newest state say nothing; null if they are plausible.</summary>
    public string? TimeDoubt { get; init; }
}

/// <summary>Verifies the newest state and all restore points of a backup, without a cluster. It changes nothing.</summary>
/// <param name="store">The store.</param>
/// <param name="openOrigin">Opens a store from which the saved cluster had been restored.</param>
/// <param name="scheduler">The scheduler.</param>
internal sealed class BackupAudit(IObjectStore store, Func<string, IObjectStore> openOrigin, IScheduler scheduler)
{
    // Each has a window of a segment in memory.
    private const int PartitionsAtOnce = 16;

    private readonly BackupReader reader = new(store);
    private HashSet<string> intact = [];
    private long readBytes;

    /// <summary>Gets whether records are read. Otherwise only the existence and the size of their objects are checked.</summary>
    public bool ReadsRecords { get; init; } = true;

    /// <summary>Gets what is told the progress. Called by many threads.</summary>
    public Action<RestoreProgress>? Progress { get; init; }

    /// <summary>Verifies the backup.</summary>
    /// <exception cref="BackupException">The store has no backup, or has failed.</exception>
    /// <exception cref="ObjectStoreException">The store has failed.</exception>
    public async Task<AuditReport> RunAsync(CancellationToken cancellation)
    {
        try
        {
            // A running cluster deletes what it no longer needs meanwhile. The second pass reads only what the first has not found intact.
            AuditReport report = await PassAsync(cancellation);
            return report.Problems.Count == 0 ? report : await PassAsync(cancellation);
        }
        catch (TierException failure)
        {
            throw new BackupException(failure.Message, failure);
        }
    }

    private static List<AuditProblem> Join(IEnumerable<Observation> findings) =>
        [
            .. from each in findings
            group each by (each.Reason, each.Fault?.Partition) into same
            orderby same.Key.Partition?.ToString(), same.Min(static each => each.Fault?.From), same.Key.Reason
            select new AuditProblem(
                same.Key.Reason,
                same.Key.Partition,
                same.Min(static each => each.Fault?.From ?? 0),
                same.Max(static each => each.Fault?.To ?? 0),
                [.. same.Select(static each => each.Point).OfType<PointName>().Distinct().OrderBy(static point => point.TimeMs)],
                same.Any(static each => each.Point is null)
            ),
        ];

    private async Task<AuditReport> PassAsync(CancellationToken cancellation)
    {
        ConcurrentQueue<Observation> findings = new();
        List<PointName> points = await reader.ListPointsAsync(cancellation);
        BackupState state = await reader.ReadNewestAsync((_, failure) => findings.Enqueue(new(null, failure.Message)), cancellation);
        if (state.Cover() is null && points.Count == 0 && findings.IsEmpty)
            throw RestoreSource.NoBackup(store);
        if (state.Cover() is null)
            findings.Enqueue(new Observation(null, $"the rounds or the metadata below {OwnObjects.BackupState} are missing"));
        LogAudit audit = await NewAuditAsync(state, cancellation);
        var counter = new StepCounter(RestoreStep.Verifying, points.Count + 1, Progress);
        await CheckAsync(null, state.Metadata?.Topics.SelectMany(state.LogsOf) ?? []);
        foreach (PointName name in Enumerable.Reverse(points))
        {
            RestorePoint? point = await TryReadAsync(name, findings, cancellation);
            if (name == points[^1] && point is not null && RestoreSource.HasLostRounds(state, point))
                findings.Enqueue(new Observation(null, $"a round below {OwnObjects.BackupState} is missing"));
            await CheckAsync(name, point?.Logs ?? []);
        }

        intact = audit.Intact;
        var times = new BackupTimes(reader, scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds());
        string? doubt = await times.FindDoubtAsync(state, cancellation);
        return new AuditReport(points, readBytes += audit.ReadBytes, Join(findings), state.Cover()) { TimeDoubt = doubt };

        async Task CheckAsync(PointName? name, IEnumerable<SavedLog> logs)
        {
            await BackupReader.ForEachAsync(
                logs,
                async log => (await audit.RunAsync(log, cancellation)).ForEach(fault => findings.Enqueue(new(name, fault.Reason, fault))),
                cancellation,
                PartitionsAtOnce
            );
            counter.Add(1);
        }
    }

    private async Task<LogAudit> NewAuditAsync(BackupState state, CancellationToken cancellation)
    {
        var inventory = new StoreInventory();
        await inventory.AddAsync(store, "", cancellation);
        IObjectStore[] origins = [.. state.Metadata?.Origins.Select(openOrigin) ?? []];
        var objects = new SegmentObjects(new ReadThroughStore(store, origins), new SegmentObjectOptions(), scheduler);
        return new LogAudit(reader, objects, inventory, scheduler) { MayRead = _ => Task.FromResult(ReadsRecords), Known = intact };
    }

    // A point that has left the window since the listing is no problem.
    private async Task<RestorePoint?> TryReadAsync(PointName name, ConcurrentQueue<Observation> findings, CancellationToken cancellation)
    {
        try
        {
            return await reader.ReadWholePointAsync(name, cancellation);
        }
        catch (BackupException failure)
        {
            if ((await reader.ListPointsAsync(cancellation)).Exists(each => each.TimeMs == name.TimeMs))
                findings.Enqueue(new Observation(name, failure.Message));
            return null;
        }
    }

    private sealed record Observation(PointName? Point, string Reason, BackupFault? Fault = null);
}
