using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Recovery.Remote;

/// <summary>Builds the indexes of a log from its batches, in the format of Kafka's files.</summary>
internal sealed class RebuiltIndexes
{
    private const int IntervalBytes = 4096;

    private readonly List<(int Offset, int Position)> offsets = [];
    private readonly List<(long TimestampMs, int Offset)> times = [];
    private readonly List<AbortedTransaction> aborted = [];
    private readonly Dictionary<ProducerId, long> open = [];
    private readonly long baseOffset;
    private (long TimestampMs, int Offset) largest = (-1, 0);

    /// <summary>Reads a log. Blocking.</summary>
    /// <exception cref="IOException">The log cannot be read, or is damaged.</exception>
    public RebuiltIndexes(IRegionFile log, SegmentBounds bounds)
    {
        baseOffset = bounds.BaseOffset;
        using var validator = new SegmentValidator(log, bounds);
        while (validator.MoveNext())
        {
            if (validator.Damage is { } damage)
                throw new IOException($"the temporary copy of the segment is damaged: {damage}");
            Add(validator.Header, new FileRegion(log, validator.Position, validator.EndPosition - validator.Position));
        }

        IndexTime();
    }

    /// <summary>Gets whether the log has an abort marker.</summary>
    public bool HasAborts { get; private set; }

    /// <summary>Gets whether a transaction that has a batch in the segment is open at its end.</summary>
    public bool HasOpenTransactions => open.Count > 0;

    /// <summary>Returns the offset index.</summary>
    public byte[] OffsetIndex() => Encode(offsets, static (writer, entry) =>
        {
            writer.WriteInt32(entry.Offset);
            writer.WriteInt32(entry.Position);
        });

    /// <summary>Returns the time index.</summary>
    public byte[] TimeIndex() => Encode(times, static (writer, entry) =>
        {
            writer.WriteInt64(entry.TimestampMs);
            writer.WriteInt32(entry.Offset);
        });

    /// <summary>Returns a transaction index, which lacks the parts of transactions that are in earlier segments.</summary>
    public byte[] TransactionIndex() => Encode(aborted, static (writer, entry) =>
        {
            writer.WriteInt16(0);
            writer.WriteInt64(entry.ProducerId);
            writer.WriteInt64(entry.FirstOffset);
            writer.WriteInt64(entry.LastOffset);
            writer.WriteInt64(entry.LastStableOffset);
        });

    private static byte[] Encode<T>(List<T> entries, Action<WireWriter, T> write)
    {
        using var writer = new WireWriter();
        entries.ForEach(entry => write(writer, entry));
        return writer.ToArray();
    }

    private static bool IsAbort(FileRegion marker)
    {
        using RecordReader records = RecordReader.Open(marker.ReadAll());
        return records.MoveNext() && records.Current.ControlType == ControlRecordType.Abort;
    }

    private void Add(in RecordBatchHeader batch, FileRegion bytes)
    {
        int last = (int)(batch.LastOffset.Value - baseOffset);
        if (batch.MaxTimestamp > largest.TimestampMs)
            largest = (batch.MaxTimestamp, last);
        if (bytes.Position - (offsets.Count > 0 ? offsets[^1].Position : 0) > IntervalBytes)
        {
            offsets.Add((last, (int)bytes.Position));
            IndexTime();
        }

        if (!batch.IsTransactional)
            return;
        if (!batch.IsControl)
        {
            open.TryAdd(batch.ProducerId, batch.BaseOffset);
            return;
        }

        bool isAbort = IsAbort(bytes);
        HasAborts |= isAbort;
        // The last stable offset is not known. With 0, a search for aborted transactions goes on, which is always correct.
        if (open.Remove(batch.ProducerId, out long first) && isAbort)
            aborted.Add(new AbortedTransaction(batch.ProducerId, first, batch.LastOffset, LastStableOffset: 0));
    }

    private void IndexTime()
    {
        if (largest.TimestampMs > (times.Count > 0 ? times[^1].TimestampMs : -1))
            times.Add(largest);
    }
}
