using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Recovery;

namespace Moldau.Storage.Segments;

/// <summary>Searches the records of the batch at which a walker stands. Blocking.</summary>
public static class BatchSearch
{
    /// <summary>Returns the first record at or after both a timestamp and an offset; null if there is none.</summary>
    public static TimestampedOffset? AtOrAfter(IRegionFile file, in BatchWalker at, long targetMs, long start) =>
        Find(file, at, targetMs, start, takesFirst: true);

    /// <summary>Returns the first record with the largest timestamp at or after an offset; null if none has a timestamp.</summary>
    public static TimestampedOffset? Largest(IRegionFile file, in BatchWalker at, long start) =>
        Find(file, at, 0, start, takesFirst: false);

    private static TimestampedOffset? Find(IRegionFile file, in BatchWalker at, long minMs, long start, bool takesFirst)
    {
        using BatchBytes batch = BatchBytes.Read(file, at.Position, at.Size);
        TimestampedOffset? found = null;
        try
        {
            foreach (Record record in RecordReader.Open(batch.Memory))
            {
                if (record.Offset < start || record.TimestampMs < minMs || record.TimestampMs <= found?.TimestampMs)
                    continue;
                found = new TimestampedOffset(record.TimestampMs, record.Offset, at.Header.LeaderEpoch);
                if (takesFirst)
                    break;
            }

            return found;
        }
        catch (RecordFormatException)
        {
            // Clients can store records that cannot be decompressed. The header still has an offset and a timestamp.
            return new TimestampedOffset(at.Header.MaxTimestamp, at.Header.BaseOffset, at.Header.LeaderEpoch);
        }
    }
}
