using Moldau.Runtime.Files;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Represents a file of the <see cref="JournalRing"/>. It is filled with zeros before its first frame and overwritten in later generations,
/// because a write that changes neither size nor allocation is one operation for the disk instead of three. Thread-safe; writes block.
/// </summary>
/// <remarks>The header is overwritten in place. It lies within one sector, which a power cut does not tear.</remarks>
internal sealed class JournalFile(IFile file, string path, int size)
{
    /// <summary>The most zeros that are written at a time.</summary>
    public const int ZerosMax = 1024 * 1024;

    private const int Start = Limits.BlockBytes;

    private static readonly Memory<byte> ZeroBytes = DirectFile.Allocate(ZerosMax);

    // Held across a write, so that erasing never overwrites a frame.
    private readonly Lock gate = new();
    private volatile int position = Start,
        size = size;

    // The position after the frames of all generations that are not erased, and when the oldest of them was written.
    private volatile int recordsEnd = Start;
    private long recordsSinceMs;

    public string Path => path;

    /// <summary>Gets the generation in the header; null before the first one is written.</summary>
    public JournalGeneration? Generation { get; private set; }

    /// <summary>Gets the size. A frame that has to be written although no file has room for it extends its file.</summary>
    public int Size => size;

    /// <summary>Gets the size of the frames of the current generation.</summary>
    public int UsedBytes => position - Start;

    /// <summary>Gets the room for further frames.</summary>
    public int RoomBytes => size - position;

    /// <summary>Gets when the first frame of the current generation was written.</summary>
    public long BegunMs { get; private set; }

    /// <summary>Gets whether the file has frames of any generation.</summary>
    public bool HasRecords => recordsEnd > Start;

    /// <summary>Returns whole blocks of zeros for a direct write, at most <see cref="ZerosMax"/>.</summary>
    public static ReadOnlySpan<byte> Zeros(int bytes) => ZeroBytes.Span[..Math.Min(JournalFrame.Padded(bytes), ZerosMax)];

    /// <summary>Appends a frame durably. If that fails, the next frame takes its place.</summary>
    public void Append(JournalFrame frame, long number, long nowMs)
    {
        lock (gate)
        {
            ReadOnlySpan<byte> blocks = frame.Seal(Generation!.Value, position, number);
            int end = position + blocks.Length;
            if (position == Start)
                BegunMs = nowMs;
            if (!HasRecords)
                recordsSinceMs = nowMs;
            recordsEnd = Math.Max(recordsEnd, end);
            Write(position, blocks);
            (size, position) = (Math.Max(size, end), end);
        }
    }

    /// <summary>Records that the file gets no more frames. It may have none, if it was too small for the first.</summary>
    public void Leave(long nowMs)
    {
        if (position == Start)
            BegunMs = nowMs;
    }

    /// <summary>Writes the header durably. With a new generation, all frames are void.</summary>
    public void WriteHeader(Span<byte> block, JournalGeneration generation, int files)
    {
        lock (gate)
        {
            JournalFrame.WriteHeader(block, generation, size, files);
            Write(0, block);
            if (generation == Generation)
                return;
            if (recordsEnd <= position)
                recordsSinceMs = BegunMs;
            (Generation, position) = (generation, Start);
        }
    }

    /// <summary>Returns whether frames of earlier generations are left that were written before a time.</summary>
    public bool HasStaleRecords(long beforeMs) => recordsEnd > position && recordsSinceMs <= beforeMs;

    /// <summary>Erases the last bytes of the frames that earlier generations have left. Returns whether there are more.</summary>
    public bool Erase(int bytesMax)
    {
        lock (gate)
        {
            ReadOnlySpan<byte> zeros = Zeros(Math.Min(bytesMax, recordsEnd - position));
            if (zeros.IsEmpty)
                return false;
            Write(recordsEnd - zeros.Length, zeros);
            recordsEnd -= zeros.Length;
            return recordsEnd > position;
        }
    }

    public void Close() => file.Dispose();

    private void Write(int at, ReadOnlySpan<byte> blocks)
    {
        file.Write(at, blocks);
        file.Flush();
    }
}
