using Microsoft.Extensions.Logging;
using Moldau.Broker.Controllers;
using Moldau.Broker.Insight;
using Moldau.Broker.Peers;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Replication;
using Moldau.Runtime;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Requests changes of ISRs from the controller (AlterPartition, KIP-497). New changes wait for the request in progress and are then sent
/// together; failed requests are repeated. Thread-safe.
/// </summary>
internal sealed class IsrChangeSender(
    IControllerChannel controller,
    int nodeId,
    Func<long> brokerEpoch,
    IScheduler scheduler,
    ILogger logger
) : BackgroundLoop(scheduler, "isr-changes")
{
    /// <summary>Maximum number of partitions in an AlterPartition request.</summary>
    private const int IsrChangesPerRequest = 10_000;

    /// <summary>The time within which a follower's departures from ISRs are one event. One check takes several requests.</summary>
    private static readonly TimeSpan SameDeparture = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();

    // Used by the loop only.
    private readonly Dictionary<BrokerId, long> departures = [];
    private readonly SortedDictionary<(Uuid TopicId, int Partition), (HostedPartition Partition, IsrChange Change)> pending = [];
    private long shrinks,
        expands,
        failures;

    /// <summary>Gets the events, which name the followers that leave; null: none.</summary>
    public EventLog? Events { get; init; }

    /// <summary>Gets how many replicas have left an ISR of this node.</summary>
    public long Shrinks => Volatile.Read(ref shrinks);

    /// <summary>Gets how many replicas have returned to an ISR of this node.</summary>
    public long Expands => Volatile.Read(ref expands);

    /// <summary>Gets how many changes the controller has refused.</summary>
    public long Failures => Volatile.Read(ref failures);

    /// <summary>Requests a change. Replaces an unanswered one of the same partition, which an earlier leader epoch has left.</summary>
    public void Request(HostedPartition partition, IsrChange change)
    {
        (Uuid, int) key = (partition.TopicId, partition.Name.Partition);
        lock (gate)
        {
            // Callers have left the lock of the partition, so that an outdated change can come after the current one.
            if (
                pending.TryGetValue(key, out (HostedPartition, IsrChange Change) latest)
                && latest.Change.PartitionEpoch > change.PartitionEpoch
            )
                return;
            pending[key] = (partition, change);
        }

        Wake();
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        (HostedPartition Partition, IsrChange Change)[] batch;
        lock (gate)
            batch = [.. pending.Values.Take(IsrChangesPerRequest)];
        if (batch.Length == 0)
            return NextTurn.WhenWoken;
        return await SendAsync(batch) ? NextTurn.Now : NextTurn.Retry;
    }

    // Returns false if changes must be requested again after a pause.
    private async Task<bool> SendAsync((HostedPartition Partition, IsrChange Change)[] batch)
    {
        AlterPartitionResponse? response = await controller.SendOwnAsync(NewRequest(batch));
        if (IsStopped)
            return true;
        if (response is not { ErrorCode: (short)ErrorCode.None })
        {
            if (response is not null)
                logger.IsrChangesRefused(NodeRefusals.Explain((ErrorCode)response.ErrorCode));
            return false;
        }

        Dictionary<(Uuid, int), AlterPartitionResponse.PartitionData> answers = [];
        foreach (AlterPartitionResponse.TopicData topic in response.Topics)
        {
            foreach (AlterPartitionResponse.PartitionData partition in topic.Partitions)
                answers[(topic.TopicId, partition.PartitionIndex)] = partition;
        }

        bool isComplete = true;
        foreach ((HostedPartition partition, IsrChange change) in batch)
        {
            if (answers.TryGetValue((partition.TopicId, partition.Name.Partition), out var answer) && Handle(partition, change, answer))
                Complete(partition, change);
            else
                isComplete = false;
        }

        return isComplete;
    }

    // Returns false if the change must be requested again.
    private bool Handle(HostedPartition partition, IsrChange change, AlterPartitionResponse.PartitionData answer)
    {
        var error = (ErrorCode)answer.ErrorCode;
        if (error != ErrorCode.None)
        {
            Interlocked.Increment(ref failures);
            logger.IsrChangeRefused(partition.Name.ToString(), error.KafkaName());
            if (partition.Replicas.IsrRefused(change, error))
                return false;
            // Records may have waited for a replica that may not join.
            partition.Replicas.ReviewFollowers();
            return true;
        }

        partition.Replicas.IsrAccepted(
            change,
            (LeaderEpoch)answer.LeaderEpoch,
            answer.PartitionEpoch,
            [.. answer.Isr.Select(static id => new BrokerId(id))]
        );
        Interlocked.Increment(ref change.Removed.Count > 0 ? ref shrinks : ref expands);
        logger.IsrChanged(partition.Name.ToString(), string.Join(", ", answer.Isr), answer.PartitionEpoch);
        foreach (BrokerId follower in change.Removed)
            ReportDeparture(follower, partition.Name);
        return true;
    }

    private void ReportDeparture(BrokerId follower, TopicPartition partition)
    {
        if (!departures.TryGetValue(follower, out long last) || Scheduler.Time.GetElapsedTime(last) >= SameDeparture)
            Events?.Add(EventCatalog.IsrShrunk.Of($"{follower}").With(EventField.Partitions, $"{partition}"));
        departures[follower] = Scheduler.Time.GetTimestamp();
    }

    private void Complete(HostedPartition partition, IsrChange change)
    {
        (Uuid, int) key = (partition.TopicId, partition.Name.Partition);
        lock (gate)
        {
            // The answer may already have led to the next change.
            if (pending.TryGetValue(key, out (HostedPartition, IsrChange Change) latest) && latest.Change == change)
                pending.Remove(key);
        }
    }

    private AlterPartitionRequest NewRequest((HostedPartition Partition, IsrChange Change)[] batch)
    {
        long epoch = brokerEpoch();
        var request = new AlterPartitionRequest { BrokerId = nodeId, BrokerEpoch = epoch };
        foreach (var ofTopic in batch.GroupBy(static entry => entry.Partition.TopicId))
        {
            AlterPartitionRequest.TopicData topic = request.Topics.Add();
            topic.TopicId = ofTopic.Key;
            foreach ((HostedPartition partition, IsrChange change) in ofTopic)
            {
                AlterPartitionRequest.PartitionData data = topic.Partitions.Add();
                data.PartitionIndex = partition.Name.Partition;
                data.LeaderEpoch = change.LeaderEpoch;
                data.PartitionEpoch = change.PartitionEpoch;
                foreach (IsrMember member in change.Isr)
                {
                    AlterPartitionRequest.BrokerState broker = data.NewIsrWithEpochs.Add();
                    broker.BrokerId = member.Broker;
                    broker.BrokerEpoch = member.Broker == nodeId ? epoch : member.Epoch;
                }
            }
        }

        return request;
    }
}
