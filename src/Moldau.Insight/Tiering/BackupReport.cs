namespace Moldau.Insight;

/// <summary>Represents the backup of the cluster as one broker knows it.</summary>
public sealed record BackupReport
{
    /// <summary>Gets or sets the address of the object store.</summary>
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

    /// <summary>Gets or sets the partitions whose list of segments this broker has found missing or damaged.</summary>
    public IReadOnlyList<string> Damaged { get; set; } = [];
}

/// <summary>Represents the records of a partition that only the backup still has.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The number of the partition.</param>
/// <param name="From">The first offset.</param>
/// <param name="To">The offset after the last one.</param>
public sealed record HeldBackup(string Topic, int Partition = 0, long From = 0, long To = 0);
