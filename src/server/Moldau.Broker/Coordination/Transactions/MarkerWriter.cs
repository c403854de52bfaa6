using Moldau.Broker.Controllers;
using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Coordinators.Runtime;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Replication;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Coordination.Transactions;

/// <summary>Writes the markers of transactions to partitions that this node leads. Thread-safe.</summary>
internal sealed class MarkerWriter(
    PartitionFinder partitions,
    GroupCoordinator groups,
    LeadershipCheck leadership,
    Purgatory purgatory,
    IScheduler scheduler,
    TimeSpan timeout
)
{
    private const short ProduceVersion = 13;

    private readonly DirectoryThreads threads = new(scheduler);

    /// <summary>Writes a marker to a partition, and waits until it is committed.</summary>
    public async Task<ErrorCode> WriteAsync(TopicPartition partition, TransactionEnd end)
    {
        if (partition.Topic == TopicNames.ConsumerOffsets)
            return FromGroups(await groups.Shards.EndTransactionAsync(partition.Partition, end));
        ErrorCode error = partitions.Find(partition.Topic, partition.Partition, out IPartition? hosted);
        if (error != ErrorCode.None)
            return error;
        if (hosted!.Check(ReplicaUse.Change).IsRefused)
            return await SkipAsync(hosted, end.Producer);
        if (!hosted.Replicas.HasEnoughInSync())
            return ErrorCode.NotEnoughReplicas;
        byte[] marker = ShardWriter.MarkerOf(end, scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds());
        AppendResult appended = await hosted.AppendAsync(marker, AppendOrigin.Coordinator, ProduceVersion, end.Version, threads);
        if (appended.Error != ErrorCode.None)
            return appended.Error;
        return await hosted.WaitForCommitAsync(
            appended.LastOffset + 1,
            appended.LeaderEpoch,
            purgatory,
            purgatory.DeadlineAfter(timeout),
            CancellationToken.None,
            needsReplicas: true
        );
    }

    // No client has written to a mirror topic, so its transaction needs no marker. But a later leader may have been promoted.
    private async Task<ErrorCode> SkipAsync(IPartition hosted, ProducerId producer) =>
        !await leadership.LeadsAsync(hosted.Name, hosted.Leadership, CancellationToken.None) ? ErrorCode.NotLeaderOrFollower
        : hosted.Writer.ActiveProducers().Any(copied => copied.ProducerId == producer) ? ErrorCode.PolicyViolation
        : ErrorCode.None;

    // Apache Kafka's transaction coordinator does not expect the errors of other coordinators, and stops sending markers.
    private static ErrorCode FromGroups(ErrorCode error) =>
        error is ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress or ErrorCode.NotCoordinator
            ? ErrorCode.NotLeaderOrFollower
            : error;
}
