using Moldau.Broker.Backups.Restoring;
using Moldau.Tiering.Backups;

namespace Moldau.Restore;

/// <summary>Tells what a restore has made.</summary>
/// <param name="ClusterId">The id of the new cluster.</param>
/// <param name="OriginClusterId">The id of the saved one.</param>
/// <param name="Coverage">Up to when the backup has everything.</param>
/// <param name="Topics">The topics.</param>
internal sealed record RestoreReport(string ClusterId, string OriginClusterId, Coverage Coverage, IReadOnlyList<RestoredTopic> Topics)
{
    /// <summary>Gets the restore point; null if the newest state was restored.</summary>
    public PointName? Point { get; init; }

    /// <summary>Gets whether each transaction is whole or absent.</summary>
    public bool IsConsistent { get; init; }

    /// <summary>Gets whether the times of <see cref="Coverage"/> are plausible. If not, a warning says why.</summary>
    public bool HasTimes { get; init; } = true;

    /// <summary>Gets the offsets that the backup has beyond the restore point.</summary>
    public IReadOnlyList<NewerRecords> Newer { get; init; } = [];

    /// <summary>Gets the number of committed offsets and share partitions that were beyond the end of their log.</summary>
    public int ClampedOffsets { get; init; }

    /// <summary>Gets the number of SCRAM credentials, delegation tokens and sensitive settings that were restored.</summary>
    public int Secrets { get; init; }

    /// <summary>Gets the objects that a salvage could not read.</summary>
    public IReadOnlyList<RestoreDamage> Damage { get; init; } = [];

    /// <summary>Gets the bytes that an interrupted restore had downloaded, and that were kept.</summary>
    public long ResumedBytes { get; init; }

    /// <summary>Gets the security features without which the new brokers do not start.</summary>
    public Protections Required { get; init; }

    /// <summary>Gets what the operator has to know, as sentences.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Gets the settings that the nodes need for the store.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Settings { get; init; } = [];
}

/// <summary>Tells what was restored of a topic.</summary>
/// <param name="Name">The name.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="Replicas">The replication factor in the new cluster.</param>
/// <param name="Offsets">The sum of the offsets between start and end of its partitions.</param>
/// <param name="DiskBytes">The size of the records of one replica on the disk.</param>
/// <param name="StoreBytes">The size of the segments that are read from the store.</param>
/// <param name="AbortedTransactions">The transactions that were open, counted for each partition.</param>
/// <param name="SavedAtMs">Up to when it has all records; 0 if that is not known of a partition.</param>
internal sealed record RestoredTopic(
    string Name,
    int Partitions,
    int Replicas,
    long Offsets,
    long DiskBytes,
    long StoreBytes,
    int AbortedTransactions,
    long SavedAtMs
);
