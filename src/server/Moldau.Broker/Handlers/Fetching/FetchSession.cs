using Moldau.Protocol;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Represents a fetch session (KIP-227): the partitions that a client fetches, so that its later requests contain only changes. Partitions
/// are read in order; those that returned records move to the end, for fairness. Only one request uses a session at a time
/// (<see cref="IsInUse"/>).
/// </summary>
internal sealed class FetchSession(int id, bool usesTopicIds, bool isFollower)
{
    private readonly Dictionary<FetchKey, FetchTarget> byKey = [];
    private FetchTarget? first,
        last;

    /// <summary>Gets the session id, which is never 0.</summary>
    public int Id { get; } = id;

    /// <summary>Gets whether the requests have topic ids (v13 and later) or names. It cannot change within a session.</summary>
    public bool UsesTopicIds { get; } = usesTopicIds;

    /// <summary>Gets whether the client is a follower. Such sessions may evict those of consumers.</summary>
    public bool IsFollower { get; } = isFollower;

    /// <summary>Gets or sets the epoch that the next request must have.</summary>
    public int Epoch { get; set; } = FetchEpochs.Next(FetchEpochs.Initial);

    /// <summary>Gets the timestamp of the creation, for eviction.</summary>
    public long CreatedAt { get; init; }

    /// <summary>Gets or sets the timestamp of the last request, for eviction.</summary>
    public long LastUsed { get; set; }

    /// <summary>Gets the number of partitions. Larger sessions may evict smaller ones.</summary>
    public int Count => byKey.Count;

    /// <summary>Gets or sets the number of partitions for which the cache counts memory.</summary>
    public int ReservedCount { get; set; }

    /// <summary>Gets the first partition in reading order. The others are linked by <see cref="FetchTarget.Next"/>.</summary>
    public FetchTarget? First => first;

    /// <summary>Gets the lock for <see cref="IsInUse"/> and <see cref="Epoch"/>.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Gets or sets whether a request uses the session. A second request at the same time is an error of the client.</summary>
    public bool IsInUse { get; set; }

    /// <summary>Returns a partition. Adds it at the end if it is new.</summary>
    public FetchTarget GetOrAdd(string? topic, Uuid topicId, int partition)
    {
        var key = new FetchKey(UsesTopicIds ? null : topic, topicId, partition);
        if (byKey.TryGetValue(key, out FetchTarget? target))
            return target;
        target = new FetchTarget
        {
            Topic = topic,
            TopicId = topicId,
            Partition = partition,
        };
        byKey.Add(key, target);
        Append(target);
        return target;
    }

    public void Remove(string? topic, Uuid topicId, int partition)
    {
        if (byKey.Remove(new FetchKey(UsesTopicIds ? null : topic, topicId, partition), out FetchTarget? target))
            Unlink(target);
    }

    /// <summary>Moves a partition to the end of the reading order.</summary>
    public void MoveToEnd(FetchTarget target)
    {
        if (target == last)
            return;
        Unlink(target);
        Append(target);
    }

    private void Append(FetchTarget target)
    {
        target.Previous = last;
        target.Next = null;
        if (last is null)
            first = target;
        else
            last.Next = target;
        last = target;
    }

    private void Unlink(FetchTarget target)
    {
        if (target.Previous is null)
            first = target.Next;
        else
            target.Previous.Next = target.Next;
        if (target.Next is null)
            last = target.Previous;
        else
            target.Next.Previous = target.Previous;
        target.Previous = target.Next = null;
    }
}

/// <summary>Special values of session epochs and ids (KIP-227).</summary>
internal static class FetchEpochs
{
    /// <summary>Epoch of a full fetch that requests a new session.</summary>
    public const int Initial = 0;

    /// <summary>Epoch of a full fetch without a session. Closes the session whose id it has.</summary>
    public const int Final = -1;

    /// <summary>Session id that means no session.</summary>
    public const int NoSession = 0;

    /// <summary>Returns the next epoch. Wraps around to 1, because 0 is <see cref="Initial"/>.</summary>
    public static int Next(int epoch) => epoch == int.MaxValue ? 1 : epoch + 1;
}
