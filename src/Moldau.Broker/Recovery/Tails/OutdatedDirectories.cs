using Microsoft.Extensions.Logging;
using Moldau.Broker.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Storage;

namespace Moldau.Broker.Recovery.Tails;

/// <summary>
/// Finds the log directories that are copies from before the broker's last run, and keeps the broker from leading with them: it would use
/// offsets again, and have the other replicas truncated. Created when the node has caught up with the metadata, before it registers.
/// </summary>
internal sealed partial class OutdatedDirectories
{
    private readonly TailServices node;
    private readonly IReadOnlyList<LogDirectory> directories = [];
    private readonly List<ComparedReplica> lacking = [];

    public OutdatedDirectories(TailServices node, LogStore store)
    {
        this.node = node;
        // Apache Kafka does not record its runs, and restored or recovered metadata has none.
        if (node.Metadata.Image.Cluster.Broker(node.Options.NodeId) is not { IsMoldau: true } last || last.IncarnationId == Uuid.Zero)
            return;
        directories = store.FindOutdated(last.Epoch, last.IncarnationId, last.Directories);
        foreach (LogDirectory directory in directories)
            Found(node.Logger, directory.Path);
        // With a backup, the logs of such a directory are compared with that.
        if (node.Options.Values.Get(BackupConfigKeys.Enable))
            return;
        foreach (LogDirectory directory in store.FindReturned(last.Epoch, last.IncarnationId, last.Directories))
            ReportReplaced(store, directory, last);
    }

    /// <summary>Gets whether the broker's own file allows unclean elections. That counts even for the topics of coordinators.</summary>
    public bool IsLossAccepted => node.Options.Values.Get(TopicDefaultKeys.UncleanLeaderElectionEnable);

    /// <summary>Returns the logs with which the broker could be elected, and against which the cluster knows nothing.</summary>
    public IEnumerable<PartitionLog> Trusted(LogStore store) =>
        Electable(store).Except(lacking.OfType<LogTail>().Select(static tail => tail.Log)).Where(static log => !log.Directory.IsOutdated);

    /// <summary>Returns the logs with which the broker could be elected, and which are not marked for a comparison with the backup.</summary>
    public IEnumerable<PartitionLog> Electable(LogStore store) =>
        from log in store.Logs
        let partition = TailRecovery.RegistrationOf(node.Metadata.Image, log)
        where partition is not null && partition.IsCandidate(node.Options.NodeId)
        let id = partition.DirectoryOf(node.Options.NodeId)
        where id == log.Directory.Id || id == Uuid.MigratingDirectory || id == Uuid.UnassignedDirectory
        where store.Returned.Find(log.TopicId, log.Partition.Partition) is null
        select log;

    /// <summary>Adds replicas that lack committed records of another one. Only that shows a copy from within the last run.</summary>
    public void AddLacking(IEnumerable<ComparedReplica> replicas) => lacking.AddRange(replicas);

    /// <summary>Throws if such a log, or a replica in these directories, is the only one that the controller could elect.</summary>
    /// <exception cref="NodeStartException">There is such a replica, and neither its topic nor the broker allows unclean elections.</exception>
    public void RefuseToLead()
    {
        if (IsLossAccepted)
            return;
        MetadataImage image = node.Metadata.Image;
        var settings = new TopicSettings(node.DynamicConfig);
        int self = node.Options.NodeId;
        (string Path, string Partition)[] needed =
        [
            .. from directory in directories
            from topic in image.Topics.All
            from partition in topic.Partitions
            where partition.Value.DirectoryOf(self) == directory.Id && partition.Value.IsOnlyCandidate(self)
            where !settings.AllowsUncleanElection(image, topic.Name)
            select (directory.Path, $"{topic.Name}-{partition.Key}"),
            .. from replica in lacking
            where !directories.Contains(replica.Directory) && !settings.AllowsUncleanElection(image, replica.Name.Topic)
            where image.Topics.Partition(replica.TopicId, replica.Name.Partition)?.IsOnlyCandidate(self) == true
            select (replica.Directory.Path, replica.Name.ToString()),
        ];
        if (needed is [var first, ..])
            throw new NodeStartException(
                $"{first.Path} has gone back in time: it lacks records that this broker has had, which is the only one that could lead "
                    + $"{needed.Length} of its partitions, such as {first.Partition}. Put the latest directory back. Or empty it, start the broker, "
                    + "and let other replicas lead with 'moldau topic elect --unclean'. Or, to give up the later records on all replicas, "
                    + "start the broker once with unclean.leader.election.enable=true"
            );
    }

    // An only replica has gone on in a directory that is gone now, as when a volume is mounted over the folder that stood in for it.
    private void ReportReplaced(LogStore store, LogDirectory returned, BrokerRegistration last)
    {
        foreach (PartitionLog log in store.LogsWhere(each => each.Directory == returned))
        {
            if (
                node.Metadata.Image.Topics.Partition(log.TopicId, log.Partition.Partition) is { Replicas.Length: 1 } known
                && known.DirectoryOf(last.Id) is { } id
                && last.Directories.Contains(id)
            )
                node.Logger.ReplicaLacksRecords(
                    log.Partition,
                    $"continues at offset {log.LogEndOffset.Value} with its earlier log in {returned.Path}. Any records that it got while that "
                        + "directory was away are only in the one that took its place, such as the folder below a mount point"
                );
        }
    }

    [LoggerMessage(
        825,
        LogLevel.Warning,
        "{Directory} is a copy from before the last run of this broker, and lacks what was written since. Its replicas leave the ISRs until they have caught up"
    )]
    private static partial void Found(ILogger logger, string directory);
}
