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

/// <summary>Represents an answer that has not continued a range. It keeps its batches, if it had any.</summary>
internal sealed record Refusal(RangeSource Source, RepairRead Read);

/// <summary>
/// Collects the batches for damaged ranges from a <see cref="RangeFetch"/>, and has the rules for accepting them. Each method concerns the
/// offset that is <see cref="Wanted"/> next.
/// </summary>
internal interface IRangeTarget
{
    /// <summary>Gets the next offset and the end of its range; null if nothing more is wanted.</summary>
    (long Offset, long End)? Wanted { get; }

    /// <summary>Returns the leader epoch that the batch with an offset has to have; <see cref="LeaderEpoch.None"/> if it is unknown.</summary>
    LeaderEpoch EpochAt(long offset);

    /// <summary>
    /// Takes the batches of an answer that continue the range. Returns the answer, with another outcome if it has batches and none is taken.
    /// </summary>
    Task<RepairRead> OfferAsync(long offset, RepairRead read);

    /// <summary>Takes batches that are acceptable only because no source has better ones. Returns their refusal; null if there are none.</summary>
    /// <param name="refusals">The answers of all sources.</param>
    /// <param name="isCertain">Whether all have answered. Otherwise the operator has forced the repair.</param>
    Task<Refusal?> ReconsiderAsync(IReadOnlyList<Refusal> refusals, bool isCertain);

    /// <summary>Returns whether the rest of the range has intact batches. They may be another log's, so that any copy is better.</summary>
    Task<bool> HasDoubtfulBatchesAsync();

    /// <summary>Takes batches from the damaged bytes. Returns false if the next one is not among them.</summary>
    Task<bool> SalvageAsync();

    /// <summary>Returns the next later offset at which the target knows of a batch, or the end of the range.</summary>
    Task<long> NextKnownAsync();

    /// <summary>Moves past missing records, or the first of them. Returns those; null if it has given them up.</summary>
    Task<MissingRecords?> PassAsync(MissingRecords missing);
}
