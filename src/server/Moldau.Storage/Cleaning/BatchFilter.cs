using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Runtime;
using Moldau.Storage.Directories;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using PooledBuffer = Moldau.Protocol.Compression.PooledBuffer;
using Record = Moldau.Protocol.Batches.Record;

namespace Moldau.Storage.Cleaning;

/// <summary>
/// Filters batches: a batch is copied, written again with fewer records, written without records, or dropped. Offsets, producer fields,
/// epoch and codec are preserved.
/// The first cleaning that finds a tombstone, or the marker of a transaction without records, writes the time from which it may be dropped
/// into its batch (KIP-534).
/// </summary>
/// <param name="log">The log.</param>
/// <param name="latest">The last offset of each key in the dirty part.</param>
/// <param name="end">
/// The first offset that is not cleaned. The batch before it is kept, if necessary without records, so that the log does not end earlier.
/// </param>
/// <param name="nowMs">The time of the cleaning.</param>
internal sealed class BatchFilter(LogState log, KeyOffsets latest, long end, long nowMs) : IDisposable
{
    // The delete horizon for tombstones that are cleaned for the first time.
    private readonly long newHorizonMs = nowMs + Math.Min(log.Config.DeleteRetentionMs, long.MaxValue - nowMs);

    // The coordinator has to know of the batches that stand for lost records.
    private readonly bool keepsGaps = log.Partition.Topic == WellKnown.TransactionState;
    private readonly PooledBuffer decompressed = new();
    private readonly List<bool> kept = [];
    private readonly RecordBatchBuilder builder = new(new RecordBatchOptions());

    /// <summary>Gets the transactions of the batches read so far.</summary>
    public CleanedTransactions Transactions { get; } = new();

    /// <summary>Gets or sets the last batches of producers, which are kept, if necessary without records.</summary>
    public LastBatches Producers { get; set; } = LastBatches.None;

    /// <summary>
    /// Gets or sets whether tombstones in message formats 0 and 1, which have no delete horizon, are kept in the current segment.
    /// </summary>
    public bool KeepsLegacyTombstones { get; set; }

    /// <summary>Gets or sets whether tombstones and markers are kept in the current group, because a replica may lack them.</summary>
    public bool HasReplicaOutOfSync { get; set; }

    public long RecordsRead { get; private set; }

    public long RecordsKept { get; private set; }

    /// <summary>Gets the number of records without a key. A compacted log should have none, and they are dropped.</summary>
    public long RecordsWithoutKey { get; private set; }

    /// <summary>Gets the number of expired tombstones and markers that were kept for a replica that is not in sync.</summary>
    public long KeptForReplicas { get; private set; }

    /// <summary>Gets whether the buffers hold a large decompressed batch.</summary>
    public bool HoldsLargeBatch => decompressed.Capacity > DecompressionMemory.UnleasedBytes;

    /// <summary>Appends the filtered batch to the output. Called in the order of the log.</summary>
    /// <exception cref="RecordFormatException">
    /// The batch is damaged, and writing it again would hide that under a new checksum; or it has to be written again, and the offsets of
    /// its records do not rise.
    /// </exception>
    /// <exception cref="DecompressionLimitException">Nothing was appended, and the batch can be passed again.</exception>
    public void Filter(ReadOnlyMemory<byte> batch, PooledBuffer output)
    {
        RecordBatch.EnsureValid(batch.Span);
        var header = new RecordBatchHeader(batch.Span);
        bool discardable = header.IsControl ? Transactions.IsObsoleteMarker(header, batch) : Transactions.IsAborted(header);
        bool discarded = discardable && (!header.IsControl || (HorizonPassed(header) && !KeepForReplicas(header)));
        bool keepsEmpty = header.LastOffset + 1 == end || Producers.Has(header) || (keepsGaps && GapBatch.Is(header));
        if (discarded && !keepsEmpty)
            return;
        bool tombstones = false;
        decompressed.Clear();
        // Each copy of the reader begins at the first record, so that the batch is decompressed once.
        RecordReader records = discarded ? default : RecordReader.Open(batch, decompressed);
        int count = discarded ? 0 : SelectRecords(header, records, out tombstones);
        if (count == 0)
        {
            if (keepsEmpty)
                WriteEmpty(header, batch, output);
            return;
        }

        RecordsKept += count;
        bool setsHorizon = !header.IsLegacy && header.DeleteHorizonMs is null && (tombstones || (discardable && header.IsControl));
        if ((count == kept.Count && !setsHorizon) || header.IsLegacy)
            output.Write(batch.Span);
        else
            Rewrite(header, records, setsHorizon ? newHorizonMs : header.DeleteHorizonMs, output);
    }

    /// <summary>Returns the buffers to their pool. The filter can be used again.</summary>
    public void Dispose()
    {
        decompressed.Dispose();
        builder.Dispose();
    }

    private int SelectRecords(in RecordBatchHeader header, RecordReader records, out bool tombstones)
    {
        kept.Clear();
        tombstones = false;
        int count = 0;
        Span<RecordKey> group = stackalloc RecordKey[RecordKey.GroupSize];
        do
        {
            group = RecordKey.ReadGroup(ref records, latest, group);
            foreach (ref readonly RecordKey record in group)
            {
                RecordsRead++;
                bool keep = header.IsControl || ShouldKeep(header, record);
                kept.Add(keep);
                if (!keep)
                    continue;
                count++;
                tombstones |= !record.HasValue;
            }
        } while (group.Length == RecordKey.GroupSize);
        return count;
    }

    private bool ShouldKeep(in RecordBatchHeader header, in RecordKey record)
    {
        // Newer records of the key may exist above the offsets in the map.
        if (record.Offset > latest.LatestOffset)
            return true;
        if (record.Hash is not { } key)
        {
            RecordsWithoutKey++;
            return false;
        }

        if (record.Offset < latest.Find(key))
            return false;
        if (record.HasValue)
            return true;
        bool isExpired = header.IsLegacy ? !KeepsLegacyTombstones : HorizonPassed(header);
        return !isExpired || KeepForReplicas(header);
    }

    private bool KeepForReplicas(in RecordBatchHeader header)
    {
        if (!HasReplicaOutOfSync || header.Count == 0)
            return false;
        KeptForReplicas++;
        return true;
    }

    private bool HorizonPassed(in RecordBatchHeader header) => header.DeleteHorizonMs <= nowMs;

    private void Rewrite(in RecordBatchHeader header, RecordReader records, long? horizonMs, PooledBuffer output)
    {
        builder.Reset(RecordBatchOptions.Of(header) with { DeleteHorizonMs = horizonMs });
        int index = 0;
        foreach (Record record in records)
        {
            if (!kept[index++])
                continue;
            // Kafka stores such batches of faulty clients. Its cleaner refuses them at the same point.
            if (record.Offset < builder.NextOffset)
                throw new RecordFormatException(
                    RecordFormatError.Record,
                    $"offset {record.Offset} is out of order in the batch at offset {header.BaseOffset}"
                );
            RecordHeader[] headers = record.Headers.Count == 0 ? [] : record.Headers.ToArray();
            builder.AppendAt(record.Offset, record.TimestampMs, record.Key, record.Value, headers);
        }

        output.Write(builder.Build().Span);
    }

    private static void WriteEmpty(in RecordBatchHeader header, ReadOnlyMemory<byte> batch, PooledBuffer output)
    {
        // Message formats 0 and 1 have no empty batches, so the record is kept.
        if (header.IsLegacy)
        {
            output.Write(batch.Span);
            return;
        }

        RecordBatchWriter.WriteEmptied(output.GetSpan(RecordBatchLayout.HeaderBytes), header);
        output.Advance(RecordBatchLayout.HeaderBytes);
    }
}
