using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Partitions;
using Moldau.Broker.Requests;
using Moldau.Broker.Scheduling;
using Moldau.Broker.Sharing;
using Moldau.Coordinators.Sharing;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Replication;
using Moldau.Runtime;
using Moldau.Security;
using Moldau.Storage;
using static Moldau.Broker.Partitions.SpecialOffsets;

namespace Moldau.Broker.Handlers;

/// <summary>ListOffsets (key 2, v1-11): returns the first offset at or after a timestamp, or a special offset such as the latest.</summary>
/// <remarks>
/// Negative timestamps select <see cref="SpecialOffsets"/>: -1 latest, -2 earliest, -3 with the largest timestamp (v7), -4 earliest on
/// disk (v8), -5 latest in tiered storage (v9), -6 earliest not yet uploaded (v11). The latest offset is read after the current flush, so
/// that it includes writes with acks=1 (docs/design/replication.md#commits).
/// REQUEST_TIMED_OUT: the tier was not searched within the timeout of the request (v10, KIP-1075), or else that of the node.
/// REPLICA_NOT_AVAILABLE: the tier cannot be reached.
/// OFFSET_NOT_AVAILABLE (LEADER_NOT_AVAILABLE before v5): a new leader does not know the committed end yet, and its answer could be below
/// an earlier one.
/// NOT_LEADER_OR_FOLLOWER also while the leadership is doubtful, and for the end of <c>_schemas</c> if it is not confirmed.
/// Other errors: UNKNOWN_TOPIC_OR_PARTITION, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH, KAFKA_STORAGE_ERROR,
/// UNSUPPORTED_VERSION (a special offset that the version does not have), INVALID_REQUEST (a duplicate partition), UNKNOWN_SERVER_ERROR (an
/// unknown isolation level, as in Kafka), TOPIC_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class ListOffsetsHandler(
    PartitionFinder partitions,
    Purgatory purgatory,
    IScheduler scheduler,
    TierTimeouts? timeouts = null,
    LeadershipCheck? leadership = null
) : ApiHandler<ListOffsetsRequest, ListOffsetsResponse>(ApiKey.ListOffsets, 1, 11)
{
    private const int Consumer = -1;
    private const short FirstVersionWithEpoch = 4,
        FirstVersionWithOffsetNotAvailable = 5;
    private const sbyte ReadUncommitted = 0,
        ReadCommitted = 1;

    private readonly DirectoryThreads threads = new(scheduler);

    /// <summary>Gets what the coordinator of a share group asks for beside the ends of its partitions.</summary>
    public ShareWaits? ShareWaits { get; init; }

    protected internal override async ValueTask HandleAsync(Context context)
    {
        await WaitForFlushesAsync(context);
        HashSet<TopicPartition>? duplicates = FindDuplicates(context.Request);
        List<Search>? tiered = null;
        bool isLevelKnown = context.Request.IsolationLevel is ReadUncommitted or ReadCommitted;
        foreach (ListOffsetsRequest.ListOffsetsTopic topic in context.Request.Topics)
        {
            ListOffsetsResponse.ListOffsetsTopicResponse answer = context.Response.Topics.Add();
            answer.Name = topic.Name;
            ErrorCode refusal = context.Check(ResourceType.Topic, topic.Name);
            foreach (ListOffsetsRequest.ListOffsetsPartition asked in topic.Partitions)
            {
                ListOffsetsResponse.ListOffsetsPartitionResponse partition = answer.Partitions.Add();
                partition.PartitionIndex = asked.PartitionIndex;
                bool isDuplicate = duplicates is not null && duplicates.Contains(new TopicPartition(topic.Name, asked.PartitionIndex));
                IPartition? hosted = null;
                ErrorCode error =
                    refusal != ErrorCode.None ? refusal
                    : !isLevelKnown ? ErrorCode.UnknownServerError
                    : isDuplicate ? ErrorCode.InvalidRequest
                    : Check(context, topic.Name, asked, out hosted);
                if (error == ErrorCode.None && !await IsLeaderAsync(context, hosted!, asked.Timestamp))
                    error = ErrorCode.NotLeaderOrFollower;
                partition.ErrorCode = (short)error;
                if (error != ErrorCode.None)
                    continue;
                var search = new Search(hosted!, asked.Timestamp, partition);
                if (asked.Timestamp is >= 0 or MaxTimestamp && hosted!.Config.IsTiered)
                    (tiered ??= []).Add(search);
                else
                    await ListAsync(context, search, CancellationToken.None);
            }
        }

        if (tiered is not null)
            await ListTieredAsync(context, tiered);
    }

    private async ValueTask<bool> IsLeaderAsync(Context context, IPartition hosted, long timestamp)
    {
        if (context.Request.ReplicaId != Consumer)
            return true;
        bool needsConfirmation = leadership is not null && timestamp == Latest && hosted.Reader.NeedsConfirmedEnd;
        return !hosted.Check(ReplicaUse.Lead).IsRefused
            && (!needsConfirmation || await leadership!.LeadsAsync(hosted.Name, hosted.Leadership, context.Cancellation));
    }

    // All at once, because each may wait for the store.
    private async Task ListTieredAsync(Context context, List<Search> searches)
    {
        int askedMs = context.Request.TimeoutMs;
        TimeSpan time = askedMs > 0 ? TimeSpan.FromMilliseconds(askedMs) : (timeouts ?? TierTimeouts.Default).Search;
        using var timeout = new CancellationTokenSource(time, scheduler.Time);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, context.Cancellation);
        await Task.WhenAll(searches.Select(search => ListAsync(context, search, over.Token).AsTask()));
    }

    // All results except the earliest offset depend on the committed end, unless the log end offset was asked for.
    private async ValueTask WaitForFlushesAsync(Context context)
    {
        ListOffsetsRequest request = context.Request;
        if (request.ReplicaId == SpecialReplicaId.Debugging)
            return;
        var flushes = new PendingFlushes();
        foreach (ListOffsetsRequest.ListOffsetsTopic topic in request.Topics)
        {
            if (context.Check(ResourceType.Topic, topic.Name) != ErrorCode.None)
                continue;
            foreach (ListOffsetsRequest.ListOffsetsPartition asked in topic.Partitions)
            {
                if (
                    asked.Timestamp is Earliest or EarliestLocal
                    || partitions.Find(topic.Name, asked.PartitionIndex, out IPartition? hosted) != ErrorCode.None
                )
                    continue;
                flushes.Add(hosted!);
            }
        }

        await flushes.WaitAsync(purgatory, purgatory.DeadlineAfter(Limits.OwnFlushWait));
    }

    private ErrorCode Check(Context context, string topic, ListOffsetsRequest.ListOffsetsPartition asked, out IPartition? hosted)
    {
        hosted = null;
        if (asked.Timestamp < 0 && context.Version < FirstVersionOf(asked.Timestamp))
            return ErrorCode.UnsupportedVersion;
        ErrorCode error = partitions.Find(topic, asked.PartitionIndex, out hosted);
        // As in Kafka, followers answer the debugging replica, which shows how far they are.
        return error != ErrorCode.None
            ? error
            : hosted!.CheckLeader(asked.CurrentLeaderEpoch, leaderOnly: context.Request.ReplicaId != SpecialReplicaId.Debugging);
    }

    private async ValueTask ListAsync(Context context, Search search, CancellationToken cancellation)
    {
        (IPartition hosted, long timestamp, ListOffsetsResponse.ListOffsetsPartitionResponse answer) = search;
        // Read before the end, which may pass the start of the epoch meanwhile.
        bool isEndKnown = context.Request.ReplicaId != Consumer || hosted.HasCommittedEpochStart;
        long end = EndFor(hosted, context.Request);
        (ErrorCode error, TimestampedOffset? result) = await hosted.Reader.FindOffsetAsync(timestamp, threads, cancellation);
        bool dependsOnEnd =
            timestamp is not (Earliest or EarliestLocal) && (timestamp == Latest || result is null || result.Value.Offset >= end);
        if (error == ErrorCode.None && dependsOnEnd && !isEndKnown)
            error = context.Version >= FirstVersionWithOffsetNotAvailable ? ErrorCode.OffsetNotAvailable : ErrorCode.LeaderNotAvailable;
        answer.ErrorCode = (short)error;
        if (error != ErrorCode.None || result is not { } found || (dependsOnEnd && timestamp != Latest))
            return;
        answer.Timestamp = found.TimestampMs;
        answer.Offset = timestamp == Latest ? end : found.Offset;
        if (context.Version >= FirstVersionWithEpoch)
            answer.LeaderEpoch = found.LeaderEpoch;
        if (timestamp == Latest && context.Request.IncludeLastEpoch)
            answer.LastEpoch = hosted.Reader.EpochBefore(end);
        if (context.Request.ShareGroup is { } group && context.Access.AllowsOnCluster(AclOperation.ClusterAction))
            answer.WaitingRecords = ShareWaits?.Of(new SharePartitionKey(group, partitions.IdOf(hosted.Name.Topic), hosted.Name.Partition));
    }

    private static long EndFor(IPartition hosted, ListOffsetsRequest request) =>
        request.ReplicaId != Consumer ? hosted.LogEndOffset
        : request.IsolationLevel == ReadCommitted ? hosted.LastStableOffset
        : hosted.HighWatermark;

    private static short FirstVersionOf(long specialOffset) =>
        specialOffset switch
        {
            Latest or Earliest => 1,
            MaxTimestamp => 7,
            EarliestLocal => 8,
            LatestTiered => 9,
            EarliestPendingUpload => 11,
            _ => short.MaxValue,
        };

    // Returns null for a single partition.
    private static HashSet<TopicPartition>? FindDuplicates(ListOffsetsRequest request)
    {
        if (request.Topics.Count == 1 && request.Topics[0].Partitions.Count == 1)
            return null;
        var seen = new HashSet<TopicPartition>();
        return request
            .Topics.SelectMany(static topic => topic.Partitions.Select(each => new TopicPartition(topic.Name, each.PartitionIndex)))
            .Where(name => !seen.Add(name))
            .ToHashSet();
    }

    private readonly record struct Search(IPartition Partition, long Timestamp, ListOffsetsResponse.ListOffsetsPartitionResponse Answer);
}
