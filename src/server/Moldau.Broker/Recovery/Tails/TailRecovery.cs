using Moldau.Broker.Replication;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Storage;
using Moldau.Storage.Repairs;

namespace Moldau.Broker.Recovery.Tails;

/// <summary>
/// Completes the ends of logs that are not served yet from their other replicas. Damage to the last acknowledged records looks like a torn
/// tail, or like nothing. A broker that led with such a log would have the intact replicas truncated. See
/// docs/design/crash-recovery.md#comparing-tails.
/// </summary>
/// <param name="node">What the node provides.</param>
/// <param name="store">The log store.</param>
/// <param name="connect">Creates a connection to another broker.</param>
internal sealed class TailRecovery(TailServices node, LogStore store, Func<BrokerId, LeaderConnection> connect)
{
    /// <summary>Returns the metadata of the partition of a log; null if there is none.</summary>
    public static PartitionRegistration? RegistrationOf(MetadataImage image, PartitionLog log) =>
        log.TopicId == Uuid.Zero ? null : image.Topics.Find(log.TopicId)?.Partition(log.Partition.Partition);

    /// <summary>Returns the replicas of a starting broker that could be elected, and have others to be compared with.</summary>
    public async Task<ComparedReplica[]> FindAllAsync()
    {
        MetadataImage image = node.Metadata.Image;
        foreach (PartitionLog log in store.Logs)
        {
            if (image.Topics.Find(log.Partition.Topic)?.Id is { } id && id != log.TopicId)
                await node.Scheduler.RunBlockingOn(log.Directory.Path, () => log.CorrectTopicId(id));
            // With a damaged epoch in its last batch, a log would seem to have left the others behind.
            if (RegistrationOf(image, log)?.LeaderEpoch is { } epoch && log.LatestEpoch > epoch)
                await node.Scheduler.RunBlockingOn(log.Directory.Path, () => log.CheckLatestEpoch((LeaderEpoch)epoch));
        }

        return [.. store.Logs.Select(log => TailOf(log, RegistrationOf(image, log))).OfType<LogTail>(), .. MissingLog.FindAll(node, store)];
    }

    /// <summary>Returns the end of a log; null if it need not or cannot be compared.</summary>
    public LogTail? TailOf(PartitionLog log, PartitionRegistration? partition) =>
        partition is not null && node.WitnessesOf(partition) is [_, ..] others && !log.Directory.IsOffline && LogTail.IsComparable(log)
            ? new LogTail(log, ComparedReplica.BeforeHold(store, log.TopicId, log.Partition.Partition, partition), others)
            : null;

    /// <summary>Compares replicas with the others of their partitions, and copies what they lack.</summary>
    /// <returns>The replicas, and the logs that were created for missing ones.</returns>
    public async Task<ComparedReplica[]> CompareAsync(ComparedReplica[] replicas, TailLimits limits, CancellationToken cancellation)
    {
        if (replicas.Length == 0)
            return [];
        TailSource[] sources =
        [
            .. replicas
                .SelectMany(static tail => tail.Open)
                .Distinct()
                .Select(broker => new TailSource(broker, () => new ReplicaReader(connect((BrokerId)broker)), node.Scheduler)),
        ];
        try
        {
            await new TailComparison(node, sources, limits).RunAsync(replicas, cancellation);
            LogTail?[] created = await Task.WhenAll(replicas.OfType<MissingLog>().Select(static missing => missing.CreateIfNeededAsync()));
            if (created.OfType<LogTail>().ToArray() is [_, ..] empty)
                await new TailComparison(node, sources, limits).RunAsync(empty, cancellation);
            return [.. replicas, .. created.OfType<LogTail>()];
        }
        finally
        {
            foreach (TailSource source in sources)
                await source.CloseAsync();
        }
    }
}
