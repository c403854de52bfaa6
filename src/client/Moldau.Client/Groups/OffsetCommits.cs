using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Groups;

/// <summary>
/// Commits the offsets of a member, one commit after the other, so that a retry cannot overwrite a later commit. Requests contain topic ids
/// if all of them are known. The coordinator then refuses an offset of a deleted topic, instead of storing it for a new topic with the same
/// name.
/// </summary>
internal sealed class OffsetCommits(Cluster cluster, GroupConnection connection, ConsumerOptions options)
{
    private const short LastByName = 9;
    private readonly Permits turn = new(1);

    /// <summary>Commits offsets and retries after temporary failures. Ignores offsets of deleted topics.</summary>
    /// <param name="generation">The generation of the member; <see cref="Generation.None"/> for a consumer that is not subscribed.</param>
    /// <param name="offsets">The offsets.</param>
    /// <param name="topicIds">The known ids of the topics.</param>
    /// <param name="cancellation">Stops the attempts.</param>
    /// <exception cref="KafkaException">The commit has failed. ILLEGAL_GENERATION, UNKNOWN_MEMBER_ID and REBALANCE_IN_PROGRESS mean that
    /// the member has to join the group again.</exception>
    public async Task CommitAsync(
        Generation generation,
        IReadOnlyCollection<CommittedOffset> offsets,
        IReadOnlyDictionary<string, Uuid> topicIds,
        CancellationToken cancellation
    )
    {
        if (offsets.Count == 0)
            return;
        bool byId = offsets.All(each => topicIds.ContainsKey(each.Partition.Topic));
        await turn.AcquireAsync(1, cancellation);
        try
        {
            await cluster.Retries.RunAsync(
                "commit",
                cluster.Options.OperationTimeout,
                async token =>
                {
                    OffsetCommitResponse response = await connection.SendAsync(
                        _ => Request(generation, offsets, topicIds),
                        ApiKey.OffsetCommit,
                        byId ? short.MaxValue : LastByName,
                        FirstError,
                        null,
                        token
                    );
                    await RequireDeletedAsync(response, topicIds, token);
                    return true;
                },
                cancellation
            );
        }
        finally
        {
            turn.Release(1);
        }
    }

    private OffsetCommitRequest Request(
        Generation generation,
        IReadOnlyCollection<CommittedOffset> offsets,
        IReadOnlyDictionary<string, Uuid> topicIds
    )
    {
        var request = new OffsetCommitRequest
        {
            GroupId = options.GroupId!,
            GenerationIdOrMemberEpoch = generation.Id,
            MemberId = generation.MemberId,
            GroupInstanceId = generation.Id >= 0 ? options.GroupInstanceId : null,
        };
        foreach (IGrouping<string, CommittedOffset> topic in offsets.GroupBy(static each => each.Partition.Topic))
        {
            OffsetCommitRequest.OffsetCommitRequestTopic entry = request.Topics.Add();
            entry.Name = topic.Key;
            entry.TopicId = topicIds.GetValueOrDefault(topic.Key);
            foreach (CommittedOffset offset in topic)
            {
                OffsetCommitRequest.OffsetCommitRequestPartition partition = entry.Partitions.Add();
                partition.PartitionIndex = offset.Partition.Partition;
                partition.CommittedOffset = offset.Offset;
                partition.CommittedLeaderEpoch = offset.LeaderEpoch;
                partition.CommittedMetadata = offset.Metadata ?? "";
            }
        }

        return request;
    }

    // A coordinator that does not know a topic may have older or newer metadata than the client. The error is ignored only if the client's
    // latest metadata confirms the deletion of each of these topics.
    private async Task RequireDeletedAsync(
        OffsetCommitResponse response,
        IReadOnlyDictionary<string, Uuid> topicIds,
        CancellationToken cancellation
    )
    {
        List<string> unknown =
        [
            .. response
                .Topics.Where(static topic => topic.Partitions.Any(static partition => IsMissingTopic((ErrorCode)partition.ErrorCode)))
                .Select(NameOf),
        ];
        if (unknown.Count == 0)
            return;
        await cluster.RefreshAsync(cancellation);
        ClusterSnapshot known = cluster.Snapshot;
        if (unknown.Find(topic => !topicIds.TryGetValue(topic, out Uuid id) || known.Topic(topic)?.Id == id) is { } existing)
        {
            throw KafkaException.Of(ErrorCode.UnknownTopicOrPartition, $"commit for group '{options.GroupId}', topic '{existing}'");
        }

        foreach (string topic in unknown)
            cluster.Logger.CommitOfDeletedTopic(topic);

        string NameOf(OffsetCommitResponse.OffsetCommitResponseTopic topic) =>
            topic.Name.Length > 0 ? topic.Name : topicIds.FirstOrDefault(each => each.Value == topic.TopicId).Key ?? $"{topic.TopicId}";
    }

    private static ErrorCode FirstError(OffsetCommitResponse response) =>
        response
            .Topics.SelectMany(static topic => topic.Partitions)
            .Select(static partition => (ErrorCode)partition.ErrorCode)
            .FirstOrDefault(static error => error != ErrorCode.None && !IsMissingTopic(error));

    private static bool IsMissingTopic(ErrorCode error) => error is ErrorCode.UnknownTopicId or ErrorCode.UnknownTopicOrPartition;
}
