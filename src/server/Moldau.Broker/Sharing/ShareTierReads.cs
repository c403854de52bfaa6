using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;

namespace Moldau.Broker.Sharing;

/// <summary>
/// Reads from the tier for a share partition. No fetch waits for such a read: it goes on with its other partitions, and is woken when the
/// read has ended. The result is kept for whichever fetch comes next. One caller reads at a time, and any may close.
/// </summary>
internal sealed class ShareTierReads(IPartition partition)
{
    private TierRead? pending;
    private volatile bool isClosed;

    /// <summary>Gets the fetches that are woken when a read has ended.</summary>
    public Watchers Watchers { get; } = new();

    /// <summary>Returns the records of a range; null if they are on their way.</summary>
    public PartitionRead? TryRead(in ReadRange range)
    {
        TierRead? read = Interlocked.Exchange(ref pending, null);
        if (read is null || !Serves(read, range))
        {
            read?.Dispose();
            read = new TierRead(partition, range, Watchers);
        }

        if (read.IsDone)
        {
            using (read)
                return read.Take();
        }

        Interlocked.Exchange(ref pending, read);
        if (isClosed)
            Drop();
        return null;
    }

    /// <summary>Abandons the read that is kept, because the group has moved on.</summary>
    public void Drop() => Interlocked.Exchange(ref pending, null)?.Dispose();

    /// <summary>Abandons the read that is kept, and later ones.</summary>
    public void Close()
    {
        isClosed = true;
        Drop();
    }

    // An earlier end does no harm: the rest is read next.
    private static bool Serves(TierRead read, in ReadRange range) =>
        (read.Range.From, read.Range.Aborted) == (range.From, range.Aborted) && Math.Min(read.Bytes, read.Range.MaxBytes) <= range.MaxBytes;
}
