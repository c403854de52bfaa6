using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Inspection;

namespace Moldau.Storage.Directories;

/// <summary>
/// Determines whether a new log may be created in a folder. On a volume that ignores case, the folder of <c>Orders-0</c> is that of
/// <c>orders-0</c>, with its segments.
/// </summary>
internal static class FolderClaim
{
    /// <summary>
    /// Returns true if the folder does not exist, or if it was left by an earlier creation of the same log: it has the same name and topic
    /// id, and no records. A folder that waits for its removal is not free: the new log would be removed with it.
    /// </summary>
    public static bool IsFree(LogDirectory directory, string name, Uuid topicId)
    {
        IFileSystem files = directory.Files;
        string folder = Path.Join(directory.Path, name);
        if (OutdatedCopies.Occupy(directory, folder) || directory.Deletions.HasFolder(folder))
            return false;
        if (!files.DirectoryExists(folder))
            return true;
        return files.ListDirectories(directory.Path).Contains(name)
            && (PartitionMetadataFile.Read(files, folder, out string? problem) ?? topicId) == topicId
            && problem is null
            && !DataFileNames.HasRecords(files, folder);
    }
}
