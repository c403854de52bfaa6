using Moldau.Storage.Files;

namespace Moldau.Storage;

/// <summary>
/// Represents the file that marks the copy of a log as complete. If the log itself is gone, the copy replaces it. If the log exists the
/// swap did not finish and the log was used further, so the copy is outdated.
/// </summary>
internal static class MoveCompleteFile
{
    /// <summary>The name of the file. Kafka ignores unknown files.</summary>
    public const string Name = "move-complete";

    /// <summary>Writes the file durably. Blocking.</summary>
    public static void Write(IFileSystem files, string folder)
    {
        using (IFile file = files.Open(Path.Join(folder, Name), FileOpen.CreateEmpty))
            file.Flush();
        files.FlushDirectory(folder);
    }

    /// <summary>Returns whether a folder contains the file.</summary>
    public static bool Exists(IFileSystem files, string folder) => files.FileExists(Path.Join(folder, Name));

    /// <summary>Returns when the file was written.</summary>
    public static DateTimeOffset WrittenAt(IFileSystem files, string folder) => files.LastModified(Path.Join(folder, Name));

    /// <summary>Deletes the file.</summary>
    public static void Remove(IFileSystem files, string folder) => files.DeleteFile(Path.Join(folder, Name));
}
