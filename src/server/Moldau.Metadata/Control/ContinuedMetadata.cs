using System.Collections.Immutable;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Control;

/// <summary>Represents the log of a partition on this node.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="TopicId">The topic id; zero if the folder has none.</param>
/// <param name="Directory">The id of the log directory.</param>
public readonly record struct LocalReplica(TopicPartition Partition, Uuid TopicId, Uuid Directory);

/// <summary>
/// Derives metadata with which a cluster can safely continue from an image whose later changes are lost. Whatever those changes may have
/// handed out is skipped, and whatever they may have forbidden waits for the operator.
/// </summary>
public sealed class ContinuedMetadata
{
    /// <summary>How far the log continues after its last known offset. Other nodes may have got further, but not that far.</summary>
    public const long OffsetJump = 1L << 32;

    private const int LeaderEpochJump = 1 << 20;

    private readonly MetadataImage image;
    private readonly int nodeId;
    private readonly SortedDictionary<string, TopicImage> topics = new(StringComparer.Ordinal);
    private readonly List<string> adopted = [];

    /// <summary>Completes the topics of an image with the logs on this node.</summary>
    /// <param name="image">The latest intact metadata.</param>
    /// <param name="nodeId">The id of this node.</param>
    /// <param name="logs">The logs, apart from those of topics that the metadata has deleted.</param>
    /// <param name="internalPartitions">The configured numbers of partitions of the coordinators' topics.</param>
    public ContinuedMetadata(
        MetadataImage image,
        int nodeId,
        IEnumerable<LocalReplica> logs,
        IReadOnlyDictionary<string, int> internalPartitions
    )
    {
        (this.image, this.nodeId) = (image, nodeId);
        foreach (TopicImage topic in image.Topics.All)
            topics[topic.Name] = topic;
        foreach (
            IGrouping<string, LocalReplica> topic in logs.GroupBy(static log => log.Partition.Topic)
                .OrderBy(static each => each.Key, StringComparer.Ordinal)
        )
            Adopt(topic.Key, [.. topic], internalPartitions.GetValueOrDefault(topic.Key));
    }

    /// <summary>Gets the topics that were created, created again or given more partitions since the image.</summary>
    public IReadOnlyList<string> Adopted => adopted;

    /// <summary>Gets the topics for which only the operator can choose leaders, because the replicas in sync are not known.</summary>
    public IReadOnlyList<string> Leaderless =>
        [
            .. topics
                .Values.Where(static topic => topic.Partitions.Values.Any(static each => each.Replicas.Length > 1))
                .Select(static topic => topic.Name),
        ];

    /// <summary>Returns the records of the snapshot.</summary>
    /// <param name="offset">The offset after the snapshot.</param>
    /// <param name="lostRecords">The number of offsets that are known to be lost. They include the jumps of earlier recoveries.</param>
    /// <param name="note">The value of <see cref="MoldauKeys.MetadataRewound"/>.</param>
    public IEnumerable<MetadataRecord> Records(long offset, long lostRecords, string note)
    {
        MetadataVersion version = image.Features.VersionOrThrow;
        int epochs = checked(LeaderEpochJump * (int)(1 + lostRecords / OffsetJump));
        MetadataImage rest = image with
        {
            Topics = TopicsImage.Empty,
            Configs = topics.Values.Where(IsNew).Aggregate(image.Configs, static (configs, topic) => configs.WithoutTopic(topic.Name)),
            // A record hands out one block at most.
            NextProducerId = Math.Max(0, image.NextProducerId) + (lostRecords + OffsetJump) * Limits.ProducerIdsPerBlock,
        };
        return ImageWriter
            .Write(rest)
            .Where(static record => record.Message is not RegisterBrokerRecord)
            .Concat(image.Cluster.Brokers.Values.Select(broker => Ended(broker, offset - 1).ToRecord(version)))
            .Concat(topics.Values.SelectMany(topic => RecordsOf(topic, epochs, version)))
            .Append(ConfigResource.ClusterDefault.RecordOf(MoldauKeys.MetadataRewound.Name, note));
    }

    /// <summary>Returns a partition that is added to a topic, and that the lost changes may have added before.</summary>
    internal static PartitionRegistration Added(PartitionRegistration created, int firstEpoch, MetadataImage image) =>
        created with
        {
            LeaderEpoch = firstEpoch,
            PartitionEpoch = firstEpoch,
            // Only a leader that is alone in the ISR looks for the partition in the backup.
            Isr =
                firstEpoch > 0 && image.Configs.Of(ConfigResource.ClusterDefault).ContainsKey(MoldauKeys.MetadataRewound.Name)
                    ? [created.Leader]
                    : created.Isr,
        };

    /// <summary>
    /// Returns the leader epoch to which recoveries have raised the partitions of a topic; 0 if there was none. The lost changes may have
    /// added partitions, so later ones begin with it too.
    /// </summary>
    internal static int FirstEpochOf(TopicImage topic) =>
        topic.Partitions.Values.Min(static each => each.LeaderEpoch) / LeaderEpochJump * LeaderEpochJump;

    private static BrokerRegistration Ended(BrokerRegistration broker, long epoch) =>
        broker with
        {
            Epoch = epoch,
            IncarnationId = Uuid.Zero,
            Fenced = true,
            InControlledShutdown = false,
        };

    // A single replica is elected when it registers. Several last known ones are not, without being asked for.
    private static PartitionRegistration WithoutLeader(PartitionRegistration partition, int epochs) =>
        partition with
        {
            Leader = PartitionRegistration.NoLeader,
            Isr = partition.Replicas.Length == 1 ? partition.Replicas : [],
            Elr = [],
            LastKnownElr =
            [
                .. partition.Isr.Prepend(partition.Leader).Concat(partition.Elr).Concat(partition.Replicas).Intersect(partition.Replicas),
            ],
            LeaderEpoch = checked(partition.LeaderEpoch + epochs),
            PartitionEpoch = checked(partition.PartitionEpoch + epochs),
        };

    private bool IsNew(TopicImage topic) => image.Topics.Find(topic.Id) is null;

    private IEnumerable<MetadataRecord> RecordsOf(TopicImage topic, int epochs, MetadataVersion version)
    {
        yield return new MetadataRecord(new TopicRecord { Name = topic.Name, TopicId = topic.Id }, 0);
        foreach ((int number, PartitionRegistration partition) in topic.Partitions)
            yield return WithoutLeader(partition, epochs).ToRecord(topic.Id, number, version);
        if (!IsNew(topic))
            yield break;
        // The defaults of the cluster could delete what the topic was configured to keep.
        bool isCompacted = topic.Name is TopicNames.ConsumerOffsets or TopicNames.TransactionState or "_schemas";
        yield return ConfigResource.Topic(topic.Name).RecordOf(TopicKeys.CleanupPolicy.Name, isCompacted ? "compact" : "delete");
        yield return ConfigResource.Topic(topic.Name).RecordOf(TopicKeys.RetentionMs.Name, "-1");
        yield return ConfigResource.Topic(topic.Name).RecordOf(TopicKeys.RetentionBytes.Name, "-1");
    }

    private void Adopt(string name, LocalReplica[] logs, int configuredPartitions)
    {
        TopicImage? known = topics.GetValueOrDefault(name);
        Uuid id = logs.Select(static log => log.TopicId)
            .FirstOrDefault(each => each != Uuid.Zero && each != known?.Id, known?.Id ?? Uuid.Zero);
        if (id == Uuid.Zero)
            return;
        bool isKnown = id == known?.Id;
        ImmutableSortedDictionary<int, PartitionRegistration> partitions = isKnown
            ? known!.Partitions
            : ImmutableSortedDictionary<int, PartitionRegistration>.Empty;
        int count = Math.Max(logs.Max(static log => log.Partition.Partition) + 1, isKnown ? 0 : configuredPartitions);
        if (count <= partitions.Count)
            return;
        int epoch = isKnown ? FirstEpochOf(known!) : 0;
        ILookup<int, Uuid> directories = logs.ToLookup(static log => log.Partition.Partition, static log => log.Directory);
        for (int number = partitions.Count; number < count; number++)
        {
            partitions = partitions.Add(
                number,
                new PartitionRegistration
                {
                    Replicas = [nodeId],
                    Directories = [directories[number].FirstOrDefault(Uuid.LostDirectory)],
                    Isr = [nodeId],
                    Leader = nodeId,
                    LeaderEpoch = epoch,
                    PartitionEpoch = epoch,
                }
            );
        }

        topics[name] = new TopicImage(name, id, partitions);
        adopted.Add(name);
    }
}
