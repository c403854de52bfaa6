using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage;
using Moldau.Storage.Epochs;
using Moldau.Storage.Files;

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
        if (result.Error != ErrorCode.None)
            throw new MetadataLogFailedException(log.Directory.Failure ?? new IOException(result.Reason));
    }

    /// <summary>Requests a flush. The log's listener is notified when it is done.</summary>
    public void RequestFlush() => log.RequestFlush();

    /// <summary>Truncates the log to an end offset.</summary>
    public void TruncateTo(long endOffset) => Guard(() => log.TruncateTo((Offset)endOffset));

    /// <summary>Deletes all records, and sets the offset of the next one.</summary>
    public void StartAt(long offset) => Guard(() => log.TruncateFullyAndStartAt((Offset)offset));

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
    /// <exception cref="MetadataLogCorruptException">The batches found do not follow one another.</exception>
    public List<ReadOnlyMemory<byte>>? Read(long from, long upperBound) =>
        Load(from, upperBound, ReadBytes) is { } bytes
            ? bytes.IsEmpty
                ? []
                : Split(bytes, from)
            : null;

    /// <summary>
    /// Reads whole batches from an offset within the log, as one block for a follower: at least one, and otherwise up to
    /// <paramref name="maxBytes"/>.
    /// </summary>
    /// <exception cref="MetadataReadPostponedException">Descriptors or memory are exhausted.</exception>
    /// <exception cref="MetadataLogFailedException">The disk failed.</exception>
    /// <exception cref="MetadataLogCorruptException">The batches found do not follow one another.</exception>
    public ReadOnlyMemory<byte> ReadBlock(long from, int maxBytes)
    {
        ReadOnlyMemory<byte>? bytes = Load(from, EndOffset, maxBytes);
        Invariant.That(bytes is { IsEmpty: false });
        return bytes.Value[..Split(bytes.Value, from).Sum(static batch => batch.Length)];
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
        finally
        {
            read.Records.Region?.File.Release();
        }
    }

    // The log has no gaps. The checksum of a batch does not cover its offset: following a damaged one would read the same batches forever,
    // or skip some.
    private List<ReadOnlyMemory<byte>> Split(ReadOnlyMemory<byte> bytes, long from)
    {
        List<ReadOnlyMemory<byte>> batches = [];
        long due = from;
        var enumerator = new RecordBatchEnumerator(bytes.Span);
        while (enumerator.MoveNext())
        {
            RecordBatchHeader header = enumerator.Current;
            bool follows = batches.Count == 0 ? header.BaseOffset <= due : header.BaseOffset == due;
            if (!follows || header.LastOffset < due)
                throw new MetadataLogCorruptException(
                    log.Directory.Path,
                    $"the metadata log has a batch of offsets {header.BaseOffset} to {header.LastOffset} where offset {due} is due"
                );
            batches.Add(bytes.Slice(enumerator.Position, enumerator.CurrentBytes.Length));
            due = header.LastOffset + 1;
        }

        return batches.Count > 0
            ? batches
            : throw new MetadataLogCorruptException(log.Directory.Path, $"the metadata log has no whole batch at offset {from}");
    }

    private static void Guard(Action change)
    {
        try
        {
            change();
        }
        catch (LogUnavailableException broken)
        {
            throw new MetadataLogFailedException(broken);
        }
    }
}
