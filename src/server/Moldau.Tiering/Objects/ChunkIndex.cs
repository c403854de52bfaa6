namespace Moldau.Tiering.Objects;

/// <summary>
/// Describes how the log of a segment lies in its object: in chunks of one size, each unchanged or compressed to a zstd frame. Immutable.
/// </summary>
public sealed class ChunkIndex
{
    /// <summary>The largest chunk that may be compressed. A chunk is decompressed as a whole, in memory.</summary>
    public const int CompressedChunkBytesMax = 256 << 20;

    // The position of each compressed chunk in the object, and the size of the object.
    private readonly long[]? positions;

    private ChunkIndex(int chunkBytes, int logBytes, long[]? positions)
    {
        ChunkBytes = chunkBytes;
        LogBytes = logBytes;
        this.positions = positions;
    }

    /// <summary>Gets the size of all chunks but the last, before compression.</summary>
    public int ChunkBytes { get; }

    /// <summary>Gets the size of the log before compression.</summary>
    public int LogBytes { get; }

    /// <summary>Gets whether the chunks are compressed.</summary>
    public bool IsCompressed => positions is not null;

    /// <summary>Gets the number of chunks.</summary>
    public int Count => (int)(((long)LogBytes + ChunkBytes - 1) / ChunkBytes);

    /// <summary>Gets the size of the object.</summary>
    public long StoredBytes => StoredPosition(Count);

    /// <summary>Gets the memory that the positions take.</summary>
    public long MemoryBytes => (positions?.LongLength ?? 0) * sizeof(long);

    /// <summary>Returns the index of a log that is stored unchanged.</summary>
    /// <exception cref="InvalidDataException">A size is not valid.</exception>
    public static ChunkIndex Plain(int chunkBytes, int logBytes) =>
        chunkBytes > 0 && logBytes >= 0
            ? new ChunkIndex(chunkBytes, logBytes, null)
            : throw new InvalidDataException($"a log of {logBytes} bytes cannot have chunks of {chunkBytes} bytes");

    /// <summary>Returns the index of a log whose chunks are compressed to the given sizes.</summary>
    /// <exception cref="InvalidDataException">The sizes do not match the log.</exception>
    public static ChunkIndex Compressed(int chunkBytes, int logBytes, ReadOnlySpan<int> storedSizes)
    {
        ChunkIndex plain = Plain(chunkBytes, logBytes);
        if (Math.Min(chunkBytes, logBytes) > CompressedChunkBytesMax)
            throw new InvalidDataException($"compressed chunks of {chunkBytes} bytes are above the limit of {CompressedChunkBytesMax}");
        if (storedSizes.Length != plain.Count)
            throw new InvalidDataException($"the log has {plain.Count} chunks, but {storedSizes.Length} are listed");
        long[] positions = new long[storedSizes.Length + 1];
        for (int i = 0; i < storedSizes.Length; i++)
        {
            // Above the bound of zstd for data that it cannot compress.
            int size = plain.SizeOf(i);
            if (storedSizes[i] <= 0 || storedSizes[i] > size + (size / 128) + 128)
                throw new InvalidDataException($"chunk {i} of {size} bytes cannot be compressed to {storedSizes[i]} bytes");
            positions[i + 1] = positions[i] + storedSizes[i];
        }

        return new ChunkIndex(chunkBytes, logBytes, positions);
    }

    /// <summary>Returns the size of a chunk before compression.</summary>
    public int SizeOf(int chunk) => (int)Math.Min(ChunkBytes, LogBytes - ((long)chunk * ChunkBytes));

    /// <summary>Returns the position of a chunk in the object; for <see cref="Count"/> the end of the object.</summary>
    public long StoredPosition(int chunk) => positions?[chunk] ?? Math.Min((long)chunk * ChunkBytes, LogBytes);

    /// <summary>Returns the size of a chunk in the object.</summary>
    public int StoredSizeOf(int chunk) => (int)(StoredPosition(chunk + 1) - StoredPosition(chunk));
}
