using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>
/// Recognizes readers by their offsets, since a read does not tell who it is for, and shares the cache among them. Thread-safe.
/// </summary>
internal sealed class SequentialReaders(ColdReadOptions options, TimeProvider time)
{
    /// <summary>The time without a read after which a reader is taken to be gone.</summary>
    public const long IdleMs = 30_000;

    private const int PerPartitionMax = 64,
        TotalMax = 16_384;

    // Read-ahead grows with what has been read, so that a reader which stops soon has caused few downloads.
    private const int AheadPerByteRead = 16;

    private readonly Lock gate = new();
    private readonly Dictionary<RemotePartition, List<TrackedReader>> partitions = [];
    private int count;
    private int sequential;

    /// <summary>Returns the reader that repeats or continues its last read at an offset, or a new one.</summary>
    public TrackedReader Begin(RemotePartition partition, long offset)
    {
        lock (gate)
        {
            TrackedReader reader = Find(partition, offset) ?? Add(partition, offset);
            if (offset > reader.Offset && reader.LastBytes > 0)
            {
                if (reader.ReadBytes == 0)
                    sequential++;
                (reader.ReadBytes, reader.LastBytes) = (reader.ReadBytes + reader.LastBytes, 0);
            }

            (reader.Offset, reader.UsedMs) = (offset, time.MonotonicMs);
            return reader;
        }
    }

    /// <summary>Records the result of a read.</summary>
    public void Served(TrackedReader reader, long nextOffset, int bytes)
    {
        lock (gate)
            (reader.NextOffset, reader.LastBytes) = (Math.Max(reader.NextOffset, nextOffset), Math.Max(reader.LastBytes, bytes));
    }

    /// <summary>
    /// Returns the downloads for a read. The shares of all readers are a third of the cache: a reader also occupies the block that it is
    /// in and one that reaches beyond its share, each of half a share, and the last third is for look-ups.
    /// </summary>
    public ReadPlan Plan(TrackedReader reader, int maxBytes, long budget)
    {
        lock (gate)
        {
            long read = reader.ReadBytes;
            int readers = Math.Max(1, read > 0 ? sequential : count);
            long share = budget / (3L * readers);
            int largest = (int)Math.Clamp(share / 2, options.SmallestBlockBytes, int.MaxValue);
            if (read == 0)
                return new ReadPlan(Math.Min(Math.Clamp(maxBytes, options.SmallestBlockBytes, options.LookUpBytes), largest), 0, 0, 0);
            long ahead =
                share < options.SmallestBlockBytes ? 0 : Math.Min(Math.Min(share, options.ReadAheadBytes), read * AheadPerByteRead);
            return new ReadPlan(Math.Min(options.BlockBytes, largest), largest, ahead, options.MaxFiles / (2 * readers))
            {
                IsScan = read > options.ScanBytes,
            };
        }
    }

    /// <summary>Forgets idle readers.</summary>
    public void Sweep()
    {
        lock (gate)
        {
            long oldestMs = time.MonotonicMs - IdleMs;
            foreach ((RemotePartition partition, List<TrackedReader> readers) in partitions)
            {
                foreach (TrackedReader idle in readers.FindAll(reader => reader.UsedMs < oldestMs))
                    Remove(readers, idle);
                if (readers.Count == 0)
                    partitions.Remove(partition);
            }
        }
    }

    private TrackedReader? Find(RemotePartition partition, long offset)
    {
        if (!partitions.TryGetValue(partition, out List<TrackedReader>? readers))
            return null;
        TrackedReader? found = null;
        foreach (TrackedReader reader in readers)
        {
            if (offset >= reader.Offset && offset <= reader.NextOffset && (found is null || reader.ReadBytes > found.ReadBytes))
                found = reader;
        }

        return found;
    }

    private TrackedReader Add(RemotePartition partition, long offset)
    {
        var added = new TrackedReader { Offset = offset, NextOffset = offset };
        if (count == TotalMax)
            return added;
        if (!partitions.TryGetValue(partition, out List<TrackedReader>? readers))
            partitions[partition] = readers = [];
        if (readers.Count == PerPartitionMax)
            Remove(readers, readers.MinBy(static reader => reader.UsedMs)!);
        readers.Add(added);
        count++;
        return added;
    }

    private void Remove(List<TrackedReader> readers, TrackedReader reader)
    {
        readers.Remove(reader);
        count--;
        if (reader.ReadBytes > 0)
            sequential--;
    }
}

/// <summary>Represents reads of a partition of which each begins where the one before has ended.</summary>
internal sealed class TrackedReader
{
    /// <summary>Gets or sets the offset of the last read.</summary>
    public long Offset { get; set; }

    /// <summary>Gets or sets the offset at which the next read is expected.</summary>
    public long NextOffset { get; set; }

    /// <summary>Gets or sets the size of the last read.</summary>
    public int LastBytes { get; set; }

    /// <summary>Gets or sets the size of all reads before the last.</summary>
    public long ReadBytes { get; set; }

    /// <summary>Gets or sets the time of the last read.</summary>
    public long UsedMs { get; set; }

    /// <summary>
    /// Gets or sets the segment whose indexes were last fetched ahead. Not guarded: a race repeats a shared download's wait.
    /// </summary>
    public Uuid Prepared { get; set; }
}

/// <summary>Describes the downloads for a read.</summary>
/// <param name="BlockBytes">The size of a block.</param>
/// <param name="LargestBlockBytes">The size up to which blocks may grow for compressed chunks.</param>
/// <param name="AheadBytes">How far to read ahead.</param>
/// <param name="AheadBlocks">The number of blocks in that range.</param>
internal readonly record struct ReadPlan(int BlockBytes, int LargestBlockBytes, long AheadBytes, int AheadBlocks)
{
    /// <summary>Gets whether the reader has read more than <see cref="ColdReadOptions.ScanBytes"/>.</summary>
    public bool IsScan { get; init; }

    /// <summary>Gets whether anything is read ahead.</summary>
    public bool ReadsAhead => AheadBytes > 0 && AheadBlocks > 0;

    /// <summary>Returns the size of a block of a segment. Neighbours both download the compressed chunk in which they meet.</summary>
    public int BlockBytesFor(SegmentMap map) =>
        map.Chunks.IsCompressed
            ? (int)Math.Max(BlockBytes, Math.Min(LargestBlockBytes, Math.Min(4L * map.Chunks.ChunkBytes, 4L * BlockBytes)))
            : BlockBytes;
}
