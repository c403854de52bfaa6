using Moldau.Coordinators.Groups.Assignment;
using Moldau.Coordinators.Groups.Classic;
using Moldau.Coordinators.Groups.Consumer;
using Moldau.Coordinators.Groups.Offsets;
using Moldau.Coordinators.Groups.Share;
using Moldau.Coordinators.Groups.Streams;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups;

/// <summary>
/// Represents the group coordinator of one partition of <c>__consumer_offsets</c>. Each protocol has a class with its requests; those for
/// groups of every type are here, and those for offsets in <see cref="OffsetRequests"/>.
/// </summary>
public sealed class GroupShard : ICoordinatorShard
{
    private readonly GroupConfig config;
    private readonly IShardContext context;
    private readonly GroupDirectory directory;
    private readonly ListGroupsOperation list;
    private readonly DeleteGroupsOperation delete;
    private readonly DeletedTopics deletedTopics;
    private readonly OffsetExpiry expiry;

    /// <summary>Initializes the shard of a partition whose records have yet to be replayed.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="context">The cluster.</param>
    public GroupShard(GroupConfig config, IShardContext context)
    {
        this.config = config;
        this.context = context;
        OffsetStore = new OffsetStore(Undo);
        directory = new GroupDirectory(OffsetStore, context, Undo);
        Classic = new ClassicProtocol(config, directory, OffsetStore, Undo);
        Consumer = new ConsumerProtocol(config, context, directory, Classic, Undo);
        Classic.ConsumerGroups = Consumer.ClassicProtocolAdapter;
        Share = new ShareProtocol(config, directory, new SimpleAssignor(), context, Undo);
        Streams = new StreamsProtocol(config, context, directory, Undo);
        Offsets = new OffsetRequests(config, directory, OffsetStore, context);
        directory.Protocols = [Consumer, Share, Streams, Classic];
        list = new ListGroupsOperation(directory);
        delete = new DeleteGroupsOperation(directory, OffsetStore);
        deletedTopics = new DeletedTopics(OffsetStore);
        expiry = new OffsetExpiry(config, OffsetStore, directory);
    }

    /// <inheritdoc/>
    public UndoLog Undo { get; } = new();

    /// <inheritdoc/>
    public long StateBytes => OffsetStore.Bytes + directory.Members.Bytes + Classic.Groups.Bytes;

    /// <summary>Gets the requests of the classic protocol.</summary>
    public ClassicProtocol Classic { get; }

    /// <summary>Gets the requests of the consumer protocol.</summary>
    public ConsumerProtocol Consumer { get; }

    /// <summary>Gets the requests of the protocol of share groups.</summary>
    public ShareProtocol Share { get; }

    /// <summary>Gets the requests of the protocol of streams groups.</summary>
    public StreamsProtocol Streams { get; }

    /// <summary>Gets the requests for offsets.</summary>
    public OffsetRequests Offsets { get; }

    internal GroupDirectory Directory => directory;

    internal OffsetStore OffsetStore { get; }

    /// <inheritdoc/>
    public void Replay(long offset, ProducerId producer, CoordinatorRecord record)
    {
        if (!OffsetStore.Replay(offset, producer, record))
            directory.Replay(record);
    }

    /// <inheritdoc/>
    public void ReplayEndTransaction(long offset, ProducerId producer, bool committed) =>
        OffsetStore.EndTransaction(offset, producer, committed);

    /// <inheritdoc/>
    public CoordinatorResult? OnCommitted(long nowMs, long offset)
    {
        OffsetStore.Uncommitted.Committed(offset);
        return null;
    }

    /// <inheritdoc/>
    public CoordinatorResult? OnClusterChanged(long nowMs, ClusterChange change)
    {
        var result = new CoordinatorResult(nowMs);
        if (change.Deleted.Count > 0)
            deletedTopics.DeleteOffsets(change.Deleted, result);
        foreach (IGroupProtocol protocol in directory.Protocols)
            protocol.OnClusterChanged(change, result);
        return result;
    }

    /// <inheritdoc/>
    public CoordinatorResult OnLoaded(long nowMs)
    {
        var result = new CoordinatorResult(nowMs);
        foreach (IGroupProtocol protocol in directory.Protocols)
            protocol.OnLoaded(result);
        result.SetTimer(new EarlyExpirationTimer(), config.OffsetsRetentionCheckIntervalMs / 10);
        result.SetTimer(new ExpirationTimer(), config.OffsetsRetentionCheckIntervalMs);
        return result;
    }

    /// <inheritdoc/>
    public CoordinatorResult OnUnloaded(long nowMs)
    {
        var result = new CoordinatorResult(nowMs);
        foreach (IGroupProtocol protocol in directory.Protocols)
            protocol.OnUnloaded(result);
        return result;
    }

    /// <inheritdoc/>
    public CoordinatorResult OnTimer(long nowMs, TimerKey timer) => CoordinatorResult.Of(nowMs, OperationOf((GroupTimer)timer));

    /// <summary>Handles ListGroups for this shard. Answered with a <see cref="ShardListing"/>.</summary>
    public CoordinatorResult ListGroups(long nowMs, IReadOnlyList<string> statesFilter, IReadOnlyList<string> typesFilter, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        var listing = new ShardListing(list.List(statesFilter, typesFilter), ErrorCode.None);
        result.AnswerWhenCommitted(token, listing, error => IsLate(error) ? listing : new ShardListing([], error));
        return result;
    }

    /// <summary>
    /// Returns how far the groups of this shard have come, for metrics. Answered at once with a list of <see cref="GroupProgress"/>: the
    /// latest offsets may not be durable yet.
    /// </summary>
    public CoordinatorResult Progress(long nowMs, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        List<GroupProgress> groupsInOrder =
        [
            .. list.List([], [])
                .Select(group => new GroupProgress(
                    group.GroupId,
                    group.GroupType,
                    group.GroupState,
                    [
                        .. OffsetStore
                            .Committed.Offsets(group.GroupId)
                            .Select(static entry => (entry.Partition, entry.Offset.TopicId, entry.Offset.Offset)),
                    ],
                    [.. directory.Find(group.GroupId)?.AssignedPartitions(context.Cluster) ?? []]
                )),
        ];
        result.Answer(token, groupsInOrder);
        return result;
    }

    /// <summary>
    /// Handles DeleteGroups for groups of this shard. Answered with a list of <see cref="DeleteGroupsResponse.DeletableGroupResult"/>.
    /// </summary>
    public CoordinatorResult DeleteGroups(long nowMs, IReadOnlyList<string> groupIds, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        string[] ids = [.. groupIds];
        List<DeleteGroupsResponse.DeletableGroupResult> outcomes = ids.Select(id => delete.Delete(id, result)).ToList();
        result.AnswerWhenCommitted(token, outcomes, error => ids.Select(id => DeleteGroupsOperation.Outcome(id, error)).ToList());
        return result;
    }

    /// <summary>Answers with the description of each group, once the state that it shows is committed.</summary>
    internal static CoordinatorResult DescribeEach<T>(
        long nowMs,
        IReadOnlyList<string> groupIds,
        ReplyToken token,
        Func<string, T> describe,
        Func<string, ErrorCode, T> refuse
    )
    {
        var result = new CoordinatorResult(nowMs);
        string[] ids = [.. groupIds];
        List<T> described = [.. ids.Select(describe)];
        result.AnswerWhenCommitted(token, described, error => IsLate(error) ? described : ids.Select(id => refuse(id, error)).ToList());
        return result;
    }

    /// <summary>
    /// Returns whether an error means that earlier writes are not committed in time. Administrators must see the groups nevertheless: too
    /// few replicas may be in sync for hours.
    /// </summary>
    private static bool IsLate(ErrorCode error) => error == ErrorCode.CoordinatorNotAvailable;

    private Action<CoordinatorResult> OperationOf(GroupTimer timer) =>
        timer switch
        {
            EarlyExpirationTimer => expiry.ExpireEarly,
            ExpirationTimer due => result => ExpireOffsets(due, result),
            SessionTimer due => result => Classic.OnTimer(due, result),
            JoinTimer due => result => Classic.OnTimer(due, result),
            SyncTimer due => result => Classic.OnTimer(due, result),
            MemberSessionTimer due => result => Consumer.Expire(due.GroupId, due.MemberId, due, result),
            RejoinTimer due => result => Consumer.Expire(due.GroupId, due.MemberId, due, result),
            AssignmentTimer due => result => Consumer.Expire(due.GroupId, due.MemberId, due, result),
            RevocationTimer due => result => Consumer.OnTimer(due, result),
            ShareSessionTimer due => result => Share.OnTimer(due, result),
            StreamsSessionTimer due => result => Streams.Expire(due.GroupId, due.MemberId, due, result),
            TaskRevocationTimer due => result => Streams.OnTimer(due, result),
            FirstAssignmentTimer due => result => Streams.OnTimer(due, result),
        };

    private void ExpireOffsets(ExpirationTimer timer, CoordinatorResult result)
    {
        expiry.Expire(result);
        result.SetTimer(timer, config.OffsetsRetentionCheckIntervalMs);
    }
}
