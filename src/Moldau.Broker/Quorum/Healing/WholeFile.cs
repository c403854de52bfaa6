using Moldau.Storage.Files;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>Creates files that a power cut leaves complete or not at all.</summary>
internal static class WholeFile
{
    /// <summary>Fills a temporary file, flushes it and renames it. Blocking. Opening the log deletes what a crash leaves.</summary>
    public static void Write(IFileSystem files, string path, Action<IFile> fill)
    {
        string temporary = path + ".tmp";
        using (IFile file = files.Open(temporary, FileOpen.CreateEmpty))
        {
            fill(file);
            file.Flush();
        }

        files.Rename(temporary, path);
        files.FlushDirectory(Path.GetDirectoryName(path)!);
    }
}
