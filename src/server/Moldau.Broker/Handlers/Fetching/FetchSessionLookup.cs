using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>Finds or creates the session of a Fetch request and applies the changes in the request to it (KIP-227).</summary>
internal sealed class FetchSessionLookup(FetchSessionCache cache)
{
    /// <summary>
    /// Fills the plan with the partitions to read. Returns FETCH_SESSION_ID_NOT_FOUND, INVALID_FETCH_SESSION_EPOCH,
    /// FETCH_SESSION_TOPIC_ID_ERROR, or NONE. After NONE, the caller must call <see cref="End"/>.
    /// </summary>
    public ErrorCode Begin(FetchRequest request, short version, FetchPlan plan)
    {
        bool byId = version >= 13;
        if (request.SessionEpoch is FetchEpochs.Initial or FetchEpochs.Final)
        {
            if (request.SessionId != FetchEpochs.NoSession)
                cache.Remove(request.SessionId);
            BeginFull(request, byId, plan);
            return ErrorCode.None;
        }

        if (!cache.TryGet(request.SessionId, out FetchSession? session))
            return ErrorCode.FetchSessionIdNotFound;
        if (session.TryAcquire(request.SessionEpoch, byId) is not ErrorCode.None and var error)
            return error;
        bool fits = FitsSession(request, out _);
        if (fits)
            Update(session, request);
        if (!fits || session.Count > Limits.SessionPartitions || !cache.TryGrow(session))
        {
            // Clients go on with full fetches.
            Close(session);
            return ErrorCode.FetchSessionIdNotFound;
        }

        if (session.Count > 0)
        {
            plan.Begin(session, isIncremental: true);
            return ErrorCode.None;
        }

        // A session without partitions is closed, as in Kafka.
        Close(session);
        plan.Begin();
        return ErrorCode.None;
    }

    /// <summary>Removes the session that was created for the plan, because the client will not learn its id.</summary>
    public void Remove(FetchPlan plan)
    {
        if (plan.Session is { } session)
            cache.Remove(session.Id);
    }

    /// <summary>Releases the session of the plan for the next request.</summary>
    public static void End(FetchPlan plan) => plan.Session?.Release();

    /// <summary>Returns the replica id of the sender; -1 for a consumer. Version 15 has it in another field.</summary>
    public static int ReplicaId(FetchRequest request) => request.ReplicaId >= 0 ? request.ReplicaId : request.ReplicaState.ReplicaId;

    // Bounds the memory of a session: its dictionary does not shrink when partitions are forgotten, and it stores the names of unknown
    // topics too, which can have 32 KB.
    private static bool FitsSession(FetchRequest request, out int size)
    {
        size = 0;
        foreach (FetchRequest.FetchTopic topic in request.Topics)
        {
            if (topic.Topic?.Length > Metadata.Limits.TopicNameLength)
                return false;
            size += topic.Partitions.Count;
        }

        return size <= Limits.SessionPartitions;
    }

    private void Close(FetchSession acquired)
    {
        cache.Remove(acquired.Id);
        acquired.Release();
    }

    private void BeginFull(FetchRequest request, bool byId, FetchPlan plan)
    {
        bool getsSession = FitsSession(request, out int size) && size > 0 && request.SessionEpoch == FetchEpochs.Initial;
        FetchSession? session = getsSession ? cache.TryCreate(byId, ReplicaId(request) >= 0, size) : null;
        if (session is null)
            plan.Begin();
        else
            plan.Begin(session, isIncremental: false);
        foreach (FetchRequest.FetchTopic topic in request.Topics)
        {
            foreach (FetchRequest.FetchPartition asked in topic.Partitions)
                Update(plan.Add(topic.Topic, topic.TopicId, asked.Partition), asked);
        }
    }

    private static void Update(FetchSession session, FetchRequest request)
    {
        foreach (FetchRequest.FetchTopic topic in request.Topics)
        {
            foreach (FetchRequest.FetchPartition asked in topic.Partitions)
                Update(session.GetOrAdd(topic.Topic, topic.TopicId, asked.Partition), asked);
        }

        foreach (FetchRequest.ForgottenTopic topic in request.ForgottenTopicsData)
        {
            foreach (int partition in topic.Partitions)
                session.Remove(topic.Topic, topic.TopicId, partition);
        }
    }

    private static void Update(FetchTarget target, FetchRequest.FetchPartition asked) =>
        target.Update(asked.FetchOffset, asked.CurrentLeaderEpoch, asked.LastFetchedEpoch, asked.LogStartOffset, asked.PartitionMaxBytes);
}
