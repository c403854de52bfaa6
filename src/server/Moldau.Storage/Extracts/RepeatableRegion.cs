using System.Buffers;
using Microsoft.Win32.SafeHandles;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Storage.Extracts;

/// <summary>
/// Represents a region of a file whose bytes are the same at every read, or cannot be read. Bytes that were validated can therefore be
/// read again, although they may have left the page cache and come back from a faulty disk. Positions are those of the file. It takes 8
/// bytes of memory for 16 KiB, and does not own the file. Thread-safe once each byte has been read or given.
/// </summary>
public sealed class RepeatableRegion : IRegionFile
{
    private const int ChunkBytes = 16 * 1024;

    private readonly FileRegion region;
    private readonly uint?[] checksums;

    /// <summary>Initializes a region in which the first read of each byte counts.</summary>
    public RepeatableRegion(FileRegion region)
    {
        this.region = region;
        checksums = new uint?[(region.Length + (ChunkBytes - 1L)) / ChunkBytes];
    }

    /// <summary>Initializes a region for the content that was written to a file.</summary>
    public RepeatableRegion(IRegionFile file, ReadOnlySpan<byte> content)
        : this(new FileRegion(file, 0, content.Length)) => Compare(0, content);

    /// <inheritdoc/>
    SafeFileHandle? IRegionFile.Handle => null;

    /// <inheritdoc/>
    /// <exception cref="IOException">The file cannot be read, or has changed.</exception>
    public int Read(long position, Span<byte> target) => Read(position, target, mayWait: true);

    /// <inheritdoc/>
    /// <exception cref="IOException">The file cannot be read, or has changed.</exception>
    public int ReadCached(long position, Span<byte> target) => Read(position, target, mayWait: false);

    /// <summary>Checks that a part of the file has not changed. Returns false if it may not wait for the disk, but has to.</summary>
    /// <exception cref="IOException">The file cannot be read, or has changed.</exception>
    public bool TryVerify(long position, int length, bool mayWait)
    {
        // Small enough for the cache of the processor.
        const int PieceBytes = 8 * ChunkBytes;
        byte[] buffer = ArrayPool<byte>.Shared.Rent(PieceBytes);
        try
        {
            long start = position - region.Position,
                end = Math.Min(region.Length, (start + length + ChunkBytes - 1) / ChunkBytes * ChunkBytes);
            for (long at = start / ChunkBytes * ChunkBytes; at < end; at += PieceBytes)
            {
                if (ReadChunks(at, buffer.AsSpan(0, (int)Math.Min(PieceBytes, end - at)), mayWait) < 0)
                    return false;
            }

            return true;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <inheritdoc/>
    Task? IRegionFile.RunRead(Action read) => region.File.RunRead(read);

    /// <inheritdoc/>
    void IRegionFile.Release() { }

    // Returns fewer bytes than wanted at the end of each part: whole chunks are read into the target, and others through a buffer.
    private int Read(long position, Span<byte> target, bool mayWait)
    {
        long at = position - region.Position;
        Invariant.That(at >= 0);
        if (at >= region.Length || target.IsEmpty)
            return 0;
        int skipped = (int)(at % ChunkBytes),
            left = (int)(region.Length - at);
        if (skipped == 0 && target.Length >= Math.Min(left, ChunkBytes))
            return ReadChunks(at, target[..(target.Length >= left ? left : target.Length / ChunkBytes * ChunkBytes)], mayWait);
        Span<byte> chunk = stackalloc byte[Math.Min(ChunkBytes, skipped + Math.Min(left, ChunkBytes))];
        int read = ReadChunks(at - skipped, chunk, mayWait);
        if (read <= skipped)
            return Math.Min(read, 0);
        int count = Math.Min(read - skipped, target.Length);
        chunk.Slice(skipped, count).CopyTo(target);
        return count;
    }

    private int ReadChunks(long at, Span<byte> target, bool mayWait)
    {
        int read = 0;
        for (int count = -1; count != 0 && read < target.Length; read += count)
        {
            if ((count = ReadFile(region.Position + at + read, target[read..], mayWait)) < 0)
                return -1;
        }

        Compare(at, target[..read]);
        // The end of a file that is too short counts as content.
        if (read < target.Length && read % ChunkBytes == 0)
            CompareChunk(at + read, []);
        return read;
    }

    private int ReadFile(long position, Span<byte> target, bool mayWait)
    {
        try
        {
            return mayWait ? region.File.Read(position, target) : region.File.ReadCached(position, target);
        }
        catch (IOException failure)
        {
            region.File.ReadFailed(failure);
            throw;
        }
    }

    private void Compare(long at, ReadOnlySpan<byte> chunks)
    {
        for (long i = 0; i < chunks.Length; i += ChunkBytes)
            CompareChunk(at + i, chunks.Slice((int)i, (int)Math.Min(ChunkBytes, chunks.Length - i)));
    }

    private void CompareChunk(long at, ReadOnlySpan<byte> chunk)
    {
        uint checksum = Crc32C.Compute(chunk);
        if ((checksums[at / ChunkBytes] ??= checksum) != checksum)
            throw new IOException($"the content of the file has changed after byte {region.Position + at}");
    }
}
