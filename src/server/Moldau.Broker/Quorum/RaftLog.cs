using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Epochs;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Quorum;

/// <summary>
/// Represents the metadata log as raft uses it: a partition log that is written and read in whole batches. A failure of its disk is
/// reported as <see cref="MetadataLogFailedException"/>, which stops the node.
/// </summary>
internal sealed class RaftLog(PartitionLog log)
{
    private const int ReadBytes = 1024 * 1024;

    public long StartOffset => log.LogStartOffset;

    public long EndOffset => log.LogEndOffset;

    public long FlushedOffset => log.FlushedOffset;

    public long SizeInBytes => log.SizeInBytes;

    public IReadOnlyList<EpochStart> Epochs => log.Epochs;

    /// <inheritdoc cref="PartitionLog.Damage"/>
    public IReadOnlyList<DamagedRange> Damage => log.Damage;

    /// <summary>Gets the time of the last record; null if the log is empty.</summary>
    /// <exception cref="MetadataReadPostponedException">Descriptors or memory are exhausted.</exception>
    /// <exception cref="MetadataLogFailedException">The disk failed.</exception>
    public long? LastAppendMs =>
        EndOffset is var end && end > StartOffset && Read(end - 1, end) is [.., var last]
            ? new RecordBatchHeader(last.Span).MaxTimestamp
            : null;

    /// <exception cref="MetadataLogFailedException">The log's directory is offline.</exception>
    public void ThrowIfFailed()
    {
        if (log.Directory.Failure is { } failure)
            throw new MetadataLogFailedException(failure);
    }

    /// <summary>Appends whole batches that start at the log end offset.</summary>
    /// <exception cref="MetadataLogFailedException">The disk failed.</exception>
    public void Append(ReadOnlyMemory<byte> batches)
    {
        AppendResult result = log.AppendAsFollower(batches);
        if (result.Error == ErrorCode.KafkaStorageError && !log.Directory.IsOffline)
            result = log.AppendAsFollower(batches);
        if (result.Error != ErrorCode.None)
            throw new MetadataLogFailedException(log.Directory.Failure ?? new IOException(result.Reason));
    }

    /// <summary>Requests a flush. The log's listener is notified when it is done.</summary>
    public void RequestFlush() => log.RequestFlush();

    public void TruncateTo(long endOffset) => Guard(() => log.TruncateTo((Offset)endOffset));

    /// <summary>Deletes all records, and sets the offset of the next one.</summary>
    public void StartAt(long offset) => Guard(() => log.TruncateFullyAndStartAt((Offset)offset));

    /// <summary>Ends the active segment.</summary>
    public void Roll() => Guard(log.Roll);

    /// <summary>Raises the high watermark.</summary>
    public void SetHighWatermark(long offset) => log.SetHighWatermark((Offset)offset);

    /// <summary>Deletes the records below an offset. A snapshot must cover them.</summary>
    public void DeleteBefore(long offset) =>
        Guard(() =>
        {
            Invariant.That(log.DeleteRecords((Offset)offset) == ErrorCode.None);
            log.DeleteOldSegments();
        });

    /// <summary>
    /// Reads whole batches below <paramref name="upperBound"/>, starting with the one that contains <paramref name="from"/>. Returns at
    /// least one if there is one, and null if the log starts after that offset.
    /// </summary>
    /// <exception cref="MetadataReadPostponedException">Descriptors or memory are exhausted.</exception>
    /// <exception cref="MetadataLogFailedException">The disk failed.</exception>
    /// <exception cref="MetadataLogCorruptException">The first batch is damaged.</exception>
    public List<ReadOnlyMemory<byte>>? Read(long from, long upperBound) =>
        Load(from, upperBound, ReadBytes) is { } bytes
            ? bytes.IsEmpty && from >= Math.Min(upperBound, EndOffset)
                ? []
                : Split(bytes, from)
            : null;

    /// <summary>
    /// Reads whole batches from an offset within the log, as one block for a follower: at least one, and otherwise up to
    /// <paramref name="maxBytes"/>.
    /// </summary>
    /// <exception cref="MetadataReadPostponedException">Descriptors or memory are exhausted.</exception>
    /// <exception cref="MetadataLogFailedException">The disk failed.</exception>
    /// <exception cref="MetadataLogCorruptException">The first batch is damaged.</exception>
    public ReadOnlyMemory<byte> ReadBlock(long from, int maxBytes)
    {
        ReadOnlyMemory<byte>? bytes = Load(from, EndOffset, maxBytes);
        Invariant.That(bytes is not null);
        return bytes.Value[..Split(bytes.Value, from).Sum(static batch => batch.Length)];
    }

    /// <summary>Returns whether the batch at an offset within the log can be read and is intact.</summary>
    /// <exception cref="MetadataReadPostponedException">Descriptors or memory are exhausted.</exception>
    public bool CanRead(long offset)
    {
        try
        {
            return !ReadBlock(offset, 1).IsEmpty;
        }
        catch (MetadataLogCorruptException)
        {
            return false;
        }
    }

    private ReadOnlyMemory<byte>? Load(long from, long upperBound, int maxBytes)
    {
        LogReadResult read = log.Read((Offset)from, maxBytes, (Offset)upperBound, atLeastOneBatch: true);
        if (read.Error == ErrorCode.OffsetOutOfRange)
            return null;
        if (read.Error != ErrorCode.None)
        {
            ThrowIfFailed();
            // The directory is online: the storage error is a lack of resources.
            if (read.Error == ErrorCode.KafkaStorageError)
                throw new MetadataReadPostponedException();
            if (read.Error == ErrorCode.CorruptMessage)
                throw Corrupt(from);
            throw new MetadataLogFailedException(new IOException(read.Error.KafkaName()));
        }

        if (read.SizeInBytes == 0)
            return ReadOnlyMemory<byte>.Empty;
        try
        {
            return read.Records.ToMemory();
        }
        catch (DiskException shortage) when (shortage.Failure is DiskFailure.Exhausted or DiskFailure.InUse)
        {
            throw new MetadataReadPostponedException(shortage);
        }
        catch (EndOfStreamException)
        {
            throw Corrupt(from);
        }
        finally
        {
            read.Records.Region?.File.Release();
        }
    }

    // Returns the batches before the first damaged one. The checksum covers neither offset nor epoch, but the log has no gaps and knows its
    // epochs.
    private List<ReadOnlyMemory<byte>> Split(ReadOnlyMemory<byte> bytes, long from)
    {
        List<ReadOnlyMemory<byte>> batches = [];
        long due = from;
        using var validator = new SegmentValidator(new MemoryFile(bytes), new SegmentBounds(0, long.MaxValue, bytes.Length));
        while (validator.MoveToIntact(bytes.Length))
        {
            RecordBatchHeader header = validator.Header;
            bool follows =
                header.BaseOffset == due || (batches.Count == 0 && header.BaseOffset < due && header.LastOffset >= due && IsPlaced(header));
            // Retention may have removed the epoch since the read.
            bool hasEpoch = log.EpochForOffset((Offset)due) is var epoch && (epoch == header.LeaderEpoch || epoch == LeaderEpoch.None);
            if (!follows || header.IsLegacy || !hasEpoch)
                break;
            batches.Add(bytes[validator.Position..validator.EndPosition]);
            due = header.LastOffset + 1;
        }

        return batches.Count > 0 ? batches : throw Corrupt(from);
    }

    // A read may begin within a batch. If its base offset is damaged, that offset belongs to an earlier batch.
    private bool IsPlaced(RecordBatchHeader header)
    {
        if (Load(header.BaseOffset, EndOffset, 1) is not { } bytes)
            return header.BaseOffset >= 0;
        return bytes.Length >= RecordBatchLayout.HeaderBytes && new RecordBatchHeader(bytes.Span).Crc == header.Crc;
    }

    private MetadataLogCorruptException Corrupt(long offset) =>
        new(log.FolderPath, $"the metadata log has no intact batch at offset {offset}");

    // A failure that leaves the directory online was due to a damaged index, which the log has rebuilt.
    private void Guard(Action change, bool mayRepeat = true)
    {
        try
        {
            change();
        }
        catch (LogUnavailableException) when (mayRepeat && !log.Directory.IsOffline)
        {
            Guard(change, mayRepeat: false);
        }
        catch (LogUnavailableException broken)
        {
            throw new MetadataLogFailedException(broken);
        }
    }
}
