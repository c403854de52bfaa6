using Moldau.Protocol;
using Moldau.Storage.Files;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Represents one of the two files of a journal. It grows ahead of its frames and is overwritten in later generations, because a flush that
/// changes neither size nor allocation is one write for the disk instead of three. Used by one thread at a time, except for
/// <see cref="Logs"/> and <see cref="HasDeletedRecords"/>.
/// </summary>
/// <remarks>The first frame is overwritten in place. It lies within one sector, which a power cut does not tear.</remarks>
internal sealed class JournalFile(LogDirectory directory, int number)
{
    private const int GrowthBytesMax = 1024 * 1024;

    // Few frames of this size fit into the zeros, which would nearly double the bytes that their flushes write.
    private const int LargeFrameBytes = GrowthBytesMax / 8;

    private static readonly byte[] Zeros = new byte[64 * 1024];

    private IFile? file;
    private JournalGeneration generation;
    private long allocated,
        flushedBytes,
        declaredBytes;
    private int deletions,
        erasedDeletions;
    private volatile bool hasHadFrames;

    /// <summary>Gets the size of the frames of the current generation, without the first one.</summary>
    public long Position { get; private set; }

    /// <summary>Gets the logs with entries in the current generation. Guarded by a lock of the <see cref="Journal"/>.</summary>
    public Dictionary<TopicPartition, LogState> Logs { get; } = [];

    /// <summary>Gets whether frames of any generation may have records of a log that was deleted.</summary>
    public bool HasDeletedRecords => Volatile.Read(ref deletions) != Volatile.Read(ref erasedDeletions);

    /// <summary>Creates the file and flushes its first frame, unless that is done. Blocking.</summary>
    public void Create(long journalId)
    {
        if (flushedBytes > 0)
            return;
        file ??= directory.Files.Open(JournalNames.PathsIn(directory.Path)[number], FileOpen.CreateEmpty);
        generation = new JournalGeneration(journalId, number);
        WriteFirstFrame(generation, JournalFrame.FirstFrameBytes);
        file.Flush();
        allocated = flushedBytes = declaredBytes = JournalFrame.FirstFrameBytes;
    }

    /// <summary>Records that the file is about to get a frame. Called before its logs are checked for their deletion.</summary>
    public void BeginUse() => hasHadFrames = true;

    /// <summary>Records that a log is deleted, and gets no more entries. The next <see cref="Clear"/> then erases all frames.</summary>
    public void LogDeleted()
    {
        if (hasHadFrames)
            Interlocked.Increment(ref deletions);
    }

    /// <summary>Appends a frame and flushes it. Blocking. If that fails, the next frame takes its place.</summary>
    public void Append(JournalFrame frame)
    {
        // Only a size that is durable may be declared, so the first frame follows one flush behind.
        long declared = flushedBytes,
            start = JournalFrame.FirstFrameBytes + Position;
        if (declared != declaredBytes)
            WriteFirstFrame(generation, declared);
        file!.Write(start, frame.Seal(generation, (int)start));
        if (start + frame.Length > allocated)
            Grow(file, start + frame.Length, frame.Length < LargeFrameBytes ? GrowthBytesMax : 0);
        file.Flush();
        (declaredBytes, flushedBytes) = (declared, allocated);
        Position += frame.Length;
    }

    /// <summary>Makes all frames void, durably, and erases them if they may have records of a deleted log. Blocking.</summary>
    public void Clear()
    {
        int seen = Volatile.Read(ref deletions);
        bool erases = seen != erasedDeletions;
        if (erases)
            (allocated, flushedBytes, hasHadFrames) = (JournalFrame.FirstFrameBytes, JournalFrame.FirstFrameBytes, false);
        // The files take turns, and the other one has the next generation.
        JournalGeneration next = generation with { Number = generation.Number + 2 };
        WriteFirstFrame(next, flushedBytes);
        file!.Flush();
        if (erases)
        {
            file.SetLength(allocated);
            file.Flush();
        }

        (generation, declaredBytes, Position) = (next, flushedBytes, 0);
        Volatile.Write(ref erasedDeletions, seen);
    }

    public void Close()
    {
        file?.Dispose();
        file = null;
    }

    private void WriteFirstFrame(JournalGeneration of, long fileBytes)
    {
        Span<byte> frame = stackalloc byte[JournalFrame.FirstFrameBytes];
        JournalFrame.WriteFirst(frame, of, fileBytes);
        file!.Write(0, frame);
    }

    private void Grow(IFile open, long end, int zerosMax)
    {
        long before = allocated,
            wanted = end + Math.Min(end, zerosMax);
        try
        {
            for (allocated = end; allocated < wanted; )
            {
                int bytes = (int)Math.Min(Zeros.Length, wanted - allocated);
                open.Write(allocated, Zeros.AsSpan(0, bytes));
                allocated += bytes;
            }
        }
        catch (DiskException missing) when (directory.StaysOnlineAfter(missing))
        {
            // The frame is written, and the next one extends the file itself.
        }

        directory.Written((int)(allocated - before));
    }
}
