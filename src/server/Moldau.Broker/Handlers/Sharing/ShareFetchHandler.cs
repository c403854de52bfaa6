using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Broker.Scheduling;
using Moldau.Broker.Sharing;
using Moldau.Coordinators.Sharing;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>
/// ShareFetch (key 78, v1-2): returns records to a member of a share group and locks them for it (KIP-932). Waits up to <c>MaxWaitMs</c> for
/// records.
/// </summary>
/// <remarks>
/// The request may acknowledge earlier records. v2 limits the number of records exactly (KIP-1206), and extends locks (KIP-1222): such a
/// request fetches nothing, because the wait would use up the new lock.
/// Errors: UNSUPPORTED_VERSION (share groups are disabled), INVALID_REQUEST, SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH,
/// SHARE_SESSION_LIMIT_REACHED, GROUP_AUTHORIZATION_FAILED. By partition: UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION,
/// NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR, CORRUPT_MESSAGE, UNKNOWN_SERVER_ERROR (the group has no state for the partition),
/// TOPIC_AUTHORIZATION_FAILED; for acknowledgements those of <see cref="ShareAcknowledgeHandler"/>.
/// </remarks>
internal sealed class ShareFetchHandler(
    ShareSessionTable sessions,
    ShareFetchReader reader,
    ShareAcknowledgements acknowledgements,
    ShareFetchResponseWriter writer,
    ShareGroupSettings settings,
    ShareFetchStops stops,
    MetadataCache metadata,
    Purgatory purgatory,
    Func<int> fetchMaxBytes,
    IClientQuota quota
) : ApiHandler<ShareFetchRequest, ShareFetchResponse>(ApiKey.ShareFetch, 1, 2)
{
    private const int InitialEpoch = 0,
        FinalEpoch = -1;
    private const sbyte ExactMode = 1;

    protected internal override async ValueTask HandleAsync(Context context)
    {
        ShareFetchRequest request = context.Request;
        ShareSession? session = null;
        ApiError error = Check(context);
        if (!error.IsFailure)
        {
            ErrorCode refusal = sessions.Use(
                request.GroupId!,
                request.MemberId!,
                request.ShareSessionEpoch,
                changed => Update(changed, request),
                context.Cancellation,
                out session
            );
            error = new ApiError(refusal, ShareErrors.OfSession(refusal, request.MemberId!, request.ShareSessionEpoch));
        }

        if (!error.IsFailure && session!.IsTooLarge)
        {
            sessions.End(session);
            error = new ApiError(ErrorCode.ShareSessionLimitReached, ShareErrors.OfLargeSession(request.MemberId!));
        }

        // The client would try again at once.
        if (error.Code == ErrorCode.ShareSessionLimitReached)
            await stops.WaitAsync(purgatory, WaitOf(request), context.Cancellation);
        (context.Response.ErrorCode, context.Response.ErrorMessage) = ((short)error.Code, error.Message);
        if (error.IsFailure)
            return;
        context.Response.AcquisitionLockTimeoutMs = settings.Of(request.GroupId!).Limits.LockDurationMs;
        await HandleAsync(context, session!);
        if (request.ShareSessionEpoch == FinalEpoch)
            sessions.End(session!);
    }

    // -1 would be a wait without an end.
    private static TimeSpan WaitOf(ShareFetchRequest request) => TimeSpan.FromMilliseconds(Math.Max(0, request.MaxWaitMs));

    private ApiError Check(Context context)
    {
        ShareFetchRequest request = context.Request;
        ApiError error = context.CheckMember(metadata, request.GroupId, request.MemberId);
        if (error.IsFailure)
            return error;
        bool asksForRecords = (request.MaxBytes, request.MinBytes, request.MaxRecords, request.MaxWaitMs) != (0, 0, 0, 0);
        bool acknowledges = request.Topics.Any(static topic => topic.Partitions.Any(static each => each.AcknowledgementBatches.Count > 0));
        return request.IsRenewAck && asksForRecords
                ? new ApiError(
                    ErrorCode.InvalidRequest,
                    "A request with IsRenewAck fetches nothing: MaxWaitMs, MinBytes, MaxBytes and MaxRecords must be 0."
                )
            : request.ShareSessionEpoch == InitialEpoch && acknowledges
                ? new ApiError(ErrorCode.InvalidRequest, "The first request of a share session cannot acknowledge records.")
            : ApiError.None;
    }

    private static void Update(ShareSession session, ShareFetchRequest request)
    {
        foreach (ShareFetchRequest.FetchTopic topic in request.Topics)
        {
            foreach (ShareFetchRequest.FetchPartition partition in topic.Partitions)
                session.Add(topic.TopicId, partition.PartitionIndex);
        }

        foreach (ShareFetchRequest.ForgottenTopic topic in request.ForgottenTopicsData)
        {
            foreach (int partition in topic.Partitions)
                session.Remove(topic.TopicId, partition);
        }
    }

    private async ValueTask HandleAsync(Context context, ShareSession session)
    {
        Dictionary<(Uuid TopicId, int Partition), Task<ErrorCode>> acknowledged = Acknowledge(context);
        List<(Uuid TopicId, int Partition, ShareRead Read)> found = [];
        try
        {
            if (context.Request.ShareSessionEpoch != FinalEpoch && context.Request is { IsRenewAck: false, MaxRecords: > 0, MaxBytes: > 0 })
                found = await FetchAsync(context, session);
            string listener = context.Connection.Listener.Name;
            foreach ((Uuid topicId, int partition, ShareRead read) in found.OrderBy(static each => each.TopicId))
            {
                ErrorCode error = acknowledged.Remove((topicId, partition), out Task<ErrorCode>? task) ? await task : ErrorCode.None;
                writer.Add(context.Response, listener, topicId, partition, read, error);
                writer.Count(topicId, partition, read, context.Connection.Usage);
            }

            foreach (((Uuid topicId, int partition), Task<ErrorCode> task) in acknowledged)
                writer.Add(context.Response, listener, topicId, partition, ShareRead.Nothing, await task);
            // From here on the connection releases the records.
            context.ResponseBytesHint = found.Sum(static each => (long)each.Read.Records.Length);
        }
        catch
        {
            foreach ((_, _, ShareRead read) in found)
                read.Records.Region?.File.Release();
            throw;
        }
    }

    private Dictionary<(Uuid TopicId, int Partition), Task<ErrorCode>> Acknowledge(Context context)
    {
        ShareFetchRequest request = context.Request;
        var running = new Dictionary<(Uuid TopicId, int Partition), Task<ErrorCode>>();
        foreach (ShareFetchRequest.FetchTopic topic in request.Topics)
        {
            foreach (ShareFetchRequest.FetchPartition partition in topic.Partitions)
            {
                if (partition.AcknowledgementBatches.Count == 0)
                    continue;
                List<Acknowledgement> batches =
                [
                    .. partition.AcknowledgementBatches.Select(static batch =>
                        ShareAcknowledgements.Read(batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes, batch.Cause)
                    ),
                ];
                var key = new SharePartitionKey(request.GroupId!, topic.TopicId, partition.PartitionIndex);
                running[(topic.TopicId, partition.PartitionIndex)] = acknowledgements.AcknowledgeAsync(
                    context,
                    request.MemberId!,
                    key,
                    batches,
                    request.IsRenewAck
                );
            }
        }

        return running;
    }

    private async ValueTask<List<(Uuid TopicId, int Partition, ShareRead Read)>> FetchAsync(Context context, ShareSession session)
    {
        ShareFetchRequest request = context.Request;
        int maxBytes = Math.Min(request.MaxBytes, fetchMaxBytes());
        if (quota.LimitsFetches)
            maxBytes = Math.Min(maxBytes, quota.LargestFetch(context));
        var demand = new ShareFetchDemand(request.MemberId!, request.MaxRecords, request.ShareAcquireMode == ExactMode, request.BatchSize);
        var order = new ShareFetchOrder(request.GroupId!, demand, Math.Min(request.MinBytes, maxBytes), maxBytes);
        long deadline = purgatory.DeadlineAfter(WaitOf(request));
        for (bool isLast = request.MaxWaitMs <= 0 || session.IsEmpty; ; )
        {
            // Added to the partitions before they are read: a change in between would not wake it.
            var waiter = new Waiter { Operation = DelayedOperation.ShareFetch };
            stops.Watchers.Add(waiter);
            session.Watchers.Add(waiter);
            isLast |= stops.HasStopped;
            ShareTurn[] partitions = session.InTurn(metadata.Image, purgatory.NowMs);
            List<(Uuid TopicId, int Partition, ShareRead Read)> found = await reader.ReadAsync(context, order, partitions, waiter, isLast);
            if (found.Count > 0 || isLast)
            {
                waiter.TryEnd(false);
                session.Settle();
                if (found.FindIndex(static each => each.Read.Acquired.Count > 0) is >= 0 and var first)
                    session.EndTurn(found[first].TopicId, found[first].Partition);
                // As in Kafka, only the first response of a session has partitions without records.
                return request.ShareSessionEpoch == InitialEpoch ? [.. found, .. reader.FindEmpty(order, partitions, found)] : found;
            }

            // Nothing wakes the request when the group is reset.
            long until = Math.Min(deadline, purgatory.DeadlineAfter(Limits.ShareStateLease));
            bool isWoken = await purgatory.WaitAsync(waiter, until, context.Cancellation);
            isLast = !isWoken && (until == deadline || context.Cancellation.IsCancellationRequested);
        }
    }
}
