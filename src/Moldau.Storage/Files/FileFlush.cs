namespace Moldau.Storage.Files;

/// <summary>Flushes files that retention or a truncation may remove at the same time: a removed file need not be durable.</summary>
internal static class FileFlush
{
    /// <summary>Flushes a file if it exists. Blocking.</summary>
    public static void FlushIfPresent(this IFileSystem files, string path)
    {
        if (!files.FileExists(path))
            return;
        try
        {
            using IFile file = files.Open(path, FileOpen.ReadWrite);
            file.Flush();
        }
        catch (FileNotFoundException)
        {
            // Removed meanwhile.
        }
    }
}
