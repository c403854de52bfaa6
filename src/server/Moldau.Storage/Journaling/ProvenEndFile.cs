using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;

namespace Moldau.Storage.Journaling;

/// <summary>Represents the offset up to which a journal proves that a log was flushed.</summary>
/// <param name="Offset">The offset.</param>
/// <param name="LostTopicId">The topic of the log if its folder is missing or that of another topic; otherwise zero.</param>
internal readonly record struct ProvenEnd(long Offset, Uuid LostTopicId = default);

/// <summary>
/// Represents the file that takes the place of a journal that could not be replayed completely, until the logs are recovered. Without it, a
/// start after another crash would take the holes in their segments for torn tails, and would not notice missing folders.
/// </summary>
internal static class ProvenEndFile
{
    private const string Name = OwnFiles.ProvenEnds;

    /// <summary>Returns whether a directory has the file.</summary>
    public static bool Exist(IFileSystem files, string directory) => files.FileExists(Path.Join(directory, Name));

    /// <summary>Returns the offsets; none if the file is missing or damaged. Blocking.</summary>
    public static Dictionary<TopicPartition, ProvenEnd> Read(IFileSystem files, string directory)
    {
        List<CheckpointEntry> all = [];
        if (CheckpointException.Catch(() => OffsetCheckpointFile.Read(files, directory, Name, all), out _) is null)
            return [];
        return all.ToDictionary(static each => each.Partition, static each => new ProvenEnd(each.Offset, each.TopicId));
    }

    /// <summary>Replaces the file durably. Blocking.</summary>
    public static void Write(IFileSystem files, string directory, Dictionary<TopicPartition, ProvenEnd> ends) =>
        OffsetCheckpointFile.Write(
            files,
            directory,
            Name,
            [.. from end in ends select new CheckpointEntry(end.Key, end.Value.Offset, end.Value.LostTopicId)]
        );

    /// <summary>Removes the file durably, before a log can be truncated. Blocking.</summary>
    public static void Remove(IFileSystem files, string directory) => AtomicFile.Remove(files, directory, Name);
}
