using Moldau.Protocol;
using Moldau.Storage.Files;

namespace Moldau.Storage.Recovery;

/// <summary>Represents a complete batch that was read from a log file into a pooled buffer.</summary>
internal readonly struct BatchBytes(byte[] buffer, int length) : IDisposable
{
    public ReadOnlyMemory<byte> Memory => buffer.AsMemory(0, length);

    /// <summary>Reads a batch. The size is known to be within the file.</summary>
    public static BatchBytes Read(IRegionFile file, int position, int size)
    {
        Invariant.That(size <= Limits.BatchBytesMax);
        byte[] buffer = ReclaimablePool.Rent(size);
        if (size - file.ReadFully(position, buffer.AsSpan(0, size)) is > 0 and var missing)
            throw new EndOfStreamException($"the log file ends {missing} bytes before the end of a batch");
        return new BatchBytes(buffer, size);
    }

    public void Dispose() => ReclaimablePool.Return(buffer);
}
