using Moldau.Protocol;
using Moldau.Storage.Files;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Represents one of the two files of a journal. It grows ahead of its frames and is overwritten in later generations, because a flush that
/// changes neither size nor allocation is one write for the disk instead of three. Used by one thread at a time, except for
/// <see cref="Logs"/>.
/// </summary>
internal sealed class JournalFile(LogDirectory directory, int number)
{
    private const int GrowthBytesMax = 1024 * 1024;

    private static readonly byte[] Zeros = new byte[64 * 1024];

    private IFile? file;
    private long allocated;

    /// <summary>Gets the size of the frames of the current generation.</summary>
    public long Position { get; private set; }

    /// <summary>Gets the logs with entries in the current generation. Guarded by a lock of the <see cref="Journal"/>.</summary>
    public Dictionary<TopicPartition, LogState> Logs { get; } = [];

    /// <summary>Returns the paths of both files.</summary>
    public static string[] PathsIn(string directory) =>
        [Path.Join(directory, "moldau.journal-0"), Path.Join(directory, "moldau.journal-1")];

    /// <summary>Deletes both files durably, if there is one. Blocking.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="directory">The log directory.</param>
    /// <param name="older">The file with the older generation. It goes first: the newer one may make some of its entries void.</param>
    public static void DeleteBoth(IFileSystem files, string directory, int older)
    {
        string[] paths = PathsIn(directory);
        if (!Array.Exists(paths, files.FileExists))
            return;
        // A killed process may have renamed folders, or deleted the older file, without a flush. Neither may return without the journal.
        files.FlushDirectory(directory);
        foreach (string path in (string[])[paths[older], paths[1 - older]])
        {
            if (!files.FileExists(path))
                continue;
            files.DeleteFile(path);
            files.FlushDirectory(directory);
        }
    }

    /// <summary>Appends a frame and flushes it. Blocking. If that fails, the next frame takes its place.</summary>
    public void Append(ReadOnlySpan<byte> frame)
    {
        file ??= Create();
        file.Write(Position, frame);
        long end = Position + frame.Length;
        if (end > allocated)
            Grow(file, end);
        file.Flush();
        Position = end;
    }

    /// <summary>Makes all frames void, durably. Blocking.</summary>
    public void Clear()
    {
        if (file is null)
            return;
        file.Write(0, Zeros.AsSpan(0, JournalFrame.HeaderBytes));
        file.Flush();
        Position = 0;
    }

    /// <summary>Closes the file.</summary>
    public void Close()
    {
        file?.Dispose();
        file = null;
    }

    private IFile Create()
    {
        IFile created = directory.Files.Open(PathsIn(directory.Path)[number], FileOpen.CreateEmpty);
        try
        {
            directory.Files.FlushDirectory(directory.Path);
            return created;
        }
        catch (IOException)
        {
            created.Dispose();
            throw;
        }
    }

    private void Grow(IFile open, long end)
    {
        long before = allocated,
            wanted = end + Math.Min(end, GrowthBytesMax);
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
