using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Coordinators.Sharing;
using Moldau.Protocol;
using Moldau.Protocol.Transport;
using Moldau.Storage;

namespace Moldau.Broker.Sharing;

/// <summary>Reads a partition for a share group.</summary>
internal sealed class ShareLogReader(HostedPartition partition, ShareSettings group)
{
    /// <summary>Gets the offset before which the group may read.</summary>
    public long End => group.ReadsCommitted ? partition.LastStableOffset : partition.HighWatermark;

    /// <summary>Reads the records of a window and acquires them.</summary>
    /// <param name="window">The window.</param>
    /// <param name="maxBytes">The size from which on no further batch is read.</param>
    /// <param name="mayBlock">Whether the read may wait for the disk.</param>
    /// <param name="logStartMoved">Called with the start of the log if the window begins before it.</param>
    /// <param name="acquire">Locks records of the batches.</param>
    public ShareRead Read(
        ShareFetchWindow window,
        int maxBytes,
        bool mayBlock,
        Action<long> logStartMoved,
        Func<FetchedBatches, IReadOnlyList<AcquiredRecords>> acquire
    )
    {
        LogReadResult read = partition.Log.Read((Offset)window.First, maxBytes, (Offset)End, atLeastOneBatch: true, mayBlock);
        if (read.Error == ErrorCode.OffsetOutOfRange && window.First < read.LogStartOffset)
        {
            logStartMoved(read.LogStartOffset);
            return ShareRead.Nothing;
        }

        if (read.Error != ErrorCode.None)
            return ShareRead.Failed(read.Error);
        if (read.NeedsDisk)
            return ShareRead.Cold;
        ShareRead result = ShareRead.Nothing;
        try
        {
            return result = Acquire(window, read, mayBlock, acquire);
        }
        finally
        {
            if (result.Records.Region is null)
                read.Records.Region?.File.Release();
        }
    }

    /// <summary>Returns the number of bytes that can be read from an offset on.</summary>
    public long BytesFrom(long offset) => offset < End ? partition.Log.BytesBetween((Offset)offset, (Offset)End) : 0;

    /// <summary>Returns where the group begins in a partition that it has not read yet, or why the log cannot be searched.</summary>
    public async Task<(ErrorCode Error, long Offset)> FindStartAsync(IScheduler scheduler)
    {
        if (group.Reset == "earliest")
            return (ErrorCode.None, partition.Log.LogStartOffset);
        if (group.ResetBackMs is not { } backMs)
            return (ErrorCode.None, partition.HighWatermark);
        long sinceMs = Math.Max(0, scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds() - backMs);
        TimestampedOffset? found = null;
        ErrorCode error = ErrorCode.None;
        await new DirectoryThreads(scheduler).RunAsync(partition.Log.Directory.Path, () =>
            found = partition.Log.OffsetForTimestamp(sinceMs, out error)
        );
        return (error, Math.Min(found?.Offset ?? long.MaxValue, partition.HighWatermark));
    }

    private ShareRead Acquire(
        ShareFetchWindow window,
        LogReadResult read,
        bool mayBlock,
        Func<FetchedBatches, IReadOnlyList<AcquiredRecords>> acquire
    )
    {
        ErrorCode error = ErrorCode.None;
        AbortedBatches? aborted = group.ReadsCommitted
            ? new AbortedBatches(
                (from, before) =>
                    partition.Log.AbortedTransactions((Offset)from, (Offset)before, read, mayBlock, out error) is var found
                    && error == ErrorCode.None
                        ? found
                        : null,
                window.Last - window.First + 1
            )
            : null;
        if (FetchedBatches.Read(read.Records, window.First, window.Last, aborted, mayBlock) is not { } batches)
            return error == ErrorCode.None ? ShareRead.Cold : ShareRead.Failed(error);
        IReadOnlyList<AcquiredRecords> acquired = acquire(batches);
        return acquired.Count == 0
            ? ShareRead.Nothing
            : new ShareRead(ErrorCode.None, batches.Between(acquired[0].First, acquired[^1].Last), acquired);
    }
}
