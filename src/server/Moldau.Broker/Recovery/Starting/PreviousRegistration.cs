using Moldau.Broker.Quorum;
using Moldau.Broker.Recovery.Tails;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Checkpoints;

namespace Moldau.Broker.Recovery.Starting;

/// <summary>
/// Keeps the epoch of the broker's registration in its log directories, and finds it after a crash. A broker that sends the epoch of its
/// last registration with the next one has lost nothing that it has acknowledged.
/// </summary>
/// <remarks>
/// A crash can come between the registration and its answer. The directories then have the incarnation id only, and the metadata have the
/// epoch.
/// </remarks>
internal sealed class PreviousRegistration(TailServices node, LogStore store, Uuid incarnation, Func<QuorumStatus> quorum)
{
    /// <summary>
    /// The time after which a broker registers with the metadata that it has, and perhaps as one that may have lost records.
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private long firstAsked = -1;

    /// <summary>Gets whether the metadata directory has the <see cref="MarkerFile.Unused"/> mark.</summary>
    public bool IsDirectoryUnused { get; init; }

    /// <summary>Refuses a directory that has regained the id of a disk with replicas. The cluster would count on their records.</summary>
    /// <remarks>Called when the node has caught up with the quorum.</remarks>
    /// <exception cref="NodeStartException">The directory is refused.</exception>
    public async Task CheckUnusedDirectoryAsync()
    {
        LogDirectory directory = store.AllDirectories.First(each => each.Path == node.Options.MetadataLogDir);
        int self = node.Options.NodeId;
        MetadataImage image = node.Metadata.Image;
        // Apache Kafka and earlier releases use the directory and leave the mark.
        bool hasLogs = await node.Scheduler.ComputeOn(directory.Path, () =>
            directory.ListLogs().Any(static log => log.Partition != RaftNode.Partition)
        );
        if (
            !hasLogs
            && image
                .Topics.All.SelectMany(static topic => topic.Partitions.Values)
                .Any(partition => partition.DirectoryOf(self) == directory.Id)
        )
            throw new NodeStartException(
                $"{directory.Path} was formatted again with --initial-controllers, and so has the id {directory.Id} of an earlier disk, whose "
                    + "replicas it lacks. That option is for the first start of a cluster only. Empty the directory, run 'moldau cluster voters "
                    + $"remove {self}', format it with --no-initial-controllers, start the node, and run 'moldau cluster voters add {self} "
                    + "--address HOST:PORT' with its controller listener"
            );
        await node.Scheduler.RunBlockingOn(directory.Path, () => MarkerFile.Unused.RemoveDurably(store.Files, directory.Path));
    }

    /// <summary>Called before the first registration.</summary>
    public Task BeginAsync() => store.Runs.BeginAsync(incarnation);

    /// <summary>Called when a registration was accepted.</summary>
    public Task EndAsync(long brokerEpoch) => store.Runs.RegisteredAsync(brokerEpoch, incarnation);

    /// <summary>
    /// Returns the epoch of the last registration; -1 if records may have been lost since, and null while the metadata are too old to tell.
    /// </summary>
    public long? Find()
    {
        if (store.Runs.Unanswered.Count == 0)
            return store.Runs.PreviousBrokerEpoch;
        TimeProvider time = node.Scheduler.Time;
        if (firstAsked < 0)
            firstAsked = time.GetTimestamp();
        MetadataImage image = node.Metadata.Image;
        long committed = quorum().CommittedAtStart;
        bool isCurrent = committed >= 0 && image.Provenance.LastContainedOffset >= committed - 1;
        if (!isCurrent && time.GetElapsedTime(firstAsked) < Patience)
            return null;
        return image.Cluster.Broker(node.Options.NodeId) is { } known && store.Runs.Unanswered.Contains(known.IncarnationId)
            ? known.Epoch
            : store.Runs.PreviousBrokerEpoch;
    }
}
