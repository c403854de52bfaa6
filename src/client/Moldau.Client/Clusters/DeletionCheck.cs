using Moldau.Client.Connections;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Clusters;

/// <summary>
/// Checks with a replica whether a topic was really deleted or created again before metadata that says so is accepted. A broker that is cut
/// off from the controllers, or behind them, shows topics as they were: consumers would read the topic from the beginning again, and
/// producers would write to a deleted one.
/// </summary>
internal sealed class DeletionCheck(Cluster cluster)
{
    private const short FirstVersionByTopicId = 12;

    /// <summary>
    /// Returns the names of the topics that stay as they are known, and adds the newer metadata of their replicas to
    /// <paramref name="responses"/>.
    /// </summary>
    public async Task<IReadOnlySet<string>> RunAsync(ClusterSnapshot known, List<MetadataResponse> responses)
    {
        HashSet<string> kept = new(StringComparer.Ordinal);
        Dictionary<BrokerEndpoint, List<TopicMetadata>> questions = [];
        foreach (MetadataResponse response in responses)
        {
            foreach (MetadataResponse.MetadataResponseTopic topic in response.Topics)
            {
                if (
                    topic.Name is null
                    || known.Topic(topic.Name) is not { } last
                    || !IsGone(last, topic)
                    || ReplicaOf(last, known, response) is not { } replica
                )
                    continue;
                if (!questions.TryGetValue(replica, out List<TopicMetadata>? topics))
                    questions[replica] = topics = [];
                topics.Add(last);
            }
        }

        List<(List<TopicMetadata> Topics, Task<MetadataResponse?> Response)> answers =
        [
            .. questions.Select(question => (question.Value, AskAsync(question.Key, question.Value))),
        ];
        foreach ((List<TopicMetadata> topics, Task<MetadataResponse?> answer) in answers)
        {
            MetadataResponse? response = await answer;
            List<TopicMetadata> existing = response is null
                ? topics
                : topics.FindAll(topic => response.Topics.Any(each => each.ErrorCode == 0 && each.TopicId == topic.Id));
            kept.UnionWith(existing.Select(static topic => topic.Name));
            if (response is not null && existing.Count > 0)
                responses.Add(response);
        }

        return kept;
    }

    private static bool IsGone(TopicMetadata last, MetadataResponse.MetadataResponseTopic now) =>
        last.Id != Uuid.Zero
        && (
            now.ErrorCode == 0
                ? now.TopicId != Uuid.Zero && now.TopicId != last.Id
                : now.ErrorCode == (short)ErrorCode.UnknownTopicOrPartition
        );

    // Returns null if the broker that has responded sees no replica alive: then it is not the one that is cut off.
    private BrokerEndpoint? ReplicaOf(TopicMetadata topic, ClusterSnapshot known, MetadataResponse response)
    {
        List<BrokerEndpoint> alive =
        [
            .. topic
                .Partitions.SelectMany(static partition => partition.LeaderId >= 0 ? [partition.LeaderId] : partition.Replicas)
                .Distinct()
                .Where(id => response.Brokers.Any(broker => broker.NodeId == id))
                .Select(known.Broker)
                .OfType<BrokerEndpoint>(),
        ];
        return alive.Count == 0 ? null : alive[cluster.Links.Random(alive.Count)];
    }

    // Returns null without an answer. The next refresh asks again, until the controllers have fenced the silent replica.
    private async Task<MetadataResponse?> AskAsync(BrokerEndpoint replica, List<TopicMetadata> topics)
    {
        using var over = new CancellationTokenSource(Limits.SlowResponse, cluster.Scheduler.Time);
        try
        {
            KafkaConnection connection = await cluster.Links.ConnectAsync(replica, LinkPurpose.General, 0, over.Token);
            // An older broker cannot tell. Then the topic counts as deleted.
            if (connection.VersionOf(ApiKey.Metadata) < FirstVersionByTopicId)
                return new MetadataResponse();
            var request = new MetadataRequest
            {
                Topics = new MessageArray<MetadataRequest.MetadataRequestTopic>(),
                AllowAutoTopicCreation = false,
            };
            foreach (TopicMetadata topic in topics)
            {
                MetadataRequest.MetadataRequestTopic entry = request.Topics.Add();
                entry.Name = null;
                entry.TopicId = topic.Id;
            }

            MetadataResponse response = await connection.SendAsync(request, cancellation: over.Token);
            return response.ErrorCode == 0 ? response : null;
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            return null;
        }
    }
}
