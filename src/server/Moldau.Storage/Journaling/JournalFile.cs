using Moldau.Protocol;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Represents an open file of the ring. It is filled with zeros before its first frame and overwritten in later generations, because a
/// write that changes neither size nor allocation is one operation for the disk instead of three.
/// </summary>
/// <remarks>The header is overwritten in place. It lies within one sector, which a power cut does not tear.</remarks>
internal sealed class JournalFile(IFile file, string path, int number)
{
    /// <summary>The most zeros that are written at a time.</summary>
    public const int ZerosMax = 1024 * 1024;

    private static readonly Memory<byte> ZeroBytes = DirectFile.Allocate(ZerosMax);

    public string Path => path;

    /// <summary>Gets the number in the name.</summary>
    public int Number => number;

    /// <summary>Gets the lock that is held from choosing the place of a write until it is recorded, so that no erasure hits a frame.</summary>
    public Lock WriteGate { get; } = new();

    /// <summary>Returns whole blocks of zeros for a direct write, at most <see cref="ZerosMax"/>.</summary>
    public static ReadOnlySpan<byte> Zeros(int bytes) => ZeroBytes.Span[..Math.Min(JournalFrame.Padded(bytes), ZerosMax)];

    /// <summary>Writes whole blocks durably. Blocking.</summary>
    public void Write(int position, ReadOnlySpan<byte> blocks)
    {
        Invariant.That(WriteGate.IsHeldByCurrentThread);
        file.Write(position, blocks);
        file.Flush();
    }

    public void Close() => file.Dispose();
}
