using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Replication.Registering;
using Moldau.Storage.Directories;
using Moldau.Storage.Epochs;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Recovery;

/// <summary>
/// Recovers the segments of a log one after the other: validates their batches, and adds them to the indexes, the epochs and the state of
/// the producers. Corruption is kept as a damaged range. A torn tail is truncated.
/// </summary>
/// <remarks>
/// After a failed flush, the page cache keeps pages as clean that the disk does not have, and the next flush succeeds without them. The
/// last run may have ended before it could record that. So wherever acknowledgements count on flushes, every batch that is not known
/// to be durable is written again.
/// </remarks>
/// <param name="log">The log that is being opened.</param>
/// <param name="checkpoints">Its checkpoints.</param>
/// <param name="next">The offset at which reading starts.</param>
internal sealed class SegmentRecovery(LogState log, LogCheckpoints checkpoints, long next)
{
    // The unit in which a disk writes, or fails to.
    private const int SectorBytes = 512;

    // The table itself loses its later entries when a batch precedes its first one, and gets them back batch by batch.
    private readonly EpochStart[] storedEpochs = log.Epochs.Entries;

    // Not the proven end, which includes what only the journal had.
    private readonly long durableEnd = Math.Max(checkpoints.RecoveryPoint, log.Damage.Opening!.Recorded.End);

    // The position of the first batch above it in the current segment.
    private int? rewriteFrom;

    /// <summary>Gets the offset after what was recovered so far.</summary>
    public long NextOffset { get; private set; } = next;

    private bool IsDurable => !checkpoints.IsForeign && log.Directory.FlushPolicy == FlushPolicy.Fsync;

    private bool CountsOnFlushes => log.Directory.FlushPolicy == FlushPolicy.Fsync || log.Partition == WellKnown.ClusterMetadata;

    /// <summary>Recovers a segment from the batch at a position on. Returns false if the log ends within it.</summary>
    public bool Run(LogSegment segment, int position)
    {
        NextOffset = Math.Max(NextOffset, segment.BaseOffset);
        if (segment.BaseOffset == log.Producers.EndOffset)
            LogRoll.Snapshot(log);
        using OpenFile file = segment.Log.Acquire();
        int size = segment.Size;
        rewriteFrom = null;
        (int valid, bool isSplit) = Scan(segment, file, position);
        if (rewriteFrom is { } from)
            FileCopy.Run(new FileRegion(file, from, valid - from), file.File, from);
        if (valid < size)
        {
            file.File.SetLength(valid);
            log.Flush.IsCut = true;
        }

        segment.Opened(valid, durable: false);
        segment.Verified.Restart(position);
        return valid == size || isSplit;
    }

    /// <summary>Records that the offsets up to <paramref name="to"/> are missing at the end of a segment.</summary>
    public void AddMissing(LogSegment segment, long to) =>
        Keep(segment, new DamagedRange(NextOffset, to, DamageKind.Missing, segment.BaseOffset, segment.Size, segment.Size));

    /// <summary>Keeps the rest of a segment before it is cut off, if it may have been acknowledged. The quorum judges its own log.</summary>
    public void KeepBehindHole(LogSegment segment, int position)
    {
        if (IsDurable && log.Partition != WellKnown.ClusterMetadata)
            BehindHole.Keep(log, segment, position);
    }

    // Returns the position at which the segment ends, and whether the rest has become another segment.
    private (int Valid, bool IsSplit) Scan(LogSegment segment, OpenFile file, int start)
    {
        SegmentBounds bounds = BoundsOf(segment);
        using var validator = new SegmentValidator(file, bounds, start, NextOffset);
        while (validator.MoveNext())
        {
            DamagedRange? damage = validator.Damage;
            if (damage is null && segment.Reaches(validator.Header.LastOffset))
            {
                Apply(segment, file, validator, isIndexed: validator.Position == start && start > 0);
                continue;
            }

            if (damage is null && SegmentSplit.TryMoveRest(log, segment, validator.Position, NextOffset, validator.Header.BaseOffset))
            {
                NextOffset = validator.Header.BaseOffset;
                return (validator.Position, true);
            }

            damage ??= new DamagedRange(NextOffset, long.MaxValue, DamageKind.Offsets, segment.BaseOffset, validator.Position, bounds.Size);
            if (!IsCorruption(file, damage))
            {
                KeepBehindHole(segment, damage.EndPosition);
                return (Cut(file, damage with { EndPosition = bounds.Size }), false);
            }

            Keep(segment, damage.To == long.MaxValue ? damage with { To = Math.Max(damage.From, checkpoints.ProvenEnd) } : damage);
            if (damage.EndPosition == bounds.Size)
                break;
        }

        return (bounds.Size, false);
    }

    private SegmentBounds BoundsOf(LogSegment segment) =>
        SegmentInspection.PlainBoundsOf(log, segment) with
        {
            Epochs = storedEpochs,
            IsCompacted = checkpoints.IsForeign || checkpoints.CleanedTo >= 0,
            CleanedTo = checkpoints.CleanedTo,
            // Batches that were appended after a missing tail follow a gap.
            Damaged = log.Damage.Opening!.Remembered,
            IsGapsEndExact = IsDurable && log.Directory.HasDurableWatermarks,
            EpochsEnd = checkpoints.ProvenEnd,
            GapsEnd = segment != log.Active ? long.MaxValue : Math.Max(checkpoints.ProvenEnd, checkpoints.HighWatermark),
        };

    private void Apply(LogSegment segment, OpenFile file, SegmentValidator batch, bool isIndexed)
    {
        RecordBatchHeader header = batch.Header;
        if (isIndexed)
            segment.IndexAgain(header);
        else
            segment.Index(header, batch.Position, log.Config.IndexIntervalBytes);
        if (!header.IsLegacy)
            log.Epochs.AssignFromLog(header.LeaderEpoch, header.BaseOffset);
        if (
            header.LastOffset >= log.Producers.EndOffset
            && log.Producers.Apply(header, ProducerReplay.Marker(file, header, batch.Position)) is { } aborted
        )
        {
            // Written at once: the entry may be below the recovery point, and the next recovery may start after it.
            segment.Transactions.Append(aborted);
            segment.Transactions.WriteIfPossible();
        }

        if (header.LastOffset >= durableEnd && (CountsOnFlushes || log.Directory.Findings.HasFailedBefore))
            rewriteFrom ??= batch.Position;
        NextOffset = header.LastOffset + 1;
        log.Recovery.BytesSinceSnapshot += header.SizeInBytes;
    }

    // Unflushed writes may reach the disk in any order, so that intact batches after the damage prove nothing by themselves. But what has
    // not reached it reads as zeros. The quorum judges its own log.
    private bool IsCorruption(OpenFile file, DamagedRange damage) =>
        damage.From < checkpoints.ProvenEnd
        || (
            log.Partition != WellKnown.ClusterMetadata && damage.To != long.MaxValue && damage.To > damage.From && !LooksTorn(file, damage)
        );

    private static bool LooksTorn(OpenFile file, DamagedRange damage)
    {
        Span<byte> sector = stackalloc byte[SectorBytes];
        for (long at = damage.Position; at < damage.EndPosition && damage.Kind != DamageKind.Missing; at += SectorBytes - at % SectorBytes)
        {
            int read = file.Read(at, sector[..(int)Math.Min(SectorBytes - at % SectorBytes, damage.EndPosition - at)]);
            if (!sector[..read].ContainsAnyExcept((byte)0))
                return true;
        }

        return damage.Kind == DamageKind.Missing;
    }

    private void Keep(LogSegment segment, DamagedRange damage)
    {
        lock (log.Gate)
            log.Damage.Add(segment, [damage]);
        if (damage.To > Math.Max(damage.From, log.Producers.EndOffset))
            log.Damage.Miss(new OffsetRange(damage.From, damage.To));
        foreach (EpochStart stored in storedEpochs.Where(each => each.StartOffset >= damage.From && each.StartOffset < damage.To))
        {
            if (stored.Epoch.Value > log.Epochs.Latest.Value)
                log.Epochs.AssignFromLog(stored.Epoch, stored.StartOffset);
        }

        segment.HasFullIndexes = false;
        NextOffset = damage.To;
    }

    // Returns the position of the cut. Unwritten preallocated space is no damage.
    private int Cut(OpenFile file, DamagedRange tail)
    {
        Invariant.That(tail.From >= checkpoints.ProvenEnd);
        int bytes = tail.EndPosition - tail.Position;
        Span<byte> header = stackalloc byte[RecordBatchLayout.HeaderBytes];
        if (file.Read(tail.Position, header) is > 0 and var read && !header[..read].ContainsAnyExcept((byte)0))
            LogMessages.TailOfZeros(log.Directory.Logger, log.Partition, tail.SegmentBase, NextOffset, bytes);
        else
            LogMessages.LogTruncated(log.Directory.Logger, log.Partition, tail.SegmentBase, NextOffset, bytes);
        if (LooksTorn(file, tail))
            return tail.Position;
        log.Directory.Quarantine.Keep(log.Partition, tail.FileName, new FileRegion(file, tail.Position, bytes));
        // No power cut leaves such bytes, so that they may have been acknowledged. How many offsets they had is not known.
        if (
            tail.Kind is DamageKind.Checksum or DamageKind.Epoch
            && log.Partition != WellKnown.ClusterMetadata
            && log.Directory.HasDurableWatermarks
        )
            log.Directory.Runs.Add(LossSign.LastBatchDamaged, log.Folder);
        return tail.Position;
    }
}
