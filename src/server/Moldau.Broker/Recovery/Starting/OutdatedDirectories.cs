using Microsoft.Extensions.Logging;
using Moldau.Broker.Recovery.Tails;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Storage;

namespace Moldau.Broker.Recovery.Starting;

/// <summary>
/// Finds the log directories that are copies from before the broker's last run. Created when the node has caught up with the
/// metadata, before it registers.
/// </summary>
internal sealed partial class OutdatedDirectories
{
    private readonly TailServices node;

    public OutdatedDirectories(TailServices node, LogStore store)
    {
        this.node = node;
        // Apache Kafka does not record its runs, and restored or recovered metadata has none.
        if (node.Metadata.Image.Cluster.Broker(node.Options.NodeId) is not { IsMoldau: true } last || last.IncarnationId == Uuid.Zero)
            return;
        All = store.Runs.FindOutdated(last.Epoch, last.IncarnationId, last.Directories);
        MayIncludeMetadata = All.Count > 0 && store.Directories.Except(All).All(each => each.Path != node.Options.MetadataLogDir);
        foreach (LogDirectory directory in All)
            Found(node.Logger, directory.Path);
        // With a backup, the logs of such a directory are compared with that.
        if (node.Options.Values.Get(BackupConfigKeys.Enable))
            return;
        foreach (LogDirectory directory in store.Runs.FindReturned(last.Epoch, last.IncarnationId, last.Directories))
            ReportReplaced(store, directory, last);
    }

    /// <summary>Gets the directories.</summary>
    public IReadOnlyList<LogDirectory> All { get; } = [];

    /// <summary>Gets whether the metadata log is in one of them, or in a directory of its own, which records no runs.</summary>
    public bool MayIncludeMetadata { get; }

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
