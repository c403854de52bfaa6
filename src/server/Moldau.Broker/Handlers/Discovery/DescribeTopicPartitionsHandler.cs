using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// DescribeTopicPartitions (key 75, v0): returns topics by name, with eligible leader replicas (KIP-966), in pages with a limited number of
/// partitions.
/// </summary>
/// <remarks>
/// Errors by topic: UNKNOWN_TOPIC_OR_PARTITION, INVALID_TOPIC_EXCEPTION, INVALID_REQUEST (a cursor below 0, or at a topic that is not
/// requested), TOPIC_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class DescribeTopicPartitionsHandler(MetadataCache metadata, LeaderDirections leaders, Func<int> maxPartitions)
    : ApiHandler<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>(ApiKey.DescribeTopicPartitions, 0, 0)
{
    protected internal override ValueTask HandleAsync(Context context)
    {
        DescribeTopicPartitionsRequest request = context.Request;
        DescribeTopicPartitionsResponse response = context.Response;
        if (request.Cursor is { } start && (start.PartitionIndex < 0 || !MayStartAt(start.TopicName, request)))
        {
            foreach (DescribeTopicPartitionsRequest.TopicRequest topic in request.Topics)
                AddFailed(context, topic.Name, ErrorCode.InvalidRequest);
            return ValueTask.CompletedTask;
        }

        MetadataImage image = metadata.Image;
        var brokers = new ListenerView(image, context.Connection.Listener.Name);
        int left = Math.Max(Math.Min(request.ResponsePartitionLimit, maxPartitions()), 1);
        foreach (string name in NamesFrom(request, image))
        {
            if (context.Check(ResourceType.Topic, name) is not ErrorCode.None and var refusal)
            {
                // The same for a topic that does not exist.
                if (request.Topics.Count > 0)
                    response.Topics.Add(new() { Name = name, ErrorCode = (short)refusal });
                continue;
            }

            if (left <= 0)
            {
                SetCursor(response, name, 0);
                break;
            }

            int from = request.Cursor is { } cursor && cursor.TopicName == name ? cursor.PartitionIndex : 0;
            if (image.Topics.Find(name) is not { } topic)
            {
                AddFailed(
                    context,
                    name,
                    TopicNames.Reject(name) is null ? ErrorCode.UnknownTopicOrPartition : ErrorCode.InvalidTopicException
                );
                continue;
            }

            if (!AddTopic(context, brokers, topic, from, ref left))
                break;
        }

        return ValueTask.CompletedTask;
    }

    // A cursor comes from an earlier response to the same request.
    private static bool MayStartAt(string topic, DescribeTopicPartitionsRequest request) =>
        request.Topics.Count == 0 || request.Topics.Any(requested => requested.Name == topic);

    // By name, from the cursor's topic on; an empty request means every topic.
    private static IEnumerable<string> NamesFrom(DescribeTopicPartitionsRequest request, MetadataImage image)
    {
        IEnumerable<string> names =
            request.Topics.Count == 0
                ? image.Topics.Ids.Keys
                : request.Topics.Select(topic => topic.Name).Distinct().Order(StringComparer.Ordinal);
        return request.Cursor is { } cursor ? names.Where(name => string.CompareOrdinal(name, cursor.TopicName) >= 0) : names;
    }

    // False if the page ends within the topic.
    private bool AddTopic(Context context, ListenerView brokers, TopicImage topic, int from, ref int left)
    {
        DescribeTopicPartitionsResponse response = context.Response;
        DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic answer = response.Topics.Add();
        answer.Name = topic.Name;
        answer.TopicId = topic.Id;
        answer.IsInternal = TopicNames.IsInternal(topic.Name);
        answer.TopicAuthorizedOperations = AuthorizedOperations.Of(context.Access, ResourceType.Topic, topic.Name);
        foreach ((int number, PartitionRegistration published) in topic.Partitions)
        {
            if (number < from)
                continue;
            if (left-- <= 0)
            {
                SetCursor(response, topic.Name, number);
                return false;
            }

            DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponsePartition entry = answer.Partitions.Add();
            PartitionRegistration partition = leaders.Latest(topic, number, published);
            ErrorCode error = leaders.Check(context, brokers, partition);
            entry.ErrorCode = (short)error;
            entry.PartitionIndex = number;
            entry.LeaderId = error == ErrorCode.None ? partition.Leader : PartitionRegistration.NoLeader;
            entry.LeaderEpoch = partition.LeaderEpoch;
            entry.ReplicaNodes.AddRange(partition.Replicas.AsSpan());
            entry.IsrNodes.AddRange(partition.Isr.AsSpan());
            // Empty, not null: clients take null for a broker that does not support eligible leader replicas.
            entry.EligibleLeaderReplicas = [.. partition.Elr];
            entry.LastKnownElr = [.. partition.LastKnownElr];
            brokers.AddOffline(entry.OfflineReplicas, partition);
        }

        return true;
    }

    private static void AddFailed(Context context, string name, ErrorCode error)
    {
        DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic answer = context.Response.Topics.Add();
        answer.ErrorCode = (short)error;
        answer.Name = name;
        answer.IsInternal = TopicNames.IsInternal(name);
        // Access is granted to names, whether or not the topic exists.
        if (error == ErrorCode.UnknownTopicOrPartition)
            answer.TopicAuthorizedOperations = AuthorizedOperations.Of(context.Access, ResourceType.Topic, name);
    }

    private static void SetCursor(DescribeTopicPartitionsResponse response, string topic, int partition) =>
        response.NextCursor = new DescribeTopicPartitionsResponse.Cursor { TopicName = topic, PartitionIndex = partition };
}
