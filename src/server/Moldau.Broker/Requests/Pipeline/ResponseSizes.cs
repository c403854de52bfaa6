using Moldau.Broker.Publishing;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Requests.Pipeline;

/// <summary>
/// Estimates the memory of responses that grow with the cluster or its state, as objects and encoded, before they are built. Where only
/// the handler can tell the size, the estimate is generous: that lets fewer of them be built at a time. Thread-safe.
/// </summary>
internal sealed class ResponseSizes(MetadataCache metadata, StateMemory state)
{
    private const int PartitionBytes = 384,
        EntryBytes = 160,
        GroupBytes = 32 * 1024,
        TopicConfigBytes = 16 * 1024,
        BrokerConfigBytes = 256 * 1024;

    private const sbyte TopicResource = 2;

    private volatile ClusterSize size = new(TopicsImage.Empty, 0);

    // Topics count as two partitions.
    private long ClusterEntries
    {
        get
        {
            TopicsImage topics = metadata.Image.Topics;
            ClusterSize known = size;
            if (known.Topics != topics)
                size = known = new ClusterSize(topics, topics.All.Sum(EntriesOf));
            return known.Entries;
        }
    }

    /// <summary>Returns the bytes of the response to a request; 0 if it is small, or bounded otherwise.</summary>
    public long Of(IMessage request, short version) =>
        request switch
        {
            MetadataRequest { Topics: { } topics } when topics.Count > 0 || version > 0 => PartitionBytes * EntriesOf(topics),
            MetadataRequest => PartitionBytes * ClusterEntries,
            DescribeTopicPartitionsRequest asked => PartitionBytes * Math.Min(ClusterEntries, 3L * asked.ResponsePartitionLimit),
            DescribeLogDirsRequest { Topics: null } or ListPartitionReassignmentsRequest { Topics: null } or ListConfigResourcesRequest =>
                EntryBytes * ClusterEntries,
            DescribeConfigsRequest asked => asked.Resources.Sum(static each =>
                each.ResourceType == TopicResource ? TopicConfigBytes : (long)BrokerConfigBytes
            ) * (asked.IncludeDocumentation ? 2 : 1),
            DescribeAclsRequest => (long)PartitionBytes * metadata.Image.Acls.Entries.Count,
            DescribeProducersRequest => state.Producers.Bytes / 2,
            ListTransactionsRequest => state.Transactions.Bytes / 2,
            DescribeTransactionsRequest asked => Math.Min(state.Transactions.Bytes, (long)GroupBytes * asked.TransactionalIds.Count),
            ListGroupsRequest => state.Groups.Bytes / 4,
            DescribeGroupsRequest asked => OfGroups(asked.Groups.Count),
            ConsumerGroupDescribeRequest asked => OfGroups(asked.GroupIds.Count),
            ShareGroupDescribeRequest asked => OfGroups(asked.GroupIds.Count),
            StreamsGroupDescribeRequest asked => OfGroups(asked.GroupIds.Count),
            DescribeShareGroupOffsetsRequest asked => EntryBytes * ClusterEntries * asked.Groups.Count,
            OffsetFetchRequest asked => OfOffsets(asked),
            _ => 0,
        };

    private static long EntriesOf(TopicImage? topic) => 2 + (topic?.Partitions.Count ?? 0);

    private long EntriesOf(MessageArray<MetadataRequest.MetadataRequestTopic> asked)
    {
        TopicsImage topics = metadata.Image.Topics;
        long entries = 0;
        foreach (MetadataRequest.MetadataRequestTopic topic in asked)
            entries += EntriesOf(topic.Name is null || topic.TopicId != Uuid.Zero ? topics.Find(topic.TopicId) : topics.Find(topic.Name));
        return entries;
    }

    // A group may have every partition of the cluster.
    private long OfGroups(int groups) => Math.Min(state.Groups.Bytes, groups * (GroupBytes + EntryBytes * ClusterEntries));

    private long OfOffsets(OffsetFetchRequest request)
    {
        int whole = request.Groups.Count(static group => group.Topics is null) + (request.Topics is null ? 1 : 0);
        long named =
            request.Groups.Sum(static group => group.Topics?.Sum(static topic => topic.PartitionIndexes.Count) ?? 0)
            + (request.Topics?.Sum(static topic => topic.PartitionIndexes.Count) ?? 0);
        return OfGroups(whole) + EntryBytes * named;
    }

    private sealed record ClusterSize(TopicsImage Topics, long Entries);
}
