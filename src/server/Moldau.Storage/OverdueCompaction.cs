namespace Moldau.Storage;

/// <summary>Describes a log with records that should have been compacted by <c>max.compaction.lag.ms</c>.</summary>
/// <param name="Ms">For how long the oldest of them has been due.</param>
/// <param name="Delay">The cause.</param>
public sealed record OverdueCompaction(long Ms, CompactionDelay Delay);

/// <summary>Specifies what delays the compaction of a log.</summary>
public enum CompactionDelay
{
    /// <summary>Nothing in the log: the cleaner has not reached it, or has not finished.</summary>
    Cleaner,

    /// <summary>The log is damaged, or its cleaning has failed.</summary>
    Damage,

    /// <summary>The log is being moved to another directory.</summary>
    Move,

    /// <summary>A transaction is open in a closed segment.</summary>
    Transaction,

    /// <summary>The volume has too little space for the cleaned segments.</summary>
    Space,
}
