using System.Collections.Immutable;
using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Broker.Quorum.Snapshots;
using Moldau.Metadata;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;
using Moldau.Runtime.Files;
using Moldau.Tiering.Backups;

namespace Moldau.Restore;

/// <summary>
/// Writes the metadata log of a cluster that has logs before its first start: one snapshot, the same on all nodes. It looks as if all
/// brokers had stopped in order, so that the controller elects leaders as they register.
/// </summary>
internal static class NewMetadataLog
{
    /// <summary>The epoch of the brokers' registrations.</summary>
    public const long BrokerEpoch = 1;

    /// <summary>
    /// What the offset of the snapshot is above that of the saved metadata. The old cluster does not get there while it still writes to a
    /// backup that the new one has taken over.
    /// </summary>
    public const long OffsetJump = 1L << 32;

    private const long ProducerIdJump = 1L << 32;

    /// <summary>Returns the image that records describe.</summary>
    /// <exception cref="MetadataReplayException">A record is unknown, or a feature has a level that this version lacks.</exception>
    public static MetadataImage Replay(IEnumerable<MetadataRecord> records)
    {
        var delta = new MetadataDelta(MetadataImage.Empty);
        foreach (MetadataRecord record in records)
            delta.Replay(record.Message);
        return delta.Apply(MetadataProvenance.Empty);
    }

    /// <summary>Returns the records of a topic with its settings.</summary>
    public static IEnumerable<MetadataRecord> Topic(
        SavedTopic topic,
        IEnumerable<PartitionRegistration> partitions,
        MetadataVersion version
    ) =>
        [
            new(new TopicRecord { Name = topic.Name, TopicId = topic.Id }, 0),
            .. partitions.Select((partition, number) => partition.ToRecord(topic.Id, number, version)),
            .. topic.Configs.Select(config => ConfigResource.Topic(topic.Name).RecordOf(config.Key, config.Value)),
        ];

    /// <summary>Returns a partition without a leader.</summary>
    /// <param name="replicas">The nodes with their directories.</param>
    /// <param name="inSync">The nodes that have all records. The first leads if none of them can prove that when it registers.</param>
    /// <param name="leaderEpoch">The leader epoch.</param>
    public static PartitionRegistration Partition(
        IReadOnlyList<(int Node, Uuid Directory)> replicas,
        ImmutableArray<int> inSync,
        int leaderEpoch
    ) =>
        new()
        {
            Replicas = [.. replicas.Select(static replica => replica.Node)],
            Directories = [.. replicas.Select(static replica => replica.Directory)],
            Isr = inSync,
            LastKnownElr = [inSync[0]],
            Leader = PartitionRegistration.NoLeader,
            LeaderEpoch = leaderEpoch,
            PartitionEpoch = 0,
        };

    /// <summary>Returns the records of the snapshot.</summary>
    /// <param name="image">The metadata without nodes and topics.</param>
    /// <param name="directories">The id and the directories of each broker.</param>
    /// <param name="topics">The records of the topics.</param>
    /// <param name="nowMs">The time.</param>
    public static List<MetadataRecord> Records(
        MetadataImage image,
        IEnumerable<(int Node, ImmutableArray<Uuid> Ids)> directories,
        IEnumerable<MetadataRecord> topics,
        long nowMs
    )
    {
        // A new producer with the id of an old one would have its records taken for duplicates. The time keeps apart the clusters that are
        // made from one origin.
        long nextProducerId = Math.Max(image.NextProducerId + ProducerIdJump, nowMs * 1000);
        IEnumerable<MetadataRecord> brokers = directories.Select(own =>
            new BrokerRegistration
            {
                Id = own.Node,
                Epoch = BrokerEpoch,
                IncarnationId = Uuid.Zero,
                Listeners = [],
                SupportedFeatures = ImmutableSortedDictionary<string, LevelRange>.Empty,
                Fenced = true,
                Directories = own.Ids,
            }.ToRecord(image.Features.MetadataVersion!.Value)
        );
        return [.. ImageWriter.Write(image with { NextProducerId = nextProducerId }), .. brokers, .. topics];
    }

    /// <summary>Returns the quorum of a single node without a configuration, which corrects its address when it starts.</summary>
    public static VoterSet OnlyVoter(Uuid directory) =>
        new([new InitialController((BrokerId)1, "127.0.0.1", 9092, directory).ToVoter("PLAINTEXT")]);

    /// <summary>Writes the snapshot into a new folder. Blocking.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="folder">The folder of the metadata log.</param>
    /// <param name="records">The records.</param>
    /// <param name="offset">The offset after the snapshot.</param>
    /// <param name="voters">The voters; null if the configuration names them.</param>
    /// <param name="nowMs">The time.</param>
    public static void Write(IFileSystem files, string folder, List<MetadataRecord> records, long offset, VoterSet? voters, long nowMs)
    {
        files.CreateDirectory(folder);
        using var writer = new SnapshotWriter(
            files,
            folder,
            new OffsetAndEpoch(offset, 1),
            nowMs,
            (short)(voters is null ? 0 : 1),
            voters,
            nowMs
        );
        writer.Complete(records);
        files.FlushDirectory(Path.GetDirectoryName(folder)!);
    }

    /// <summary>Returns the folder of the metadata log in a directory.</summary>
    public static string FolderIn(string directory) => Path.Join(directory, RaftNode.Partition.ToString());
}
