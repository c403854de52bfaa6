using Moldau.Broker.Partitions;
using Moldau.Broker.Recovery.Sources;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Transport;
using Moldau.Storage;
using Moldau.Storage.Integrity;
using Moldau.Storage.Repairs;

namespace Moldau.Broker.Recovery.Replicas;

/// <summary>Represents offsets of which no source has given a copy.</summary>
/// <param name="From">The first offset.</param>
/// <param name="To">The offset after the last one.</param>
/// <param name="IsCertain">Whether all sources have answered.</param>
/// <param name="Reason">What each source has said.</param>
internal sealed record MissingRecords(long From, long To, bool IsCertain, string Reason);

/// <summary>Represents the operator's consent to give up the records of which there is no copy between two offsets.</summary>
/// <param name="From">The first offset.</param>
/// <param name="To">The offset after the last one.</param>
/// <param name="IsForced">Whether that also holds while a source does not answer.</param>
internal sealed record AcceptedGap(long From, long To, bool IsForced);

/// <summary>
/// Fills a <see cref="SegmentRepair"/> once, batch by batch: from the source that gave the last one, from any other, or from the damaged
/// bytes. What none of them has stays damaged, and the refill goes on at the next batch that one has.
/// </summary>
internal sealed class SegmentRefill(HostedPartition partition, IEnumerable<IRepairSource> candidates, IScheduler scheduler)
{
    private const int ReadBytes = 2 * 1024 * 1024,
        HeadBytes = 16 * 1024;

    private readonly List<IRepairSource> sources = [.. candidates];

    /// <summary>Gets the gap that may be given up; null if none may.</summary>
    public AcceptedGap? Accepted { get; init; }

    /// <summary>Gets the action that is called with each answer of a source, and the offset that it was asked for.</summary>
    public Action<long, RepairRead>? Answered { get; init; }

    /// <summary>Gets the sources that have given batches, the last one first.</summary>
    public List<IRepairSource> Used { get; } = [];

    /// <summary>Gets what stays damaged.</summary>
    public List<MissingRecords> Missing { get; } = [];

    /// <summary>Gets whether records were given up.</summary>
    public bool HasGivenUp { get; private set; }

    /// <summary>Gets the highest log start that a replica has told for the first missing offset; -1 if there is none.</summary>
    public long OtherLogStart { get; private set; } = -1;

    private PartitionLog Log => partition.Log;

    private bool IsLeader => partition.CheckLeader(-1) == ErrorCode.None;

    /// <summary>
    /// Collects all batches that can be had. Returns false if they must not be committed: the damaged bytes have batches that are needed
    /// only if a source that has not answered has none.
    /// </summary>
    /// <exception cref="LogUnavailableException">The log is closed, or the batches cannot be written.</exception>
    public async Task<bool> FillAsync(SegmentRepair repair, CancellationToken cancellation)
    {
        while (repair is { Range: { } range, IsFull: false })
        {
            long offset = repair.NextOffset;
            if (await TakeAsync(repair, cancellation) is not { } refusals)
                continue;
            if (!HaveAllAnswered(refusals) && Accepted is not { IsForced: true } && await OnDiskAsync(repair.HasDoubtfulBatches))
            {
                Missing.Add(new MissingRecords(offset, range.To, IsCertain: false, ReasonOf(refusals)));
                return false;
            }

            if (!await OnDiskAsync(repair.Salvage))
                await PassAsync(repair, range, offset, refusals, cancellation);
        }

        return true;
    }

    /// <summary>Adds the head of a segment to its damage if a source has other batches there, and none has the same.</summary>
    /// <exception cref="LogUnavailableException">The log is closed, or cannot be read.</exception>
    public async Task CheckHeadAsync(long segment, CancellationToken cancellation)
    {
        if (sources.Count == 0 || await OnDiskAsync(() => SegmentHead.Read(Log, segment)) is not { } head)
            return;
        bool differs = false;
        foreach (IRepairSource source in sources)
        {
            RepairRead read = await source.ReadAsync(partition, Math.Max(segment, Log.LogStartOffset), HeadBytes, cancellation);
            bool? matches = head.Matches(read.Batches.Span);
            if (matches == true)
                return;
            differs |= matches == false;
        }

        if (differs)
            await scheduler.RunBlockingOn(Log.Directory.Path, head.Reject);
    }

    /// <summary>Collects batches from the sources alone, up to the first that they lack. Returns null if they lack none.</summary>
    /// <exception cref="LogUnavailableException">The log is closed, or the batches cannot be written.</exception>
    public async Task<RepairOutcome?> CopyAsync(SegmentRepair repair, CancellationToken cancellation)
    {
        while (repair is { Range: not null, IsFull: false })
        {
            if (await TakeAsync(repair, cancellation) is { } refusals)
                return HaveAllAnswered(refusals) ? RepairOutcome.Absent : RepairOutcome.Unreachable;
        }

        return repair.Range is null ? null : RepairOutcome.Absent;
    }

    private static bool HaveAllAnswered(List<Refusal> refusals) =>
        refusals.TrueForAll(static each => each.Read.Outcome == RepairOutcome.Absent);

    // Returns null if a source has continued the range, and otherwise what each has answered.
    private async Task<List<Refusal>?> TakeAsync(SegmentRepair repair, CancellationToken cancellation)
    {
        long offset = repair.NextOffset;
        List<Refusal> refusals = [];
        foreach (IRepairSource source in Used.Union(sources).ToArray())
        {
            cancellation.ThrowIfCancellationRequested();
            RepairRead read = await source.ReadAsync(partition, offset, ReadBytes, cancellation);
            CopyStanding standing =
                !read.IsInSync ? CopyStanding.Unknown
                : IsLeader ? CopyStanding.Undisputed
                : CopyStanding.InSync;
            if (read.Outcome == RepairOutcome.Read && !await OnDiskAsync(() => repair.Add(read.Batches, read.CommittedEnd, standing)))
                read = Refuse(offset, read);
            Answered?.Invoke(offset, read);
            if (read.Outcome == RepairOutcome.Read)
                return Use(source);
            refusals.Add(new Refusal(source, read));
        }

        return FindUnanimous(refusals) is { } any && await OnDiskAsync(() => repair.Add(FirstBatchOf(any.Read), 0, CopyStanding.Unanimous))
            ? Use(any.Source)
            : refusals;
    }

    // Without the epoch, a replica that does not lead has to wait until a leader has committed the batch.
    private RepairRead Refuse(long offset, in RepairRead read) =>
        offset >= read.CommittedEnd && !IsLeader && Log.MayLackEpochAt(offset)
            ? RepairRead.Unreachable($"its batch at offset {offset} is not known to be committed")
            : RepairRead.Absent($"its batch at offset {offset} is damaged, or is not the one that this replica had") with
            {
                Batches = read.Batches,
            };

    private List<Refusal>? Use(IRepairSource source)
    {
        Used.Remove(source);
        Used.Insert(0, source);
        return null;
    }

    // Returns one of the sources that have a batch, if all of these have it in the same epoch. They cannot join the ISR before the repair.
    private Refusal? FindUnanimous(List<Refusal> refusals) =>
        IsLeader
        && HaveAllAnswered(refusals)
        && refusals
            .Where(static each => !FirstBatchOf(each.Read).IsEmpty)
            .DistinctBy(static each => new RecordBatchHeader(each.Read.Batches.Span).LeaderEpoch)
            .ToArray()
            is [var only]
            ? only
            : null;

    private static ReadOnlyMemory<byte> FirstBatchOf(in RepairRead read)
    {
        var walk = new RecordBatchEnumerator(read.Batches.Span);
        return walk.MoveNext() ? read.Batches[..walk.CurrentBytes.Length] : default;
    }

    private async Task PassAsync(
        SegmentRepair repair,
        DamagedRange range,
        long offset,
        List<Refusal> refusals,
        CancellationToken cancellation
    )
    {
        long resume = await OnDiskAsync(repair.NextSalvageable);
        foreach ((IRepairSource source, RepairRead read) in refusals.Where(static each => each.Read.Outcome == RepairOutcome.Absent))
            resume = Math.Min(resume, read.ResumesAt > offset ? read.ResumesAt : await ProbeAsync(source, offset, resume, cancellation));
        if (Missing.Count == 0 && offset <= Log.LogStartOffset)
            OtherLogStart = Math.Min(range.To, refusals.Select(static each => each.Read.LogStart).DefaultIfEmpty(-1).Max());

        bool isCertain = HaveAllAnswered(refusals);
        AcceptedGap? gap = Accepted is { } accepted && (isCertain || accepted.IsForced) && offset < accepted.To ? accepted : null;
        if (gap?.From <= offset)
        {
            long end = Math.Min(resume, gap.To);
            if (end > partition.HighWatermark)
                partition.Damage.GiveUp(offset, end, partition.Leadership.Epoch);
            await scheduler.RunBlockingOn(Log.Directory.Path, () => repair.GiveUp(end));
            HasGivenUp = true;
            return;
        }

        resume = Math.Min(resume, gap?.From ?? long.MaxValue);
        await scheduler.RunBlockingOn(Log.Directory.Path, () => repair.Skip(resume));
        Missing.Add(new MissingRecords(offset, resume, isCertain, ReasonOf(refusals)));
    }

    private static string ReasonOf(List<Refusal> refusals) =>
        refusals.Count == 0
            ? "there is no other replica and no object store"
            : string.Join("; ", refusals.Select(static each => $"{each.Source.Name}: {each.Read.Reason}"));

    // For a source that does not tell where its damage ends: finds a batch that it has, in growing steps, and then the first such one.
    private async Task<long> ProbeAsync(IRepairSource source, long absent, long end, CancellationToken cancellation)
    {
        long present = end;
        for (long step = 1; absent + 1 < present; step *= 2)
        {
            long offset = present == end ? Math.Min(absent + step, end - 1) : absent + ((present - absent) / 2);
            RepairRead read = await source.ReadAsync(partition, offset, 1, cancellation);
            if (read.Outcome == RepairOutcome.Unreachable)
                break;
            if (BeginsWithOwnBatch(read.Batches, absent))
                present = offset;
            else
                absent = offset;
        }

        return present;
    }

    private bool BeginsWithOwnBatch(ReadOnlyMemory<byte> batches, long after)
    {
        var walk = new RecordBatchEnumerator(batches.Span);
        if (!walk.MoveNext() || walk.Current.BaseOffset <= after || !RecordBatch.IsValid(walk.CurrentBytes))
            return false;
        LeaderEpoch own = Log.EpochForOffset(walk.Current.BaseOffset);
        return own.Value < 0 || walk.Current.IsLegacy || own == walk.Current.LeaderEpoch;
    }

    private Task<T> OnDiskAsync<T>(Func<T> work) => scheduler.OnDiskOfAsync(Log, work);

    private sealed record Refusal(IRepairSource Source, RepairRead Read);
}
