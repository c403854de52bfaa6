using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Publishing;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Controllers;

/// <summary>
/// Confirms that this broker has not been replaced as a leader, for answers and deletions that would be wrong otherwise. It asks the KRaft
/// quorum what is committed, and waits until that is published here (docs/design/replication.md#confirmation). Failing that, the ISR of a
/// partition can confirm its leader (docs/design/replication.md#no-controller). Concurrent checks share a round trip. Thread-safe.
/// </summary>
/// <param name="readIndex">Returns the offset below which the metadata are needed; null if the quorum has not answered.</param>
/// <param name="metadata">The published metadata.</param>
/// <param name="session">The session of this broker.</param>
/// <param name="nodeId">This node's <c>node.id</c>.</param>
/// <param name="scheduler">Measures the time.</param>
internal sealed class LeadershipCheck(
    Func<Task<long?>> readIndex,
    MetadataCache metadata,
    BrokerSession session,
    int nodeId,
    IScheduler scheduler
) : BackgroundLoop(scheduler, "leadership check")
{
    /// <summary>How long a check waits by default. Enough for the election of a controller.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>The time is counted in steps, so that a pause of the process or a leap of a test's clock does not use it up.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);

    /// <summary>The time for which only the quorum is asked. Unlike the ISR, it also knows of unclean elections.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();
    private readonly WarningLimiter warnings = new(scheduler.Time, Limits.RepeatedWarning);
    private TaskCompletionSource<bool>? nextInquiry;
    private volatile bool isAwaitingMetadata;

    // An inquiry that has used up a head start. Until it ends no other check waits for one, or a series of checks would add them up.
    private volatile Task overdue = Task.CompletedTask;

    /// <summary>Gets what asks the ISR of a partition. It returns null for a confirmation, or why there is none.</summary>
    public required Func<TopicPartition, LeaderEpoch, Task<string?>> AskIsr { get; init; }

    /// <summary>Gets what tells whether this node is the whole cluster, so that nobody can replace it.</summary>
    public Func<bool> IsAlone { get; init; } = static () => false;

    /// <summary>Gets the logger for checks that fail.</summary>
    public ILogger Logger { get; init; } = NullLogger.Instance;

    /// <summary>Returns whether this node has published all metadata that were committed before the call; false if that is unknown.</summary>
    /// <param name="cancellation">Ends the wait.</param>
    /// <param name="patience">How long to wait; null for the default.</param>
    public async Task<bool> CatchUpAsync(CancellationToken cancellation, TimeSpan? patience = null) =>
        await AskQuorumAsync(waited => waited >= (patience ?? Patience), cancellation) || Unconfirmed(ofIsr: null, cancellation);

    /// <summary>Returns whether no leader of a later epoch served a partition before the call; false if that is unknown.</summary>
    public async Task<bool> IsLatestAsync(TopicPartition partition, LeaderEpoch epoch, CancellationToken cancellation)
    {
        Task<string?>? isr = null;
        TimeSpan left = Patience;
        if (await AskQuorumAsync(IsOver, cancellation))
            return IsCurrent(partition, epoch);
        if (cancellation.IsCancellationRequested)
            return false;
        isr ??= AskIsr(partition, epoch);
        string? doubt = await isr.EndsWithinAsync(left, Scheduler) ? await isr : "the ISR has not answered in time";
        return doubt is null || Unconfirmed(doubt, cancellation);

        // After the head start both are asked, and the first confirmation counts.
        bool IsOver(TimeSpan waited)
        {
            left = Patience - waited;
            if (waited >= HeadStart || !overdue.IsCompleted)
                isr ??= AskIsr(partition, epoch);
            return left <= TimeSpan.Zero || isr is { IsCompletedSuccessfully: true, Result: null };
        }
    }

    /// <summary>Returns whether the published metadata have a leader epoch of a partition as its current one.</summary>
    public bool IsCurrent(TopicPartition partition, LeaderEpoch epoch) =>
        metadata.Image.Topics.Find(partition.Topic)?.Partition(partition.Partition)?.LeaderEpoch == epoch.Value;

    /// <summary>Returns whether this broker led a partition at the time of the call; false if that is unknown.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="known">The leader and its epoch, as the replica on this node has them.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<bool> LeadsAsync(
        TopicPartition partition,
        (BrokerId Leader, LeaderEpoch Epoch) known,
        CancellationToken cancellation
    ) => known.Leader == nodeId && await IsLatestAsync(partition, known.Epoch, cancellation);

    private async Task<bool> AskQuorumAsync(Func<TimeSpan, bool> isOverAfter, CancellationToken cancellation)
    {
        if (IsAlone())
            return true;
        Task<bool>? inquiry = null;
        // Controllers of Apache Kafka and of earlier releases answer without asking the voters. They fence no broker that has a session.
        for (
            TimeSpan waited = default;
            !session.MayHaveEnded && !cancellation.IsCancellationRequested && !isOverAfter(waited);
            waited += Step
        )
        {
            inquiry ??= JoinNextInquiry();
            if (!await inquiry.EndsWithinAsync(Step, Scheduler))
            {
                if (waited + Step >= HeadStart)
                    overdue = inquiry;
                continue;
            }

            if (await inquiry)
                return !session.MayHaveEnded;
            inquiry = null;
            await Scheduler.PauseAsync(Step, cancellation);
        }

        return false;
    }

    // Logs the cause, and returns false.
    private bool Unconfirmed(string? ofIsr, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested || !warnings.ShouldLog(out int times))
            return false;
        string ofQuorum =
            session.MayHaveEnded ? "the controller has accepted no heartbeat within half of broker.session.timeout.ms"
            : isAwaitingMetadata ? "it has not applied the latest metadata in time"
            : "no leader of the KRaft quorum has answered in time";
        Logger.LeadershipUnconfirmed(times, ofIsr is null ? ofQuorum : $"{ofQuorum}, and {ofIsr}");
        return false;
    }

    // Not the inquiry in progress, whose answer may be from before the call.
    private Task<bool> JoinNextInquiry()
    {
        Task<bool> joined;
        lock (gate)
            joined = (nextInquiry ??= new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        Wake();
        return joined;
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        TaskCompletionSource<bool>? inquiry;
        lock (gate)
            (inquiry, nextInquiry) = (nextInquiry, null);
        if (inquiry is null)
            return NextTurn.WhenWoken;
        long? index = await readIndex();
        isAwaitingMetadata = true;
        if (index is { } end)
            await metadata.WaitForAsync(end - 1);
        isAwaitingMetadata = false;
        inquiry.SetResult(index is not null);
        return NextTurn.WhenWoken;
    }
}
