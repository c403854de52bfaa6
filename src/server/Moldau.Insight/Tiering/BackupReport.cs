namespace Moldau.Insight;

/// <summary>Represents the backup of the cluster as one broker knows it.</summary>
public sealed record BackupReport
{
    /// <summary>Gets or sets the URL of the object store, as <c>--from</c> takes it.</summary>
    public string? Store { get; set; }

    /// <summary>Gets or sets the age of the newest complete state; null if the broker has found no state in the store.</summary>
    public long? AgeMs { get; set; }

    /// <summary>Gets or sets whether the backup is older than <c>moldau.backup.age.ms</c> allows.</summary>
    public bool IsBehind { get; set; }

    /// <summary>Gets or sets the partition that is furthest behind; null if there is none.</summary>
    public string? Oldest { get; set; }

    /// <summary>Gets or sets how many rounds of the broker have failed since the last one that succeeded.</summary>
    public int FailedRounds { get; set; }

    /// <summary>Gets or sets the latest failure, of a round if one has failed; null if there has been none lately.</summary>
    public string? Failure { get; set; }

    /// <summary>Gets or sets why the store is no longer that of this cluster; null if it is.</summary>
    public string? LostStore { get; set; }

    /// <summary>Gets or sets whether the backup has encrypted secrets that the broker cannot update, because it lacks the key.</summary>
    public bool CarriesSecrets { get; set; }

    /// <summary>
    /// Gets or sets how many partitions that the broker leads still have segments only in the store of the cluster's origin.
    /// </summary>
    public int DependentPartitions { get; set; }

    /// <summary>
    /// Gets or sets the partitions that the broker leads without any of their saved records, and therefore does not save.
    /// </summary>
    public IReadOnlyList<HeldBackup> Held { get; set; } = [];

    /// <summary>Gets or sets the partitions of whose newest state this broker has found an object missing or damaged.</summary>
    public IReadOnlyList<string> Damaged { get; set; } = [];

    /// <summary>Gets or sets how many restore points lacked an object at this broker's last check.</summary>
    public int DamagedPoints { get; set; }

    /// <summary>Gets or sets the time since the broker has verified its partitions; null if it has not since its start.</summary>
    public long? VerifiedAgoMs { get; set; }

    /// <summary>Gets or sets whether the broker has missed two verifications.</summary>
    public bool IsUnverified { get; set; }

    /// <summary>Gets or sets the brokers that keep restore points from being taken, because they do not take part.</summary>
    public IReadOnlyList<int> PointsWaitFor { get; set; } = [];

    /// <summary>Gets or sets the restore points; null unless this broker takes them.</summary>
    public PointsReport? Points { get; set; }

    /// <summary>Gets or sets the window that is about to replace a longer one; null unless this broker will then delete points.</summary>
    public ShorterWindow? ShorterWindow { get; set; }

    /// <summary>Gets or sets the id of the broker's run; null until it has written some rounds in a row.</summary>
    public string? Run { get; set; }

    /// <summary>Gets or sets the runs of which the broker has found rounds in its object store.</summary>
    public IReadOnlyList<string> SeenRuns { get; set; } = [];
}

/// <summary>Represents a change of <c>moldau.backup.window.ms</c> that has not taken effect yet.</summary>
/// <param name="WindowMs">The new window.</param>
/// <param name="BeforeMs">The longer one.</param>
/// <param name="LeftMs">The time until restore points are deleted.</param>
public sealed record ShorterWindow(long WindowMs = 0, long BeforeMs = 0, long LeftMs = 0);

/// <summary>Describes the restore points of a backup.</summary>
public sealed record PointsReport
{
    /// <summary>Gets or sets <c>moldau.backup.window.ms</c>.</summary>
    public long WindowMs { get; set; }

    /// <summary>Gets or sets the age of the oldest point; null if the broker has not seen one.</summary>
    public long? OldestAgeMs { get; set; }

    /// <summary>Gets or sets the time since the newest consistent point was taken or confirmed; null if the broker knows of none.</summary>
    public long? ConsistentAgeMs { get; set; }

    /// <summary>Gets or sets why there has been no consistent point for <c>moldau.backup.age.ms</c>; null if there has been one.</summary>
    public string? Obstacle { get; set; }
}

/// <summary>Represents the records of a partition that only the backup still has.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The number of the partition.</param>
/// <param name="From">The first offset.</param>
/// <param name="To">The offset after the last one.</param>
public sealed record HeldBackup(string Topic, int Partition = 0, long From = 0, long To = 0);
