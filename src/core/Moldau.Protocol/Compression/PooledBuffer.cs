namespace Moldau.Protocol.Compression;

/// <summary>
/// A growing buffer in an array of the <see cref="ReclaimablePool"/>. It has one owner and is not thread-safe. The results of
/// <see cref="Memory"/> and <see cref="Span"/> are valid until the next call that grows, clears or disposes the buffer.
/// </summary>
public sealed class PooledBuffer : IDisposable
{
    private byte[] array = [];

    /// <summary>Gets the number of bytes written.</summary>
    public int Length { get; private set; }

    /// <summary>Gets the written bytes.</summary>
    public Memory<byte> Memory => array.AsMemory(0, Length);

    /// <summary>Gets the written bytes as a span.</summary>
    public Span<byte> Span => array.AsSpan(0, Length);

    /// <summary>Gets the size of the current array.</summary>
    public int Capacity => array.Length;

    /// <summary>
    /// Returns space for at least <paramref name="size"/> bytes after the written ones. Call <see cref="Advance"/> with the number of bytes
    /// that were used.
    /// </summary>
    public Span<byte> GetSpan(int size)
    {
        Invariant.That(size >= 0);
        if (array.Length - Length < size)
            Grow(size);
        return array.AsSpan(Length);
    }

    /// <summary>Marks the next <paramref name="count"/> bytes as written.</summary>
    public void Advance(int count)
    {
        Invariant.That(count >= 0 && count <= array.Length - Length);
        Length += count;
    }

    /// <summary>Appends bytes.</summary>
    public void Write(ReadOnlySpan<byte> source)
    {
        source.CopyTo(GetSpan(source.Length));
        Length += source.Length;
    }

    /// <summary>Discards everything after the first <paramref name="length"/> bytes. Keeps the array.</summary>
    public void Truncate(int length)
    {
        Invariant.That(length >= 0 && length <= Length);
        Length = length;
    }

    /// <summary>Discards the content. Keeps the array.</summary>
    public void Clear() => Length = 0;

    /// <summary>Returns the array to the pool. The buffer can be used again.</summary>
    public void Dispose()
    {
        if (array.Length > 0)
            ReclaimablePool.Return(array);
        array = [];
        Length = 0;
    }

    private void Grow(int size)
    {
        long needed = Math.Max((long)Length + size, Math.Min(array.Length * 2L, Array.MaxLength));
        Invariant.That(needed <= Array.MaxLength);
        byte[] larger = ReclaimablePool.Rent((int)needed);
        Span.CopyTo(larger);
        if (array.Length > 0)
            ReclaimablePool.Return(array);
        array = larger;
    }
}
