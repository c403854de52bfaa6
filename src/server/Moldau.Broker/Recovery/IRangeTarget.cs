using Moldau.Broker.Recovery.Sources;
using Moldau.Protocol;

namespace Moldau.Broker.Recovery;

/// <summary>Represents offsets of which no source has given a copy.</summary>
/// <param name="From">The first offset.</param>
/// <param name="To">The offset after the last one.</param>
/// <param name="IsCertain">Whether all sources have answered.</param>
/// <param name="Reason">What each source has said.</param>
internal sealed record MissingRecords(long From, long To, bool IsCertain, string Reason)
{
    /// <summary>Gets the highest log start of another replica, up to the end of the damaged range; -1 if none has told one.</summary>
    public long OtherLogStart { get; init; } = -1;
}

/// <summary>Represents the operator's consent to give up the records of which there is no copy between two offsets.</summary>
/// <param name="From">The first offset.</param>
/// <param name="To">The offset after the last one.</param>
/// <param name="IsForced">Whether that also holds while a source does not answer.</param>
internal sealed record AcceptedGap(long From, long To, bool IsForced);

/// <summary>
/// Collects the batches for damaged ranges from a <see cref="RangeFetch"/>, also where no source has them. Each method concerns the offset
/// that is <see cref="ICopyTarget.Wanted"/> next.
/// </summary>
internal interface IRangeTarget : ICopyTarget
{
    /// <summary>Returns the leader epoch that the batch with an offset has to have; <see cref="LeaderEpoch.None"/> if it is unknown.</summary>
    LeaderEpoch EpochAt(long offset);

    /// <summary>Returns whether the rest of the range has intact batches. They may be another log's, so that any copy is better.</summary>
    Task<bool> HasDoubtfulBatchesAsync();

    /// <summary>Takes batches from the damaged bytes. Returns false if the next one is not among them.</summary>
    Task<bool> SalvageAsync();

    /// <summary>Takes damaged batches whose offsets only a later batch of a source can confirm, and reads that if there are any.</summary>
    /// <param name="resume">The offset from which the source has batches again.</param>
    /// <param name="read">Reads the batch of the source at an offset.</param>
    Task<bool> PlaceAsync(long resume, Func<long, Task<RepairRead>> read) => Task.FromResult(false);

    /// <summary>Returns the next later offset at which the target knows of a batch, or the end of the range.</summary>
    Task<long> NextKnownAsync();

    /// <summary>Moves past missing records, or the first of them. Returns those; null if it has given them up.</summary>
    Task<MissingRecords?> PassAsync(MissingRecords missing);
}
