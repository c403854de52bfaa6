using Moldau.Coordinators.Groups.Assignment;
using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Share;

/// <summary>Represents the protocol of share groups (KIP-932) in a shard.</summary>
/// <remarks>
/// The offsets of a share group are in the states that the share coordinator keeps. Requests that change them begin here, go on there, and end
/// here: <see cref="ChangeOffsets"/> and <see cref="OffsetsChanged"/>, <see cref="DeleteStates"/> and <see cref="StatesDeleted"/>.
/// </remarks>
public sealed class ShareProtocol : IGroupProtocol
{
    private readonly GroupConfig config;
    private readonly GroupDirectory directory;
    private readonly ShareGroupTable groups;
    private readonly ShareHeartbeat heartbeat;
    private readonly IPartitionAssignor assignor;
    private readonly IShardContext context;

    internal ShareProtocol(GroupConfig config, GroupDirectory directory, IPartitionAssignor assignor, IShardContext context, UndoLog undo)
    {
        this.config = config;
        this.directory = directory;
        this.assignor = assignor;
        this.context = context;
        groups = new ShareGroupTable(directory.Members, undo);
        heartbeat = new ShareHeartbeat(config, directory, groups, new ShareInitialization(groups, context), assignor, context);
    }

    IEnumerable<string> IGroupProtocol.Ids => groups.All.Keys;

    internal ShareGroupTable Groups => groups;

    IGroup? IGroupProtocol.Find(string groupId) => groups.Find(groupId);

    string? IGroupProtocol.Replay(CoordinatorRecord record) => groups.Replay(record);

    void IGroupProtocol.Forget(string groupId) => groups.Remove(groupId);

    void IGroupProtocol.OnLoaded(CoordinatorResult result)
    {
        foreach ((string groupId, ShareGroup group) in groups.All.OrderBy(static group => group.Key, StringComparer.Ordinal))
        {
            foreach (string memberId in group.Members.Keys)
                result.SetTimer(new ShareSessionTimer(groupId, memberId), config.Shares.Of(groupId).SessionTimeoutMs);
            // Kafka does not raise the group epoch when partitions become ready, and may have stopped before it assigned them.
            if (group.AssignmentEpoch == group.Epoch && HasUnassigned(group))
                new ShareGroupUpdate(group, groups, result).BeginRebalance(group.TopicsHash, ShareInitialization.Ready);
        }
    }

    internal void OnTimer(ShareSessionTimer session, CoordinatorResult result)
    {
        heartbeat.SessionEnded(session.GroupId, session.MemberId, result);
        // Tries again if the records cannot be written.
        if (result.Records.Count > 0)
            result.WhenCompleted(
                (error, next) =>
                {
                    if (error != ErrorCode.None)
                        next.SetTimer(session, config.Shares.Of(session.GroupId).SessionTimeoutMs);
                }
            );
    }

    // The share coordinator deletes the states of deleted topics itself.
    void IGroupProtocol.OnClusterChanged(ClusterChange change, CoordinatorResult result)
    {
        if (change.Deleted.Count == 0)
            return;
        HashSet<Uuid> deleted = [.. change.Deleted.Select(static topic => topic.Id)];
        foreach (
            ShareGroup group in groups
                .All.Values.Where(group =>
                    deleted.Count < group.Topics.Count ? deleted.Any(group.Topics.ContainsKey) : deleted.Overlaps(group.Topics.Keys)
                )
                .OrderBy(static group => group.GroupId, StringComparer.Ordinal)
        )
            result.Append(ShareGroupRecords.Topics(group.GroupId, group.Topics.Where(topic => !deleted.Contains(topic.Key))));
    }

    /// <summary>
    /// Handles ShareGroupHeartbeat. Answered with a <see cref="ShareGroupHeartbeatResponse"/> when the assignment is committed.
    /// </summary>
    public CoordinatorResult Heartbeat(long nowMs, ShareGroupHeartbeatRequest request, RequestOrigin origin, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        ShareGroupHeartbeatResponse response = heartbeat.Handle(request, origin, result);
        result.AnswerWhenCommitted(token, response, static error => new ShareGroupHeartbeatResponse { ErrorCode = (short)error });
        return result;
    }

    /// <summary>
    /// Handles ShareGroupDescribe for groups of this shard. Answered with a list of <see cref="ShareGroupDescribeResponse.DescribedGroup"/>.
    /// </summary>
    public CoordinatorResult Describe(long nowMs, IReadOnlyList<string> groupIds, ReplyToken token) =>
        GroupShard.DescribeEach(
            nowMs,
            groupIds,
            token,
            id =>
                groups.Find(id) is { } group ? ShareGroupDescription.Of(group, assignor.Name, context.Cluster)
                : directory.Find(id) is null ? ShareGroupDescription.Refused(id, ErrorCode.GroupIdNotFound, $"Group {id} not found.")
                : ShareGroupDescription.Refused(id, ErrorCode.GroupIdNotFound, $"Group {id} is not a share group."),
            static (id, error) => ShareGroupDescription.Refused(id, error)
        );

    /// <summary>
    /// Returns the partitions that have a state: none for an unknown group, as in Kafka. Answered with <see cref="SharePartitionSelection"/>.
    /// </summary>
    public CoordinatorResult FindStates(long nowMs, string groupId, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        SharePartitionSelection states = groups.Find(groupId) is { } group
            ? new SharePartitionSelection(ErrorCode.None, [.. StatesOf(group, group.Topics.Keys, static topic => topic.Initialized)])
            : new SharePartitionSelection(ErrorCode.None, []);
        result.AnswerWhenCommitted(token, states, static error => new SharePartitionSelection(error, []));
        return result;
    }

    /// <summary>
    /// Begins to set the offsets of a group without members, which is created if necessary. Answered with <see cref="SharePartitionSelection"/>, whose epoch
    /// the new states must have: GROUP_ID_NOT_FOUND (the group has another type) or NON_EMPTY_GROUP.
    /// </summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="groupId">The group.</param>
    /// <param name="partitions">Partitions that exist.</param>
    /// <param name="token">The token to answer to.</param>
    public CoordinatorResult ChangeOffsets(long nowMs, string groupId, IReadOnlyList<SharePartitionKey> partitions, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        ShareGroup? group = groups.Find(groupId);
        if (CheckEmpty(groupId, group, mayCreate: true) is not ErrorCode.None and var refusal)
        {
            result.Answer(token, new SharePartitionSelection(refusal, []));
            return result;
        }

        var update = new ShareGroupUpdate(group ?? new ShareGroup(groupId), groups, result);
        update.RaiseEpoch(update.Group.TopicsHash);
        var topics = update.Group.Topics.ToBuilder();
        foreach (IGrouping<Uuid, SharePartitionKey> topic in partitions.GroupBy(static partition => partition.TopicId))
        {
            ShareTopic known = topics.GetValueOrDefault(topic.Key) ?? new ShareTopic(context.Cluster.Find(topic.Key)?.Name ?? "");
            topics[topic.Key] = known.Begin(topic.Select(static partition => partition.Partition));
        }

        update.Append(ShareGroupRecords.Topics(groupId, topics));
        var states = new SharePartitionSelection(ErrorCode.None, partitions) { StateEpoch = update.Group.Epoch };
        result.AnswerWhenCommitted(token, states, static error => new SharePartitionSelection(error, []));
        return result;
    }

    /// <summary>Called when partitions have got new states. Answered with an <see cref="ErrorCode"/>.</summary>
    public CoordinatorResult OffsetsChanged(long nowMs, string groupId, IReadOnlyList<SharePartitionKey> partitions, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        if (partitions.Count > 0 && groups.Find(groupId) is { } group)
            result.Append(ShareInitialization.Completed(group, partitions));
        result.AnswerWhenCommitted(token, ErrorCode.None, static error => error);
        return result;
    }

    /// <summary>
    /// Begins to delete the states of topics in a group without members. Answered with <see cref="SharePartitionSelection"/>: those to delete, or
    /// GROUP_ID_NOT_FOUND or NON_EMPTY_GROUP.
    /// </summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="groupId">The group.</param>
    /// <param name="topicIds">The topics; null for all.</param>
    /// <param name="token">The token to answer to.</param>
    public CoordinatorResult DeleteStates(long nowMs, string groupId, IReadOnlyCollection<Uuid>? topicIds, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        ShareGroup? group = groups.Find(groupId);
        if (CheckEmpty(groupId, group, mayCreate: false) is not ErrorCode.None and var refusal)
        {
            result.Answer(token, new SharePartitionSelection(refusal, []));
            return result;
        }

        HashSet<Uuid>? named = topicIds?.ToHashSet();
        ILookup<bool, Uuid> asked = group!.Topics.Keys.Where(id => named?.Contains(id) ?? true).ToLookup(HasStates);
        Uuid[] deleted = [.. asked[true]];
        List<SharePartitionKey> partitions = [.. StatesOf(group, deleted, PartitionsOf)];
        // If the deletion fails, it can be repeated: the topics stay in the record until then.
        if (asked[false].Any() || deleted.Any(id => !group.Topics[id].IsDeleting))
            result.Append(
                ShareGroupRecords.Topics(
                    groupId,
                    group.Topics.RemoveRange(asked[false]).SetItems(deleted.Select(id => KeyValuePair.Create(id, Deleting(group, id))))
                )
            );
        result.AnswerWhenCommitted(
            token,
            new SharePartitionSelection(ErrorCode.None, partitions),
            static error => new SharePartitionSelection(error, [])
        );
        return result;
    }

    /// <summary>Called when the states of topics have been deleted. Answered with an <see cref="ErrorCode"/>.</summary>
    public CoordinatorResult StatesDeleted(long nowMs, string groupId, IReadOnlyCollection<Uuid> topicIds, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        if (groups.Find(groupId) is { } group)
            result.Append(
                ShareGroupRecords.Topics(
                    groupId,
                    group.Topics.RemoveRange(topicIds.Where(id => group.Topics.GetValueOrDefault(id)?.IsDeleting == true))
                )
            );
        result.AnswerWhenCommitted(token, ErrorCode.None, static error => error);
        return result;
    }

    private bool HasUnassigned(ShareGroup group)
    {
        ILookup<Uuid, int> assigned = group
            .Members.Values.SelectMany(static member => member.Target)
            .SelectMany(static topic => topic.Value.Select(partition => (topic.Key, partition)))
            .ToLookup(static each => each.Key, static each => each.partition);
        return group
            .SubscribedTopics.Select(name => context.Cluster.Find(name)?.Id ?? Uuid.Zero)
            .Any(id => assigned[id].Distinct().Count() < InitializedTopics.CountOf(group, id));
    }

    private ErrorCode CheckEmpty(string groupId, ShareGroup? group, bool mayCreate) =>
        group is null && (!mayCreate || directory.Find(groupId) is not null) ? ErrorCode.GroupIdNotFound
        : group is { IsEmpty: false } ? ErrorCode.NonEmptyGroup
        : ErrorCode.None;

    // The share coordinator deletes the states of a deleted topic itself.
    private bool HasStates(Uuid topicId) => context.Cluster.Find(topicId) is not null;

    private static ShareTopic Deleting(ShareGroup group, Uuid id) => new(group.Topics[id].Name) { IsDeleting = true };

    // Which partitions a deletion has reached is not written: all that exist are deleted again.
    private IEnumerable<int> PartitionsOf(Uuid id, ShareTopic topic) =>
        topic.IsDeleting ? Enumerable.Range(0, context.Cluster.Find(id)?.PartitionCount ?? 0) : topic.Initialized.Union(topic.Initializing);

    private static IEnumerable<SharePartitionKey> StatesOf(
        ShareGroup group,
        IEnumerable<Uuid> topicIds,
        Func<ShareTopic, IEnumerable<int>> partitions
    ) => StatesOf(group, topicIds, (_, topic) => partitions(topic));

    private static IEnumerable<SharePartitionKey> StatesOf(
        ShareGroup group,
        IEnumerable<Uuid> topicIds,
        Func<Uuid, ShareTopic, IEnumerable<int>> partitions
    ) =>
        topicIds.SelectMany(id =>
            partitions(id, group.Topics[id]).Select(partition => new SharePartitionKey(group.GroupId, id, partition))
        );
}

/// <summary>Represents the share partitions that a request is about.</summary>
/// <param name="Error">NONE, or why the request is refused.</param>
/// <param name="Partitions">The share partitions.</param>
public sealed record SharePartitionSelection(ErrorCode Error, IReadOnlyList<SharePartitionKey> Partitions)
{
    /// <summary>Gets the epoch of states that are about to begin.</summary>
    public int StateEpoch { get; init; }
}
