using System.Collections.Immutable;
using Moldau.Broker;
using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Quorum.Healing;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Inspection;
using Moldau.Tiering.Backups;

namespace Moldau.Restore;

/// <summary>
/// Turns copies of the directories of brokers into a cluster of its own: another id, no address of the original, and nodes that count
/// from 1. The logs stay as they are. An interrupted run can be repeated.
/// </summary>
/// <param name="files">The file system.</param>
/// <param name="nodes">The directories of each node. The first has the metadata log.</param>
/// <param name="scheduler">Provides ids and the time.</param>
internal sealed class CopyDetachment(IFileSystem files, IReadOnlyList<IReadOnlyList<string>> nodes, IScheduler scheduler)
{
    // Names that a node deletes when it starts.
    private const string Staged = ".new-delete",
        Replaced = ".old-delete";

    private readonly List<string> empty = [];

    /// <summary>Gets the partitions of which no replica was copied.</summary>
    public IReadOnlyList<string> EmptyPartitions => empty;

    /// <summary>Detaches the copies. Returns the new cluster id. Blocking.</summary>
    /// <param name="cluster">The addresses of the nodes; null for a single one.</param>
    /// <param name="origin">The store of the original; null if it has none.</param>
    /// <exception cref="BackupException">The directories are not those of one cluster's brokers, or its store is needed.</exception>
    /// <exception cref="IOException">A node uses a directory, or a disk has failed.</exception>
    public string Run(string? cluster, string? origin) => RunLocked(cluster, origin, isDryRun: false);

    /// <summary>Makes the checks of <see cref="Run"/> and finds the <see cref="EmptyPartitions"/>. Returns the present cluster id.</summary>
    /// <inheritdoc cref="Run" path="/*[not(self::summary)]"/>
    public string Check(string? cluster, string? origin) => RunLocked(cluster, origin, isDryRun: true);

    private string RunLocked(string? cluster, string? origin, bool isDryRun)
    {
        MetaProperties[][] properties = [.. nodes.Select(node => node.Select(ReadProperties).ToArray())];
        List<IDisposable> locks = [];
        try
        {
            foreach (string directory in nodes.SelectMany(static node => node))
                locks.Add(files.Lock(directory));
            MetadataImage image = ReadMetadata(nodes[0][0]);
            var settings = new RestoredSettings(1, cluster, [.. OriginsOf(image, origin)]) { CopyOf = properties[0][0].ClusterId };
            long nowMs = scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
            empty.Clear();
            List<MetadataRecord> records = Detach(image, properties, nowMs);
            return isDryRun ? properties[0][0].ClusterId : Write(properties, settings, records, nowMs);
        }
        finally
        {
            locks.ForEach(static held => held.Dispose());
        }
    }

    private string Write(MetaProperties[][] properties, RestoredSettings settings, List<MetadataRecord> records, long nowMs)
    {
        VoterSet? voters = settings.Cluster is null ? NewMetadataLog.OnlyVoter(properties[0][0].DirectoryId!.Value) : null;
        long offset = SnapshotEnd(nodes[0][0]) + NewMetadataLog.OffsetJump;
        string clusterId = RandomIds.Next(scheduler).ToString();
        // The id first: from then on the original refuses these nodes. The first node last: a repeated run reads its metadata.
        foreach ((int index, IReadOnlyList<string> node) in nodes.Index())
        {
            foreach ((string directory, MetaProperties before) in node.Zip(properties[index]))
                new MetaProperties(clusterId, (BrokerId)(index + 1), before.DirectoryId).Write(files, directory);
        }

        foreach ((int index, IReadOnlyList<string> node) in nodes.Index().Reverse())
        {
            ReplaceMetadata(node[0], records, offset, voters, nowMs);
            (settings with { Node = index + 1 }).Write(files, node[0]);
            // The backup is the original's.
            if (Path.Join(node[0], HistoryGuard.FileName) is var mark && files.FileExists(mark))
                files.DeleteFile(mark);
        }

        return clusterId;
    }

    private MetaProperties ReadProperties(string directory) =>
        MetaProperties.Read(files, directory) is { DirectoryId: not null } found
            ? found
            : throw new BackupException(
                $"{directory} is not the directory of a node: it has no {MetaProperties.FileName} with a directory.id"
            );

    private MetadataImage ReadMetadata(string directory)
    {
        string folder = NewMetadataLog.FolderIn(directory);
        var delta = new MetadataDelta(MetadataImage.Empty);
        if (!files.DirectoryExists(folder) || !StoredMetadata.TryRead(files, folder, delta.Replay))
            throw new BackupException($"{folder} is missing or damaged. Name the directory with the metadata log first, or another node");
        if (delta.InTransaction)
            delta.Replay(new AbortTransactionRecord());
        MetadataImage image = delta.Apply(MetadataProvenance.Empty);
        return image.Features.MetadataVersion is null
            ? throw new BackupException($"{folder} has no metadata: its node has never run")
            : image;
    }

    // The directories record broker epochs, which are offsets. Those of an original that was itself restored have jumped already.
    private long SnapshotEnd(string directory) =>
        files
            .ListFiles(NewMetadataLog.FolderIn(directory))
            .Where(static name => DataFileNames.KindOf(name) == DataFileKind.MetadataSnapshot)
            .Max(static name => DataFileNames.BaseOffset(name))
        ?? 0;

    private IEnumerable<KeyValuePair<string, string>> OriginsOf(MetadataImage image, string? origin)
    {
        string key = BackupConfigKeys.Origins.Name;
        // The original may itself have been restored.
        IReadOnlyList<KeyValuePair<string, string>> inherited = RestoredSettings.Read(files, nodes[0][0])?.Keys ?? [];
        string[] origins =
        [
            .. inherited
                .Where(each => each.Key == MoldauKeys.Store.Name || each.Key == key)
                .SelectMany(static each => each.Value.Split(','))
                .Prepend(origin)
                .OfType<string>()
                .Distinct(),
        ];
        if (image.Topics.All.FirstOrDefault(topic => Broker.Configuration.TopicSettings.IsTiered(image, topic.Name)) is not { } tiered)
            return [];
        return origins.Length > 0
            ? [new(key, string.Join(',', origins))]
            : throw new BackupException(
                $"the topic {tiered.Name} is tiered: name the object store of the original with --from. The copy only reads from it"
            );
    }

    private List<MetadataRecord> Detach(MetadataImage image, MetaProperties[][] properties, long nowMs)
    {
        Dictionary<int, int> numbers = [];
        foreach ((int index, MetaProperties[] own) in properties.Index())
        {
            // By its directories, because an interrupted run has changed the node's id.
            BrokerRegistration? broker = image.Cluster.Brokers.Values.FirstOrDefault(each =>
                each.Directories.IsEmpty ? each.Id == own[0].NodeId : own.Any(one => each.Directories.Contains(one.DirectoryId!.Value))
            );
            if (broker is null || !numbers.TryAdd(broker.Id, index + 1))
                throw new BackupException($"{nodes[index][0]} is not the directory of another broker in the cluster of {nodes[0][0]}");
        }

        ImmutableArray<Uuid>[] directories =
        [
            .. properties.Select(static own => own.Select(static one => one.DirectoryId!.Value).ToImmutableArray()),
        ];
        MetadataImage portable = NewMetadataLog.Replay(PortableMetadata.RecordsOf(image, LogConfig.Default));
        IEnumerable<MetadataRecord> topics =
            from saved in PortableMetadata.TopicsOf(image, image.Topics.All)
            let partitions = image
                .Topics.Find(saved.Id)!
                .Partitions.Select(each => Detach($"{saved.Name}-{each.Key}", each.Value, numbers, directories))
            from record in NewMetadataLog.Topic(saved, partitions, image.Features.MetadataVersion!.Value)
            select record;
        return NewMetadataLog.Records(portable, directories.Select(static (own, index) => (index + 1, own)), topics, nowMs);
    }

    // Copies are made at different times, so that only one replica counts as being in sync: the leader if it was copied.
    private PartitionRegistration Detach(
        string name,
        PartitionRegistration before,
        Dictionary<int, int> numbers,
        ImmutableArray<Uuid>[] directories
    )
    {
        (int Node, Uuid Directory)[] replicas =
        [
            .. from old in before.Replicas.Where(numbers.ContainsKey)
            let directory = before.DirectoryOf(old)!.Value
            select (numbers[old], directories[numbers[old] - 1].Contains(directory) ? directory : Uuid.UnassignedDirectory),
        ];
        if (replicas.Length == 0)
            empty.Add(name);
        int[] preferred = [before.Leader, .. before.Isr, .. before.Elr, .. before.LastKnownElr, .. before.Replicas];
        int leader = preferred.Where(numbers.ContainsKey).Select(old => numbers[old]).FirstOrDefault(1);
        return NewMetadataLog.Partition(
            replicas.Length > 0 ? replicas : [(1, Uuid.UnassignedDirectory)],
            [leader],
            before.LeaderEpoch + RestoredTopicId.EpochJump
        );
    }

    private void ReplaceMetadata(string directory, List<MetadataRecord> records, long offset, VoterSet? voters, long nowMs)
    {
        string folder = NewMetadataLog.FolderIn(directory);
        files.DeleteDirectory(folder + Staged);
        files.DeleteDirectory(folder + Replaced);
        NewMetadataLog.Write(files, folder + Staged, records, offset, voters, nowMs);
        // They were made to the quorum of the original.
        PromiseStore.Delete(files, directory);
        if (files.DirectoryExists(folder))
            files.Rename(folder, folder + Replaced);
        files.Rename(folder + Staged, folder);
        files.FlushDirectory(directory);
        files.DeleteDirectory(folder + Replaced);
    }
}
