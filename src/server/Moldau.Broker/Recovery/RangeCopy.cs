using Moldau.Broker.Recovery.Sources;

namespace Moldau.Broker.Recovery;

/// <summary>
/// Copies the batches that a target wants (docs/design/damage.md#repair): from the source that gave the last one, or from any other. Used
/// by one caller at a time.
/// </summary>
/// <param name="target">Judges and collects the batches.</param>
/// <param name="sources">The places that may have a copy, the best one first.</param>
/// <param name="isForced">Returns whether a source that does not answer for an offset is treated like one without a copy.</param>
internal sealed class RangeCopy(ICopyTarget target, IReadOnlyList<RangeSource> sources, Predicate<long>? isForced = null)
{
    private const int ReadBytes = 2 << 20;

    /// <summary>Gets the sources that have given batches, the last one first.</summary>
    public List<RangeSource> Used { get; } = [];

    /// <summary>Gets the offset that the sources were last asked for, and the end of its range. A trim may have moved the target since.</summary>
    public (long Offset, long End) Asked { get; private set; }

    /// <summary>Returns whether each source has said that it has no copy.</summary>
    public static bool HaveAllAnswered(List<Refusal> refusals) =>
        refusals.TrueForAll(static each => each.Read.Outcome == RepairOutcome.Absent);

    /// <summary>Copies up to the first batch that no source gives, and returns their answers; null if nothing more is wanted.</summary>
    public async Task<List<Refusal>?> RunAsync(CancellationToken cancellation)
    {
        while (target.Wanted is { } wanted)
        {
            Asked = wanted;
            List<Refusal> refusals = [];
            if (await TakeAsync(wanted.Offset, refusals, cancellation) is not { } source)
                return refusals;
            Used.Remove(source);
            Used.Insert(0, source);
        }

        return null;
    }

    // Returns the source that has continued the range; null if none has.
    private async Task<RangeSource?> TakeAsync(long offset, List<Refusal> refusals, CancellationToken cancellation)
    {
        foreach (RangeSource source in Used.Union(sources))
        {
            cancellation.ThrowIfCancellationRequested();
            RepairRead read = await target.OfferAsync(offset, await source.ReadAsync(offset, ReadBytes, cancellation));
            if (read.Outcome == RepairOutcome.Read)
                return source;
            refusals.Add(new Refusal(source, read));
        }

        return HaveAllAnswered(refusals) || isForced?.Invoke(offset) == true ? (await target.ReconsiderAsync(refusals))?.Source : null;
    }
}
