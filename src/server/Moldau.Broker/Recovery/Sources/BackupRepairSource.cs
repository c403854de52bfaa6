using System.Collections.Immutable;
using Moldau.Broker.Backups;
using Moldau.Broker.Partitions;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Cache;
using Moldau.Protocol.Batches;
using Moldau.Storage.Integrity;
using Moldau.Storage.Tiers;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Recovery.Sources;

/// <summary>Provides the segments and tails of the backup for repairs, whichever node has saved them.</summary>
/// <param name="services">The services of the backup.</param>
/// <param name="reads">Reads segments.</param>
/// <param name="known">Returns the state of the backup that this node has read last.</param>
internal sealed class BackupRepairSource(BackupServices services, ColdReads reads, Func<BackupState> known)
    : StoreRepairSource(reads, services.Scheduler),
        IRepairSource
{
    /// <inheritdoc/>
    public override string Name => "the backup";

    /// <inheritdoc/>
    public RangeRead WholeOf(HostedPartition partition) =>
        (offset, maxBytes, cancellation) => base.ReadAsync(partition, offset, maxBytes, cancellation);

    /// <inheritdoc/>
    /// <remarks>
    /// Where the cleaner has been, the backup may have values whose tombstones are gone, and which must not return. It is believed there
    /// only if its batches fill the damaged bytes exactly.
    /// </remarks>
    public override async Task<RepairRead> ReadAsync(HostedPartition partition, long offset, int maxBytes, CancellationToken cancellation)
    {
        if (offset >= new LocalPart(partition.Log).CleanedTo)
            return await base.ReadAsync(partition, offset, maxBytes, cancellation);
        DamagedRange? range = partition.Log.Damage.FirstOrDefault(each => each.Overlaps(offset, offset + 1));
        (long next, long missingBytes) = (range?.From ?? 0, range is null ? -1 : range.EndPosition - range.Position);
        while (next < range?.To && missingBytes >= 0)
        {
            RepairRead read = await base.ReadAsync(partition, next, maxBytes, cancellation);
            if (read.Outcome != RepairOutcome.Read)
                return read;
            (next, int bytes) = Measure(read.Batches.Span, range.To);
            missingBytes -= bytes;
        }

        return missingBytes == 0
            ? await base.ReadAsync(partition, offset, maxBytes, cancellation)
            : RepairRead.Absent("its copy may have records that compaction has removed since");
    }

    /// <inheritdoc/>
    protected override async Task<IReadOnlyList<StoredCopy>> FindCopiesAsync(
        HostedPartition partition,
        long offset,
        CancellationToken cancellation
    )
    {
        // A round that cannot be read must not hide the others. The rounds of the node report it.
        BackupState state = await services.Reader.RefreshAsync(known(), static (_, _) => { }, cancellation);
        if (state.Find(partition.TopicId, partition.Name.Partition)?.Log is not { } saved)
            return [];
        ImmutableArray<SegmentEpoch> epochs = TierView.EpochsOf(partition.Log.Epochs);
        // Nothing contradicts saved records from before the first epoch of a log that has lost its folder.
        long knownFrom = epochs is [var oldest, ..] ? oldest.StartOffset : partition.Log.LogEndOffset,
            end = offset < knownFrom
                ? Math.Min(knownFrom, saved.EndOffset)
                : SavePlan.CommonEnd(saved, new LeaderLog(offset, partition.Log.LogEndOffset, epochs), offset);
        end = Math.Max(end, Math.Min(saved.EndOffset, EndOfLostEpochs(partition, offset, saved.Epochs)));
        IEnumerable<StoredCopy> tail = saved.Tail.Select(piece => CopyIn(piece, Math.Min(end, piece.EndOffset)));
        if (saved.Tail is [var first, ..] && offset >= first.StartOffset)
            return [.. tail];
        return
        [
            .. from each in await services.Reader.ReadCatalogAsync(saved, cancellation)
            where !each.IsTiered
            select CopyIn(each.Segment, Math.Min(end, each.EndOffset)),
            .. tail,
        ];
    }

    // Returns the size of the batches below an offset, and the offset from which to go on.
    private static (long Next, int Bytes) Measure(ReadOnlySpan<byte> batches, long to)
    {
        long next = to;
        var walk = new RecordBatchEnumerator(batches);
        while (walk.MoveNext())
        {
            if (walk.Current.BaseOffset >= to)
                return (to, walk.Position);
            next = walk.Current.LastOffset + 1;
        }

        return (next, batches.Length);
    }

    private static ReadOnlyMemory<byte> Select(byte[] batches, long from, long to, int maxBytes)
    {
        (int start, int end) = (0, 0);
        for (var walk = new RecordBatchEnumerator(batches); walk.MoveNext() && walk.Current.BaseOffset < to; )
        {
            int next = walk.Position + walk.Current.SizeInBytes;
            if (end > start && next - start > maxBytes)
                break;
            (start, end) = (walk.Current.LastOffset < from ? next : start, next);
        }

        return batches.AsMemory(start..end);
    }

    private StoredCopy CopyIn(TailPiece piece, long to) =>
        new(piece.StartOffset, to, async (offset, maxBytes, cancellation) =>
            Select(await services.Reader.ReadAsync(piece, cancellation), offset, to, maxBytes)
        );
}
