using System.Text;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;

namespace Moldau.Storage.Checkpoints;

/// <summary>
/// Replaces files atomically: the new content is written to a temporary file, flushed and renamed, and the folder is flushed. After a
/// power cut either the old or the new file is there.
/// </summary>
public static class AtomicFile
{
    // Enough for the files that a start reads of each log.
    private const int SmallBytes = 2048;

    /// <summary>Replaces a file. Blocking: flushes.</summary>
    public static void Write(IFileSystem files, string directory, string name, string text) =>
        Write(files, Path.Join(directory, name), file => file.Write(0, Encoding.UTF8.GetBytes(text)));

    /// <summary>Replaces a file by what an action writes. Blocking: flushes.</summary>
    public static void Write(IFileSystem files, string path, Action<IFile> fill)
    {
        string temporary = path + ".tmp",
            directory = Path.GetDirectoryName(path)!;
        using (IFile file = files.Open(temporary, FileOpen.CreateEmpty))
        {
            fill(file);
            file.Flush();
        }

        files.Rename(temporary, path);
        files.FlushDirectory(directory);
    }

    /// <summary>Removes a file durably, if it exists. Blocking: flushes.</summary>
    public static void Remove(IFileSystem files, string directory, string name)
    {
        if (!files.FileExists(Path.Join(directory, name)))
            return;
        files.DeleteFile(Path.Join(directory, name));
        files.FlushDirectory(directory);
    }

    /// <summary>Returns the text of a file, or null if it is absent.</summary>
    /// <exception cref="CheckpointException">The file is larger than <paramref name="bytesMax"/>.</exception>
    public static string? Read(IFileSystem files, string directory, string name, int bytesMax)
    {
        string path = Path.Join(directory, name);
        Span<byte> small = stackalloc byte[SmallBytes];
        if (files.TryReadSmall(path, small) is >= 0 and var length && length <= bytesMax)
            return Encoding.UTF8.GetString(small[..length]);
        if (!files.FileExists(path))
            return null;
        using IFile file = files.Open(path, FileOpen.Read);
        return Encoding.UTF8.GetString(ReadAll(file, path, bytesMax));
    }

    /// <summary>Returns all bytes of an open file.</summary>
    public static byte[] ReadAll(IFile file, string path, int bytesMax)
    {
        long length = file.Length;
        if (length > bytesMax)
            throw new CheckpointException(path, $"{length} bytes, more than the limit of {bytesMax}");
        byte[] bytes = new byte[length];
        return file.ReadFully(0, bytes) == length ? bytes : throw new CheckpointException(path, "file ends early");
    }
}

/// <summary>The exception for a checkpoint or property file that cannot be parsed.</summary>
public sealed class CheckpointException(string path, string reason) : IOException($"{path}: {reason}")
{
    /// <summary>Gets what is wrong with the file.</summary>
    public string Reason { get; } = reason;

    /// <summary>Runs the read of a file that may be damaged. If it is, returns the default value and the <see cref="Reason"/>.</summary>
    internal static T? Catch<T>(Func<T> read, out string? problem)
    {
        problem = null;
        try
        {
            return read();
        }
        catch (CheckpointException damaged)
        {
            problem = damaged.Reason;
            return default;
        }
    }
}
