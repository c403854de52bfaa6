using Moldau.Coordinators.Groups.Consumer;
using Moldau.Coordinators.Groups.Offsets;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>Represents the classic group protocol: JoinGroup, SyncGroup, Heartbeat, LeaveGroup and DescribeGroups.</summary>
/// <remarks>
/// After a reload each member in the records has a new session. Requests that were parked have been answered with an error, and clients
/// repeat them.
/// </remarks>
public sealed class ClassicProtocol : IGroupProtocol
{
    private readonly GroupConfig config;
    private readonly Rebalance rebalance;
    private readonly GroupCreation creation;
    private readonly JoinGroupOperation join;
    private readonly SyncGroupOperation sync;
    private readonly HeartbeatOperation heartbeat;
    private readonly LeaveGroupOperation leave;
    private readonly DescribeGroupsOperation describe;

    internal ClassicProtocol(GroupConfig config, GroupDirectory directory, OffsetStore offsets, UndoLog undo)
    {
        this.config = config;
        Groups = new ClassicGroupRegistry(directory, offsets, undo);
        rebalance = new Rebalance(config);
        creation = new GroupCreation(directory, Groups);
        join = new JoinGroupOperation(config, Groups, creation, rebalance, new StaticMembership(Groups, rebalance));
        sync = new SyncGroupOperation(Groups, rebalance);
        heartbeat = new HeartbeatOperation(Groups, rebalance);
        leave = new LeaveGroupOperation(Groups, rebalance);
        describe = new DescribeGroupsOperation(directory, Groups);
    }

    internal ClassicGroupRegistry Groups { get; }

    /// <summary>Gets or sets what handles the requests of members of consumer groups.</summary>
    internal ClassicProtocolAdapter ConsumerGroups { get; set; } = null!;

    IEnumerable<string> IGroupProtocol.Ids => Groups.Ids.Concat(Groups.Records.Keys);

    /// <summary>
    /// Handles JoinGroup, v0-9. Answered with a <see cref="JoinGroupResponse"/>, which may take until the rebalance ends.
    /// </summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="request">The request, which has passed <see cref="RequestChecks.JoinGroup"/>.</param>
    /// <param name="origin">The client.</param>
    /// <param name="memberIdSuffix">Random text that makes the id of a new member unique.</param>
    /// <param name="token">The token to answer to.</param>
    public CoordinatorResult JoinGroup(long nowMs, JoinGroupRequest request, RequestOrigin origin, string memberIdSuffix, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        var parameters = new JoinParameters(request, origin, memberIdSuffix, token);
        if (ConsumerGroups.Serves(request.GroupId))
            ConsumerGroups.Join(parameters, result);
        else
            join.Join(parameters, result);
        return result;
    }

    /// <summary>Handles SyncGroup, v0-5. Answered with a <see cref="SyncGroupResponse"/> when the assignment is committed.</summary>
    public CoordinatorResult SyncGroup(long nowMs, SyncGroupRequest request, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        if (ConsumerGroups.Serves(request.GroupId))
            ConsumerGroups.Sync(request, token, result);
        else
            sync.Sync(request, token, result);
        return result;
    }

    /// <summary>Handles Heartbeat, v0-4. Answered with a <see cref="HeartbeatResponse"/>.</summary>
    public CoordinatorResult Heartbeat(long nowMs, HeartbeatRequest request, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        ErrorCode error = ConsumerGroups.Serves(request.GroupId)
            ? ConsumerGroups.Heartbeat(request, result)
            : heartbeat.Heartbeat(request, result);
        result.Answer(token, new HeartbeatResponse { ErrorCode = (short)error });
        return result;
    }

    /// <summary>Handles LeaveGroup, with the members listed as from v3. Answered with a <see cref="LeaveGroupResponse"/>.</summary>
    public CoordinatorResult LeaveGroup(long nowMs, LeaveGroupRequest request, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        LeaveGroupResponse left = ConsumerGroups.Serves(request.GroupId)
            ? ConsumerGroups.Leave(request, result)
            : leave.Leave(request, result);
        result.AnswerWhenCommitted(token, left, static error => new LeaveGroupResponse { ErrorCode = (short)error });
        return result;
    }

    /// <summary>
    /// Handles DescribeGroups for groups of this shard. Answered with a list of <see cref="DescribeGroupsResponse.DescribedGroup"/>.
    /// </summary>
    public CoordinatorResult DescribeGroups(long nowMs, IReadOnlyList<string> groupIds, RequestOrigin origin, ReplyToken token) =>
        GroupShard.DescribeEach(nowMs, groupIds, token, id => describe.Describe(id, origin.ApiVersion), DescribeGroupsOperation.Refused);

    /// <summary>Takes over a consumer group, whose members have to join again.</summary>
    /// <param name="groupId">The group.</param>
    /// <param name="record">Its record.</param>
    /// <param name="assignments">What the members have.</param>
    /// <param name="result">The result of the operation.</param>
    internal void Adopt(
        string groupId,
        CoordinatorRecord record,
        IReadOnlyDictionary<string, MemberAssignment> assignments,
        CoordinatorResult result
    )
    {
        ClassicGroup group = creation.Add(groupId, record, result);
        group.FormerAssignments = assignments;
        foreach (ClassicMember member in group.Members)
            rebalance.RenewSession(group, member, result);
        rebalance.Prepare(group, new Cause("it has changed its protocol"), result);
    }

    IGroup? IGroupProtocol.Find(string groupId) => Groups.Find(groupId) is { } group ? new ClassicGroupEntry(group) : null;

    string? IGroupProtocol.Replay(CoordinatorRecord record)
    {
        if (record.Key is not GroupMetadataKey key)
            return null;
        Groups.Replay(key.Group, (GroupMetadataValue?)record.Value);
        return key.Group;
    }

    void IGroupProtocol.Forget(string groupId) => Groups.Remove(groupId);

    void IGroupProtocol.OnLoaded(CoordinatorResult result)
    {
        foreach (
            string groupId in Groups.Records.Where(pair => pair.Value.HasMembers).Select(pair => pair.Key).Order(StringComparer.Ordinal)
        )
        {
            ClassicGroup group = Groups.Find(groupId)!;
            foreach (ClassicMember member in group.Members)
                rebalance.RenewSession(group, member, result);

            // group.max.size was lowered: in a rebalance all members commit their offsets before the last ones to join are refused.
            if (group.Members.Count > config.MaxSize)
                rebalance.Prepare(group, new Cause("it has too many members", null, "group.max.size", config.MaxSize), result);
        }
    }

    void IGroupProtocol.OnUnloaded(CoordinatorResult result)
    {
        foreach (string groupId in Groups.Ids.Order(StringComparer.Ordinal))
        {
            ClassicGroup group = Groups.Find(groupId)!;
            foreach (ClassicMember member in group.Members)
                ParkedRequests.Refuse(group, member, member.MemberId, ErrorCode.NotCoordinator, result);
        }
    }

    internal void OnTimer(SessionTimer due, CoordinatorResult result)
    {
        if (Groups.Find(due.GroupId) is { } group)
            rebalance.SessionTimerFired(group, due.MemberId, result);
    }

    internal void OnTimer(JoinTimer due, CoordinatorResult result)
    {
        if (Groups.Find(due.GroupId) is { } group)
            rebalance.JoinTimerFired(group, result);
    }

    internal void OnTimer(SyncTimer due, CoordinatorResult result)
    {
        if (Groups.Find(due.GroupId) is { } group)
            rebalance.SyncTimerFired(group, result);
    }
}
