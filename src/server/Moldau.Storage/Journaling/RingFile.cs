using Moldau.Protocol;

namespace Moldau.Storage.Journaling;

/// <summary>Tracks what a file of the ring holds. Part of the <see cref="JournalState"/>.</summary>
internal sealed class RingFile(JournalFile file, int size)
{
    private const int Start = Limits.BlockBytes;

    // The position after the frames of all generations that are not erased, and when the oldest of them was written.
    private int recordsEnd = Start;
    private long recordsSinceMs;

    public JournalFile File => file;

    /// <summary>Gets the generation in the header; -1 before the first one is written.</summary>
    public long Generation { get; private set; } = -1;

    /// <summary>Gets the size. A frame that has to be written although no file has room for it extends its file.</summary>
    public int Size { get; private set; } = size;

    /// <summary>Gets the position of the next frame.</summary>
    public int Position { get; private set; } = Start;

    /// <summary>Gets the size that the frames of the current generation would have without compression.</summary>
    public int UsedBytes { get; private set; }

    /// <summary>Gets the size that they have in the file.</summary>
    public int StoredBytes => Position - Start;

    /// <summary>Gets when the first frame of the current generation was written.</summary>
    public long BegunMs { get; private set; }

    /// <summary>Gets whether the file has frames of any generation.</summary>
    public bool HasRecords => recordsEnd > Start;

    /// <summary>Returns the room for further frames, whether or not they compress.</summary>
    /// <param name="usedMax">The limit of <see cref="UsedBytes"/>, unless the file is larger.</param>
    public int RoomWithin(long usedMax) => (int)Math.Clamp(Math.Max(Size, usedMax) - Start - UsedBytes, 0, Size - Position);

    /// <summary>Records that blocks are about to be written at <see cref="Position"/>. They may arrive although the write fails.</summary>
    public void BeginFrame(int bytes, long nowMs)
    {
        if (Position == Start)
            BegunMs = nowMs;
        if (!HasRecords)
            recordsSinceMs = nowMs;
        recordsEnd = Math.Max(recordsEnd, Position + bytes);
    }

    /// <summary>Records that these blocks are durable. Otherwise the next frame takes their place.</summary>
    public void EndFrame(int bytes, int roomBytes)
    {
        Invariant.That(bytes <= roomBytes);
        UsedBytes += roomBytes;
        Position += bytes;
        Size = Math.Max(Size, Position);
    }

    /// <summary>Records that the file gets no more frames. It may have none, if it was too small for the first.</summary>
    public void Leave(long nowMs)
    {
        if (Position == Start)
            BegunMs = nowMs;
    }

    /// <summary>Records that the header has a later generation, which makes all frames void.</summary>
    public void Renew(long generation)
    {
        Invariant.That(generation > Generation);
        if (recordsEnd <= Position)
            recordsSinceMs = BegunMs;
        Generation = generation;
        Position = Start;
        UsedBytes = 0;
    }

    /// <summary>Returns whether frames of earlier generations are left that were written before a time.</summary>
    public bool HasStaleRecords(long beforeMs) => recordsEnd > Position && recordsSinceMs <= beforeMs;

    /// <summary>Gets the blocks that earlier generations have left behind the frames of the current one.</summary>
    public (int Position, int End) Stale => (Position, recordsEnd);

    /// <summary>Records that the last of these blocks are zeros now.</summary>
    public void Erased(int bytes)
    {
        Invariant.That(recordsEnd - bytes >= Position);
        recordsEnd -= bytes;
    }
}
