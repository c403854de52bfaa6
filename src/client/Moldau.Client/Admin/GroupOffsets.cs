using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>
/// Reads and changes the committed offsets of groups. Uses the versions with topic names, unless the caller has topic ids.
/// </summary>
internal sealed class GroupOffsets(AdminRequests requests)
{
    private const short FirstFetchOfGroups = 8;
    private const short FirstFetchOfStable = 7;
    private const short LastByName = 9;

    /// <summary>Returns committed offsets.</summary>
    /// <param name="group">The name of the group.</param>
    /// <param name="partitions">The partitions; null for all partitions with a committed offset.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <param name="requireStable">Whether offsets of open transactions make a partition unstable (KIP-447).</param>
    /// <param name="topicIds">The ids of all topics, so that the offsets of an earlier topic with the same name are not returned; null if one
    /// of them is unknown.</param>
    /// <param name="hidesTopics">Called if a broker of Moldau has left out topics that the user may not describe.</param>
    public async Task<IReadOnlyList<CommittedOffset>> FetchAsync(
        string group,
        IReadOnlyCollection<TopicPartition>? partitions,
        CancellationToken cancellation,
        bool requireStable = false,
        IReadOnlyDictionary<string, Uuid>? topicIds = null,
        Action? hidesTopics = null
    )
    {
        OffsetFetchResponse response = await requests.CoordinatorAsync(
            $"offsets of group '{group}'",
            CoordinatorKey.Group(group),
            ApiKey.OffsetFetch,
            topicIds is null ? LastByName : short.MaxValue,
            version =>
            {
                OffsetFetchRequest request = FetchRequest(group, partitions, version, requireStable, topicIds);
                if (hidesTopics is not null && version >= FirstFetchOfGroups)
                    request.ReportHiddenTopics = true;
                return request;
            },
            FetchError,
            cancellation
        );
        if (response.HasHiddenTopics)
            hidesTopics?.Invoke();
        List<CommittedOffset> found = [];
        foreach (OffsetFetchResponse.OffsetFetchResponseTopic topic in response.Topics)
        {
            foreach (OffsetFetchResponse.OffsetFetchResponsePartition at in topic.Partitions)
            {
                found.Add(
                    new(
                        new(topic.Name, at.PartitionIndex),
                        at.CommittedOffset,
                        at.CommittedLeaderEpoch,
                        at.Metadata,
                        (ErrorCode)at.ErrorCode
                    )
                );
            }
        }

        foreach (OffsetFetchResponse.OffsetFetchResponseTopics topic in response.Groups.SelectMany(static each => each.Topics))
        {
            string name =
                topic.Name.Length > 0
                    ? topic.Name
                    : topicIds?.FirstOrDefault(each => each.Value == topic.TopicId).Key ?? $"{topic.TopicId}";
            foreach (OffsetFetchResponse.OffsetFetchResponsePartitions at in topic.Partitions)
            {
                found.Add(
                    new(new(name, at.PartitionIndex), at.CommittedOffset, at.CommittedLeaderEpoch, at.Metadata, (ErrorCode)at.ErrorCode)
                );
            }
        }

        return found;
    }

    public async Task<IReadOnlyList<CommittedOffset>> CommitAsync(
        string group,
        IReadOnlyCollection<CommittedOffset> committed,
        CancellationToken cancellation
    )
    {
        OffsetCommitResponse response = await requests.CoordinatorAsync(
            $"offsets of group '{group}'",
            CoordinatorKey.Group(group),
            ApiKey.OffsetCommit,
            LastByName,
            _ =>
            {
                var request = new OffsetCommitRequest { GroupId = group };
                foreach (IGrouping<string, CommittedOffset> topic in committed.GroupBy(static each => each.Partition.Topic))
                {
                    OffsetCommitRequest.OffsetCommitRequestTopic entry = request.Topics.Add();
                    entry.Name = topic.Key;
                    foreach (CommittedOffset each in topic)
                    {
                        OffsetCommitRequest.OffsetCommitRequestPartition partition = entry.Partitions.Add();
                        partition.PartitionIndex = each.Partition.Partition;
                        partition.CommittedOffset = each.Offset;
                        partition.CommittedLeaderEpoch = each.LeaderEpoch;
                        partition.CommittedMetadata = each.Metadata ?? "";
                    }
                }

                return request;
            },
            static response =>
                RetriableOf(response.Topics.SelectMany(static topic => topic.Partitions).Select(static each => each.ErrorCode)),
            cancellation
        );
        Dictionary<TopicPartition, ErrorCode> errors = [];
        foreach (OffsetCommitResponse.OffsetCommitResponseTopic topic in response.Topics)
        {
            foreach (OffsetCommitResponse.OffsetCommitResponsePartition each in topic.Partitions)
                errors[new(topic.Name, each.PartitionIndex)] = (ErrorCode)each.ErrorCode;
        }

        return [.. committed.Select(each => each with { Error = errors.GetValueOrDefault(each.Partition, ErrorCode.UnknownServerError) })];
    }

    public async Task<IReadOnlyList<CommittedOffset>> DeleteAsync(
        string group,
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellation
    )
    {
        OffsetDeleteResponse response = await requests.CoordinatorAsync(
            $"offsets of group '{group}'",
            CoordinatorKey.Group(group),
            ApiKey.OffsetDelete,
            0,
            _ =>
            {
                var request = new OffsetDeleteRequest { GroupId = group };
                foreach (IGrouping<string, TopicPartition> topic in partitions.GroupBy(static each => each.Topic))
                {
                    OffsetDeleteRequest.OffsetDeleteRequestTopic entry = request.Topics.Add();
                    entry.Name = topic.Key;
                    foreach (TopicPartition each in topic)
                        entry.Partitions.Add().PartitionIndex = each.Partition;
                }

                return request;
            },
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        return
        [
            .. from topic in response.Topics
            from each in topic.Partitions
            select new CommittedOffset(new(topic.Name, each.PartitionIndex), -1, Error: (ErrorCode)each.ErrorCode),
        ];
    }

    private static OffsetFetchRequest FetchRequest(
        string group,
        IReadOnlyCollection<TopicPartition>? partitions,
        short version,
        bool requireStable,
        IReadOnlyDictionary<string, Uuid>? topicIds
    )
    {
        var request = new OffsetFetchRequest { RequireStable = requireStable && version >= FirstFetchOfStable };
        if (version >= FirstFetchOfGroups)
        {
            OffsetFetchRequest.OffsetFetchRequestGroup entry = request.Groups.Add();
            entry.GroupId = group;
            entry.Topics = partitions is null ? null : new();
            foreach (IGrouping<string, TopicPartition> topic in (partitions ?? []).GroupBy(static each => each.Topic))
            {
                OffsetFetchRequest.OffsetFetchRequestTopics entryTopic = entry.Topics!.Add();
                entryTopic.Name = topic.Key;
                entryTopic.TopicId = topicIds?.GetValueOrDefault(topic.Key) ?? Uuid.Zero;
                foreach (TopicPartition each in topic)
                    entryTopic.PartitionIndexes.Add(each.Partition);
            }

            return request;
        }

        request.GroupId = group;
        request.Topics = partitions is null ? null : new();
        foreach (IGrouping<string, TopicPartition> topic in (partitions ?? []).GroupBy(static each => each.Topic))
        {
            OffsetFetchRequest.OffsetFetchRequestTopic entryTopic = request.Topics!.Add();
            entryTopic.Name = topic.Key;
            foreach (TopicPartition each in topic)
                entryTopic.PartitionIndexes.Add(each.Partition);
        }

        return request;
    }

    private static ErrorCode FetchError(OffsetFetchResponse response)
    {
        if (response.ErrorCode != 0)
            return (ErrorCode)response.ErrorCode;
        foreach (OffsetFetchResponse.OffsetFetchResponseGroup group in response.Groups)
        {
            if (group.ErrorCode != 0)
                return (ErrorCode)group.ErrorCode;
        }

        return ErrorCode.None;
    }

    private static ErrorCode RetriableOf(IEnumerable<short> errors)
    {
        foreach (short error in errors)
        {
            // Retries do not help if the topic does not exist.
            if (((ErrorCode)error).IsRetriable() && error != (short)ErrorCode.UnknownTopicOrPartition)
                return (ErrorCode)error;
        }

        return ErrorCode.None;
    }
}
