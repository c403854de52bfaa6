using Moldau.Broker.Partitions;

namespace Moldau.Broker.Recovery.Sources;

/// <summary>Specifies the outcome of a read from an <see cref="IRepairSource"/>.</summary>
internal enum RepairOutcome
{
    /// <summary>The source has returned batches.</summary>
    Read,

    /// <summary>The source has answered, and has no intact copy of the offset.</summary>
    Absent,

    /// <summary>The source has not answered, or does not know yet. It may have a copy.</summary>
    Unreachable,
}

/// <summary>Represents the result of a read from an <see cref="IRepairSource"/>.</summary>
/// <param name="Outcome">The outcome.</param>
/// <param name="Batches">The batches, of which the last may be incomplete. The caller validates them.</param>
/// <param name="Reason">Why there are none, for the operator; in lower case and without a full stop.</param>
internal readonly record struct RepairRead(RepairOutcome Outcome, ReadOnlyMemory<byte> Batches, string Reason)
{
    /// <summary>Gets the log start offset of another replica; -1 if the source is none, or has not told it.</summary>
    public long LogStart { get; init; } = -1;

    /// <summary>Gets the offset below which the batches are known to be committed.</summary>
    public long CommittedEnd { get; init; } = long.MaxValue;

    /// <summary>Gets the next offset that a source may have if it lacks this one; -1 if it does not know.</summary>
    public long ResumesAt { get; init; } = -1;

    /// <summary>Gets whether the source is a replica whose log ends at the offset.</summary>
    public bool IsAtEnd { get; init; }

    /// <summary>Gets whether the source is a replica in the ISR.</summary>
    public bool IsInSync { get; init; }

    /// <summary>Gets whether the batches are committed ones that follow the intact records of the log, so that their epochs count.</summary>
    public bool HasLostEpochs { get; init; }

    /// <summary>Gets whether the source counts as unreachable only because nothing proves that it is of this history.</summary>
    public bool IsUnproven { get; init; }

    /// <summary>Gets whether the source counts as unreachable only until it has repaired its own next records.</summary>
    public bool IsRepairing { get; init; }

    public static RepairRead Of(ReadOnlyMemory<byte> batches) => new(RepairOutcome.Read, batches, "");

    public static RepairRead Absent(string reason) => new(RepairOutcome.Absent, default, reason);

    public static RepairRead Unreachable(string reason) => new(RepairOutcome.Unreachable, default, reason);
}

/// <summary>Represents a place that may have an intact copy of records that are damaged on this node. Used by one caller at a time.</summary>
internal interface IRepairSource
{
    /// <summary>Gets the name for messages, such as "broker 2" or "the tier".</summary>
    string Name { get; }

    /// <summary>
    /// Reads batches from the one that has an offset, or from the next one if compaction has removed it. A source never passes over
    /// records that it lacks. It does not block, does not throw for its own failures, and answers in bounded time.
    /// </summary>
    /// <param name="partition">The damaged replica, which may be a leader or a follower.</param>
    /// <param name="offset">The first offset.</param>
    /// <param name="maxBytes">The size that the result should not exceed. The first batch is returned completely in any case.</param>
    /// <param name="cancellation">Ends the read when the node stops.</param>
    Task<RepairRead> ReadAsync(HostedPartition partition, long offset, int maxBytes, CancellationToken cancellation);

    /// <summary>
    /// Returns the read that replaces a compacted log from its start, if this copy may not be mixed with that log; otherwise null.
    /// </summary>
    RangeRead? WholeOf(HostedPartition partition) => null;
}

/// <summary>Reads batches of one log from an offset, as <see cref="IRepairSource.ReadAsync"/> does.</summary>
internal delegate Task<RepairRead> RangeRead(long offset, int maxBytes, CancellationToken cancellation);

/// <summary>Represents a place that may have batches of one log.</summary>
/// <param name="Name">The name for messages.</param>
/// <param name="ReadAsync">Reads from it.</param>
/// <param name="ReadWholeAsync">The result of <see cref="IRepairSource.WholeOf"/>.</param>
internal sealed record RangeSource(string Name, RangeRead ReadAsync, RangeRead? ReadWholeAsync = null)
{
    /// <summary>Initializes the source for one replica.</summary>
    public RangeSource(IRepairSource source, HostedPartition partition)
        : this(source.Name, (offset, maxBytes, token) => source.ReadAsync(partition, offset, maxBytes, token), source.WholeOf(partition))
    { }

    /// <summary>Gets whether its segments may stand beside those of a log that was compacted differently.</summary>
    public bool MayBeMixed => ReadWholeAsync is null;
}
