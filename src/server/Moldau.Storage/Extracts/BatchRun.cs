using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Epochs;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Storage.Producers;
using Moldau.Storage.Recovery;

namespace Moldau.Storage.Extracts;

/// <summary>
/// Represents consecutive batches as the file of one segment, with the indexes that it would have. Those of a <see cref="LogExtract"/> are
/// readable until it is disposed, and reads return the bytes that have passed the validator, or fail.
/// </summary>
public sealed class BatchRun : IRegionFile
{
    private const int IndexIntervalBytes = 4096;

    private readonly List<FileRegion> regions = [];
    private readonly ProducerStateTable producers = new();
    private readonly List<AbortedTransaction> aborted = [];
    private readonly List<(int Offset, int Position)> offsets = [];
    private readonly List<(long TimestampMs, int Offset)> times = [];
    private long offsetOfMaxTimestamp;
    private int indexedPosition;

    internal BatchRun(long startOffset, byte[] openAtStart)
    {
        (StartOffset, EndOffset, OpenAtStart) = (startOffset, startOffset, openAtStart);
        ProducerSnapshotFile.Decode(openAtStart)?.ForEach(producers.Load);
    }

    /// <summary>Gets the function that runs reads which wait for the disk.</summary>
    internal Func<Action, Task>? RunRead { get; init; }

    /// <summary>Gets the first offset.</summary>
    public long StartOffset { get; }

    /// <summary>Gets the offset after the last one.</summary>
    public long EndOffset { get; private set; }

    /// <summary>Gets the size of the batches.</summary>
    public int SizeBytes { get; private set; }

    /// <summary>Gets the largest timestamp; -1 if the records have none.</summary>
    public long MaxTimestampMs { get; private set; } = -1;

    /// <summary>Gets whether records are missing, because a cleaner has removed them.</summary>
    public bool HasGaps { get; private set; }

    /// <summary>Gets whether there is an abort marker, also of a transaction without a batch in the run.</summary>
    public bool HasAborts { get; private set; }

    /// <summary>Gets the transactions that are open at the start, as a producer snapshot; empty if there are none.</summary>
    public byte[] OpenAtStart { get; }

    /// <summary>Gets those that are open at the end.</summary>
    public byte[] OpenAtEnd { get; private set; } = [];

    /// <inheritdoc/>
    SafeFileHandle? IRegionFile.Handle => null;

    /// <summary>Joins regions of whole batches. It is not known which transactions are open before them. Blocking.</summary>
    /// <exception cref="IOException">The regions cannot be read, or are damaged.</exception>
    public static BatchRun Join(IReadOnlyList<FileRegion> regions, SegmentBounds bounds)
    {
        var run = new BatchRun(bounds.BaseOffset, []);
        run.regions.AddRange(regions);
        using var batches = new SegmentValidator(run, bounds with { Size = regions.Sum(static each => each.Length) });
        while (batches.MoveNext())
        {
            if (batches.Damage is { } damage)
                throw new RecordFormatException(RecordFormatError.Checksum, $"the temporary copy of the segment is damaged: {damage}");
            run.Add(batches.Header, ProducerReplay.Marker(run, batches.Header, batches.Position));
        }

        run.Finish(null);
        // With a last stable offset of 0, a search for aborted transactions goes on, which is always correct.
        foreach (ref AbortedTransaction each in CollectionsMarshal.AsSpan(run.aborted))
            each = each with { LastStableOffset = 0 };
        return run;
    }

    /// <summary>Returns the content of a snapshot file that has the open transactions of <see cref="OpenAtStart"/> or the like.</summary>
    public static byte[] SnapshotFile(byte[] openTransactions) =>
        openTransactions.Length > 0 ? openTransactions : ProducerSnapshotFile.Encode([]);

    /// <summary>Returns where the oldest of some open transactions begins; null if there are none, and 0 if they cannot be read.</summary>
    public static long? FirstOpenOffset(byte[] openTransactions) =>
        ProducerSnapshotFile.Decode(SnapshotFile(openTransactions)) is { } producers
            ? producers.Where(static each => each.TransactionStart >= 0).Min(static each => (long?)each.TransactionStart)
            : 0;

    /// <summary>Returns the content of the file of leader epochs.</summary>
    public static byte[] EpochFile(IEnumerable<EpochStart> epochs) => Encoding.UTF8.GetBytes(LeaderEpochCheckpointFile.Format([.. epochs]));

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

    /// <summary>Returns the transaction index; null if no transaction is aborted in the run.</summary>
    public byte[]? TransactionIndex() => aborted.Count == 0 ? null : Indexes.TransactionIndex.Encode(CollectionsMarshal.AsSpan(aborted));

    /// <inheritdoc/>
    public int Read(long position, Span<byte> target)
    {
        int read = 0;
        foreach (FileRegion region in regions)
        {
            int count = (int)Math.Clamp(region.Length - position, 0, target.Length - read);
            (region with { Position = region.Position + position }).ReadInto(target.Slice(read, count));
            read += count;
            position = Math.Max(0, position - region.Length);
        }

        return read;
    }

    /// <inheritdoc/>
    Task? IRegionFile.RunRead(Action read) => RunRead?.Invoke(read);

    /// <inheritdoc/>
    void IRegionFile.Release() { }

    internal static byte[] OpenTransactionsOf(ProducerStateTable producers) =>
        producers.OngoingTransactions == 0
            ? []
            : ProducerSnapshotFile.Encode(Array.FindAll(producers.Ordered(), static producer => producer.TransactionStart >= 0));

    /// <summary>Adds batches until the run has enough. Returns whether it has taken all of them.</summary>
    internal bool Add(HeldBatches batches, int enoughBytes)
    {
        (int before, int position) = (SizeBytes, -1);
        bool hasMore;
        // The indexes have offsets relative to the start.
        while (
            (hasMore = batches.TryPeek(out RecordBatchHeader batch))
            && SizeBytes < enoughBytes
            && (SizeBytes == 0 || batch.LastOffset.Value - StartOffset <= int.MaxValue)
        )
        {
            position = position < 0 ? batches.Position : position;
            Add(batch, ProducerReplay.Marker(batches.File!, batch, batches.Position));
            batches.Take();
        }

        if (SizeBytes > before)
            regions.Add(new FileRegion(batches.File!, position, SizeBytes - before));
        return !hasMore;
    }

    /// <summary>Ends the run, at the end of its extract if that is given.</summary>
    internal void Finish(long? endOffset)
    {
        HasGaps |= endOffset > EndOffset;
        EndOffset = endOffset ?? EndOffset;
        OpenAtEnd = OpenTransactionsOf(producers);
        IndexTime();
    }

    private static byte[] Encode<T>(List<T> entries, Action<WireWriter, T> write)
    {
        using var writer = new WireWriter();
        entries.ForEach(entry => write(writer, entry));
        return writer.ToArray();
    }

    private void Add(in RecordBatchHeader batch, TransactionMarker? marker)
    {
        HasGaps |= batch.BaseOffset.Value > EndOffset || batch.Count <= batch.LastOffsetDelta;
        if (batch.MaxTimestamp > MaxTimestampMs)
            (MaxTimestampMs, offsetOfMaxTimestamp) = (batch.MaxTimestamp, batch.LastOffset.Value);
        if (SizeBytes - indexedPosition > IndexIntervalBytes)
        {
            offsets.Add(((int)(batch.LastOffset.Value - StartOffset), indexedPosition = SizeBytes));
            IndexTime();
        }

        HasAborts |= marker is { Commit: false };
        if (batch.IsTransactional && producers.Apply(batch, marker) is { } transaction)
            aborted.Add(transaction);
        SizeBytes += batch.SizeInBytes;
        EndOffset = batch.LastOffset.Value + 1;
    }

    private void IndexTime()
    {
        if (MaxTimestampMs > (times.Count > 0 ? times[^1].TimestampMs : -1))
            times.Add((MaxTimestampMs, (int)(offsetOfMaxTimestamp - StartOffset)));
    }
}
