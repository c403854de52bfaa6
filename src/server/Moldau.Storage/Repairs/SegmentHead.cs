using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Repairs;

/// <summary>
/// Represents the first batches of a segment that is damaged in its first block or at its end. They may belong to the damage: the first
/// block or the whole file of another log with the same base offset begins with batches that pass every check. Only other copies can tell.
/// </summary>
public sealed class SegmentHead
{
    private readonly PartitionLog log;
    private readonly LogSegment segment;
    private readonly DamagedRange damage;
    private readonly List<byte[]> headers = [];
    private readonly bool mayBeCompacted;

    private SegmentHead(PartitionLog log, LogSegment segment, DamagedRange damage)
    {
        (this.log, this.segment, this.damage) = (log, segment, damage);
        mayBeCompacted = log.State.Config.Compact || log.State.CleanedTo >= 0;
        using OpenFile file = segment.Log.Acquire();
        var walk = new BatchWalker(file, 0, (int)Math.Min(damage.Position, file.File.Length), stackalloc byte[Limits.WalkWindowBytes]);
        while (walk.MoveNext() && walk.Position < Limits.BlockBytes)
            headers.Add(new FileRegion(file, walk.Position, Math.Min(walk.Size, RecordBatchLayout.HeaderBytes)).ReadAll());
    }

    /// <summary>Reads the head of the segment with a base offset. Returns null if its damage casts no doubt on it. Blocking.</summary>
    public static SegmentHead? Read(PartitionLog log, long segmentBase) =>
        log.Locked(_ =>
            Array.Find(log.State.Segments, segment => segment.BaseOffset == segmentBase) is { Damage: [{ Position: > 0 } damage, ..] } found
            && (damage.Position <= Limits.BlockBytes || damage.EndPosition >= found.Size)
                ? new SegmentHead(log, found, damage)
                : null
        );

    /// <summary>Returns whether another copy has the same batch at the first offset that both have; null if there is no such offset.</summary>
    public bool? Matches(ReadOnlySpan<byte> copy)
    {
        foreach (byte[] header in headers)
        {
            var own = new RecordBatchHeader(header);
            for (RecordBatchEnumerator other = new(copy); other.MoveNext() && other.Current.BaseOffset <= own.LastOffset; )
            {
                if (AreComparable(own, other.Current) && RecordBatch.IsValid(other.CurrentBytes))
                    return AreSame(own, other.Current);
            }
        }

        return null;
    }

    /// <summary>Adds the batches to the damage after them, unless that has changed. Blocking.</summary>
    public void Reject() =>
        log.Locked(_ =>
        {
            if (segment.Damage is not [var first, ..] || first != damage || Array.IndexOf(log.State.Segments, segment) < 0)
                return false;
            // Recovery may have built the indexes and the state of the producers from them.
            segment.HasFullIndexes = false;
            log.State.Damage.Miss(new OffsetRange(segment.BaseOffset, damage.From));
            DamagedRange head = new(segment.BaseOffset, damage.From, DamageKind.Foreign, segment.BaseOffset, 0, damage.Position);
            return log.State.Damage.Add(segment, [head]);
        });

    // Within one epoch, replicas have the same records at an offset.
    private static bool AreComparable(in RecordBatchHeader own, in RecordBatchHeader other) =>
        other.LastOffset >= own.BaseOffset && own.Count > 0 && other.Count > 0 && own.LeaderEpoch == other.LeaderEpoch;

    // The cleaner changes the content of a batch, and keeps its offsets and its producer.
    private bool AreSame(in RecordBatchHeader own, in RecordBatchHeader other) =>
        own.Crc == other.Crc
        || (
            mayBeCompacted
            && (own.BaseOffset, own.LastOffset, own.ProducerId, own.BaseSequence)
                == (other.BaseOffset, other.LastOffset, other.ProducerId, other.BaseSequence)
        );
}
