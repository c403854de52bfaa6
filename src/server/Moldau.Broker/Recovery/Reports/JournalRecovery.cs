using Moldau.Broker.Publishing;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Storage;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Recovery.Reports;

/// <summary>
/// Reports a damaged journal as repaired once each replica of its log directory has been in the ISR together with another one, and so has
/// all acknowledged records again. Thread-safe.
/// </summary>
internal sealed class JournalRecovery(int nodeId, Uuid incarnation, DamageTable damage) : IMetadataObserver
{
    private const string Remedy = "all replicas of its log directory have caught up with other replicas";

    private readonly Lock gate = new();
    private readonly List<DamagedFile> found = [];
    private readonly List<(DamagedFile[] Files, List<TopicPartition> Behind)> directories = [];

    /// <summary>Notes a damaged file if the replay of a journal has reported it, which may also name a segment.</summary>
    public void Note(DamagedFile file)
    {
        if (file.IsRepaired || !file.Remedy.Contains("journal", StringComparison.Ordinal))
            return;
        lock (gate)
            found.Add(file);
    }

    /// <summary>Notes the replicas that may lack records. Called once, when the logs are open.</summary>
    public void Begin(LogStore store)
    {
        lock (gate)
        {
            foreach (LogDirectory directory in store.AllDirectories.Where(static each => !each.IsOffline))
            {
                DamagedFile[] files = [.. found.Where(file => IsIn(directory.Path, file.Path) || IsIn(directory.JournalFolder, file.Path))];
                if (files.Length == 0)
                    continue;
                IEnumerable<PartitionLog> logs = store.LogsWhere(static log => log.Partition.Topic != TopicNames.ClusterMetadata);
                directories.Add((files, [.. logs.Where(log => log.Directory == directory).Select(static log => log.Partition)]));
            }
        }
    }

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        DamagedFile[] repaired;
        lock (gate)
        {
            // Before the registration of this run, the ISRs are those from before the crash.
            if (directories.Count == 0 || image.Cluster.Broker(nodeId) is not { Fenced: false } broker)
                return;
            if (broker.IncarnationId != incarnation)
                return;
            directories.ForEach(each => each.Behind.RemoveAll(partition => IsComplete(image, partition)));
            repaired = [.. directories.Where(static each => each.Behind.Count == 0).SelectMany(static each => each.Files)];
            directories.RemoveAll(static each => each.Behind.Count == 0);
        }

        foreach (DamagedFile file in repaired)
            damage.Report(file with { IsRepaired = true, Remedy = Remedy });
    }

    private static bool IsIn(string folder, string path) =>
        path.StartsWith(Path.TrimEndingDirectorySeparator(folder) + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    // A replica that was deleted or has moved to another broker needs nothing.
    private bool IsComplete(MetadataImage image, TopicPartition partition) =>
        image.Topics.Find(partition.Topic)?.Partition(partition.Partition) is not { } known
        || !known.Replicas.Contains(nodeId)
        || (known.Isr.Contains(nodeId) && known.Isr.Any(id => id != nodeId));
}
