using Moldau.Runtime;

namespace Moldau.Tables.Working;

/// <summary>Represents the intervals of a worker and the thresholds of its upkeep, which only tests change.</summary>
internal sealed record Pacing
{
    /// <summary>Gets the longest wait for records, definitions or a rebalance.</summary>
    public TimeSpan Poll { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Gets the first pause after a failure. It doubles up to 32 times this.</summary>
    public TimeSpan FirstPause { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Gets the interval at which an idle table looks for new partitions and for a rollback.</summary>
    public TimeSpan Check { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Gets how old the ACLs may be by which the owner of a table is checked.</summary>
    public TimeSpan Access { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Gets the interval at which the ledger is read without a new definition.</summary>
    public TimeSpan Ledger { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Gets the interval at which files are merged.</summary>
    public TimeSpan Merge { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Gets the interval at which snapshots expire.</summary>
    public TimeSpan Expiry { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Gets the interval at which orphans are removed.</summary>
    public TimeSpan Orphans { get; init; } = TimeSpan.FromHours(6);

    /// <summary>Gets the age of a file without a commit at which it is an orphan.</summary>
    public TimeSpan OrphanAge { get; init; } = TimeSpan.FromDays(1);

    /// <summary>Gets how long an upsert table remembers a deleted key.</summary>
    public TimeSpan DeletionAge { get; init; } = TimeSpan.FromDays(1);

    /// <summary>Gets the size of metadata that the catalogs of AWS refuse. Glue documents 20 MB.</summary>
    public long AwsMetadataBytesMax { get; init; } = 20_000_000;

    /// <summary>Gets the time without new files after which all small files of a partition are merged.</summary>
    public TimeSpan ColdAge { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Gets how many keys of equality deletes a merge holds at once, in about 50 bytes each.</summary>
    public int MergeKeysMax { get; init; } = 400_000;

    /// <summary>Gets the size up to which a table loses all deleted rows at each merge.</summary>
    public long MergeFloorBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>Gets the size up to which a table is rewritten for a wider column. It takes no new rows meanwhile.</summary>
    public long RewriteBytesMax { get; init; } = 10L * 1024 * 1024 * 1024;

    /// <summary>Returns the pause after a number of failures in a row.</summary>
    public TimeSpan PauseAfter(int failures) => Backoff.WithoutJitter(FirstPause, FirstPause * 32, failures - 1);
}
