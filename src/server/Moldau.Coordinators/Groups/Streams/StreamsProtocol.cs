using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Represents the streams group protocol (KIP-1071): StreamsGroupHeartbeat and StreamsGroupDescribe.</summary>
/// <remarks>After a reload each member in the records has a new session.</remarks>
public sealed class StreamsProtocol : IGroupProtocol
{
    private readonly GroupConfig config;
    private readonly StreamsGroupRegistry groups;
    private readonly StreamsRebalance rebalance;
    private readonly StreamsHeartbeatRequests heartbeats;
    private readonly StreamsDescriptions descriptions;

    internal StreamsProtocol(GroupConfig config, IShardContext context, GroupDirectory directory, UndoLog undo)
    {
        this.config = config;
        groups = new StreamsGroupRegistry(directory, undo);
        rebalance = new StreamsRebalance(config, context, groups);
        heartbeats = new StreamsHeartbeatRequests(config, context, directory, groups, rebalance);
        descriptions = new StreamsDescriptions(config, context, directory, groups);
    }

    IEnumerable<string> IGroupProtocol.Ids => groups.Ids;

    /// <summary>Handles StreamsGroupHeartbeat, v0-1. Answered with a <see cref="StreamsHeartbeatAnswer"/>.</summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="request">The request, which has passed <see cref="StreamsRequestCheck"/>.</param>
    /// <param name="origin">The client.</param>
    /// <param name="token">The token to answer to.</param>
    public CoordinatorResult StreamsGroupHeartbeat(long nowMs, StreamsGroupHeartbeatRequest request, RequestOrigin origin, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        var heartbeat = new StreamsHeartbeat(request, origin, token);
        if (request.MemberEpoch < 0)
            heartbeats.Leave(heartbeat, result);
        else
            heartbeats.Beat(heartbeat, result);
        return result;
    }

    /// <summary>
    /// Handles StreamsGroupDescribe for groups of this shard. Answered with a list of
    /// <see cref="StreamsGroupDescribeResponse.DescribedGroup"/>.
    /// </summary>
    public CoordinatorResult StreamsGroupDescribe(long nowMs, IReadOnlyList<string> groupIds, ReplyToken token) =>
        GroupShard.DescribeEach(nowMs, groupIds, token, descriptions.Describe, static (id, error) =>
            StreamsDescriptions.Refused(id, error)
        );

    IGroup? IGroupProtocol.Find(string groupId) => groups.Find(groupId);

    string? IGroupProtocol.Replay(CoordinatorRecord record) => groups.Replay(record);

    void IGroupProtocol.Forget(string groupId) => groups.Forget(groupId);

    void IGroupProtocol.OnLoaded(CoordinatorResult result)
    {
        foreach (string groupId in groups.Ids.Order(StringComparer.Ordinal))
        {
            StreamsGroup group = groups.Find(groupId)!;
            ((IAssignedGroup)group).OnLoaded(result.NowMs);
            foreach (StreamsMember member in group.Members())
            {
                result.SetTimer(new StreamsSessionTimer(groupId, member.Id), config.Streams.Of(groupId).SessionTimeoutMs);
                if (member.Tasks.Progress == TaskProgress.UnrevokedTasks)
                    result.SetTimer(new TaskRevocationTimer(groupId, member.Id), member.Metadata.RebalanceTimeoutMs);
            }
        }
    }

    void IGroupProtocol.OnUnloaded(CoordinatorResult result) => rebalance.RefuseWaiting(ErrorCode.NotCoordinator, result);

    internal void OnTimer(TaskRevocationTimer due, CoordinatorResult result)
    {
        if (groups.Find(due.GroupId)?.Find(due.MemberId)?.Tasks.Progress == TaskProgress.UnrevokedTasks)
            Expire(due.GroupId, due.MemberId, due, result);
    }

    internal void OnTimer(FirstAssignmentTimer due, CoordinatorResult result) => rebalance.EndDelay(due.GroupId, result);

    void IGroupProtocol.OnClusterChanged(ClusterChange change, CoordinatorResult result)
    {
        HashSet<string> names = [.. change.Changed, .. change.Deleted.Select(static topic => topic.Name)];
        if (names.Count == 0)
            return;
        foreach ((StreamsGroup group, StreamsActivity activity) in groups.Active())
        {
            if (group.Topology is { } topology && TopologyCheck.TopicsOf(topology).Any(names.Contains))
                activity.TopicsChanged();
        }
    }

    internal void Expire(string groupId, string memberId, TimerKey timer, CoordinatorResult result) =>
        groups.Expire(groupId, memberId, timer, result, (draft, group) =>
        {
            StreamsMember member = group.Find(memberId)!;
            Cause cause =
                timer is TaskRevocationTimer
                    ? Cause.Slow(member.Named, "it has not given up its tasks in time", member.Metadata.RebalanceTimeoutMs)
                    : Cause.Silent(member.Named, "group.streams.session.timeout.ms", config.Streams.Of(groupId).SessionTimeoutMs);
            rebalance.Remove(draft, group, member, cause);
        });
}
