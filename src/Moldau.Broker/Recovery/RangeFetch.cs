using Moldau.Broker.Recovery.Sources;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Broker.Recovery;

/// <summary>
/// Fetches the batches for damaged ranges (docs/adr/0040): from the source that gave the last one, from any other, or from the damaged
/// bytes. What none of them has is missing, and the fetch goes on at the next batch that one has. Used by one caller at a time.
/// </summary>
/// <param name="target">Judges and collects the batches.</param>
/// <param name="sources">The places that may have a copy, the best one first.</param>
/// <param name="isForced">Whether a source that does not answer is treated like one without a copy.</param>
internal sealed class RangeFetch(IRangeTarget target, IReadOnlyList<RangeSource> sources, bool isForced = false)
{
    private const int ReadBytes = 2 << 20;

    private bool hasSalvaged;

    /// <summary>Gets the sources that have given batches, the last one first.</summary>
    public List<RangeSource> Used { get; } = [];

    /// <summary>Gets what is missing, and has not been given up.</summary>
    public List<MissingRecords> Missing { get; } = [];

    /// <summary>Gets from where the batches are, for the operator.</summary>
    public string Origin =>
        string.Join(" and ", Used.Select(static each => each.Name).Concat(hasSalvaged || Used.Count == 0 ? ["its own bytes"] : []));

    /// <summary>
    /// Collects all batches that can be had. Returns false if it has stopped, and they must not be committed: the damaged bytes have batches
    /// that are needed only if a source that has not answered has none.
    /// </summary>
    public async Task<bool> RunAsync(CancellationToken cancellation)
    {
        while (target.Wanted is var (offset, end))
        {
            if (await TakeAsync(offset, cancellation) is not { } refusals)
                continue;
            if (!HaveAllAnswered(refusals) && !isForced && await target.HasDoubtfulBatchesAsync())
            {
                Missing.Add(Describe(offset, end, refusals));
                return false;
            }

            if (await target.SalvageAsync())
                hasSalvaged = true;
            else
                await PassAsync(offset, end, refusals, cancellation);
        }

        return true;
    }

    /// <summary>Collects batches from the sources alone, up to the first that they lack. Returns null if they lack none.</summary>
    public async Task<RepairOutcome?> CopyAsync(CancellationToken cancellation)
    {
        while (target.Wanted is var (offset, _))
        {
            if (await TakeAsync(offset, cancellation) is { } refusals)
                return HaveAllAnswered(refusals) ? RepairOutcome.Absent : RepairOutcome.Unreachable;
        }

        return null;
    }

    private static bool HaveAllAnswered(List<Refusal> refusals) =>
        refusals.TrueForAll(static each => each.Read.Outcome == RepairOutcome.Absent);

    private static MissingRecords Describe(long from, long to, List<Refusal> refusals) =>
        new(
            from,
            to,
            HaveAllAnswered(refusals),
            refusals.Count == 0
                ? "there is no other replica and no object store"
                : string.Join("; ", refusals.Select(static each => $"{each.Source.Name}: {each.Read.Reason}"))
        );

    // Returns null if a source has continued the range, and otherwise what each has answered.
    private async Task<List<Refusal>?> TakeAsync(long offset, CancellationToken cancellation)
    {
        List<Refusal> refusals = [];
        foreach (RangeSource source in Used.Union(sources).ToArray())
        {
            cancellation.ThrowIfCancellationRequested();
            RepairRead read = await target.OfferAsync(offset, await source.ReadAsync(offset, ReadBytes, cancellation));
            if (read.Outcome == RepairOutcome.Read)
                return Use(source);
            refusals.Add(new Refusal(source, read));
        }

        bool isCertain = HaveAllAnswered(refusals);
        return (isCertain || isForced) && await target.ReconsiderAsync(refusals, isCertain) is { } taken ? Use(taken.Source) : refusals;
    }

    private List<Refusal>? Use(RangeSource source)
    {
        Used.Remove(source);
        Used.Insert(0, source);
        return null;
    }

    private async Task PassAsync(long offset, long end, List<Refusal> refusals, CancellationToken cancellation)
    {
        long otherLogStart = refusals.Select(static each => each.Read.LogStart).Append(-1).Max(),
            resume = await target.NextKnownAsync();
        for (int i = 0; i < refusals.Count; i++)
        {
            if (refusals[i].Read.Outcome == RepairOutcome.Absent)
                (resume, refusals[i]) = await FindResumptionAsync(refusals[i], offset, resume, cancellation);
        }

        Invariant.That(offset < resume && resume <= end);
        if (await target.PassAsync(Describe(offset, resume, refusals) with { OtherLogStart = Math.Min(end, otherLogStart) }) is { } left)
            Missing.Add(left);
    }

    // Returns the first offset before an end from which a source has batches again. If it does not tell, one is searched in growing steps,
    // and then the first. A source that stops answering meanwhile may have any of the offsets, so that its refusal no longer counts.
    private async Task<(long, Refusal)> FindResumptionAsync(Refusal refusal, long absent, long end, CancellationToken cancellation)
    {
        if (refusal.Read.ResumesAt > absent)
            return (Math.Min(end, refusal.Read.ResumesAt), refusal);
        long present = end;
        for (long step = 1; absent + 1 < present; step *= 2)
        {
            long offset = present == end ? Math.Min(absent + step, end - 1) : absent + ((present - absent) / 2);
            RepairRead read = await refusal.Source.ReadAsync(offset, 1, cancellation);
            if (read.Outcome == RepairOutcome.Unreachable)
                return (present, refusal with { Read = read });
            if (BeginsWithOwnBatch(read.Batches.Span, absent))
                present = offset;
            else
                absent = offset;
        }

        return (present, refusal);
    }

    private bool BeginsWithOwnBatch(ReadOnlySpan<byte> batches, long after)
    {
        var walk = new RecordBatchEnumerator(batches);
        if (!walk.MoveNext() || walk.Current.BaseOffset <= after || !RecordBatch.IsValid(walk.CurrentBytes))
            return false;
        LeaderEpoch own = target.EpochAt(walk.Current.BaseOffset);
        return own.Value < 0 || walk.Current.IsLegacy || own == walk.Current.LeaderEpoch;
    }
}
