using Moldau.Runtime.Files;

namespace Moldau.Storage.Files;

/// <summary>Flushes files that retention or a truncation may remove at the same time: a removed file need not be durable.</summary>
internal static class FileFlush
{
    /// <summary>Flushes a file if it exists. Blocking.</summary>
    public static void FlushIfPresent(this IFileSystem files, string path) => IfPresent(files, path, static file => file.Flush());

    /// <summary>
    /// Writes the dirty pages of a small file to the device if it exists, so that its flush only needs a commit. Blocking. Without
    /// <paramref name="waits"/> the writes are only begun, and the flush waits for them.
    /// </summary>
    public static void WriteBackIfPresent(this IFileSystem files, string path, bool waits) => IfPresent(files, path, file =>
        {
            if ((int)file.Length is > 0 and var bytes && file.TryWriteBack(0, bytes, waits: false) && waits)
                file.TryWriteBack(0, bytes, waits: true);
        });

    private static void IfPresent(IFileSystem files, string path, Action<IFile> work)
    {
        if (!files.FileExists(path))
            return;
        try
        {
            using IFile file = files.Open(path, FileOpen.ReadWrite);
            work(file);
        }
        catch (FileNotFoundException)
        {
            // Removed meanwhile.
        }
    }
}
