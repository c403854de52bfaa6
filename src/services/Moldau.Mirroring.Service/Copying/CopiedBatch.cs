using System.Buffers.Binary;
using Moldau.Mirroring.Service.Sources;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage;
using Moldau.Storage.Integrity;
using TransactionAdmin = Moldau.Client.Admin.TransactionAdmin;

namespace Moldau.Mirroring.Service.Copying;

/// <summary>
/// Changes the header of a source's batch for this cluster. The records stay as they are
/// (docs/design/mirrors-and-tables.md#copied-batches).
/// </summary>
internal static class CopiedBatch
{
    /// <summary>What is added to the producer ids of copied transactions. No cluster issues an id as large.</summary>
    public const long ProducerIdShift = TransactionAdmin.FirstCopiedProducerId;

    /// <summary>Returns the producer id of a copied transaction. The largest ids, which cannot be shifted, are far from ours already.</summary>
    public static long ToLocal(long sourceId) => sourceId > long.MaxValue - ProducerIdShift ? sourceId : sourceId + ProducerIdShift;

    /// <summary>Returns the id that a copied transaction has at the source.</summary>
    public static long ToSource(long localId) => localId - ProducerIdShift;

    /// <summary>Describes the open transaction of a producer.</summary>
    public static OpenTransaction Describe(in ProducerInfo producer) =>
        new(ToSource(producer.ProducerId), producer.ProducerEpoch, producer.CurrentTransactionStartOffset, producer.LastTimestampMs);

    /// <summary>Returns the marker that aborts the open transaction of a producer.</summary>
    public static byte[] Abort(in ProducerInfo producer, long offset, LeaderEpoch epoch, long nowMs) =>
        ControlBatch.EndTxnMarker(
            producer.ProducerId,
            producer.ProducerEpoch,
            committed: false,
            Math.Max(0, producer.CoordinatorEpoch),
            nowMs,
            (Offset)offset,
            epoch
        );

    /// <summary>Returns whether the first batches of two logs have different records at an offset; null if one has none there.</summary>
    /// <exception cref="RecordFormatException">The records are damaged.</exception>
    public static bool? Differ(ReadOnlyMemory<byte> source, ReadOnlyMemory<byte> copy, long offset)
    {
        RecordBatchEnumerator there = new(source.Span),
            here = new(copy.Span);
        if (!there.MoveNext() || !here.MoveNext() || there.Current.BaseOffset > offset || here.Current.BaseOffset > offset)
            return null;
        // Only a batch that a cleaner has rewritten, or another one, has to be decompressed.
        if (
            there.Current.Count > 0
            && there.Current.BaseOffset == here.Current.BaseOffset
            && there.Current.MaxTimestamp == here.Current.MaxTimestamp
            && there.CurrentBytes[RecordBatchLayout.Count..].SequenceEqual(here.CurrentBytes[RecordBatchLayout.Count..])
        )
            return false;
        foreach (Record one in RecordReader.Open(source[..there.CurrentBytes.Length]))
        {
            if (one.Offset != offset)
                continue;
            foreach (Record other in RecordReader.Open(copy[..here.CurrentBytes.Length]))
            {
                if (other.Offset == offset)
                    return RecordComparison.PartThatDiffers(one, other) is not null;
            }
        }

        return null;
    }

    /// <summary>Returns batches without the records below an offset, which lies within the first of them.</summary>
    /// <exception cref="RecordFormatException">The records are damaged.</exception>
    public static byte[] Cut(ReadOnlyMemory<byte> batches, long from)
    {
        var header = new RecordBatchHeader(batches.Span);
        Invariant.That(header.BaseOffset < from && from <= header.LastOffset);
        int dropped = (int)(from - header.BaseOffset.Value);
        using var rest = new RecordBatchBuilder(
            RecordBatchOptions.Of(header) with
            {
                BaseOffset = (Offset)from,
                BaseSequence = RecordBatch.Sequence(header.BaseSequence, dropped),
                LastOffsetDelta = header.LastOffsetDelta - dropped,
            }
        );
        foreach (Record record in RecordReader.Open(batches[..header.SizeInBytes]))
        {
            if (record.Offset < from)
                continue;
            if (record.Offset < rest.NextOffset || record.Offset > header.LastOffset)
                throw new RecordFormatException(RecordFormatError.Record, $"the source's record at offset {record.Offset} is out of order");
            rest.AppendAt(record.Offset, record.TimestampMs, record.Key, record.Value, record.Headers.ToArray());
        }

        ReadOnlySpan<byte> first = rest.Count > 0 ? rest.Build().Span : GapBatch.Create(from, header.LastOffset + 1, header.LeaderEpoch);
        return [.. first, .. batches.Span[header.SizeInBytes..]];
    }

    /// <summary>Changes a batch whose checksum was verified.</summary>
    public static void Adopt(Span<byte> batch, LeaderEpoch epoch)
    {
        var header = new RecordBatchHeader(batch);
        RecordBatch.SetLeaderEpoch(batch, epoch);
        if (!header.HasProducerId && header.DeleteHorizonMs is null)
            return;
        // The source's horizon may have passed. Readers here need the whole delete.retention.ms, which our cleaner begins again.
        BinaryPrimitives.WriteInt16BigEndian(batch[RecordBatchLayout.Attributes..], header.Attributes.WithoutDeleteHorizon().Value);
        if (header.IsTransactional && header.HasProducerId)
            BinaryPrimitives.WriteInt64BigEndian(batch[RecordBatchLayout.ProducerId..], ToLocal(header.ProducerId));
        else // Nobody continues the sequence here, so the producer needs no state: its id, epoch and sequence become -1.
            batch[RecordBatchLayout.ProducerId..RecordBatchLayout.Count].Fill(byte.MaxValue);
        RecordBatch.WriteCrc(batch);
    }
}
