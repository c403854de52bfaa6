using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Coordinators.Sharing;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Sharing;

/// <summary>Reads a partition for a share group.</summary>
internal sealed class ShareLogReader(IPartition partition, ShareSettings group)
{
    /// <summary>Gets the offset before which the group may read.</summary>
    public long End => group.ReadsCommitted ? partition.LastStableOffset : partition.HighWatermark;

    /// <summary>Reads the records of a window and acquires them.</summary>
    /// <param name="window">The window.</param>
    /// <param name="maxBytes">The size from which on no further batch is read.</param>
    /// <param name="threads">The share of the API in the threads that wait for disks.</param>
    /// <param name="tier">Reads the records that only the tier has.</param>
    /// <param name="logStartMoved">Called with the start of the log if the window begins before it.</param>
    /// <param name="acquire">Locks records of the batches.</param>
    public async ValueTask<ShareRead> ReadAsync(
        ShareFetchWindow window,
        int maxBytes,
        DirectoryThreads threads,
        ShareTierReads tier,
        Action<long> logStartMoved,
        Func<FetchedBatches, IReadOnlyList<AcquiredRecords>> acquire
    )
    {
        var range = new ReadRange(window.First, End, maxBytes, Aborted: group.ReadsCommitted ? AbortedLookup.OnDemand : AbortedLookup.None);
        PartitionRead read = await partition.Reader.ReadAsync(range);
        if (read.Error != ErrorCode.OffsetMovedToTieredStorage)
            tier.Drop();
        else if (tier.TryRead(range) is { } cold)
            read = cold;
        else
            return ShareRead.Nothing;
        if (read.Error == ErrorCode.OffsetOutOfRange && window.First < read.LogStart)
        {
            logStartMoved(read.LogStart);
            return ShareRead.Nothing;
        }

        if (read.Error != ErrorCode.None)
            return ShareRead.Failed(read.Error == ErrorCode.CorruptMessage ? partition.Damage.ErrorAt(window.First) : ErrorOf(read.Error));
        ShareRead result = ShareRead.Nothing;
        try
        {
            result = await partition.ExamineAsync(threads, mayBlock => Acquire(window, read, mayBlock, acquire));
        }
        finally
        {
            if (result.Records.Region is null)
                read.Release();
        }

        // Local retention has overtaken the read.
        return result.Error == ErrorCode.OffsetMovedToTieredStorage
            ? await ReadAsync(window, maxBytes, threads, tier, logStartMoved, acquire)
            : result;
    }

    /// <summary>Returns the number of bytes that can be read from an offset on.</summary>
    public long BytesFrom(long offset) => offset < End ? partition.Reader.BytesBetween(offset, End) : 0;

    /// <summary>Returns where the group begins in a partition that it has not read yet, or why the log cannot be searched.</summary>
    public async Task<(ErrorCode Error, long Offset)> FindStartAsync(IScheduler scheduler, TimeSpan tierTimeout)
    {
        if (group.Reset == "earliest")
            return (ErrorCode.None, partition.LogStartOffset);
        if (group.ResetBackMs is not { } backMs)
            return (ErrorCode.None, partition.HighWatermark);
        long sinceMs = Math.Max(0, scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds() - backMs);
        using var timeout = new CancellationTokenSource(tierTimeout, scheduler.Time);
        (ErrorCode error, TimestampedOffset? found) = await partition.Reader.FindOffsetAsync(
            sinceMs,
            new DirectoryThreads(scheduler),
            timeout.Token
        );
        return (ErrorOf(error), Math.Min(found?.Offset ?? long.MaxValue, partition.HighWatermark));
    }

    // Members of share groups fail at errors that they do not expect, as those of the tier. After this one they try again.
    private static ErrorCode ErrorOf(ErrorCode error) =>
        error is ErrorCode.None or ErrorCode.OffsetOutOfRange or ErrorCode.CorruptMessage or ErrorCode.NotLeaderOrFollower
            ? error
            : ErrorCode.KafkaStorageError;

    // Returns null if that has to wait for the disk and may not.
    private static ShareRead? Acquire(
        ShareFetchWindow window,
        PartitionRead read,
        bool mayBlock,
        Func<FetchedBatches, IReadOnlyList<AcquiredRecords>> acquire
    )
    {
        ErrorCode error = ErrorCode.None;
        AbortedBatches? aborted = read.FindAborted is { } find
            ? new AbortedBatches((from, before) => find(from, before, mayBlock, out error), window.Last - window.First + 1)
            : null;
        if (FetchedBatches.Read(read.Records, window.First, window.Last, aborted, mayBlock) is not { } batches)
            return error == ErrorCode.None ? null : ShareRead.Failed(error);
        IReadOnlyList<AcquiredRecords> acquired = acquire(batches);
        return acquired.Count == 0
            ? ShareRead.Nothing
            : new ShareRead(ErrorCode.None, batches.Between(acquired[0].First, acquired[^1].Last), acquired);
    }
}
