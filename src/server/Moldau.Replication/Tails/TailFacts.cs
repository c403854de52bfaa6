namespace Moldau.Replication.Tails;

/// <summary>Specifies how a replica has answered a read.</summary>
public enum ReadOutcome
{
    /// <summary>With records, with a divergence, or with neither.</summary>
    Read,

    /// <summary>The offset or the epoch is outside its log.</summary>
    OutOfRange,

    /// <summary>The offset is only in tiered storage.</summary>
    Tiered,

    /// <summary>Its records at the offset are damaged.</summary>
    Damaged,

    /// <summary>Its broker has no log of the partition.</summary>
    NoLog,

    /// <summary>With an error that says nothing about its log.</summary>
    Failed,
}

/// <summary>Represents the end of a log that a starting broker compares with another replica.</summary>
public readonly record struct TailFacts
{
    /// <summary>Gets the log end offset.</summary>
    public long End { get; init; }

    /// <summary>Gets whether the high watermark of the log is at its end.</summary>
    public bool IsEndCommitted { get; init; }

    /// <summary>Gets the epoch with which the log is compared, which is that of its last record; -1 for none.</summary>
    public int LastEpoch { get; init; }

    /// <summary>Gets the latest epoch that the log has stored. It may have no record.</summary>
    public int LatestEpoch { get; init; }

    /// <summary>Gets the leader epoch of the partition. Leaders of later epochs have not counted on this replica.</summary>
    public int LeaderEpoch { get; init; }

    /// <summary>Gets whether the last election was unclean.</summary>
    public bool IsElectionUnclean { get; init; }

    /// <summary>Gets whether the end of the log is damaged, and nothing confirms its epoch.</summary>
    public bool IsEpochUnconfirmed { get; init; }

    /// <summary>Gets whether the question has left out the epoch for that reason.</summary>
    public bool IsAskedWithoutEpoch { get; init; }
}

/// <summary>Represents what another replica has answered about the end of a log.</summary>
public readonly record struct TailAnswer
{
    /// <summary>Gets the kind of answer.</summary>
    public ReadOutcome Outcome { get; init; }

    /// <summary>Gets the offset that was asked for: the end of the log, or the start of a replica that begins later.</summary>
    public long From { get; init; }

    /// <summary>Gets the log start offset of the replica.</summary>
    public long LogStart { get; init; }

    /// <summary>Gets the high watermark of the replica.</summary>
    public long HighWatermark { get; init; }

    /// <summary>Gets the offset from which the logs differ; null if they do not.</summary>
    public long? DivergesAt { get; init; }

    /// <summary>Gets whether that offset is among damaged records of the log, with which the start of an epoch may be lost.</summary>
    public bool DivergesInDamage { get; init; }

    /// <summary>Gets the epoch of the first batch; null if the answer has no records.</summary>
    public int? FirstEpoch { get; init; }

    /// <summary>Gets whether the batches begin at the end of the log, and have no gap.</summary>
    public bool Continues { get; init; }

    /// <summary>Gets whether the response would have had records if there were any.</summary>
    public bool HadRoom { get; init; }

    /// <summary>Gets whether the replica could be elected.</summary>
    public bool IsEligible { get; init; }

    /// <summary>Gets the epoch in which the replica leads; null if it does not.</summary>
    public int? LeadsIn { get; init; }

    /// <summary>Gets the latest leader epoch that the replica knows if it does not lead; null if it does not tell.</summary>
    public int? FollowsIn { get; init; }

    /// <summary>
    /// Gets the log end offset of a leader at its first answer; null if it does not tell. The last run of this broker may have fetched
    /// that far, and the leader may still commit records on the strength of that fetch.
    /// </summary>
    public long? LeaderEnd { get; init; }

    /// <summary>Gets whether the log of the replica includes the offset that was asked for.</summary>
    public bool IsInLog => Outcome is ReadOutcome.Read or ReadOutcome.Tiered or ReadOutcome.Damaged;
}
