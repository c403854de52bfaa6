using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Recovery;

namespace Moldau.Storage.Segments;

/// <summary>Searches the records of the batch at which a walker stands. Blocking.</summary>
public static class BatchSearch
{
    /// <summary>Returns the first record at or after both a timestamp and an offset; null if there is none.</summary>
    public static TimestampedOffset? AtOrAfter(IRegionFile file, in BatchWalker at, long targetMs, long start)
    {
        using BatchBytes batch = BatchBytes.Read(file, at.Position, at.Size);
        try
        {
            foreach (Record record in RecordReader.Open(batch.Memory))
            {
                if (record.TimestampMs >= targetMs && record.Offset >= start)
                    return new TimestampedOffset(record.TimestampMs, record.Offset, at.Header.LeaderEpoch);
            }
        }
        catch (RecordFormatException)
        {
            // Clients can store records that cannot be decompressed. The header still has an offset and a timestamp.
            return new TimestampedOffset(at.Header.MaxTimestamp, at.Header.BaseOffset, at.Header.LeaderEpoch);
        }

        return null;
    }

    /// <summary>Returns the first record with the largest timestamp at or after an offset; null if none has a timestamp.</summary>
    public static TimestampedOffset? Largest(IRegionFile file, in BatchWalker at, long start)
    {
        using BatchBytes batch = BatchBytes.Read(file, at.Position, at.Size);
        TimestampedOffset? largest = null;
        try
        {
            foreach (Record record in RecordReader.Open(batch.Memory))
            {
                if (record.Offset >= start && record.TimestampMs > (largest?.TimestampMs ?? -1))
                    largest = new TimestampedOffset(record.TimestampMs, record.Offset, at.Header.LeaderEpoch);
            }

            return largest;
        }
        catch (RecordFormatException)
        {
            // Clients can store records that cannot be decompressed. The header still has an offset and a timestamp.
            return new TimestampedOffset(at.Header.MaxTimestamp, at.Header.BaseOffset, at.Header.LeaderEpoch);
        }
    }
}
