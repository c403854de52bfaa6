using Moldau.Broker.Recovery.Sources;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Broker.Recovery;

/// <summary>
/// Fetches the batches for damaged ranges (docs/design/damage.md#repair): from the sources, with a <see cref="RangeCopy"/>, or from the
/// damaged bytes. What none of them has is missing, and the fetch goes on at the next batch that one has. Used by one caller at a time.
/// </summary>
/// <param name="target">Judges and collects the batches.</param>
/// <param name="sources">The places that may have a copy, the best one first.</param>
/// <param name="isForced">Returns whether a source that does not answer for an offset is treated like one without a copy.</param>
internal sealed class RangeFetch(IRangeTarget target, IReadOnlyList<RangeSource> sources, Predicate<long>? isForced = null)
{
    private readonly RangeCopy copy = new(target, sources, isForced);
    private bool hasSalvaged;

    /// <inheritdoc cref="RangeCopy.Used"/>
    public List<RangeSource> Used => copy.Used;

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
        while (await copy.RunAsync(cancellation) is { } refusals)
        {
            (long offset, long end) = copy.Asked;
            if (!RangeCopy.HaveAllAnswered(refusals) && isForced?.Invoke(offset) != true && await target.HasDoubtfulBatchesAsync())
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

    /// <summary>Collects the batches of the only source, without any salvage. Returns its first refusal that is not for a hole.</summary>
    public async Task<RepairRead?> CopyAsync(Func<long, bool> isHole, CancellationToken cancellation)
    {
        while (await copy.RunAsync(cancellation) is [var refusal])
        {
            if (refusal.Read.Outcome != RepairOutcome.Absent || !isHole(copy.Asked.Offset))
                return refusal.Read;
            await PassAsync(copy.Asked.Offset, copy.Asked.End, [refusal], cancellation);
            if (Missing is [.., { IsCertain: false } open])
                return RepairRead.Unreachable(open.Reason);
        }

        return null;
    }

    private static MissingRecords Describe(long from, long to, List<Refusal> refusals) =>
        new(
            from,
            to,
            RangeCopy.HaveAllAnswered(refusals),
            refusals.Count == 0
                ? "there is no other replica and no object store"
                : string.Join("; ", refusals.Select(static each => $"{each.Source.Name}: {each.Read.Reason}"))
        );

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
        foreach (Refusal refusal in resume < end ? refusals : [])
        {
            if (
                refusal.Read.Outcome == RepairOutcome.Absent
                && await target.PlaceAsync(resume, at => refusal.Source.ReadAsync(at, 1, cancellation))
            )
            {
                hasSalvaged = true;
                return;
            }
        }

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
            if (read is { Outcome: RepairOutcome.Unreachable, Batches.IsEmpty: true })
                return (present, refusal with { Read = read });
            if (BeginsWithOwnBatch(read, absent))
                present = offset;
            else
                absent = offset;
        }

        return (present, refusal);
    }

    private bool BeginsWithOwnBatch(in RepairRead read, long after)
    {
        var walk = new RecordBatchEnumerator(read.Batches.Span);
        if (!walk.MoveNext() || walk.Current.BaseOffset <= after || !RecordBatch.IsValid(walk.CurrentBytes))
            return false;
        LeaderEpoch own = target.EpochAt(walk.Current.BaseOffset);
        return own.Value < 0 || read.HasLostEpochs || walk.Current.IsLegacy || own == walk.Current.LeaderEpoch;
    }
}
