namespace Moldau.Protocol.Compression;

/// <summary>
/// Reads pinned memory as a stream, in chunks. Records where the last chunk started and whether a reader wanted more data than there is.
/// </summary>
internal sealed unsafe class PointerStream(byte* source, int length) : Stream
{
    /// <summary>Maximum number of bytes per read.</summary>
    public const int ChunkBytes = 8192;

    private int position;

    /// <summary>Gets the start of the last chunk that was not empty.</summary>
    public int LastRead { get; private set; }

    /// <summary>Gets whether a read found no more data.</summary>
    public bool ReadPastEnd { get; private set; }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => length;

    public override long Position
    {
        get => position;
        set => throw new NotSupportedException();
    }

    public override int Read(Span<byte> buffer)
    {
        int count = Math.Min(Math.Min(buffer.Length, ChunkBytes), length - position);
        if (count == 0)
        {
            ReadPastEnd |= !buffer.IsEmpty;
            return 0;
        }

        new ReadOnlySpan<byte>(source + position, count).CopyTo(buffer);
        LastRead = position;
        position += count;
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
