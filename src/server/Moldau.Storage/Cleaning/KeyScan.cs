using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Runtime;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;
using PooledBuffer = Moldau.Protocol.Compression.PooledBuffer;

namespace Moldau.Storage.Cleaning;

/// <summary>
/// Fills the key map from the dirty part of a log, the first pass of a cleaning. Records of aborted transactions override nothing and are
/// skipped. If the map is full the scan ends, and the cleaning covers only the scanned part.
/// </summary>
internal sealed class KeyScan(
    LogState log,
    LogSegment[] segments,
    LogSegment[] withAborts,
    DirtySection section,
    KeyOffsets map,
    int bufferBytes
) : IDisposable
{
    private readonly CleanedTransactions transactions = new();
    private readonly PooledBuffer decompressed = new();
    private SegmentBatches? batches;
    private int index = LogState.Floor(segments, section.FirstDirty);

    /// <summary>Reads until a count has reached a number of bytes, or up to a batch that is large when decompressed.</summary>
    /// <returns>False at the end.</returns>
    /// <exception cref="DecompressionLimitException">The next call continues with the same batch.</exception>
    public bool Step(int bytesMax, ref long bytesRead)
    {
        try
        {
            return Read(bytesMax, ref bytesRead);
        }
        catch (DecompressionLimitException)
        {
            batches!.Repeat();
            throw;
        }
        finally
        {
            decompressed.Dispose();
        }
    }

    public void Dispose() => batches?.Dispose();

    private bool Read(int bytesMax, ref long bytesRead)
    {
        do
        {
            if (batches is null && !Begin())
                return false;
            if (!batches!.MoveNext())
            {
                EndSegment();
                continue;
            }

            bool hasRoom = Take(batches.Current);
            bytesRead += batches.Current.Length;
            if (!hasRoom)
                return false;
        } while (bytesRead < bytesMax && decompressed.Capacity <= DecompressionMemory.UnleasedBytes);
        return true;
    }

    private bool Begin()
    {
        if (index == segments.Length - 1 || segments[index].BaseOffset >= section.FirstUncleanable)
            return false;
        transactions.AddAborted(LogReader.AbortedIn(segments, index, withAborts));
        // From the start of the segment, since an entry of its index may be damaged. The dirty part rarely begins elsewhere.
        batches = new SegmentBatches(log, segments[index], bufferBytes);
        return true;
    }

    // After the last record of a segment there may be a gap up to the next segment. The map is complete up to there.
    private void EndSegment()
    {
        batches!.Dispose();
        batches = null;
        index++;
        map.ExtendTo(Math.Min(segments[index].BaseOffset, section.FirstUncleanable) - 1);
    }

    private bool Take(ReadOnlyMemory<byte> batch)
    {
        var header = new RecordBatchHeader(batch.Span);
        if (header.IsControl)
            transactions.IsObsoleteMarker(header, batch);
        else if (!transactions.IsAborted(header) && header.LastOffset >= section.FirstDirty && !TakeRecords(batch))
            return false;
        if (header.LastOffset >= section.FirstDirty)
            map.ExtendTo(header.LastOffset);
        return true;
    }

    private bool TakeRecords(ReadOnlyMemory<byte> batch)
    {
        decompressed.Clear();
        RecordReader records = RecordReader.Open(batch, decompressed);
        Span<RecordKey> group = stackalloc RecordKey[RecordKey.GroupSize];
        do
        {
            group = RecordKey.ReadGroup(ref records, map, group);
            foreach (ref readonly RecordKey record in group)
            {
                if (record.Hash is { } key && record.Offset >= section.FirstDirty && !map.TryPut(key, record.Offset))
                    return false;
            }
        } while (group.Length == RecordKey.GroupSize);
        return true;
    }
}
