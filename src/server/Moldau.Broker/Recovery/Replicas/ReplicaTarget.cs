using Moldau.Broker.Partitions;
using Moldau.Broker.Recovery.Sources;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Replication;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Integrity;
using Moldau.Storage.Repairs;

namespace Moldau.Broker.Recovery.Replicas;

/// <summary>
/// Collects the batches for a segment of a replica in a <see cref="SegmentRepair"/>, which judges them by the epochs of the log. Adds what
/// only the partition knows: its leader, its ISR and the operator's consent. Methods throw <see cref="LogUnavailableException"/>.
/// </summary>
/// <param name="partition">The replica.</param>
/// <param name="repair">The repair of the segment.</param>
/// <param name="answered">Called with each answer of a source, and the offset that it was asked for.</param>
/// <param name="scheduler">Runs the work on the disk.</param>
internal sealed class ReplicaTarget(
    HostedPartition partition,
    SegmentRepair repair,
    Action<long, RepairRead> answered,
    IScheduler scheduler
) : IRangeTarget
{
    // The last offset for which sources had batches without proof, and the nearest one at which another of their batches begins.
    private (long From, long To) offered = (-1, -1);

    /// <summary>Gets the gap that may be given up; null if none may.</summary>
    public AcceptedGap? Accepted { get; init; }

    /// <summary>Gets whether a source has recently had a copy without proof.</summary>
    public bool HadUnproven { get; init; }

    /// <summary>Gets whether records were given up.</summary>
    public bool HasGivenUp { get; private set; }

    /// <inheritdoc/>
    public (long Offset, long End)? Wanted => repair is { Range: { } range, IsFull: false } ? (repair.NextOffset, range.To) : null;

    private PartitionLog Log => partition.Log;

    private bool IsLeader => partition.CheckLeader(-1) == ErrorCode.None;

    /// <inheritdoc/>
    public LeaderEpoch EpochAt(long offset) => Log.EpochForOffset((Offset)offset);

    /// <inheritdoc/>
    public async Task<RepairRead> OfferAsync(long offset, RepairRead read)
    {
        // Its high watermark may be from before a crash, and it has what this replica knows to be committed.
        if (read.IsInSync)
            read = read with { CommittedEnd = Math.Max(read.CommittedEnd, partition.HighWatermark) };
        CopyStanding standing =
            read.HasLostEpochs ? CopyStanding.InSync
            : !read.IsInSync ? CopyStanding.Unknown
            : IsLeader ? CopyStanding.Undisputed
            : CopyStanding.InSync;
        if (read.Outcome == RepairOutcome.Read && !await OnDiskAsync(() => repair.Add(read.Batches, read.CommittedEnd, standing)))
            read = Refuse(offset, read);
        if (read.IsUnproven && FirstBatchOf(read) is { IsEmpty: false } bytes)
            NoteOffer(offset, new RecordBatchHeader(bytes.Span));
        answered(offset, read);
        return read.IsUnproven ? read with { Reason = $"{read.Reason}; 'moldau topic accept-gap --force' ends the wait" } : read;
    }

    /// <inheritdoc/>
    /// <remarks>A leader takes a batch on which all sources with one agree. They cannot join the ISR before the repair.</remarks>
    public async Task<Refusal?> ReconsiderAsync(IReadOnlyList<Refusal> refusals)
    {
        Refusal[] offers = [.. refusals.Where(static each => !FirstBatchOf(each.Read).IsEmpty)];
        if (IsLeader && BatchIdentity.Agree([.. offers.Select(static each => each.Read.Batches)]))
            foreach (Refusal offer in offers.OrderBy(static each => BatchIdentity.RankOf(each.Read.Batches.Span)))
                if (await OnDiskAsync(() => repair.Add(FirstBatchOf(offer.Read), 0, CopyStanding.Unanimous)))
                    return offer;
        return null;
    }

    /// <inheritdoc/>
    public Task<bool> HasDoubtfulBatchesAsync() => OnDiskAsync(repair.HasDoubtfulBatches);

    /// <inheritdoc/>
    public Task<bool> SalvageAsync() => OnDiskAsync(repair.Salvage);

    /// <inheritdoc/>
    public async Task<bool> PlaceAsync(long resume, Func<long, Task<RepairRead>> read)
    {
        if (repair.Range is not { Kind: DamageKind.Offsets } range)
            return false;
        // A source that is less compacted has batches before and between those in doubt.
        long offset = Math.Max(resume, await OnDiskAsync(repair.FirstPlacingOffset));
        while (offset < range.To && await read(offset) is { Outcome: RepairOutcome.Read } next)
        {
            if (await OnDiskAsync(() => repair.Place(next.Batches)))
                return true;
            offset = EndOf(next) is var end && end > offset ? end : range.To;
        }

        return false;
    }

    /// <inheritdoc/>
    public Task<long> NextKnownAsync() => OnDiskAsync(repair.NextSalvageable);

    /// <inheritdoc/>
    public async Task<MissingRecords?> PassAsync(MissingRecords missing)
    {
        // With a copy without proof, force is the consent to take it. It then gives up only a batch that the leader could not use.
        bool isOffered = offered.From == missing.From,
            mayForce = isOffered ? IsLeader : !HadUnproven && offered.From < 0;
        AcceptedGap? gap = missing.From < Accepted?.To && (missing.IsCertain || (Accepted.IsForced && mayForce)) ? Accepted : null;
        if (gap?.From <= missing.From)
        {
            long end = Math.Min(Math.Min(missing.To, gap.To), isOffered ? offered.To : long.MaxValue);
            if (end > partition.HighWatermark)
                partition.Damage.GiveUp(missing.From, end, partition.Leadership.Epoch);
            await scheduler.RunBlockingOn(Log.Directory.Path, () => repair.GiveUp(end));
            HasGivenUp = true;
            return null;
        }

        if (gap is null && !isOffered && Accepted is { IsForced: true } && missing.From < Accepted.To && Accepted.From < missing.To)
            missing = missing with { Reason = $"{missing.Reason}; force waits for ten minutes after the offer of a copy without proof" };
        missing = missing with { To = Math.Min(missing.To, gap?.From ?? long.MaxValue) };
        await scheduler.RunBlockingOn(Log.Directory.Path, () => repair.Skip(missing.To));
        return missing;
    }

    private static long EndOf(in RepairRead read)
    {
        long end = 0;
        for (var walk = new RecordBatchEnumerator(read.Batches.Span); walk.MoveNext(); )
            end = walk.Current.LastOffset + 1;
        return end;
    }

    private static ReadOnlyMemory<byte> FirstBatchOf(in RepairRead read)
    {
        var walk = new RecordBatchEnumerator(read.Batches.Span);
        return walk.MoveNext() ? read.Batches[..walk.CurrentBytes.Length] : default;
    }

    // Without the epoch, a replica that does not lead has to wait until a leader has committed the batch.
    private void NoteOffer(long offset, in RecordBatchHeader first)
    {
        long next = Math.Max(offset + 1, first.BaseOffset > offset ? first.BaseOffset : first.LastOffset + 1);
        offered = (offset, offered.From == offset ? Math.Min(offered.To, next) : next);
    }

    private RepairRead Refuse(long offset, in RepairRead read) =>
        offset >= read.CommittedEnd && !IsLeader && Log.MayLackEpochAt(offset)
            ? RepairRead.Unreachable($"its batch at offset {offset} is not known to be committed")
            : RepairRead.Absent($"its batch at offset {offset} is damaged, or is not the one that this replica had") with
            {
                Batches = read.Batches,
            };

    private Task<T> OnDiskAsync<T>(Func<T> work) => scheduler.ComputeOn(Log.Directory.Path, work);
}
