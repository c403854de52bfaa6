using Moldau.Broker.Recovery.Sources;

namespace Moldau.Broker.Recovery;

/// <summary>Represents an answer that has not continued a range. It keeps its batches, if it had any.</summary>
internal sealed record Refusal(RangeSource Source, RepairRead Read);

/// <summary>Collects batches from a <see cref="RangeCopy"/>, and has the rules for accepting them.</summary>
internal interface ICopyTarget
{
    /// <summary>Gets the next offset and the end of its range; null if nothing more is wanted.</summary>
    (long Offset, long End)? Wanted { get; }

    /// <summary>
    /// Takes the batches of an answer that continue the range. Returns the answer, with another outcome if it has batches and none is taken.
    /// </summary>
    Task<RepairRead> OfferAsync(long offset, RepairRead read);

    /// <summary>Takes batches that are acceptable only because no source has better ones. Returns their refusal; null if there are none.</summary>
    /// <param name="refusals">The answers of all sources. A source may be unreachable only if the operator has forced the repair.</param>
    Task<Refusal?> ReconsiderAsync(IReadOnlyList<Refusal> refusals) => Task.FromResult<Refusal?>(null);
}
