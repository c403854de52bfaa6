using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Manifests;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Repairs;

/// <summary>Specifies how far the epochs of another copy are believed where the table of the damaged log has others.</summary>
public enum CopyStanding
{
    /// <summary>The copy may be of a history that was replaced.</summary>
    Unknown,

    /// <summary>The copy is a replica in the ISR or a backup of this history, whose committed records are those of the partition.</summary>
    InSync,

    /// <summary>The damaged log leads, and the copy agrees with all others. It may lack the latest epochs, as they all may.</summary>
    Unanimous,

    /// <summary>
    /// The damaged log leads, and the copy is in its ISR. A record that was committed is then this one, although no high watermark may show it.
    /// </summary>
    Undisputed,
}

/// <summary>
/// Collects the batches that replace the damaged ranges of one segment, in the order of their offsets, and then puts them in place. The
/// caller offers what it finds for <see cref="NextOffset"/> until <see cref="Range"/> is null. The log is unchanged until
/// <see cref="Commit"/>. Used by one thread at a time. Methods block, and throw <see cref="LogUnavailableException"/> if the disk fails.
/// </summary>
public sealed class SegmentRepair : IDisposable
{
    private readonly PartitionLog owner;
    private readonly LogState log;
    private readonly Replacement replacement;
    private SalvagedBatches? salvaged;
    private int index;

    private SegmentRepair(PartitionLog owner, LogState log, LogSegment segment, bool isWhole)
    {
        (this.owner, this.log) = (owner, log);
        // Batches that are appended from now on must not belong to what is replaced.
        if (isWhole && segment == log.Active)
            LogRoll.Roll(log, log.End.Offset, log.Directory.NowMs);
        Invariant.That(!isWhole || segment != log.Active);
        DamagedRange[] ranges = isWhole
            ? [new(segment.BaseOffset, log.NextOffsetOf(segment), DamageKind.Missing, segment.BaseOffset, 0, segment.Size)]
            : segment.Damage;
        replacement = new Replacement(log, segment, ranges, isWhole);
    }

    /// <summary>Gets the range that is being filled; null after the last one.</summary>
    public DamagedRange? Range => Current?.Range;

    /// <summary>Gets the offset whose batch is wanted next. Records below the log start are not.</summary>
    public long NextOffset => Math.Max(Current!.NextOffset, log.LogStartOffset);

    /// <summary>Gets whether so much was collected that the rest is left to the next repair.</summary>
    public bool IsFull => replacement.Bytes >= Limits.RepairBytesMax;

    /// <summary>
    /// Gets the offset below which whole segments have to be taken from the source instead; null if what was collected suffices. Replicas
    /// compact at their own pace. A part of one log among the parts of another could have a value without its tombstone, or a transaction
    /// without its marker.
    /// </summary>
    public long? WholeSegmentsEnd =>
        !replacement.IsWhole
        && !replacement.FitsInPlace
        && Array.FindLast(replacement.Parts, part => part.IsForeign && (part.IsCompacted || part.Range.From < log.CleanedTo)) is { } last
        && (log.Config.Compact || log.CleanedTo >= 0)
            ? Math.Max(last.Range.To, log.CleanedTo)
            : null;

    private ReplacementPart? Current => index < replacement.Parts.Length ? replacement.Parts[index] : null;

    /// <summary>Begins to repair the segment with a base offset. Returns null if there is none, or a whole one has no offsets.</summary>
    /// <param name="log">The log.</param>
    /// <param name="segmentBase">The base offset.</param>
    /// <param name="isWhole">Whether to replace all of its batches, see <see cref="WholeSegmentsEnd"/>.</param>
    public static SegmentRepair? Begin(PartitionLog log, long segmentBase, bool isWhole = false)
    {
        SegmentRepair? repair = log.Locked(_ =>
            Array.Find(log.State.Segments, segment => segment.BaseOffset == segmentBase) is { } found
            && (!isWhole || segmentBase < log.State.End.Offset)
                ? new SegmentRepair(log, log.State, found, isWhole)
                : null
        );
        repair?.Step(static _ => { });
        return repair;
    }

    /// <summary>Returns whether the batches for a whole segment can replace it, and if required leave it with less damage.</summary>
    public bool Suffices(bool mustMend) => replacement.ReplacesAllBytes && (!mustMend || replacement.HasProgress);

    /// <summary>Returns whether an offset is damaged, and the segment has no bytes for it.</summary>
    public bool IsHole(long offset) => replacement.HoleAt(offset) is not null;

    /// <summary>Takes the batches of another copy that continue the range. Returns false if the first one is not fit for that.</summary>
    /// <param name="batches">Batches from the one that has <see cref="NextOffset"/> on.</param>
    /// <param name="committedEnd">The offset below which the copy is known to be committed.</param>
    /// <param name="standing">What else is known of the copy.</param>
    public bool Add(ReadOnlyMemory<byte> batches, long committedEnd, CopyStanding standing = CopyStanding.Unknown) =>
        Step(part =>
        {
            long before = part.NextOffset;
            using var validator = new SegmentValidator(new MemoryFile(batches), new SegmentBounds(0, long.MaxValue, batches.Length));
            while (!part.IsComplete && validator.MoveToIntact(batches.Length))
            {
                if (!Take(part, batches.Span[validator.Position..validator.EndPosition], committedEnd, standing))
                    break;
                if (part.Range.Kind == DamageKind.Offsets)
                    Salvaged.PassIfMoved(validator.Header);
            }

            part.IsForeign |= part.NextOffset > before;
        });

    /// <summary>Takes what is intact among the damaged bytes, or wrong only outside its checksum. Returns false if the next batch is not.</summary>
    public bool Salvage() =>
        Step(part =>
        {
            while (!part.IsComplete && !IsFull && Salvaged.Take(part.NextOffset, NextOffset) is { } batch && Take(part, batch, -1)) { }
        });

    /// <summary>Returns the lowest offset at which another copy can have a batch for <see cref="Place"/>.</summary>
    public long FirstPlacingOffset() => owner.Unlocked(() => Salvaged.EndOfFirst());

    /// <summary>Takes batches whose offsets are in doubt, if a batch of another copy settles it. Returns false if it does not.</summary>
    public bool Place(ReadOnlyMemory<byte> other) =>
        Step(part =>
        {
            foreach (byte[] batch in Salvaged.Place(other.Span))
                if (!Take(part, batch, -1))
                    break;
        });

    /// <summary>
    /// Returns whether the rest of the range has intact batches. They may be those of another log, so that any copy is better than they are.
    /// </summary>
    public bool HasDoubtfulBatches() => owner.Unlocked(() => Salvaged.HasIntact(NextOffset));

    /// <summary>Returns the offset of the next batch after <see cref="NextOffset"/> that can be salvaged, or the end of the range.</summary>
    public long NextSalvageable() => owner.Unlocked(() => Salvaged.NextAfter(NextOffset));

    /// <summary>Leaves the offsets below another damaged.</summary>
    public void Skip(long to) => Step(part => part.Skip(to));

    /// <summary>Gives up the records below an offset for good. Their offsets are not used again.</summary>
    public void GiveUp(long to) => Step(part => FillGap(part, Math.Min(to, part.Range.To)));

    /// <summary>
    /// Puts what was collected in place, and keeps the damaged bytes in the quarantine. Returns false, without an effect, if nothing was
    /// collected, the segment has changed meanwhile, or the cleaner has not let go of the log yet.
    /// </summary>
    public bool Commit() =>
        (replacement.IsWhole ? replacement.ReplacesAllBytes : replacement.HasProgress)
        && owner.Unlocked(() => SegmentReplacement.Run(owner, replacement));

    /// <inheritdoc/>
    public void Dispose() => replacement.Dispose();

    private SalvagedBatches Salvaged => salvaged ??= SalvageOf(Current!.Range);

    private SalvagedBatches SalvageOf(DamagedRange range) =>
        new(new FileView(ReadSegment), range, range.Kind == DamageKind.Epoch ? log.Epochs.EpochAt(range.From) : LeaderEpoch.None, () =>
            Adoption.MayBeCompacted(log, range.From)
        );

    // Returns true if the work has made progress or the range has ended, which it also does when the log start passes it.
    private bool Step(Action<ReplacementPart> work) =>
        owner.Unlocked(() =>
        {
            if (Current is not { } first)
                return false;
            long before = first.NextOffset;
            work(first);
            for (; Current is { } part && (part.IsComplete || part.Range.To <= log.LogStartOffset); index++, salvaged = null)
                FillGap(part, part.Range.To);
            return first.NextOffset > before || Current != first;
        });

    // Returns false if the batch does not continue the range.
    private bool Take(ReplacementPart part, ReadOnlySpan<byte> batch, long committedEnd, CopyStanding standing = CopyStanding.Unknown)
    {
        var header = new RecordBatchHeader(batch);
        if (header.LastOffset < part.NextOffset)
            return true;
        if (header.BaseOffset < part.NextOffset || !HasOwnEpoch(part, header, committedEnd, standing))
            return false;
        long start = Math.Min(header.BaseOffset, part.Range.To);
        if (start > part.NextOffset && !PassGap(part, start, header.IsLegacy))
            return false;
        if (part.IsComplete)
            return true;
        if (header.LastOffset >= part.Range.To)
            return false;
        part.IsCompacted |= GapBatch.IsCompacted(header) || header.DeleteHorizonMs is not null;
        part.HasMarkers |= header.IsControl;
        part.IsAsStored = part.IsAsStored && HasAllBytes(part.Range) && Salvaged.StatesChecksumAt(part.Bytes, header.Crc);
        replacement.Write(part, batch);
        // If the damaged bytes had nothing else, the other offsets are a gap of compaction. No copy may be able to show that.
        if (
            part is { IsAsStored: true, IsComplete: false, HasFillers: false }
            && part.Bytes == part.Range.EndPosition - part.Range.Position
        )
            PassGap(part, part.Range.To, isLegacy: false);
        return true;
    }

    // A range may include offsets whose bytes are gone. Its segment then has no checksum, or is shorter than recorded.
    private bool HasAllBytes(DamagedRange range) =>
        range.Kind is DamageKind.Checksum or DamageKind.Header or DamageKind.Offsets
        && replacement.Segment is { Checksum: not null } segment
        && segment.Size == (segment.RecordedSize ?? segment.Size);

    // The same epoch at an offset means the same records. Where this log does not know the epoch, only committed records are its own.
    private bool HasOwnEpoch(ReplacementPart part, in RecordBatchHeader batch, long committedEnd, CopyStanding standing)
    {
        LeaderEpoch own = log.Epochs.EpochAt(batch.BaseOffset),
            epoch = batch.LeaderEpoch;
        bool isOwnBytes = committedEnd < 0,
            isCommitted = batch.LastOffset < committedEnd;
        // A replica that has not truncated yet may have other records of the epoch that the table only guesses.
        bool isGuess = log.Damage.MayLackEpochAt(batch.BaseOffset) && !IsEpochConfirmed(part.Range, own);
        if (batch.IsLegacy || (epoch == own && (!isGuess || isOwnBytes || isCommitted || standing >= CopyStanding.Unanimous)))
            return true;
        // The batch only shows that the source has nothing before it.
        if (batch.BaseOffset >= part.Range.To)
            return batch.BaseOffset < committedEnd;
        bool isBelieved =
            isGuess && epoch < own
                ? epoch >= log.Epochs.EpochAt(part.Range.From - 1) && (isCommitted || standing == CopyStanding.Undisputed)
            : isGuess && standing >= CopyStanding.Unanimous ? epoch <= log.Epochs.EpochAt(part.Range.To)
            : own.Value < 0 ? isCommitted || isOwnBytes
            : isCommitted && FitsBetween(part.Range, epoch, own, standing != CopyStanding.Unknown);
        // If the batch here is the same, the table is wrong and not the batch.
        if (!isBelieved && !IsStored(part.Range, batch))
            return false;
        replacement.CorrectEpoch(epoch, batch.BaseOffset, batch.LastOffset + 1);
        return true;
    }

    // Returns whether the range is a batch that only contradicts the table of epochs, and equals another one, as far as is known.
    private bool IsStored(DamagedRange range, in RecordBatchHeader other) =>
        range.Kind == DamageKind.Epoch
        && Salvaged.ReadFirstHeader() is { } head
        && new RecordBatchHeader(head) is var own
        && own.Crc == other.Crc
        && (
            own.LeaderEpoch == other.LeaderEpoch
            || (other.LeaderEpoch > log.Epochs.EpochAt(range.From) && log.Damage.MayLackEpochAt(range.From))
        );

    private bool IsEpochConfirmed(DamagedRange range, LeaderEpoch own) => range.To < log.End.Offset && log.Epochs.EpochAt(range.To) == own;

    // No batch confirms the table within the range. A rebuilt table lacks the epochs that begin there, and a damaged one has wrong ones.
    // Other epochs would hide a divergence before the range, unless that is committed.
    private bool FitsBetween(DamagedRange range, LeaderEpoch epoch, LeaderEpoch own, bool isInSync) =>
        range.From <= log.HighWatermark
        && (
            epoch < own ? isInSync && epoch >= log.Epochs.EpochAt(range.From - 1)
            : range.To < log.End.Offset ? epoch <= log.Epochs.EpochAt(range.To)
            : isInSync
        );

    // A source that has lost records without knowing it shows a gap too. It is believed if this log may be compacted, or has the same gap.
    private bool PassGap(ReplacementPart part, long to, bool isLegacy)
    {
        if (to <= log.LogStartOffset || (part.Range.Kind == DamageKind.Gap && to == part.Range.To))
            return FillGap(part, to);
        if (!isLegacy && part.Range.Kind != DamageKind.Gap && !Adoption.MayBeCompacted(log, part.NextOffset))
            return false;
        part.IsCompacted |= !isLegacy;
        part.Pass(to);
        return true;
    }

    private bool FillGap(ReplacementPart part, long to)
    {
        part.HasFillers |= part.NextOffset < to;
        IEnumerable<LostAbort> aborts = replacement
            .Segment.Transactions.Entries.Where(each => each.LastOffset >= part.NextOffset && each.LastOffset < to)
            .Select(AbortOf);
        foreach (byte[] batch in GapBatch.Fill(part.NextOffset, to, log.Epochs.Entries, aborts))
            replacement.Write(part, batch);
        return true;
    }

    // The latest epochs of the producer are those of the marker, unless later batches set their own anyway.
    private LostAbort AbortOf(AbortedTransaction aborted)
    {
        lock (log.Gate)
            return log.Producers.Find(aborted.ProducerId) is { } known
                ? new LostAbort(aborted.LastOffset, aborted.ProducerId, known.Epoch, known.CoordinatorEpoch)
                : new LostAbort(aborted.LastOffset, aborted.ProducerId);
    }

    // Keeps the file open only while it reads, since a repair waits for other nodes in between.
    private int ReadSegment(long position, Span<byte> target)
    {
        using OpenFile file = replacement.Segment.Log.Acquire();
        return file.Read(position, target);
    }
}
