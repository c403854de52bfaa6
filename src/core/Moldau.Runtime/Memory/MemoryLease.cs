namespace Moldau.Runtime;

/// <summary>Represents bytes that were taken from a <see cref="MemoryShare"/>. Its owner disposes it once. The default holds none.</summary>
public readonly struct MemoryLease : IDisposable
{
    private readonly MemoryShare? share;
    private readonly MemoryHolder? holder;
    private readonly long counted;

    internal MemoryLease(MemoryShare share, MemoryHolder? holder, long bytes, long counted)
    {
        (this.share, this.holder, this.counted) = (share, holder, counted);
        Bytes = bytes;
    }

    /// <summary>Gets the number of bytes.</summary>
    public long Bytes { get; }

    /// <summary>Returns the bytes to their share.</summary>
    public void Dispose() => share?.Return(holder, counted, Bytes - counted);
}

/// <summary>Counts what one client holds of one <see cref="MemoryShare"/>, on all of its connections. Thread-safe.</summary>
public sealed class MemoryHolder
{
    private long bytes;

    internal long Bytes => Volatile.Read(ref bytes);

    internal void Add(long change) => Interlocked.Add(ref bytes, change);
}
