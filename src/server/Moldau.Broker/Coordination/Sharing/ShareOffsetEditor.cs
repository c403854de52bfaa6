using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Broker.Partitions;
using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Share;
using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Coordination.Sharing;

/// <summary>
/// Reads and changes the offsets of share groups, which the share coordinators keep. The group coordinator knows which partitions have any,
/// and that the group has no members. Thread-safe.
/// </summary>
/// <remarks>A change ends when no leader relies on the former states any more: after <see cref="Limits.ShareStateLease"/>.</remarks>
internal sealed class ShareOffsetEditor(GroupCoordinator groups, ShareStateClient states, PartitionFinder logs, IScheduler scheduler)
{
    /// <summary>Returns the states of partitions; null for all that the group has.</summary>
    public async Task<(ErrorCode Error, IReadOnlyList<(SharePartitionKey Key, ShareStateAnswer Answer)> States)> DescribeAsync(
        string groupId,
        IReadOnlyList<SharePartitionKey>? partitions
    )
    {
        if (partitions is null)
        {
            SharePartitionSelection known = await ExecuteAsync(groupId, (shard, now, token) => shard.Share.FindStates(now, groupId, token));
            if (known.Error != ErrorCode.None)
                return (known.Error, []);
            partitions = known.Partitions;
        }

        IReadOnlyList<ShareStateAnswer> answers = await states.AskAsync([.. partitions.Select(static key => new SummarizeShareState(key))]);
        return (ErrorCode.None, [.. partitions.Zip(answers)]);
    }

    /// <summary>Sets the offsets of partitions that exist. Returns an error for the group, or one for each partition.</summary>
    public async Task<(ErrorCode Error, IReadOnlyList<ErrorCode> Errors)> ChangeAsync(
        string groupId,
        IReadOnlyList<(SharePartitionKey Key, long StartOffset)> offsets
    )
    {
        SharePartitionKey[] keys = [.. offsets.Select(static offset => offset.Key)];
        SharePartitionSelection begun = await ExecuteAsync(groupId, (shard, now, token) =>
            shard.Share.ChangeOffsets(now, groupId, keys, token)
        );
        if (begun.Error != ErrorCode.None)
            return (begun.Error, []);
        IReadOnlyList<ShareStateAnswer> answers = await states.AskAsync([
            .. offsets.Select(offset => new InitializeShareState(offset.Key, begun.StateEpoch, offset.StartOffset)),
        ]);
        SharePartitionKey[] changed = [.. keys.Where((_, i) => answers[i].Error == ErrorCode.None)];
        // The reset holds if this fails. Only an unclean election before the next fetch is then a warning, and is not undone.
        await states.AskAsync([
            .. offsets
                .Where((offset, i) => answers[i].Error == ErrorCode.None && offset.StartOffset > 0)
                .Select(offset => EpochRequest(offset.Key, begun.StateEpoch, offset.StartOffset)),
        ]);
        ErrorCode ended = await groups.Shards.ExecuteAsync(
            groupId,
            (shard, now, token) => shard.Share.OffsetsChanged(now, groupId, changed, token),
            static error => error
        );
        await scheduler.Delay(Limits.ShareStateLease);
        return (ended, [.. answers.Select(static answer => answer.Error)]);
    }

    /// <summary>Deletes the offsets of topics; null for all. Returns an error for the group, or one for each topic that had any.</summary>
    public async Task<(ErrorCode Error, IReadOnlyDictionary<Uuid, ErrorCode> Topics)> DeleteAsync(
        string groupId,
        IReadOnlyCollection<Uuid>? topicIds
    )
    {
        var topics = new Dictionary<Uuid, ErrorCode>();
        SharePartitionSelection begun = await ExecuteAsync(groupId, (shard, now, token) =>
            shard.Share.DeleteStates(now, groupId, topicIds, token)
        );
        if (begun.Error != ErrorCode.None)
            return (begun.Error, topics);
        IReadOnlyList<ShareStateAnswer> answers = await states.AskAsync([
            .. begun.Partitions.Select(static key => new DeleteShareState(key)),
        ]);
        foreach ((SharePartitionKey key, ShareStateAnswer answer) in begun.Partitions.Zip(answers))
        {
            // Without the topic there is no state any more.
            if (topics.GetValueOrDefault(key.TopicId) == ErrorCode.None)
                topics[key.TopicId] = answer.Error == ErrorCode.UnknownTopicOrPartition ? ErrorCode.None : answer.Error;
        }

        Uuid[] deleted = [.. topics.Where(static topic => topic.Value == ErrorCode.None).Select(static topic => topic.Key)];
        ErrorCode ended =
            deleted.Length == 0
                ? ErrorCode.None
                : await groups.Shards.ExecuteAsync(
                    groupId,
                    (shard, now, token) => shard.Share.StatesDeleted(now, groupId, deleted, token),
                    static error => error
                );
        if (topics.Count > 0)
            await scheduler.Delay(Limits.ShareStateLease);
        return (ended, topics);
    }

    /// <summary>Deletes the offsets of those groups that are share groups without members.</summary>
    public async Task DeleteAllAsync(IEnumerable<string> groupIds)
    {
        Task[] running = [.. groupIds.Distinct(StringComparer.Ordinal).Select(id => DeleteAsync(id, null))];
        foreach (Task deletion in running)
            await deletion;
    }

    // Records the leader epoch that a new start belongs to. A read stores its epoch, unless the state has that number already.
    private ShareStateRequest EpochRequest(SharePartitionKey key, int stateEpoch, long start) =>
        logs.LeaderOf(key.TopicId, key.Partition).Epoch is var epoch && epoch == 0
            ? new WriteShareState(key, stateEpoch, epoch, start, 0, [])
            : new ReadShareState(key, epoch);

    private Task<SharePartitionSelection> ExecuteAsync(string groupId, ShardOperation<GroupShard> operation) =>
        groups.Shards.ExecuteAsync(groupId, operation, static error => new SharePartitionSelection(error, []));
}
