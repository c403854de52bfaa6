using Moldau.Broker.Publishing;
using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Replication;

namespace Moldau.Broker.Partitions;

/// <summary>Finds the partition of a client's request, or the error to return if this node does not have it.</summary>
internal sealed class PartitionFinder(IPartitionTable partitions, MetadataCache metadata, int nodeId)
{
    /// <summary>
    /// Finds a partition by topic name. Returns NONE, UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER if only other brokers have
    /// replicas, or KAFKA_STORAGE_ERROR if the log directory is offline. In the last case <paramref name="hosted"/> is still set if the
    /// partition was open before the failure.
    /// </summary>
    public ErrorCode Find(string topic, int partition, out IPartition? hosted)
    {
        hosted = partitions.Find(topic, partition);
        if (hosted is not null)
            return hosted.Check(ReplicaUse.Serve).Error;
        return Missing(metadata.Image.Topics.Find(topic)?.Partition(partition));
    }

    /// <summary>
    /// Finds a partition by topic id. Returns UNKNOWN_TOPIC_ID if there is no such topic, and otherwise the same errors as the search by
    /// name.
    /// </summary>
    public ErrorCode Find(Uuid topicId, int partition, out IPartition? hosted)
    {
        hosted = partitions.Find(topicId, partition);
        if (hosted is not null)
            return hosted.Check(ReplicaUse.Serve).Error;
        if (metadata.Image.Topics.Find(topicId) is not { } topic)
            return ErrorCode.UnknownTopicId;
        return Missing(topic.Partition(partition));
    }

    /// <summary>Returns the name of a topic, whether or not this node has its partitions; null if there is no such topic.</summary>
    public string? NameOf(Uuid topicId) => metadata.Image.Topics.Find(topicId)?.Name;

    /// <summary>Returns the id of a topic; zero if it does not exist.</summary>
    public Uuid IdOf(string topic) => metadata.Image.Topics.Find(topic)?.Id ?? Uuid.Zero;

    /// <summary>Returns the message, with the remedy, for the error with which a partition has not admitted a batch.</summary>
    public string Explain(IPartition hosted, ErrorCode error) =>
        error == ErrorCode.InvalidRecord ? RegistryTopic.Refusal : MirrorRules.Explain(metadata.Image, hosted.Name.Topic);

    /// <summary>
    /// Returns the leader of a partition for clients that have asked the wrong node (KIP-951): as the replica here knows it, or else as in
    /// the metadata; -1 if it is unknown or doubtful.
    /// </summary>
    public (BrokerId Leader, LeaderEpoch Epoch) LeaderOf(string topic, int partition) =>
        LeaderOf(partitions.Find(topic, partition)) ?? LeaderIn(metadata.Image.Topics.Find(topic), partition);

    /// <inheritdoc cref="LeaderOf(string, int)"/>
    public (BrokerId Leader, LeaderEpoch Epoch) LeaderOf(Uuid topicId, int partition) =>
        LeaderOf(partitions.Find(topicId, partition)) ?? LeaderIn(metadata.Image.Topics.Find(topicId), partition);

    private static (BrokerId Leader, LeaderEpoch Epoch)? LeaderOf(IPartition? hosted) =>
        hosted?.Succession.Successor is { } next ? (new BrokerId(next.Leader), new LeaderEpoch(next.Epoch))
        : hosted?.Check(ReplicaUse.Lead).IsRefused == true ? (BrokerId.None, LeaderEpoch.None)
        : hosted?.Leadership;

    private static (BrokerId Leader, LeaderEpoch Epoch) LeaderIn(TopicImage? topic, int partition) =>
        topic?.Partition(partition) is { } known
            ? (new BrokerId(known.Leader), new LeaderEpoch(known.LeaderEpoch))
            : (BrokerId.None, LeaderEpoch.None);

    // If this node should have a replica but none is open, its log directory is offline or the log could not be created.
    private ErrorCode Missing(PartitionRegistration? known) =>
        known is null ? ErrorCode.UnknownTopicOrPartition
        : known.Replicas.Contains(nodeId) ? ErrorCode.KafkaStorageError
        : ErrorCode.NotLeaderOrFollower;
}
