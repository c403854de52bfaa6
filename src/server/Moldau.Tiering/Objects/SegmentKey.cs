using System.Globalization;
using Moldau.Protocol;

namespace Moldau.Tiering.Objects;

/// <summary>
/// Represents what the keys of a segment's three objects say about it: <c>topic-topicId/partition/startOffset-id.suffix</c>.
/// </summary>
public readonly record struct SegmentKey(RemotePartition Partition, long StartOffset, Uuid Id)
{
    /// <summary>The suffix of the object with the records.</summary>
    public const string LogSuffix = ".log";

    /// <summary>The suffix of the object with all indexes.</summary>
    public const string IndexesSuffix = ".indexes";

    /// <summary>The suffix of the manifest, which is written last.</summary>
    public const string ManifestSuffix = ".rsm-manifest";

    private const int IdChars = 22,
        OffsetDigits = 20;

    /// <summary>Gets the keys without their suffix.</summary>
    public string Path => string.Create(CultureInfo.InvariantCulture, $"{FolderOf(Partition)}{StartOffset:D20}-{Id}");

    /// <summary>Returns the key of a segment.</summary>
    public static SegmentKey Of(RemoteSegment segment) => new(segment.Partition, segment.StartOffset, segment.Id);

    /// <summary>Returns the keys of the objects with a <see cref="Path"/>, the manifest first.</summary>
    public static string[] KeysOf(string path) => [path + ManifestSuffix, path + IndexesSuffix, path + LogSuffix];

    /// <summary>Returns the beginning of all keys of a partition, which ends with a slash.</summary>
    public static string FolderOf(RemotePartition partition) =>
        string.Create(CultureInfo.InvariantCulture, $"{partition.Topic}-{partition.TopicId}/{partition.Partition}/");

    /// <summary>Parses the key of any object of a segment. Returns false for all other keys.</summary>
    public static bool TryParse(string key, out SegmentKey parsed)
    {
        parsed = default;
        // Topics and ids may contain dashes, so the parts are found by their lengths.
        if (key.Split('/') is not [{ Length: > IdChars + 1 } topic, var number, { Length: > OffsetDigits + 1 + IdChars } name])
            return false;
        string suffix = name[(OffsetDigits + 1 + IdChars)..];
        if (
            suffix is not (LogSuffix or IndexesSuffix or ManifestSuffix)
            || !Uuid.TryParse(topic[^IdChars..], out Uuid topicId)
            || !Uuid.TryParse(name.Substring(OffsetDigits + 1, IdChars), out Uuid id)
            || !int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            || !long.TryParse(name.AsSpan(0, OffsetDigits), NumberStyles.None, CultureInfo.InvariantCulture, out long startOffset)
        )
            return false;
        var found = new SegmentKey(new RemotePartition(topicId, topic[..^(IdChars + 1)], partition), startOffset, id);
        // Callers delete by the result, so another spelling of the same values is not accepted.
        if (found.Path + suffix != key)
            return false;
        parsed = found;
        return true;
    }
}
