using System.Globalization;
using Moldau.Protocol;

namespace Moldau.Storage.Directories;

/// <summary>
/// Formats and parses the names of partition folders: <c>topic-partition</c>, and <c>topic-partition.uniqueid</c> with a suffix for logs
/// that are deleted, stray or being moved here.
/// </summary>
internal static class FolderNames
{
    private const int NameCharsMax = 255;

    /// <summary>The suffix of the folder of a deleted log.</summary>
    public const string DeleteSuffix = "-delete";

    /// <summary>
    /// Returns the folder name of a deleted log. A long topic name is truncated, since file systems allow 255 characters.
    /// </summary>
    public static string Deleted(TopicPartition partition, UInt128 unique) => Removed(partition, unique, DeleteSuffix);

    /// <summary>The suffix of the folder of a log that is being moved to this directory.</summary>
    public const string FutureSuffix = "-future";

    /// <summary>The suffix of the folder of a log whose partition is not on this node according to the metadata.</summary>
    public const string StraySuffix = "-stray";

    /// <summary>Returns whether a folder is that of a deleted or stray log.</summary>
    public static bool IsRemoved(string name) =>
        name.EndsWith(DeleteSuffix, StringComparison.Ordinal) || name.EndsWith(StraySuffix, StringComparison.Ordinal);

    /// <summary>
    /// Returns the folder name of a log that is being moved to this directory, or null if the topic name is too long for it, as in Kafka.
    /// </summary>
    public static string? Future(TopicPartition partition, UInt128 unique)
    {
        string name = string.Create(CultureInfo.InvariantCulture, $"{partition.Topic}-{partition.Partition}.{unique:x32}{FutureSuffix}");
        return name.Length <= NameCharsMax ? name : null;
    }

    /// <summary>Returns the folder name of a stray log.</summary>
    public static string Stray(TopicPartition partition, UInt128 unique) => Removed(partition, unique, StraySuffix);

    /// <summary>Parses the folder name of a log that is being moved to this directory.</summary>
    public static bool TryParseFuture(string name, out TopicPartition partition)
    {
        partition = default;
        int dot = name.LastIndexOf('.');
        return dot > 0
            && name.Length == dot + 33 + FutureSuffix.Length
            && name.EndsWith(FutureSuffix, StringComparison.Ordinal)
            && TryParse(name[..dot], out partition);
    }

    /// <summary>Parses the folder name of a log.</summary>
    public static bool TryParse(string name, out TopicPartition partition)
    {
        partition = default;
        int dash = name.LastIndexOf('-');
        if (dash <= 0 || !int.TryParse(name.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int number))
            return false;
        partition = new TopicPartition(name[..dash], number);
        return true;
    }

    private static string Removed(TopicPartition partition, UInt128 unique, string suffix)
    {
        string tail = string.Create(CultureInfo.InvariantCulture, $"-{partition.Partition}.{unique:x32}{suffix}");
        return partition.Topic[..Math.Min(partition.Topic.Length, NameCharsMax - tail.Length)] + tail;
    }
}
