using Moldau.Coordinators.Groups.Classic;
using Moldau.Coordinators.Patterns;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>Represents the consumer group protocol (KIP-848): ConsumerGroupHeartbeat and ConsumerGroupDescribe.</summary>
/// <remarks>After a reload each member in the records has a new session.</remarks>
public sealed class ConsumerProtocol : IGroupProtocol
{
    private readonly GroupConfig config;
    private readonly ConsumerGroupRegistry groups;
    private readonly ConsumerRebalance rebalance;
    private readonly GroupMigration migration;
    private readonly HeartbeatRequests heartbeats;
    private readonly DescribeRequests descriptions;

    internal ConsumerProtocol(GroupConfig config, IShardContext context, GroupDirectory directory, ClassicProtocol classic, UndoLog undo)
    {
        this.config = config;
        groups = new ConsumerGroupRegistry(directory, undo);
        rebalance = new ConsumerRebalance(config, context, groups);
        migration = new GroupMigration(config, context, groups, rebalance, classic);
        heartbeats = new HeartbeatRequests(config, directory, groups, rebalance, migration);
        descriptions = new DescribeRequests(context, directory, rebalance);
        ClassicProtocolAdapter = new ClassicProtocolAdapter(config, context, groups, rebalance, migration);
    }

    /// <summary>Gets what handles the requests of members with the classic protocol.</summary>
    internal ClassicProtocolAdapter ClassicProtocolAdapter { get; }

    IEnumerable<string> IGroupProtocol.Ids => groups.Ids;

    /// <summary>
    /// Handles ConsumerGroupHeartbeat, v0-1. Answered with a <see cref="ConsumerGroupHeartbeatResponse"/>.
    /// </summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="request">The request, which has passed <see cref="RequestChecks.ConsumerGroupHeartbeat"/>.</param>
    /// <param name="origin">The client.</param>
    /// <param name="client">What the client may see, which is kept as long as it is a member.</param>
    /// <param name="newMemberId">The id of a new member without one.</param>
    /// <param name="token">The token to answer to.</param>
    public CoordinatorResult ConsumerGroupHeartbeat(
        long nowMs,
        ConsumerGroupHeartbeatRequest request,
        RequestOrigin origin,
        IClientPermissions client,
        string newMemberId,
        ReplyToken token
    )
    {
        var result = new CoordinatorResult(nowMs);
        var heartbeat = new ConsumerHeartbeat(request, origin, client, newMemberId, token);
        if (request.MemberEpoch < 0)
            heartbeats.Leave(heartbeat, result);
        else
            heartbeats.Beat(heartbeat, result);
        return result;
    }

    /// <summary>
    /// Handles ConsumerGroupDescribe for groups of this shard. Answered with a list of
    /// <see cref="ConsumerGroupDescribeResponse.DescribedGroup"/>.
    /// </summary>
    public CoordinatorResult ConsumerGroupDescribe(long nowMs, IReadOnlyList<string> groupIds, ReplyToken token) =>
        GroupShard.DescribeEach(nowMs, groupIds, token, descriptions.Describe, static (id, error) => DescribeRequests.Refused(id, error));

    IGroup? IGroupProtocol.Find(string groupId) => groups.Find(groupId);

    string? IGroupProtocol.Replay(CoordinatorRecord record) => groups.Replay(record);

    void IGroupProtocol.Forget(string groupId) => groups.Forget(groupId);

    void IGroupProtocol.OnLoaded(CoordinatorResult result)
    {
        foreach (string groupId in groups.Ids.Order(StringComparer.Ordinal))
        {
            ConsumerGroup group = groups.Find(groupId)!;
            ((IAssignedGroup)group).OnLoaded(result.NowMs);
            foreach (ConsumerMember member in group.Members())
            {
                result.SetTimer(new MemberSessionTimer(groupId, member.Id), SessionTimeoutMs(group, member));
                if (member is { UsesClassicProtocol: false, Assignment.State: MemberState.UnrevokedPartitions })
                    result.SetTimer(new RevocationTimer(groupId, member.Id), member.Metadata.RebalanceTimeoutMs);
            }
        }
    }

    void IGroupProtocol.OnUnloaded(CoordinatorResult result) => rebalance.RefuseWaiting(ErrorCode.NotCoordinator, result);

    internal void OnTimer(RevocationTimer due, CoordinatorResult result)
    {
        if (groups.Find(due.GroupId)?.Find(due.MemberId)?.Assignment.State == MemberState.UnrevokedPartitions)
            Expire(due.GroupId, due.MemberId, due, result);
    }

    void IGroupProtocol.OnClusterChanged(ClusterChange change, CoordinatorResult result)
    {
        HashSet<string> names = [.. change.Changed, .. change.Deleted.Select(static topic => topic.Name)];
        foreach ((ConsumerGroup group, GroupActivity activity) in groups.Active())
        {
            IReadOnlySet<string> subscribed = group.SubscribedTopics;
            if (names.Count < subscribed.Count ? subscribed.Overlaps(names) : names.Overlaps(subscribed))
                activity.TopicsChanged();
            // A computation may be matching the topics before the change.
            bool mayMatch = activity.Computation is not null || change.ArePermissionsChanged || MayMatch(group, change.Changed);
            if (group.HasRegexes && mayMatch)
                activity.TopicChanges++;
        }
    }

    /// <summary>Returns whether a changed topic is a new one for a regular expression of a group.</summary>
    private static bool MayMatch(ConsumerGroup group, IReadOnlyCollection<string> changed)
    {
        // The topics are matched on another thread. Here only changes of a few are, which occur with each change of a leader.
        if (changed.Count > Limits.TopicsMatchedAtOnce)
            return true;
        foreach (string regex in group.SubscribedRegexes)
        {
            IReadOnlySet<string>? known = group.Regexes.GetValueOrDefault(regex)?.Names;
            RegularExpression? expression = RegularExpression.Parse(regex, out _);
            if (changed.Any(topic => known?.Contains(topic) != true && expression?.IsMatch(topic) == true))
                return true;
        }

        return false;
    }

    private int SessionTimeoutMs(ConsumerGroup group, ConsumerMember member) =>
        member.Metadata.ClassicMemberMetadata?.SessionTimeoutMs ?? config.Consumers.Of(group.GroupId).SessionTimeoutMs;

    internal void Expire(string groupId, string memberId, TimerKey timer, CoordinatorResult result) =>
        groups.Expire(groupId, memberId, timer, result, (draft, group) =>
            migration.Remove(draft, group, [CauseOf(timer, group, group.Find(memberId)!)])
        );

    private Cause CauseOf(TimerKey timer, ConsumerGroup group, ConsumerMember member)
    {
        string? missed = timer switch
        {
            RejoinTimer => "it has not joined the rebalance in time",
            AssignmentTimer => "it has not asked for its assignment in time",
            RevocationTimer => "it has not given up its partitions in time",
            _ => null,
        };
        string session = member.UsesClassicProtocol ? "session.timeout.ms" : "group.consumer.session.timeout.ms";
        return missed is null
            ? Cause.Silent(member.Named, session, SessionTimeoutMs(group, member))
            : Cause.Slow(member.Named, missed, member.Metadata.RebalanceTimeoutMs);
    }
}
