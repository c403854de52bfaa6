using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Groups;

/// <summary>Represents how far a group has read a partition. <see cref="LagReader"/> finds and measures it.</summary>
/// <param name="Group">The group.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Committed">The committed offset, or the start offset of a share group; null if there is none.</param>
/// <param name="Owner">The member that reads the partition; null if there is none.</param>
internal sealed record GroupPartition(string Group, TopicPartition Partition, long? Committed, MemberDescription? Owner)
{
    /// <summary>Gets the lag that the brokers report for a share group, negative if they do not know it; null for other groups.</summary>
    public long? ShareLag { get; init; }

    /// <summary>Gets why the state of a share group is unknown.</summary>
    public ErrorCode ShareError { get; init; }

    /// <summary>Gets the number of offsets after its start that a share group has finished; 0 for other groups, and if it is unknown.</summary>
    public long Finished { get; init; }

    /// <summary>Gets the number of records that wait for the back-off of a share group; null for other groups, and if it is unknown.</summary>
    public long? Waiting { get; init; }

    /// <summary>Gets the end of the partition; null if it does not answer.</summary>
    public long? End { get; init; }

    /// <summary>Gets why the end is unknown.</summary>
    public ErrorCode Error { get; init; }

    /// <summary>Gets what follows the committed offset; null if the offset or the end is unknown.</summary>
    public Backlog? Backlog { get; init; }

    /// <summary>Gets what the partition adds to the lag of the group; null if it was deleted.</summary>
    public LagSum? Total { get; init; }

    /// <summary>Gets the number of records that were not read; null if it is unknown.</summary>
    public long? Lag => Total?.Records;

    /// <summary>Gets the age of the first record that was not read, or that a share group has not finished; null if it is unknown.</summary>
    public long? LagSeconds => Lag == 0 ? 0 : Backlog?.Seconds;

    /// <summary>Gets whether the committed offset lies beyond the end, where the consumer's <c>auto.offset.reset</c> decides.</summary>
    public bool IsBeyondEnd => Committed > End;

    /// <summary>Gets why the lag does not tell the whole truth, as a phrase; null if the committed offset lies within the log.</summary>
    public string? Warning =>
        IsBeyondEnd
            ? $"the committed offset {Committed} of {Partition} lies beyond its end {End}: the lag is unknown, and a consumer goes to its auto.offset.reset"
        : Finished > 0 && Backlog is { Deleted: > 0 }
            ? $"the oldest unfinished record of {Partition} has been deleted, at offset {Committed}"
        // A single offset may be the marker of a transaction.
        : Backlog is { Deleted: > 1 and var deleted }
            ? $"{Numbers.Of(deleted, "record")} of {Partition} had been deleted before the group read them"
        : null;
}
