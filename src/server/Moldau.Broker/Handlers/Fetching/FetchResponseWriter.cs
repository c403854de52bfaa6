using Moldau.Broker.Insight;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Broker.Replication;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Storage.Indexes;

namespace Moldau.Broker.Handlers;

/// <summary>Writes the results of a fetch into the response. Consecutive partitions of the same topic share one topic entry.</summary>
internal sealed class FetchResponseWriter(MetadataCache metadata, ReplicationThrottle? throttle = null, EventLog? events = null)
{
    private const short FirstVersionWithLeader = 16;

    // What a response and a partition take without records, rounded up.
    private const int ResponseBytes = 32,
        PartitionBytes = 64;

    /// <summary>
    /// Fills the response and returns the number of record bytes in it. An incremental response omits unchanged partitions.
    /// </summary>
    public long Fill(FetchResponse response, short version, FetchPlan plan, FetchOrigin origin, string listener, ConnectionUsage? usage)
    {
        long bytes = 0;
        FetchResponse.FetchableTopicResponse? topic = null;
        foreach (FetchTarget target in plan.Targets)
        {
            if (plan.IsIncremental && !target.HasChanged())
                continue;
            if (topic is null || topic.TopicId != target.TopicId || topic.Topic != (target.Topic ?? ""))
            {
                topic = response.Responses.Add();
                topic.Topic = target.Topic ?? "";
                topic.TopicId = target.TopicId;
            }

            if (version < FirstVersionWithLeader)
                target.Result.LeaderId = -1;
            Fill(topic.Partitions.Add(), target, origin.Isolation);
            bytes += target.Result.Records.Length;
            if (target.Result.Source is { } partition)
                Count(partition, target.Result, origin.IsFollower, usage);
            if (usage is not null && (usage.Resets is not null || target.Result.Error == ErrorCode.OffsetOutOfRange))
                FollowReset(target, usage);
            // Followers know the leaders from the metadata log.
            if (target.Result.LeaderId >= 0 && !origin.IsFollower)
                AddEndpoint(response, target.Result.LeaderId, listener);
            target.MarkSent();
            if (target.Result.Records.Length > 0)
                plan.Session?.MoveToEnd(target);
            // The response owns the file region now. ResponseBatch releases it after the send.
            target.Result.Records = RecordBytes.Empty;
        }

        response.SessionId = plan.Session?.Id ?? FetchEpochs.NoSession;
        return bytes;
    }

    /// <summary>Returns the approximate size of the response, for the quota of the client.</summary>
    public static long SizeOf(FetchPlan plan)
    {
        long bytes = ResponseBytes;
        foreach (FetchTarget target in plan.Targets)
        {
            if (!plan.IsIncremental || target.HasChanged())
                bytes += PartitionBytes + target.Result.Records.Length;
        }

        return bytes;
    }

    private void Count(IPartition partition, in FetchResult result, bool isFollower, ConnectionUsage? usage)
    {
        usage?.Fetched(partition.Name.Topic, result.Records.Length);
        partition.Traffic.Fetched(result.Records.Length, isFollower, result.Error);
        if (isFollower)
            throttle?.Record(partition.Name, result.Records.Length);
    }

    private void FollowReset(FetchTarget target, ConnectionUsage usage)
    {
        if (usage.Account.IsNode)
            return;
        PositionResets resets = usage.Resets ?? new PositionResets(usage.Account.Identity);
        (string?, Uuid, int) key = (target.Topic, target.TopicId, target.Partition);
        // A consumer that a follower refuses asks the leader for the same offset, and may return with a later one (KIP-392).
        if (
            target.Result.Error == ErrorCode.OffsetOutOfRange
            && target.Result.Source?.CheckLeader(clientEpoch: -1) is null or ErrorCode.None
        )
            resets.Refused(key, target.FetchOffset);
        else if (
            target.Result is { Error: ErrorCode.None, Source: { } partition }
            && resets.Served(key, partition.Name, target.FetchOffset, target.Result.LogStart) is { } reset
        )
            events?.Add(reset);
        usage.Resets = resets.IsEmpty ? null : resets;
    }

    private static void Fill(FetchResponse.PartitionData partition, FetchTarget target, FetchIsolation isolation)
    {
        ref FetchResult result = ref target.Result;
        partition.PartitionIndex = target.Partition;
        partition.ErrorCode = (short)result.Error;
        partition.HighWatermark = result.HighWatermark;
        partition.LastStableOffset = result.LastStableOffset;
        partition.LogStartOffset = result.LogStart;
        partition.Records = result.Records;
        partition.PreferredReadReplica = result.PreferredReplica;
        if (result.DivergingEndOffset >= 0)
        {
            partition.DivergingEpoch.Epoch = result.DivergingEpoch;
            partition.DivergingEpoch.EndOffset = result.DivergingEndOffset;
        }

        if (result.LeaderId >= 0)
        {
            partition.CurrentLeader.LeaderId = result.LeaderId;
            partition.CurrentLeader.LeaderEpoch = result.LeaderEpoch;
        }

        // Null for read_uncommitted, a list for read_committed. Kafka also sends an empty list for unknown and forbidden partitions.
        partition.AbortedTransactions = result.Error
            is ErrorCode.UnknownTopicOrPartition
                or ErrorCode.UnknownTopicId
                or ErrorCode.TopicAuthorizationFailed
            ? []
            : null;
        if (isolation != FetchIsolation.LastStable || result.Error != ErrorCode.None)
            return;
        partition.AbortedTransactions = [];
        if (result.Aborted is null)
            return;
        foreach (AbortedTransaction aborted in result.Aborted)
        {
            FetchResponse.AbortedTransaction entry = partition.AbortedTransactions.Add();
            entry.ProducerId = aborted.ProducerId;
            entry.FirstOffset = aborted.FirstOffset;
        }
    }

    private void AddEndpoint(FetchResponse response, int leader, string listener)
    {
        foreach (FetchResponse.NodeEndpoint known in response.NodeEndpoints)
        {
            if (known.NodeId == leader)
                return;
        }

        if (metadata.Reach(leader, listener) is not { } endpoint)
            return;
        FetchResponse.NodeEndpoint node = response.NodeEndpoints.Add();
        node.NodeId = leader;
        node.Host = endpoint.Host;
        node.Port = endpoint.Port;
        node.Rack = metadata.Image.Cluster.Broker(leader)?.Rack;
    }
}
