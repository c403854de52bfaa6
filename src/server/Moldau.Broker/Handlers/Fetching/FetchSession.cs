using Moldau.Broker.Scheduling;
using Moldau.Protocol;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Represents a fetch session (KIP-227): the partitions that a client fetches, so that its later requests contain only changes. Partitions
/// are read in order; those that returned records move to the end, for fairness. Idle partitions are not read (<see cref="IdleTargets"/>).
/// Only one request uses a session at a time: the one that has created it, and then each for which <see cref="TryAcquire"/> succeeds.
/// </summary>
internal sealed class FetchSession(int id, bool usesTopicIds, bool isFollower)
{
    private readonly Dictionary<FetchKey, FetchTarget> byKey = [];
    private readonly Lock gate = new();
    private int epoch = FetchEpochs.Next(FetchEpochs.Initial);
    private bool isInUse = true,
        isClosed;
    private long lastPlace;

    /// <summary>Gets the session id, which is never 0.</summary>
    public int Id { get; } = id;

    /// <summary>Gets whether the client is a follower. Such sessions may evict those of consumers.</summary>
    public bool IsFollower { get; } = isFollower;

    /// <summary>Gets the timestamp of the creation, for eviction.</summary>
    public long CreatedAt { get; init; }

    /// <summary>Gets or sets the timestamp of the last request, for eviction.</summary>
    public long LastUsed { get; set; }

    /// <summary>Gets the number of partitions. Larger sessions may evict smaller ones.</summary>
    public int Count => byKey.Count;

    /// <summary>Gets or sets the number of partitions for which the cache counts memory.</summary>
    public int ReservedCount { get; set; }

    /// <summary>Gets all partitions, in no order.</summary>
    public IReadOnlyCollection<FetchTarget> Targets => byKey.Values;

    /// <summary>Gets the partitions that have to be read. They are in reading order after <see cref="TakeChanges"/>.</summary>
    public ChangeList<FetchTarget> Changes { get; } = new();

    /// <summary>Gets or sets the circumstances in which the idle partitions were read.</summary>
    public FetchCircumstances Circumstances { get; set; }

    /// <summary>Gets or sets when the last request of a follower arrived, in milliseconds. Any thread may read it.</summary>
    public long RequestMs
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>
    /// Gives the session to an incremental request. Returns NONE, after which the caller must call <see cref="Release"/>, or the error of
    /// the request. A second request at the same time is an error of the client.
    /// </summary>
    /// <param name="requestEpoch">The session epoch of the request.</param>
    /// <param name="byId">Whether the request has topic ids (v13 and later) or names. It cannot change within a session.</param>
    public ErrorCode TryAcquire(int requestEpoch, bool byId)
    {
        lock (gate)
        {
            if (isClosed)
                return ErrorCode.FetchSessionIdNotFound;
            if (isInUse || epoch != requestEpoch)
                return ErrorCode.InvalidFetchSessionEpoch;
            if (usesTopicIds != byId)
                return ErrorCode.FetchSessionTopicIdError;
            isInUse = true;
            epoch = FetchEpochs.Next(epoch);
            return ErrorCode.None;
        }
    }

    /// <summary>Releases the session for the next request.</summary>
    public void Release()
    {
        lock (gate)
        {
            isInUse = false;
            if (isClosed)
                Unsubscribe();
        }
    }

    /// <summary>Ends the subscriptions, at once or when the current request has released the session. Called on any thread.</summary>
    public void Close()
    {
        lock (gate)
        {
            isClosed = true;
            if (!isInUse)
                Unsubscribe();
        }
    }

    /// <summary>Returns a partition that a request names, which is therefore due. Adds it at the end if it is new.</summary>
    public FetchTarget GetOrAdd(string? topic, Uuid topicId, int partition)
    {
        FetchKey key = KeyOf(topic, topicId, partition);
        if (byKey.TryGetValue(key, out FetchTarget? target))
        {
            Changes.MakeDue(target);
            return target;
        }

        target = new FetchTarget
        {
            Topic = topic,
            TopicId = topicId,
            Partition = partition,
            Session = this,
        };
        byKey.Add(key, target);
        MoveToEnd(target);
        Changes.Add(target);
        return target;
    }

    public void Remove(string? topic, Uuid topicId, int partition)
    {
        if (byKey.Remove(KeyOf(topic, topicId, partition), out FetchTarget? target))
            Changes.Remove(target);
    }

    /// <summary>Moves a partition to the end of the reading order, from the next <see cref="TakeChanges"/> on.</summary>
    public void MoveToEnd(FetchTarget target) => target.Place = ++lastPlace;

    /// <summary>Makes all partitions due.</summary>
    public void MakeAllDue()
    {
        foreach (FetchTarget target in byKey.Values)
            Changes.MakeDue(target);
    }

    /// <summary>Makes the partitions due that have changed, and brings the due ones into reading order.</summary>
    public void TakeChanges()
    {
        Changes.TakeReported();
        List<FetchTarget> due = Changes.Due;
        int ordered = 1;
        while (ordered < due.Count && due[ordered - 1].Place < due[ordered].Place)
            ordered++;
        if (ordered < due.Count)
            due.Sort(static (one, other) => one.Place.CompareTo(other.Place));
    }

    private FetchKey KeyOf(string? topic, Uuid topicId, int partition) => new(usesTopicIds ? null : topic, topicId, partition);

    private void Unsubscribe()
    {
        foreach (FetchTarget target in byKey.Values)
            Changes.Remove(target);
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
