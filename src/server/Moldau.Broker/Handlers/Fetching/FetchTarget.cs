using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Replication;
using Moldau.Storage.Indexes;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Represents a partition of a fetch: the values from the request, the result of the last read, and, in a session, the offsets in the last
/// response. Instances are kept with the session or reused with the request context, so that a fetch allocates nothing per partition.
/// </summary>
internal sealed class FetchTarget : Subscriber<FetchTarget>, IIdleFetch
{
    private long idleUntilMs;

    /// <summary>Gets or sets the topic name. Empty if the request has topic ids.</summary>
    public string? Topic { get; set; }

    /// <summary>Gets or sets the topic id; zero if the request has topic names.</summary>
    public Uuid TopicId { get; set; }

    public int Partition { get; set; }

    /// <summary>Gets or sets the offset to read from.</summary>
    public long FetchOffset { get; set; }

    /// <summary>Gets or sets the leader epoch that the client knows; -1 if it knows none.</summary>
    public int CurrentLeaderEpoch { get; set; }

    /// <summary>Gets or sets the epoch of the client's record before the fetch offset; -1 if it was not sent.</summary>
    public int LastFetchedEpoch { get; set; }

    /// <summary>Gets or sets the start of the follower's log; -1 if the sender is no follower.</summary>
    public long FollowerLogStart { get; set; } = -1;

    /// <summary>Gets or sets the maximum number of bytes to return for this partition.</summary>
    public int MaxBytes { get; set; }

    /// <summary>Gets or sets the high watermark in the last response of the session; -1 if there is none.</summary>
    public long SentHighWatermark { get; set; } = -1;

    /// <summary>Gets or sets the log start offset in the last response of the session; -1 if there is none.</summary>
    public long SentLogStart { get; set; } = -1;

    /// <summary>Result of the last read.</summary>
    public FetchResult Result;

    /// <summary>Gets or sets the read from the tier that the current request has begun; null if there is none.</summary>
    public TierRead? Cold { get; set; }

    /// <summary>Gets the session; null for a fetch without one.</summary>
    public FetchSession? Session { get; init; }

    /// <summary>Gets or sets a number that rises in the reading order of the session.</summary>
    public long Place { get; set; }

    long IIdleFetch.RepeatedAtMs => IsIdle ? Session!.RequestMs : Volatile.Read(ref idleUntilMs);

    /// <summary>Sets the values from a request.</summary>
    public void Update(long fetchOffset, int currentLeaderEpoch, int lastFetchedEpoch, long followerLogStart, int maxBytes)
    {
        // A follower ignores a response to a fetch in its previous epoch, and an idle partition would send no other.
        if (followerLogStart >= 0 && currentLeaderEpoch > CurrentLeaderEpoch)
            SentHighWatermark = -1;
        FetchOffset = fetchOffset;
        // In Fetch requests, every negative epoch means that there is none. Other APIs only accept -1.
        CurrentLeaderEpoch = Math.Max(currentLeaderEpoch, -1);
        LastFetchedEpoch = lastFetchedEpoch;
        FollowerLogStart = followerLogStart;
        MaxBytes = maxBytes;
    }

    /// <summary>Returns what the request of a follower tells the leader, whose log ended at an offset before the read.</summary>
    public FollowerFetch AsFollowerFetch(in FetchOrigin origin, long leaderEnd) =>
        new(new BrokerId(origin.ReplicaId), (Offset)FetchOffset, (Offset)FollowerLogStart, (Offset)leaderEnd, origin.BrokerEpoch);

    /// <summary>Releases the file region of the last read, if its records will not be sent.</summary>
    public void DropRecords()
    {
        Result.Records.Region?.File.Release();
        Result.Records = RecordBytes.Empty;
    }

    /// <summary>
    /// Returns whether an incremental response must contain this partition: it has records, an error, a preferred replica, or offsets that
    /// differ from those in the last response.
    /// </summary>
    public bool HasChanged() =>
        Result.Records.Length > 0 || Result.IsUrgent || Result.HighWatermark != SentHighWatermark || Result.LogStart != SentLogStart;

    /// <summary>Records the offsets that are being sent. After an error, the next response contains the partition again.</summary>
    public void MarkSent()
    {
        // A follower that has to truncate ignores the offsets too.
        bool failed = Result.Error != ErrorCode.None || Result.DivergingEndOffset >= 0;
        SentHighWatermark = failed ? -1 : Result.HighWatermark;
        SentLogStart = failed ? -1 : Result.LogStart;
    }

    protected internal override void OnIdleEnding() => Volatile.Write(ref idleUntilMs, Session!.RequestMs);
}

/// <summary>Represents the result of reading a partition.</summary>
internal struct FetchResult
{
    /// <summary>The partition; null if it was not found.</summary>
    public IPartition? Source;
    public ErrorCode Error;

    /// <summary>
    /// Whether the records are withheld from a follower by the throttle for reassignments. The fetch does not wait for their size.
    /// </summary>
    public bool IsThrottled;

    /// <summary>Whether a consumer asks for records that only the tier has (<see cref="ColdTargets"/>).</summary>
    public bool IsCold;

    /// <summary>
    /// Whether the records are only the gap batch at the end of the log. It ends no wait, because kafkajs does not move past it and would
    /// fetch in a tight loop. Nor does it count as the first batch of the response, which would starve partitions with large batches.
    /// </summary>
    public bool IsLastGap;

    /// <summary>
    /// Whether the result tells a consumer that this log does not have its position. That is true only if <see cref="EndEpoch"/> is the
    /// current leader epoch.
    /// </summary>
    public bool IsBeyondEnd;

    /// <summary>The leader epoch in which a result that <see cref="IsBeyondEnd"/> was read.</summary>
    public LeaderEpoch EndEpoch;
    public long HighWatermark;
    public long LastStableOffset;
    public long LogStart;

    /// <summary>
    /// The end offset for which <see cref="Available"/> is valid. <see cref="FetchWait"/> counts again when the readable end differs.
    /// </summary>
    public long CountedTo;

    /// <summary>
    /// Number of bytes between the fetch offset and <see cref="CountedTo"/>, limited to what the client wants of this partition.
    /// </summary>
    public long Available;

    public RecordBytes Records;
    public IReadOnlyList<AbortedTransaction>? Aborted;
    public int DivergingEpoch;
    public long DivergingEndOffset;

    /// <summary>The follower from which the consumer should read instead; -1 if there is none.</summary>
    public int PreferredReplica;
    public int LeaderId;
    public int LeaderEpoch;

    /// <summary>Gets whether there is something besides records that the client must learn now.</summary>
    public readonly bool IsUrgent => Error != ErrorCode.None || DivergingEndOffset >= 0 || PreferredReplica >= 0;

    public static FetchResult Empty(ErrorCode error) =>
        new()
        {
            Error = error,
            HighWatermark = -1,
            LastStableOffset = -1,
            LogStart = -1,
            CountedTo = -1,
            Records = RecordBytes.Empty,
            DivergingEpoch = -1,
            DivergingEndOffset = -1,
            PreferredReplica = -1,
            LeaderId = -1,
            LeaderEpoch = -1,
        };
}
