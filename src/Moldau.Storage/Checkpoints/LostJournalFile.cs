using Moldau.Storage.Files;

namespace Moldau.Storage.Checkpoints;

/// <summary>
/// Represents the marker <c>moldau.lost-journal</c>: a start has found the journal corrupt or missing, and the broker has not compared the
/// ends of the logs with their other replicas yet. The caller flushes the directory. Blocking.
/// </summary>
internal static class LostJournalFile
{
    private const string Name = "moldau.lost-journal";

    public static void Write(IFileSystem files, string directory) =>
        files.Open(Path.Join(directory, Name), FileOpen.OpenOrCreate).Dispose();

    public static bool Exists(IFileSystem files, string directory) => files.FileExists(Path.Join(directory, Name));

    public static void Remove(IFileSystem files, string directory) => files.DeleteFile(Path.Join(directory, Name));
}
