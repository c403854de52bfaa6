using Moldau.Broker.Recovery.Sources;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Extracts;
using Moldau.Storage.Integrity;
using Moldau.Storage.Repairs;
using Moldau.Tiering;

namespace Moldau.Broker.Recovery.Remote;

/// <summary>
/// Builds a log without damage from a segment of the object store. It keeps the intact batches, takes others if they have the epochs of the
/// segment, and has gaps for the rest. Used once. Methods throw <see cref="IOException"/> if the scratch file fails.
/// </summary>
/// <param name="staged">The segment.</param>
/// <param name="boundaries">Offsets at which a gap ends, such as the starts of other copies.</param>
internal sealed class StagedTarget(StagedSegment staged, IReadOnlyList<long> boundaries) : IRangeTarget
{
    // The intact parts of the segment in the scratch file, and the batches that replace the others.
    private readonly List<FileRegion> regions = [];

    // A source that has lost records without knowing it shows a gap too, so one gap alone is not believed.
    private bool wasCompacted = staged.ShowsCompaction;
    private SalvagedBatches salvaged = null!;
    private long next,
        end;

    /// <inheritdoc/>
    public (long Offset, long End)? Wanted => next < end ? (next, end) : null;

    /// <summary>Collects the batches. Returns the fetch, whose missing records are the gaps.</summary>
    public async Task<RangeFetch> CollectAsync(IReadOnlyList<RangeSource> sources, bool isForced, CancellationToken cancellation)
    {
        var fetch = new RangeFetch(this, sources, _ => isForced);
        int position = 0;
        foreach (DamagedRange range in staged.Damage)
        {
            Add(new FileRegion(staged.Scratch.Content, position, range.Position - position));
            (next, end, position, salvaged) = (range.From, range.To, range.EndPosition, SalvageOf(range));
            if (!await fetch.RunAsync(cancellation))
                await PassAsync(fetch.Missing[^1]);
            Invariant.That(next == range.To);
        }

        Add(new FileRegion(staged.Scratch.Content, position, staged.Segment.SizeBytes - position));
        return fetch;
    }

    /// <summary>Returns the log, after validating and indexing it.</summary>
    public Task<BatchRun> JoinAsync() => OnDiskAsync(() => BatchRun.Join(regions, staged.Bounds));

    /// <inheritdoc/>
    public LeaderEpoch EpochAt(long offset) =>
        (LeaderEpoch)staged.Segment.Epochs.LastOrDefault(each => each.StartOffset <= offset, new SegmentEpoch(-1, 0)).Epoch;

    /// <inheritdoc/>
    public async Task<RepairRead> OfferAsync(long offset, RepairRead read)
    {
        if (read.IsUnproven)
            return RepairRead.Unreachable(read.Reason);
        wasCompacted |= CountGaps(read.Batches.Span, offset) > 1;
        return read.Outcome != RepairOutcome.Read || await TryAddAsync(read.Batches, passesGaps: false)
            ? read
            : RepairRead.Absent($"its batch at offset {offset} is missing or damaged, or is not the one that the segment had") with
            {
                Batches = read.Batches,
                ResumesAt = BaseOffsetOf(read.Batches.Span),
            };
    }

    /// <inheritdoc/>
    /// <remarks>The gap of a compacted copy counts only if no source has more.</remarks>
    public async Task<Refusal?> ReconsiderAsync(IReadOnlyList<Refusal> refusals) =>
        wasCompacted
        && refusals.Where(static each => !each.Read.Batches.IsEmpty).MinBy(static each => each.Read.ResumesAt) is { } nearest
        && await TryAddAsync(nearest.Read.Batches, passesGaps: true)
            ? nearest
            : null;

    /// <inheritdoc/>
    public Task<bool> HasDoubtfulBatchesAsync() => OnDiskAsync(() => salvaged.HasIntact(next));

    /// <inheritdoc/>
    public async Task<bool> SalvageAsync() =>
        await OnDiskAsync(() => salvaged.Take(next, next)) is { } batch && await TryAddAsync(batch, passesGaps: wasCompacted);

    /// <inheritdoc/>
    public async Task<long> NextKnownAsync() =>
        boundaries.Where(each => each > next).Append(await OnDiskAsync(() => salvaged.NextAfter(next))).Min();

    /// <inheritdoc/>
    public async Task<MissingRecords?> PassAsync(MissingRecords missing)
    {
        Invariant.That(missing.From == next && missing.To <= end);
        // Readers ignore the epochs of a marker, and replicas take their producers from the snapshot.
        IEnumerable<LostAbort> aborts = (staged.Aborted ?? []).Select(static each => new LostAbort(each.LastOffset, each.ProducerId));
        foreach (byte[] batch in GapBatch.Fill(next, missing.To, staged.Bounds.Epochs!, aborts))
            Add(await staged.Scratch.AppendAsync(batch));
        next = missing.To;
        return missing;
    }

    private static long BaseOffsetOf(ReadOnlySpan<byte> batches)
    {
        var walk = new RecordBatchEnumerator(batches);
        return walk.MoveNext() ? walk.Current.BaseOffset.Value : -1;
    }

    private static int CountGaps(ReadOnlySpan<byte> batches, long next)
    {
        int gaps = 0;
        for (var walk = new RecordBatchEnumerator(batches); walk.MoveNext(); next = walk.Current.LastOffset + 1)
            gaps += StagedSegment.LacksOffsets(walk.Current, next) ? 1 : 0;
        return gaps;
    }

    private SalvagedBatches SalvageOf(DamagedRange range)
    {
        // Without a neighbour, a batch with another base offset may be the object of another segment.
        if (range is { Kind: DamageKind.Offsets, Position: 0 } && range.EndPosition == staged.Segment.SizeBytes)
            range = range with { Kind = DamageKind.Foreign };
        range = range with { EndPosition = Math.Min(range.EndPosition, staged.StagedBytes) };
        LeaderEpoch epoch = range.Kind is DamageKind.Epoch or DamageKind.Header ? EpochAt(range.From) : LeaderEpoch.None;
        return new SalvagedBatches(staged.Scratch.Content, range, epoch, () => wasCompacted);
    }

    private void Add(FileRegion region)
    {
        if (regions is [.., var last] && last.Position + last.Length == region.Position)
            regions[^1] = last with { Length = checked(last.Length + region.Length) };
        else
            regions.Add(region);
    }

    private async Task<bool> TryAddAsync(ReadOnlyMemory<byte> batches, bool passesGaps)
    {
        (long to, int bytes) = Continue(batches.Span, passesGaps);
        if (to == next)
            return false;
        Add(await staged.Scratch.AppendAsync(batches[..bytes]));
        next = to;
        return true;
    }

    // The same epoch at an offset means the same records. An old, compressed message names only its last offset.
    private (long To, int Bytes) Continue(ReadOnlySpan<byte> batches, bool passesGaps)
    {
        (long to, int bytes) = (next, 0);
        for (var walk = new RecordBatchEnumerator(batches); walk.MoveNext() && RecordBatch.IsValid(walk.CurrentBytes); )
        {
            RecordBatchHeader batch = walk.Current;
            if (passesGaps && !batch.IsLegacy && batch.BaseOffset >= end)
                return (end, bytes);
            bool follows = batch.BaseOffset == to || (batch.BaseOffset > to && (passesGaps || batch.IsLegacy));
            if (!follows || batch.LastOffset >= end || !(batch.IsLegacy || batch.LeaderEpoch == EpochAt(batch.BaseOffset)))
                break;
            (to, bytes) = (batch.LastOffset.Value + 1, walk.Position + batch.SizeInBytes);
        }

        return (to, bytes);
    }

    private Task<T> OnDiskAsync<T>(Func<T> work) => staged.Scratch.RunAsync(work);
}
