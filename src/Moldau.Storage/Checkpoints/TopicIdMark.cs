using Moldau.Protocol;
using Moldau.Storage.Files;

namespace Moldau.Storage.Checkpoints;

/// <summary>
/// Represents the empty file <c>moldau.topic-id.ID</c> beside <c>partition.metadata</c>, which Apache Kafka ignores. The id of a folder
/// never changes, so a file that differs from the mark is damaged. The mark has no content to be damaged, read or flushed.
/// </summary>
internal static class TopicIdMark
{
    public const string Prefix = "moldau.topic-id.";

    /// <summary>Creates the mark. The next flush of the folder makes it durable.</summary>
    public static void Write(IFileSystem files, string folder, Uuid topicId) =>
        files.Open(PathOf(folder, topicId), FileOpen.OpenOrCreate).Dispose();

    /// <summary>Returns the path of the mark in a folder.</summary>
    public static string PathOf(string folder, Uuid topicId) => Path.Join(folder, $"{Prefix}{topicId}");

    /// <summary>Returns the id among the names in a folder; null unless there is exactly one.</summary>
    public static Uuid? Find(IEnumerable<string> names) =>
        names.Where(HasName).ToArray() is [var name] && Uuid.TryParse(name[Prefix.Length..], out Uuid id) ? id : null;

    /// <summary>Returns whether a file is a mark.</summary>
    public static bool HasName(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);
}
