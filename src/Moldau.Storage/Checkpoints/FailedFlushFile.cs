using Moldau.Storage.Files;

namespace Moldau.Storage.Checkpoints;

/// <summary>
/// Represents the marker of a directory that failed, <c>moldau.failed-flush</c>. After a failed write the page cache may keep a page as
/// clean that the disk does not have: readers find it, and the next flush succeeds without writing it. So the next start writes again what
/// it finds above the recovery points. The marker itself is not flushed: a power cut that loses it also loses the page cache.
/// </summary>
internal static class FailedFlushFile
{
    public const string Name = "moldau.failed-flush";

    /// <summary>Creates the marker if the disk allows it. A disk that does not will not let a node start either.</summary>
    public static void Write(IFileSystem files, string directory)
    {
        try
        {
            files.Open(PathIn(directory), FileOpen.OpenOrCreate).Dispose();
        }
        catch (IOException)
        {
            // The directory is offline already, and the cause has been reported.
        }
    }

    /// <summary>Returns whether the marker exists.</summary>
    public static bool Exists(IFileSystem files, string directory) => files.FileExists(PathIn(directory));

    /// <summary>Removes the marker after everything in doubt has been written again.</summary>
    public static void Remove(IFileSystem files, string directory) => files.DeleteFile(PathIn(directory));

    private static string PathIn(string directory) => Path.Join(directory, Name);
}
