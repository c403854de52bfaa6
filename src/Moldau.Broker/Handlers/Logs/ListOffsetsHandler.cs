using Moldau.Broker.Partitions;
using Moldau.Broker.Requests;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Protocol.Transport;
using Moldau.Security;
using Moldau.Storage;

namespace Moldau.Broker.Handlers;

/// <summary>ListOffsets (key 2, v1-11): returns the first offset at or after a timestamp, or a special offset such as the latest.</summary>
/// <remarks>
/// Negative timestamps select special offsets: -1 latest, -2 earliest, -3 with the largest timestamp (v7, KIP-734), -4 earliest on local
/// disk (v8), -5 latest in tiered storage (v9), -6 earliest not yet uploaded (v11). There is no tiered storage, so all records are on local
/// disk. Searches by timestamp read files and therefore run on the threads of the log directory. The latest offset is read after the
/// current flush, so that it includes writes with acks=1 (docs/adr/0001).
/// OFFSET_NOT_AVAILABLE (LEADER_NOT_AVAILABLE before v5): a new leader does not know the committed end yet, and its answer could be below
/// an earlier one.
/// Other errors: UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH, KAFKA_STORAGE_ERROR,
/// UNSUPPORTED_VERSION (a special offset that the version does not have), INVALID_REQUEST (a duplicate partition), UNKNOWN_SERVER_ERROR (an
/// unknown isolation level, as in Kafka), TOPIC_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class ListOffsetsHandler(PartitionFinder partitions, Purgatory purgatory, IScheduler scheduler)
    : ApiHandler<ListOffsetsRequest, ListOffsetsResponse>(ApiKey.ListOffsets, 1, 11)
{
    private const long Latest = -1,
        Earliest = -2,
        MaxTimestamp = -3,
        EarliestLocal = -4,
        LatestTiered = -5,
        EarliestPendingUpload = -6;
    private const int Consumer = -1,
        DebuggingReplica = -2;
    private const short FirstVersionWithEpoch = 4,
        FirstVersionWithOffsetNotAvailable = 5;
    private const sbyte ReadUncommitted = 0,
        ReadCommitted = 1;

    private readonly DirectoryThreads threads = new(scheduler);

    protected internal override async ValueTask HandleAsync(RequestContext<ListOffsetsRequest, ListOffsetsResponse> context)
    {
        await WaitForFlushesAsync(context);
        if (NeedsSearch(context.Request))
            await SearchAsync(context);
        else
            AnswerAll(context);
    }

    private static bool NeedsSearch(ListOffsetsRequest request)
    {
        foreach (ListOffsetsRequest.ListOffsetsTopic topic in request.Topics)
        {
            foreach (ListOffsetsRequest.ListOffsetsPartition asked in topic.Partitions)
            {
                if (asked.Timestamp is >= 0 or MaxTimestamp)
                    return true;
            }
        }

        return false;
    }

    private async Task SearchAsync(RequestContext<ListOffsetsRequest, ListOffsetsResponse> context)
    {
        List<Search> searches = [];
        AnswerAll(context, searches);
        foreach (IGrouping<string, Search> directory in searches.GroupBy(static search => search.Directory))
        {
            await threads.RunAsync(directory.Key, () =>
            {
                foreach (Search search in directory)
                    search.Answer.ErrorCode = (short)List(context, search.Topic, search.Asked, search.Answer);
            });
        }
    }

    // Adds the partitions that this node has to the list instead, if there is one.
    private void AnswerAll(RequestContext<ListOffsetsRequest, ListOffsetsResponse> context, List<Search>? searches = null)
    {
        HashSet<TopicPartition>? duplicates = FindDuplicates(context.Request);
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
                if (refusal != ErrorCode.None)
                {
                    partition.ErrorCode = (short)refusal;
                    continue;
                }

                bool isDuplicate = duplicates is not null && duplicates.Contains(new TopicPartition(topic.Name, asked.PartitionIndex));
                ErrorCode error =
                    !isLevelKnown ? ErrorCode.UnknownServerError
                    : isDuplicate ? ErrorCode.InvalidRequest
                    : ErrorCode.None;
                if (
                    error == ErrorCode.None
                    && searches is not null
                    && partitions.Find(topic.Name, asked.PartitionIndex, out HostedPartition? hosted) == ErrorCode.None
                )
                    searches.Add(new Search(hosted!.Log.Directory.Path, topic.Name, asked, partition));
                else
                    partition.ErrorCode = (short)(error == ErrorCode.None ? List(context, topic.Name, asked, partition) : error);
            }
        }
    }

    // All results except the earliest offset depend on the committed end, unless the log end offset was asked for.
    private async ValueTask WaitForFlushesAsync(RequestContext<ListOffsetsRequest, ListOffsetsResponse> context)
    {
        ListOffsetsRequest request = context.Request;
        if (request.ReplicaId == DebuggingReplica)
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
                    || partitions.Find(topic.Name, asked.PartitionIndex, out HostedPartition? hosted) != ErrorCode.None
                )
                    continue;
                flushes.Add(hosted!);
            }
        }

        await flushes.WaitAsync(purgatory, purgatory.DeadlineAfter(Limits.OwnFlushWait));
    }

    private ErrorCode List(
        RequestContext<ListOffsetsRequest, ListOffsetsResponse> context,
        string topic,
        ListOffsetsRequest.ListOffsetsPartition asked,
        ListOffsetsResponse.ListOffsetsPartitionResponse answer
    )
    {
        if (asked.Timestamp < 0 && context.Version < FirstVersionOf(asked.Timestamp))
            return ErrorCode.UnsupportedVersion;
        ErrorCode error = partitions.Find(topic, asked.PartitionIndex, out HostedPartition? hosted);
        // As in Kafka, followers answer the debugging replica, which shows how far they are.
        if (error == ErrorCode.None)
            error = hosted!.CheckLeader(asked.CurrentLeaderEpoch, leaderOnly: context.Request.ReplicaId != DebuggingReplica);
        if (error != ErrorCode.None)
            return error;
        if (hosted!.Log.Directory.IsOffline)
            return ErrorCode.KafkaStorageError;
        // Read before the end, which may pass the start of the epoch meanwhile.
        bool isEndKnown =
            context.Request.ReplicaId != Consumer || asked.Timestamp is Earliest or EarliestLocal || hosted.HasCommittedEpochStart;
        TimestampedOffset? result = Find(hosted, asked.Timestamp, EndFor(hosted, context.Request), out error);
        if (error == ErrorCode.None && !isEndKnown && (result is null || asked.Timestamp == Latest))
            return context.Version >= FirstVersionWithOffsetNotAvailable ? ErrorCode.OffsetNotAvailable : ErrorCode.LeaderNotAvailable;
        if (result is not { } found)
            return error;
        answer.Timestamp = found.TimestampMs;
        answer.Offset = found.Offset;
        if (context.Version >= FirstVersionWithEpoch)
            answer.LeaderEpoch = found.LeaderEpoch;
        return ErrorCode.None;
    }

    private static TimestampedOffset? Find(HostedPartition hosted, long timestamp, long end, out ErrorCode error)
    {
        error = ErrorCode.None;
        switch (timestamp)
        {
            case Latest:
                return new TimestampedOffset(-1, (Offset)end, hosted.Log.LatestEpoch);
            case Earliest or EarliestLocal:
                return hosted.Log.EarliestOffset;
            case LatestTiered or EarliestPendingUpload:
                return null;
        }

        TimestampedOffset? found =
            timestamp == MaxTimestamp ? hosted.Log.OffsetOfMaxTimestamp(out error) : hosted.Log.OffsetForTimestamp(timestamp, out error);
        return found is { } record && record.Offset < end ? found : null;
    }

    private static long EndFor(HostedPartition hosted, ListOffsetsRequest request) =>
        request.ReplicaId != Consumer ? hosted.Log.LogEndOffset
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

    // Returns null if there are no duplicates.
    private static HashSet<TopicPartition>? FindDuplicates(ListOffsetsRequest request)
    {
        if (request.Topics.Count == 1 && request.Topics[0].Partitions.Count == 1)
            return null;
        var seen = new HashSet<TopicPartition>();
        HashSet<TopicPartition>? duplicates = null;
        foreach (ListOffsetsRequest.ListOffsetsTopic topic in request.Topics)
        {
            foreach (ListOffsetsRequest.ListOffsetsPartition partition in topic.Partitions)
            {
                var name = new TopicPartition(topic.Name, partition.PartitionIndex);
                if (!seen.Add(name))
                    (duplicates ??= []).Add(name);
            }
        }

        return duplicates;
    }

    private readonly record struct Search(
        string Directory,
        string Topic,
        ListOffsetsRequest.ListOffsetsPartition Asked,
        ListOffsetsResponse.ListOffsetsPartitionResponse Answer
    );
}
