namespace Moldau.Replication.Opening;

/// <summary>Specifies what a broker has on its disks under the name of a partition.</summary>
public enum LocalLog
{
    /// <summary>No log, and no trace of one.</summary>
    Missing,

    /// <summary>No log, although a checkpoint records committed offsets of this replica.</summary>
    Vanished,

    /// <summary>No log. A checkpoint has committed offsets, which may be those of a log that was deleted or moved.</summary>
    PerhapsVanished,

    /// <summary>No log, but an offline directory may have it.</summary>
    PerhapsOffline,

    /// <summary>The log was seen in a directory that has failed since.</summary>
    Offline,

    /// <summary>The log of an earlier topic with the same name.</summary>
    OtherTopic,

    /// <summary>A log with neither a topic id nor records.</summary>
    Blank,

    /// <summary>A log with records, but without a topic id.</summary>
    Unidentified,

    /// <summary>The log of the replica, which ends at offset 0.</summary>
    Empty,

    /// <summary>The log of the replica, which has had records.</summary>
    Records,
}

/// <summary>Specifies how much the cluster depends on a replica, in ascending order.</summary>
public enum Candidacy
{
    /// <summary>It is not eligible as a leader.</summary>
    None,

    /// <summary>It leads, or is in the ISR, the ELR or the last known ELR, beside other replicas.</summary>
    Shared,

    /// <summary>No other replica is eligible: it will lead whatever its log has, and the others will follow it.</summary>
    Last,

    /// <summary>The partition has no other replica.</summary>
    Only,
}

/// <summary>Specifies how far the log of a replica has been filled from the backup.</summary>
public enum RefillStage
{
    /// <summary>No refill is recorded.</summary>
    None,

    /// <summary>A mark on the disk records a refill whose log has never been served.</summary>
    Begun,

    /// <summary>The log is being filled.</summary>
    Running,

    /// <summary>This run of the broker has filled the log.</summary>
    Done,
}

/// <summary>Specifies what the backup has of a partition, compared with the log or the checkpoint of a replica.</summary>
public enum BackupCopy
{
    /// <summary>The broker keeps no backup, or none of this topic.</summary>
    NotKept,

    /// <summary>The backup has not been read since the partition last changed.</summary>
    Unread,

    /// <summary>The backup does not have the partition, or ends before the replica.</summary>
    Behind,

    /// <summary>The backup ends where the replica does.</summary>
    Level,

    /// <summary>The backup has records that the replica lacks.</summary>
    Ahead,

    /// <summary>The backup goes on from the end of the log in the same leader epoch, and what it has there can be appended.</summary>
    HasLostEnd,

    /// <summary>The backup records that the topic is being restored, and no leader has saved the partition since.</summary>
    RestorePending,
}

/// <summary>Represents everything on which it depends how a replica is opened.</summary>
public readonly record struct ReplicaFacts
{
    /// <summary>Gets what the disks have.</summary>
    public LocalLog Log { get; init; }

    /// <summary>Gets whether the metadata place the replica in a directory that the broker no longer has.</summary>
    public bool IsDirectoryGone { get; init; }

    /// <summary>
    /// Gets whether a mark on the disk records that the log has returned, or was shorter than the backup after a crash, and has neither led nor
    /// caught up since.
    /// </summary>
    public bool HasReturned { get; init; }

    /// <summary>Gets whether a mark on the disk records a verdict of <see cref="Holding.ReplicaHolding"/>, or the log is being compared.</summary>
    public bool IsHeld { get; init; }

    /// <summary>Gets whether the log has vanished after a crash, so that it may have had later records than its checkpoint tells.</summary>
    public bool IsEndUnknown { get; init; }

    /// <summary>Gets how much the cluster depends on the replica.</summary>
    public Candidacy Candidacy { get; init; }

    /// <summary>Gets whether the replica is about to lead.</summary>
    public bool Leads { get; init; }

    /// <summary>Gets whether the last election of the partition was unclean.</summary>
    public bool IsElectionUnclean { get; init; }

    /// <summary>Gets whether the partition still has the leader epoch with which a new one begins.</summary>
    public bool IsFirstEpoch { get; init; }

    /// <summary>Gets how far a refill has come.</summary>
    public RefillStage Refill { get; init; }

    /// <summary>Gets what the backup has.</summary>
    public BackupCopy Backup { get; init; }
}
