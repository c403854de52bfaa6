using Moldau.Protocol;
using Moldau.Storage;
using Moldau.Storage.Indexes;

namespace Moldau.Broker.Partitions;

/// <summary>Reads a log: on the caller's thread if the page cache has the indexes, and otherwise on those of its directory.</summary>
internal static class LocalReads
{
    /// <inheritdoc cref="PartitionReader.ReadAsync"/>
    public static ValueTask<PartitionRead> ReadAsync(PartitionLog log, in ReadRange range) =>
        TryRead(log, range, mayBlock: false, out PartitionRead read) ? new(read) : new(ReadFromDiskAsync(log, range));

    /// <inheritdoc cref="PartitionReader.ReadBlocking"/>
    public static PartitionRead ReadBlocking(PartitionLog log, in ReadRange range)
    {
        Invariant.That(TryRead(log, range, mayBlock: true, out PartitionRead read));
        return read;
    }

    private static async Task<PartitionRead> ReadFromDiskAsync(PartitionLog log, ReadRange range)
    {
        PartitionRead read = default;
        await log.Directory.Io.ReadAsync(() => read = ReadBlocking(log, range));
        return read;
    }

    // Returns false if the read has to wait for the disk and may not.
    private static bool TryRead(PartitionLog log, in ReadRange range, bool mayBlock, out PartitionRead read)
    {
        long end = range.Aborted == AbortedLookup.None ? range.End : Math.Min(range.End, log.DecidedEnd((Offset)range.From));
        if (end == range.From && end < range.End && end >= log.LocalStartOffset)
        {
            read = PartitionRead.Failed(ErrorCode.CorruptMessage, log.LogStartOffset);
            return true;
        }

        if (range.IsValidated)
            log.Distrust((Offset)range.From, (Offset)end);
        LogReadResult found = ReadBatches(log, range, end, mayBlock);
        // Checked after the read, which local retention may have overtaken.
        bool hasMoved = found.Error == ErrorCode.OffsetOutOfRange && log.IsOnlyInTier(range.From);
        read = hasMoved
            ? PartitionRead.Failed(ErrorCode.OffsetMovedToTieredStorage, found.LogStartOffset)
            : new PartitionRead(found.Error, found.Records, found.LogStartOffset)
            {
                IsLastGap = range.SkipsGaps && found.GapEnd >= range.End && found.SizeInBytes > 0,
            };
        if (found.NeedsDisk || found.Error != ErrorCode.None || range.Aborted == AbortedLookup.None)
            return !found.NeedsDisk;
        if (range.Aborted == AbortedLookup.OnDemand)
        {
            read = read with { FindAborted = SearchIn(log, found) };
            return true;
        }

        if (FindAborted(log, found, range.From, long.MaxValue, mayBlock, out ErrorCode error) is { } aborted)
        {
            read = read with { Aborted = aborted };
            return true;
        }

        // Without the list, a consumer would return aborted records as committed.
        read.Release();
        read = PartitionRead.Failed(error, found.LogStartOffset);
        return error != ErrorCode.None;
    }

    private static LogReadResult ReadBatches(PartitionLog log, in ReadRange range, long end, bool mayBlock)
    {
        LogReadResult found = log.Read((Offset)range.From, range.MaxBytes, (Offset)end, range.AtLeastOneBatch, mayBlock);
        while (range.SkipsGaps && found.GapEnd > 0 && found.GapEnd < end)
        {
            LogReadResult next = log.Read((Offset)found.GapEnd, range.MaxBytes, (Offset)end, range.AtLeastOneBatch, mayBlock);
            // If nothing readable follows, only the gap batch moves the consumer on, and to the offset that an error is about.
            if (!next.NeedsDisk && (next.Error != ErrorCode.None || (next.SizeInBytes == 0 && range.AtLeastOneBatch)))
                break;
            found.Records.Region?.File.Release();
            found = next;
        }

        return found;
    }

    // Separate method, so that other reads allocate no closure.
    private static AbortedSearch SearchIn(PartitionLog log, LogReadResult found) =>
        (long from, long before, bool mayBlock, out ErrorCode error) => FindAborted(log, found, from, before, mayBlock, out error);

    private static IReadOnlyList<AbortedTransaction>? FindAborted(
        PartitionLog log,
        in LogReadResult found,
        long from,
        long before,
        bool mayBlock,
        out ErrorCode error
    )
    {
        IReadOnlyList<AbortedTransaction>? aborted = log.AbortedTransactions((Offset)from, (Offset)before, found, mayBlock, out error);
        // The records are still open, but the index of their transactions may have been removed.
        if (log.IsOnlyInTier(from))
            error = ErrorCode.OffsetMovedToTieredStorage;
        return error == ErrorCode.None ? aborted : null;
    }
}
