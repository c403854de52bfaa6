using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Share;

/// <summary>
/// Has the share coordinator begin the states of partitions that a group subscribes to. They are assigned once their states exist. If one of
/// a topic fails, all that were requested for the topic are requested again with the next heartbeat.
/// </summary>
internal sealed class ShareInitialization(ShareGroupTable groups, IShardContext context)
{
    /// <summary>The cause of the rebalance that follows.</summary>
    public static readonly Cause Ready = new("the share coordinator has prepared new partitions");

    private readonly HashSet<string> running = new(StringComparer.Ordinal);

    /// <summary>Begins the missing states of a group, once the records of the result are committed.</summary>
    /// <returns>Whether any are missing.</returns>
    public bool Begin(ShareGroupUpdate update, CoordinatorResult result)
    {
        ShareGroup group = update.Group;
        if (running.Contains(group.GroupId))
            return true;
        List<ShareStateRequest> requests = [];
        var topics = group.Topics.ToBuilder();
        foreach (string name in group.SubscribedTopics)
        {
            if (context.Cluster.Find(name) is not { } topic)
                continue;
            ShareTopic known = group.Topics.GetValueOrDefault(topic.Id) ?? new ShareTopic(name);
            int[] missing = [.. Enumerable.Range(0, topic.PartitionCount).Except(known.Initialized)];
            if (missing.Length == 0)
                continue;
            topics[topic.Id] = known.Begin(missing);
            // The group has missed no record of a partition that was added to its topic.
            long start = known.Initialized.Count > 0 ? 0 : ShareState.NotBegun;
            requests.AddRange(
                missing.Select(partition => new InitializeShareState(
                    new SharePartitionKey(group.GroupId, topic.Id, partition),
                    group.Epoch,
                    start
                ))
            );
        }

        if (requests.Count == 0)
            return false;
        if (topics.Any(topic => !topic.Value.Initializing.SequenceEqual(group.Topics.GetValueOrDefault(topic.Key)?.Initializing ?? [])))
            update.Append(ShareGroupRecords.Topics(group.GroupId, topics));
        running.Add(group.GroupId);
        result.WhenCompleted((error, next) => Ask(error, group.GroupId, requests, next));
        return true;
    }

    /// <summary>Returns the record that partitions of a group have a state.</summary>
    public static CoordinatorRecord Completed(ShareGroup group, IEnumerable<SharePartitionKey> partitions)
    {
        var topics = group.Topics.ToBuilder();
        foreach (IGrouping<Uuid, SharePartitionKey> topic in partitions.GroupBy(static partition => partition.TopicId))
        {
            if (topics.TryGetValue(topic.Key, out ShareTopic? known))
                topics[topic.Key] = known.End([.. topic.Select(static partition => partition.Partition)]);
        }

        return ShareGroupRecords.Topics(group.GroupId, topics);
    }

    private void Ask(ErrorCode error, string groupId, List<ShareStateRequest> requests, CoordinatorResult next)
    {
        if (error == ErrorCode.None)
            next.Ask(new ShareStateBatch(requests), (now, outcome) => Ended(now, groupId, requests, outcome));
        else
            running.Remove(groupId);
    }

    private CoordinatorResult Ended(
        long nowMs,
        string groupId,
        List<ShareStateRequest> requests,
        Outcome<IReadOnlyList<ShareStateAnswer>> outcome
    )
    {
        var result = new CoordinatorResult(nowMs);
        running.Remove(groupId);
        // A topic with some states has been read: partitions that are missing then begin at their first record, whatever the group prefers.
        SharePartitionKey[] ready =
        [
            .. requests
                .Zip(outcome.Value ?? [], static (request, answer) => (request.Key, answer.Error))
                .GroupBy(static state => state.Key.TopicId)
                .Where(static topic => topic.All(static state => state.Error == ErrorCode.None))
                .SelectMany(static topic => topic.Select(static state => state.Key)),
        ];
        // The group may have been deleted meanwhile.
        if (groups.Find(groupId) is not { } group)
            return result;
        if (ready.Length > 0)
            result.Append(Completed(group, ready));
        // What is ready can be assigned, unless an assignment is due anyway. A state that a former group with the same id has left needs a
        // higher epoch.
        bool needsAssignment = ready.Length > 0 && group.AssignmentEpoch >= group.Epoch;
        if (needsAssignment || outcome.Value?.Any(static answer => answer.Error == ErrorCode.FencedStateEpoch) == true)
            new ShareGroupUpdate(group, groups, result).BeginRebalance(group.TopicsHash, Ready);
        return result;
    }
}
