using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Files;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Represents the file that takes the place of a corrupt journal from its replay until the logs are recovered. It has the offsets up to which
/// they were flushed. Without it, a start after another crash would take the holes in their segments for torn tails.
/// </summary>
internal static class ProvenEnds
{
    private const string Name = "moldau.proven-ends";

    /// <summary>Returns whether a directory has the file.</summary>
    public static bool Exist(IFileSystem files, string directory) => files.FileExists(Path.Join(directory, Name));

    /// <summary>Returns the offsets; none if the file is missing or damaged. Blocking.</summary>
    public static Dictionary<TopicPartition, long> Read(IFileSystem files, string directory)
    {
        try
        {
            return OffsetCheckpointFile.Read(files, directory, Name);
        }
        catch (CheckpointException)
        {
            return [];
        }
    }

    /// <summary>Replaces the file durably. Blocking.</summary>
    public static void Write(IFileSystem files, string directory, Dictionary<TopicPartition, long> ends) =>
        OffsetCheckpointFile.Write(files, directory, Name, [.. ends]);

    /// <summary>Removes the file durably, before a log can be truncated. Blocking.</summary>
    public static void Remove(IFileSystem files, string directory) => AtomicFile.Remove(files, directory, Name);
}
