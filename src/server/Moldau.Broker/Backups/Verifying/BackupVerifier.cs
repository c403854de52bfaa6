using Moldau.Broker.Configuration;
using Moldau.Broker.Partitions;
using Moldau.Broker.Tiering;
using Moldau.Insight;
using Moldau.Runtime;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Verifying;

/// <summary>
/// Verifies the newest backup of the partitions that this broker leads: all objects by listings, and as many records as its rate allows.
/// The next round replaces what is lost, and tiered storage repairs its own segments.
/// </summary>
internal sealed class BackupVerifier(BackupServices services, RoundWriter writer)
    : BackgroundLoop(services.Scheduler, "backup verification")
{
    private const long RereadMs = 7 * 86_400_000L;

    // Further faults are found when these have been repaired.
    private const int FaultsMax = 10_000;

    private HashSet<string> intact = [];
    private Func<string> describe = null!;
    private bool hasUnread;
    private long forgottenMs = services.NowMs,
        verifiedMs = long.MinValue;

    /// <summary>Gets a function that has tiered storage repair a segment.</summary>
    public required Action<HostedPartition, RemoteSegment, TierException> RepairTiered { get; init; }

    /// <summary>Gets the time since the last verification; null before the first. Thread-safe.</summary>
    public long? VerifiedAgoMs => Volatile.Read(ref verifiedMs) is > long.MinValue and var timeMs ? services.MonotonicMs - timeMs : null;

    private int SoonMs => Math.Min(services.Options.VerifyIntervalMs, services.Options.AgeMs);

    /// <summary>Begins to verify the backup in each interval.</summary>
    /// <param name="describe">Returns the age and the window of the backup, as a phrase.</param>
    public void Start(Func<string> describe)
    {
        this.describe = describe;
        Schedule(NextTurn.WithinMs(SoonMs));
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        (long beganMs, bool hadFaults) = (Scheduler.Time.MonotonicMs, services.Lost.Faults.Count > 0);
        bool isDone = await services.TryAsync("Verifying the backup", () => VerifyAsync(stopped), stopped);
        // New damage is looked at again when rounds have had the time to repair it. So is a backup whose first round was not over.
        return NextTurn.WithinMs(
            isDone && VerifiedAgoMs is not null && (hadFaults || services.Lost.Faults.Count == 0)
                ? Math.Max(SoonMs, services.Options.VerifyIntervalMs - (Scheduler.Time.MonotonicMs - beganMs))
                : SoonMs
        );
    }

    private async Task VerifyAsync(CancellationToken cancellation)
    {
        if (writer.State is not { Metadata: not null } state)
            return;
        await StateRepair.RunAsync(services, state, cancellation);
        (HostedPartition Hosted, SavedLog Log)[] led =
        [
            .. from partition in writer.Led
            let log = state.Find(partition.TopicId, partition.Name.Partition)?.Log
            where log is not null
            orderby log.Key
            select (partition, log),
        ];
        LogAudit audit = NewAudit(
            await StoreInventory.OfAsync(services.Store, led.Select(static each => each.Log), cancellation),
            cancellation
        );
        List<BackupFault> faults = [];
        foreach ((HostedPartition hosted, SavedLog log) in led)
        {
            BackupFault[] found =
            [
                .. (await audit.RunAsync(log, cancellation)).Where(each => IsInUse(hosted, each)).Take(FaultsMax - faults.Count),
            ];
            faults.AddRange(found);
            Report(hosted, found);
        }

        (intact, services.Lost) = (audit.Intact, new LostObjects(faults));
        Volatile.Write(ref verifiedMs, services.MonotonicMs);
        if (faults.Count > 0)
            return;
        services.Events.Add(
            EventCatalog
                .BackupVerified.Of($"{services.NodeId}")
                .With(EventField.Partitions, led.Length)
                .With(EventField.Bytes, audit.ReadBytes)
                .With(EventField.Change, describe())
        );
    }

    // Reading ends with the interval, and before the objects of these descriptions can have become garbage and have been deleted.
    private LogAudit NewAudit(StoreInventory inventory, CancellationToken cancellation)
    {
        // Not before everything has been read, or the end of a large backup never would be.
        if (!hasUnread && services.NowMs - forgottenMs > RereadMs)
            (intact, forgottenMs) = ([], services.NowMs);
        hasUnread = false;
        BackupOptions options = services.Options;
        TimeProvider time = services.Scheduler.Time;
        long dueMs = time.MonotonicMs,
            untilMs = dueMs + Math.Min(options.VerifyIntervalMs, options.RoundMsMax);
        return new LogAudit(services.Reader, services.Objects, inventory, services.Scheduler)
        {
            Known = intact,
            MayRead = async bytes =>
            {
                if (options.VerifyBytesPerSecond == 0 || Math.Max(dueMs, time.MonotonicMs) >= untilMs)
                {
                    hasUnread = true;
                    return false;
                }

                if (dueMs - time.MonotonicMs is > 0 and var leftMs)
                    await services.Scheduler.Delay(TimeSpan.FromMilliseconds(leftMs), cancellation);
                dueMs = time.MonotonicMs + 1000L * bytes / options.VerifyBytesPerSecond;
                return true;
            },
        };
    }

    // Without restore points, the tier deletes its segments before a round tells of it.
    private bool IsInUse(HostedPartition hosted, BackupFault fault) =>
        fault.Segment is not { IsTiered: true } tiered
        || services.TierOf(hosted)?.Remote.Find(tiered.Segment.Id)?.State == RemoteSegmentState.CopyFinished;

    private void Report(HostedPartition hosted, BackupFault[] faults)
    {
        foreach (BackupFault fault in faults)
        {
            if (fault is { Segment: { IsTiered: true } tiered, Cause: { } cause })
                RepairTiered(hosted, tiered.Segment, cause);
        }

        if (faults is [var first, ..])
            services.FoundDamage(
                first.Reason,
                first is { Segment.IsTiered: true, Cause: null }
                    ? $"until then, the offsets {first.From} to {first.To - 1} of {first.Partition} cannot be read from there"
                    : $"the leader of {first.Partition} saves the offsets {first.From} to {first.To - 1} again, if it has them"
            );
    }
}
