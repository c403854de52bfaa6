using Moldau.Broker.Insight;
using Moldau.Broker.Publishing;
using Moldau.Insight;
using Moldau.Metadata.Demoting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Gives up the leaderships of this broker without losing records that it has acknowledged with <c>acks=1</c>
/// (docs/design/replication.md#hand-over), and without waiting for a stalled volume. Thread-safe; only the heartbeats call
/// <see cref="Report"/> and <see cref="Answered"/>.
/// </summary>
internal sealed class LeaderHandOver(PartitionTable partitions, MetadataCache metadata, EventLog events, int nodeId, IScheduler scheduler)
{
    /// <summary>The interval at which a leader checks whether its followers have caught up.</summary>
    public static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    // For one heartbeat. A partition that has got its answer makes room for another.
    private const int LeadersMax = 10_000;

    private volatile bool hasAcknowledgedEarly;
    private bool isAsked,
        isReady;

    /// <summary>Gets whether the controller waits for the next heartbeat.</summary>
    public bool IsAwaited => isAsked && !isReady;

    public SuccessorTable Successors => metadata.Successors;

    /// <summary>Called for each write with <c>acks=1</c> to a replicated partition.</summary>
    public void AcknowledgedEarly()
    {
        // Read first, so that the socket threads share the cache line.
        if (!hasAcknowledgedEarly)
            hasAcknowledgedEarly = true;
    }

    /// <summary>Returns whether all leaderships may move. Until shortly after the last call, <c>acks=1</c> waits for the followers.</summary>
    public bool Prepare() => partitions.All.Aggregate(true, static (areReady, partition) => partition.Succession.Prepare() && areReady);

    /// <summary>Completes when all leaderships may move, or after a time.</summary>
    public async Task PrepareAsync(TimeSpan limit)
    {
        for (long began = scheduler.Time.GetTimestamp(); !Prepare() && scheduler.Time.GetElapsedTime(began) < limit; )
            await scheduler.Delay(Poll);
    }

    /// <summary>Adds the state of the hand-over to a heartbeat.</summary>
    /// <param name="heartbeat">The heartbeat.</param>
    /// <param name="isStalled">Whether a volume has stalled, so that this broker may not learn of successors from its metadata log.</param>
    public void Report(BrokerHeartbeatRequest heartbeat, bool isStalled)
    {
        isReady = (isAsked || (heartbeat.WantShutDown && hasAcknowledgedEarly)) && Prepare();
        heartbeat.Leaders = isStalled ? [.. FindLed().Take(LeadersMax)] : null;
        heartbeat.IsReadyToHandOver = hasAcknowledgedEarly ? isReady : null;
    }

    /// <summary>Handles the response to a heartbeat; null if there was none.</summary>
    public void Answered(BrokerHeartbeatResponse? response)
    {
        isAsked = response is { ShouldHandOver: true };
        Successors.RemoveWhere(IsApplied);
        foreach (KnownLeader successor in response?.Successors ?? [])
        {
            Successors.Add(successor);
            if (!partitions.TryGet(successor.TopicId, successor.Partition, out HostedPartition? replaced))
                continue;
            replaced.WakeAll();
            replaced.Succession.ReportUnreplicated(successor.Leader);
        }
    }

    /// <summary>Reports acknowledged records that the successor may lack.</summary>
    public void Unreplicated(TopicPartition partition, long from, long to) =>
        events.Add(
            EventCatalog
                .RecordsUnreplicated.Of(partition.Topic)
                .With(EventField.Partition, partition.Partition)
                .With(EventField.FirstOffset, from)
                .With(EventField.LastOffset, to - 1)
        );

    private IEnumerable<KnownLeader> FindLed() =>
        from partition in partitions.All
        let epoch = partition.Succession.LeadingEpoch
        where epoch >= 0 && partition.Replicas.HasOtherReplicas && partition.Succession.Successor is null
        select new KnownLeader(partition.TopicId, partition.Name.Partition, nodeId, epoch);

    private bool IsApplied(KnownLeader known) =>
        !(metadata.Image.Topics.Partition(known.TopicId, known.Partition)?.LeaderEpoch < known.Epoch)
        && (!partitions.TryGet(known.TopicId, known.Partition, out HostedPartition? hosted) || hosted.Succession.Successor is null);
}
