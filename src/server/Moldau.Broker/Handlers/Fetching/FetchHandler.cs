using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Broker.Scheduling;
using Moldau.Broker.Tiering;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>Fetch (key 1, v4-18): returns record batches. Waits up to <c>MaxWaitMs</c> for <c>MinBytes</c>.</summary>
/// <remarks>
/// Steps: <see cref="FetchSessionLookup"/> determines the partitions, <see cref="IdleTargets"/> leaves out those without news,
/// <see cref="FetchReader"/> reads the others, <see cref="FetchWait"/> waits if there are too few bytes, and
/// <see cref="FetchResponseWriter"/> fills the response. Records are regions of log files, which the connection sends with sendfile.
/// A consumer gets records that only the tier has through <see cref="ColdTargets"/>, or
/// REPLICA_NOT_AVAILABLE if it cannot be reached; a follower gets OFFSET_MOVED_TO_TIERED_STORAGE (KIP-405).
/// A broker with replica id -3 is answered by <see cref="AnyReplicaFetch"/>.
/// v7 has sessions (KIP-227), v9 leader epochs (KIP-320), v11 fetches from followers and the preferred replica (KIP-392), v12 diverging
/// epochs (KIP-595), v13 topic ids (KIP-516), v16 node endpoints (KIP-951).
/// Errors per partition: OFFSET_OUT_OF_RANGE, UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH,
/// UNKNOWN_LEADER_EPOCH, KAFKA_STORAGE_ERROR, UNKNOWN_SERVER_ERROR (a negative size, as in Kafka), TOPIC_AUTHORIZATION_FAILED. A consumer
/// beyond its quota gets an empty response. Errors of the request: those of <see cref="FetchSessionLookup"/>, UNKNOWN_SERVER_ERROR (an
/// unknown isolation level, as in Kafka).
/// </remarks>
internal sealed class FetchHandler(
    FetchSessionLookup sessions,
    IdleTargets idle,
    FetchReader reader,
    FetchResponseWriter writer,
    FetchWait wait,
    Func<int> fetchMaxBytes,
    ApiHandler<FetchRequest, FetchResponse>? metadataLog = null,
    bool selectsByRack = false,
    IClientQuota? quota = null
) : ApiHandler<FetchRequest, FetchResponse>(ApiKey.Fetch, 4, 18, metadataLog is null ? ListenerKind.Broker : ListenerKind.Both)
{
    private const sbyte ReadUncommitted = 0,
        ReadCommitted = 1;
    private const short FirstVersionWithRack = 11,
        FirstVersionWithTopicIds = 13;

    // kafka-python 2.0, which fails on a lone gap batch, uses this version. Newer clients need that batch to reach the end offset.
    private const short LastVersionNeedingRecords = 4;

    private const int UnleasedWaitBytes = 64 * 1024;

    private readonly IClientQuota quota = quota ?? UnlimitedQuota.Instance;

    /// <summary>Gets what answers brokers that read any replica; null if they are served as consumers.</summary>
    public AnyReplicaFetch? AnyReplica { get; init; }

    /// <summary>Gets what limits the reads of a fetch to the room in the cache of cold reads.</summary>
    public ColdCacheUse ColdCache { get; init; } = new();

    /// <summary>Gets the memory for the partitions of large fetches that wait without a session; null if it is not limited.</summary>
    public MemoryShare? WaitMemory { get; init; }

    // As in Kafka, a controller listener serves the metadata log only, and the other listeners do not serve it.
    protected internal override ValueTask HandleAsync(Context context) =>
        metadataLog is not null && context.Connection.Listener.Kind == ListenerKind.Controller ? metadataLog.HandleAsync(context)
        : AnyReplica is not null && AnyReplicaFetch.Serves(context.Request, context.Access) ? FetchAnyReplicaAsync(AnyReplica, context)
        : FetchAsync(context);

    private static async ValueTask FetchAnyReplicaAsync(AnyReplicaFetch fetch, Context context) =>
        context.ResponseBytesHint = await fetch.AnswerAsync(context.Request, context.Version, context.Response);

    private async ValueTask FetchAsync(Context context)
    {
        if (context.Request.IsolationLevel is not (ReadUncommitted or ReadCommitted))
        {
            Refuse(context, ErrorCode.UnknownServerError);
            Charge(context);
            return;
        }

        FetchPlan plan = context.Scratch as FetchPlan ?? new FetchPlan();
        context.Scratch = plan;
        ErrorCode error = sessions.Begin(context.Request, context.Version, plan);
        if (error != ErrorCode.None)
        {
            context.Response.ErrorCode = (short)error;
            Charge(context);
            return;
        }

        try
        {
            FetchOrigin origin = OriginOf(context.Request, context.Version, context.Access, context.Connection.Listener.Name);
            await ReadAsync(context, plan, origin);
            if (
                quota.LimitsFetches
                && !origin.IsFollower
                && quota.RecordFetch(context, FetchResponseWriter.SizeOf(plan)) is > 0 and var throttleMs
            )
            {
                AnswerEmpty(context.Response, plan, throttleMs);
                return;
            }

            string listener = context.Connection.Listener.Name;
            context.Connection.Usage?.Account.FetchesIn(context.Request.RackId);
            context.ResponseBytesHint = writer.Fill(context.Response, context.Version, plan, origin, listener, context.Connection.Usage);
            IdleTargets.Settle(plan, origin);
        }
        catch
        {
            DropRecords(plan);
            throw;
        }
        finally
        {
            FetchSessionLookup.End(plan);
        }
    }

    // A refused request has used its thread.
    private void Charge(Context context)
    {
        if (quota.LimitsFetches && FetchSessionLookup.ReplicaId(context.Request) < 0)
            context.Response.ThrottleTimeMs = quota.RecordFetch(context, 0);
    }

    // Before v13, Kafka repeats an error of the whole request for each partition.
    private static void Refuse(Context context, ErrorCode error)
    {
        context.Response.ErrorCode = (short)error;
        if (context.Version >= FirstVersionWithTopicIds)
            return;
        foreach (FetchRequest.FetchTopic topic in context.Request.Topics)
        {
            FetchResponse.FetchableTopicResponse answer = context.Response.Responses.Add();
            answer.Topic = topic.Topic;
            foreach (FetchRequest.FetchPartition asked in topic.Partitions)
            {
                FetchResponse.PartitionData partition = answer.Partitions.Add();
                partition.PartitionIndex = asked.Partition;
                partition.ErrorCode = (short)error;
                partition.HighWatermark = -1;
                partition.AbortedTransactions = [];
                partition.Records = RecordBytes.Empty;
            }
        }
    }

    // As in Kafka, a throttled client reads the same records after its pause, and gets no session before it has read something.
    private void AnswerEmpty(FetchResponse response, FetchPlan plan, int throttleMs)
    {
        DropRecords(plan);
        response.ThrottleTimeMs = throttleMs;
        if (plan.IsIncremental)
            response.SessionId = plan.Session!.Id;
        else
            sessions.Remove(plan);
    }

    private FetchOrigin OriginOf(FetchRequest request, short version, Access access, string listener)
    {
        int replica = FetchSessionLookup.ReplicaId(request);
        bool isFollower = replica >= 0;
        return new FetchOrigin(
            replica,
            isFollower ? FetchIsolation.LogEnd
                : request.IsolationLevel == ReadCommitted ? FetchIsolation.LastStable
                : FetchIsolation.HighWatermark,
            LeaderOnly: isFollower || version < FirstVersionWithRack,
            Rack: selectsByRack && replica < 0 && request.RackId.Length > 0 ? request.RackId : null,
            listener,
            request.ReplicaState.ReplicaEpoch,
            Access: AccessOf(access, isFollower),
            ById: version >= FirstVersionWithTopicIds
        )
        {
            NeedsRecords = version <= LastVersionNeedingRecords,
        };
    }

    // Followers may read everything or nothing.
    private static Access? AccessOf(Access access, bool isFollower)
    {
        if (!access.IsRestricted)
            return null;
        if (!isFollower)
            return access;
        return access.Check(ApiKey.Fetch, ResourceType.Cluster, Access.ClusterName) == ErrorCode.None ? null : Access.None;
    }

    private async ValueTask ReadAsync(Context context, FetchPlan plan, FetchOrigin origin)
    {
        int maxBytes = Math.Min(context.Request.MaxBytes, fetchMaxBytes());
        if (quota.LimitsFetches && !origin.IsFollower)
            maxBytes = Math.Min(maxBytes, quota.LargestFetch(context));
        int minBytes = Math.Min(context.Request.MinBytes, maxBytes);
        bool isReady = await ReadAllAsync(plan, maxBytes, minBytes, origin);
        if (!isReady && !plan.HasCold && context.Request.MaxWaitMs > 0 && !plan.IsEmpty && TryHold(plan, origin, out MemoryLease lease))
        {
            using MemoryLease held = lease;
            DropRecords(plan);
            origin = origin with { IsRepeated = true };
            await wait.WaitAsync(plan, origin, minBytes, TimeSpan.FromMilliseconds(context.Request.MaxWaitMs), context.Cancellation);
            await ReadAllAsync(plan, maxBytes, minBytes, origin);
        }

        if (plan.HasCold)
            await ReadColdAsync(plan, maxBytes, minBytes, origin, context.Cancellation);
        if (plan.HasBeyondEnd)
            await reader.ConfirmEndsAsync(plan, origin.ById, context.Cancellation);
    }

    // A session has the memory of its partitions already. Without room, a consumer is answered at once.
    private bool TryHold(FetchPlan plan, in FetchOrigin origin, out MemoryLease lease)
    {
        lease = default;
        if (WaitMemory is null || plan.Session is not null || origin.IsFollower)
            return true;
        long bytes = (long)plan.Targets.Count * FetchSessionCache.PartitionBytes;
        return bytes <= UnleasedWaitBytes || WaitMemory.TryTake(bytes, null, out lease);
    }

    // All partitions are read again after the wait: their leaders and starts may have changed, and the others get the bytes of the reads
    // that are late.
    private async Task ReadColdAsync(FetchPlan plan, int maxBytes, int minBytes, FetchOrigin origin, CancellationToken cancellation)
    {
        var reads = new Watchers();
        try
        {
            ColdTargets.Begin(plan, origin.Isolation, maxBytes, ColdCache.ReadsAllowed(ColdTargets.ReadsPerFetch), reads);
            DropRecords(plan);
            await wait.WaitForTierAsync(plan, origin, minBytes, reads, cancellation);
            await ReadAllAsync(plan, maxBytes, minBytes, origin);
        }
        finally
        {
            ColdTargets.End(plan);
        }
    }

    // Returns whether the response can be sent now: there are enough bytes, or a partition has an error or a preferred replica.
    private async ValueTask<bool> ReadAllAsync(FetchPlan plan, int maxBytes, int minBytes, FetchOrigin origin)
    {
        long bytes = 0;
        bool isUrgent = false;
        plan.HasCold = plan.HasBeyondEnd = false;
        idle.Collect(plan, origin);
        foreach (FetchTarget target in plan.Targets)
        {
            await reader.ReadAsync(target, Left(maxBytes, bytes), atLeastOneBatch: bytes == 0, origin);
            if (target.Result.IsCold)
            {
                plan.HasCold = true;
                ColdTargets.Take(target, Left(maxBytes, bytes), atLeastOneBatch: bytes == 0);
            }

            bytes += target.Result.Available = target.Result.IsLastGap ? 0 : target.Result.Records.Length;
            isUrgent |= target.Result.IsUrgent;
            plan.HasBeyondEnd |= target.Result.IsBeyondEnd;
        }

        return isUrgent || bytes >= minBytes;
    }

    private static int Left(int maxBytes, long bytes) => maxBytes < 0 ? maxBytes : (int)Math.Max(0, maxBytes - bytes);

    private static void DropRecords(FetchPlan plan)
    {
        foreach (FetchTarget target in plan.Targets)
            target.DropRecords();
    }
}
