using Moldau.Broker.Partitions;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Replication;

/// <summary>
/// Represents the fetch session of a fetcher with its leader (KIP-227): the leader remembers the partitions and their offsets, so that a
/// request contains only the changes. Used by one loop.
/// </summary>
internal sealed class ReplicaFetchSession(int partitionMaxBytes, int responseMaxBytes)
{
    /// <summary>
    /// Duration of a flush for which a follower fetches another <c>replica.fetch.max.bytes</c> of the partition at once, in milliseconds.
    /// With 1 MiB each, it keeps up with a leader that receives 100 MB/s.
    /// </summary>
    private const int ReplicaFlushMsPerFetch = 10;

    private const int NoSession = 0,
        FirstEpoch = 0;

    private readonly Dictionary<ReplicaKey, Entry> known = [];
    private int id = NoSession;
    private int epoch = FirstEpoch;
    private int requestNumber;

    /// <summary>Gets whether the next request has to name all partitions, because the leader has no session.</summary>
    public bool NeedsAll => epoch == FirstEpoch;

    /// <summary>Adds the differences between the session and the partitions to fetch next.</summary>
    /// <param name="request">The request.</param>
    /// <param name="wanted">The due partitions that can be fetched. Their order matters if the leader has no room for a session.</param>
    /// <param name="due">All due partitions. Those that are not wanted leave the session; the idle ones stay as they are.</param>
    public void Fill(FetchRequest request, List<NextFetch> wanted, List<FollowedPartition> due)
    {
        request.SessionId = id;
        request.SessionEpoch = epoch;
        // The positions of the last request are needed until its response has been handled.
        if (NeedsAll)
            known.Clear();
        requestNumber++;
        FetchRequest.FetchTopic? topic = null;
        foreach ((FollowedPartition followed, FollowerPosition position) in wanted)
        {
            ReplicaKey key = followed.Key;
            bool isChanged = !known.TryGetValue(key, out Entry last) || last.Position != position;
            known[key] = new Entry(followed, position, requestNumber);
            if (!isChanged)
                continue;
            if (topic is null || topic.TopicId != key.TopicId)
            {
                topic = request.Topics.Add();
                topic.TopicId = key.TopicId;
            }

            Add(topic, key.Partition, position, followed.IsPaced ? partitionMaxBytes : MaxBytes(followed.FlushMs));
        }

        Forget(request, due);
    }

    /// <summary>Returns whether a partition was part of the last fetch.</summary>
    public bool Contains(FollowedPartition followed) => known.TryGetValue(followed.Key, out Entry entry) && entry.Followed == followed;

    /// <summary>Returns the position that the last request had for a partition; null if it was not part of the fetch.</summary>
    public FollowerPosition? PositionOf(ReplicaKey key) => known.TryGetValue(key, out Entry entry) ? entry.Position : null;

    /// <summary>
    /// Updates the session from a response. Returns false if the leader refused the request; the next one starts a new session.
    /// </summary>
    public bool Handle(FetchResponse response)
    {
        if (response.ErrorCode != 0)
        {
            Restart();
            return false;
        }

        id = response.SessionId;
        // Without a session, every request is the first.
        if (id != NoSession)
            epoch = epoch == int.MaxValue ? FirstEpoch + 1 : epoch + 1;
        return true;
    }

    /// <summary>
    /// Starts a new session with the next request, which also closes the current one: after a failure it is unknown whether the leader has
    /// handled the last request.
    /// </summary>
    public void Restart() => epoch = FirstEpoch;

    private static void Add(FetchRequest.FetchTopic topic, int partition, in FollowerPosition position, int maxBytes)
    {
        FetchRequest.FetchPartition entry = topic.Partitions.Add();
        entry.Partition = partition;
        entry.CurrentLeaderEpoch = position.LeaderEpoch;
        entry.FetchOffset = position.LogEnd;
        entry.LastFetchedEpoch = position.LastEpoch;
        entry.LogStartOffset = position.LogStart;
        entry.PartitionMaxBytes = maxBytes;
    }

    // A replica in sync takes one fetch for each flush. After a slow one it needs more than usual to keep up with the leader.
    private int MaxBytes(long flushMs) =>
        (int)Math.Max(partitionMaxBytes, Math.Min(partitionMaxBytes * (1 + flushMs / ReplicaFlushMsPerFetch), responseMaxBytes));

    private void Forget(FetchRequest request, List<FollowedPartition> due)
    {
        FetchRequest.ForgottenTopic? topic = null;
        foreach (FollowedPartition followed in due)
        {
            ReplicaKey key = followed.Key;
            if (!known.TryGetValue(key, out Entry entry) || entry.Followed != followed || entry.RequestNumber == requestNumber)
                continue;
            known.Remove(key);
            if (topic is null || topic.TopicId != key.TopicId)
            {
                topic = request.ForgottenTopicsData.Add();
                topic.TopicId = key.TopicId;
            }

            topic.Partitions.Add(key.Partition);
        }
    }

    private readonly record struct Entry(FollowedPartition Followed, FollowerPosition Position, int RequestNumber);
}
