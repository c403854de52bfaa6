using Moldau.Broker.Recovery.Replicas;
using Moldau.Broker.Recovery.Sources;
using Moldau.Broker.Tiering;
using Moldau.Protocol.Batches;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Recovery.Remote;

/// <summary>
/// Builds the log that can replace a damaged remote segment. It keeps the intact batches, takes the others from any source or from the
/// damaged bytes, and has gaps for the rest. Used once.
/// </summary>
/// <param name="staged">The segment.</param>
/// <param name="partition">Its partition.</param>
/// <param name="sources">The places that may have a copy.</param>
/// <param name="isForced">Whether the damaged bytes are used although a source that may have a better copy does not answer.</param>
internal sealed class RemoteRefill(StagedSegment staged, TieredPartition partition, IReadOnlyList<IRepairSource> sources, bool isForced)
{
    /// <summary>The name of the source for what was taken from the segment itself.</summary>
    public const string OwnBytes = "its own bytes";

    private const int ReadBytes = 2 << 20;

    // A source that has lost records without knowing it shows a gap too, so one gap alone is not believed.
    private bool wasCompacted = staged.ShowsCompaction;

    public PatchedLog Log { get; } = new(staged.Scratch);

    /// <summary>Gets the gaps of the log that have offsets at or above the log start.</summary>
    public List<MissingRecords> Missing { get; } = [];

    /// <summary>Gets the names of the sources that have given batches.</summary>
    public SortedSet<string> Used { get; } = new(StringComparer.Ordinal);

    /// <summary>Builds the log.</summary>
    /// <exception cref="IOException">The scratch file has failed.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        int position = 0;
        foreach (DamagedRange range in staged.Damage)
        {
            Log.Keep(position, range.Position);
            List<SalvagedBatch> salvaged = [];
            await staged.Scratch.RunAsync(() => salvaged = BatchSalvage.Find(staged, range));
            for (long offset = range.From; offset < range.To; )
            {
                List<Refusal> refusals = [];
                offset = await TakeAsync(offset, range.To, refusals, cancellation)
                    ?? await SalvageAsync(offset, salvaged, refusals)
                    ?? await PassAsync(offset, NextKnown(offset, range.To, salvaged), refusals, cancellation);
            }

            position = range.EndPosition;
        }

        Log.Keep(position, staged.Segment.SizeBytes);
    }

    private static bool HaveAllAnswered(List<Refusal> refusals) =>
        refusals.TrueForAll(static each => each.Read.Outcome == RepairOutcome.Absent);

    private static long BaseOffsetOf(ReadOnlyMemory<byte> batches)
    {
        var walk = new RecordBatchEnumerator(batches.Span);
        return walk.MoveNext() ? walk.Current.BaseOffset.Value : -1;
    }

    private static int CountGaps(ReadOnlySpan<byte> batches, long next)
    {
        int gaps = 0;
        for (var walk = new RecordBatchEnumerator(batches); walk.MoveNext(); next = walk.Current.LastOffset + 1)
            gaps += StagedSegment.LacksOffsets(walk.Current, next) ? 1 : 0;
        return gaps;
    }

    // Returns the offset up to which a source has continued the range; null if none has. A gap counts only if no source has more.
    private async Task<long?> TakeAsync(long offset, long to, List<Refusal> refusals, CancellationToken cancellation)
    {
        foreach (IRepairSource source in sources)
        {
            cancellation.ThrowIfCancellationRequested();
            RepairRead read = await source.ReadAsync(partition.Hosted, offset, ReadBytes, cancellation);
            wasCompacted |= CountGaps(read.Batches.Span, offset) > 1;
            if (await TryAddAsync(source, read, offset, to, passesGaps: false) is { } next)
                return next;
            if (read.Outcome == RepairOutcome.Read)
            {
                string reason = $"its batch at offset {offset} is missing or damaged, or is not the one that the segment had";
                read = read with { Outcome = RepairOutcome.Absent, Reason = reason, ResumesAt = BaseOffsetOf(read.Batches) };
            }

            refusals.Add(new Refusal(source, read));
        }

        Refusal? nearest = refusals.Where(static each => !each.Read.Batches.IsEmpty).MinBy(static each => each.Read.ResumesAt);
        return wasCompacted && nearest is not null && (isForced || HaveAllAnswered(refusals))
            ? await TryAddAsync(nearest.Source, nearest.Read, offset, to, passesGaps: true)
            : null;
    }

    private async Task<long?> TryAddAsync(IRepairSource source, RepairRead read, long offset, long to, bool passesGaps)
    {
        (long next, int bytes) = Continue(read.Batches.Span, offset, to, passesGaps);
        if (next == offset)
            return null;
        await Log.AddAsync(read.Batches[..bytes]);
        Used.Add(source.Name);
        return next;
    }

    // The same epoch at an offset means the same records. An old, compressed message names only its last offset.
    private (long Next, int Bytes) Continue(ReadOnlySpan<byte> batches, long next, long to, bool passesGaps)
    {
        int bytes = 0;
        for (var walk = new RecordBatchEnumerator(batches); walk.MoveNext(); )
        {
            RecordBatchHeader batch = walk.Current;
            if (!RecordBatch.IsValid(walk.CurrentBytes))
                break;
            if (passesGaps && !batch.IsLegacy && batch.BaseOffset >= to)
                return (to, bytes);
            bool follows = batch.BaseOffset == next || (batch.BaseOffset > next && (passesGaps || batch.IsLegacy));
            if (!follows || batch.LastOffset >= to || !(batch.IsLegacy || batch.LeaderEpoch == staged.EpochAt(batch.BaseOffset)))
                break;
            (next, bytes) = (batch.LastOffset.Value + 1, walk.Position + batch.SizeInBytes);
        }

        return (next, bytes);
    }

    // Intact batches among damaged bytes may be those of another log, so that any other copy is better.
    private async Task<long?> SalvageAsync(long offset, List<SalvagedBatch> salvaged, List<Refusal> refusals)
    {
        int index = salvaged.FindIndex(each => each.From == offset);
        if (index < 0 || !(isForced || HaveAllAnswered(refusals)))
            return null;
        await Log.AddAsync(salvaged[index].Bytes);
        Used.Add(OwnBytes);
        return salvaged[index].To;
    }

    // Returns the next offset at which a salvaged batch or another remote segment begins.
    private long NextKnown(long offset, long to, List<SalvagedBatch> salvaged) =>
        salvaged
            .Select(static each => each.From)
            .Concat(partition.View?.CopiesOf(offset, to).Select(static each => each.StartOffset) ?? [])
            .Where(each => each > offset)
            .Append(to)
            .Min();

    private async Task<long> PassAsync(long offset, long to, List<Refusal> refusals, CancellationToken cancellation)
    {
        foreach (Refusal refusal in refusals.Where(static each => each.Read.Outcome == RepairOutcome.Absent).ToArray())
        {
            long resumesAt = refusal.Read.ResumesAt;
            to = Math.Min(to, resumesAt > offset ? resumesAt : await ProbeAsync(refusal.Source, offset, to, refusals, cancellation));
        }

        await Log.AddAsync(GapFiller.Create(staged, offset, to));
        long from = Math.Max(offset, partition.Log.LogStartOffset);
        string reason = string.Join("; ", refusals.Select(static each => $"{each.Source.Name}: {each.Read.Reason}"));
        if (from < to)
            Missing.Add(new MissingRecords(from, to, HaveAllAnswered(refusals), reason));
        return to;
    }

    // A source may have only the end of the range, such as a replica whose disk begins within it. Returns where that part begins.
    private async Task<long> ProbeAsync(IRepairSource source, long absent, long end, List<Refusal> refusals, CancellationToken cancellation)
    {
        long present = end;
        for (long offset = end - 1; offset > absent; offset = absent + ((present - absent) / 2))
        {
            RepairRead read = await source.ReadAsync(partition.Hosted, offset, 1, cancellation);
            if (read.Outcome == RepairOutcome.Unreachable)
            {
                refusals.Add(new Refusal(source, read));
                break;
            }

            if (BaseOffsetOf(read.Batches) is var first && first > absent && first <= offset)
                present = first;
            else if (present == end)
                break;
            else
                absent = offset;
        }

        return present;
    }

    private sealed record Refusal(IRepairSource Source, RepairRead Read);
}
