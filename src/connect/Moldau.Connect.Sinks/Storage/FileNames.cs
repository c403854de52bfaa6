using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Represents the topic and the folder of a file, and the part of the records that it holds.</summary>
internal readonly record struct FilePlace(string Topic, string Folder, FilePart Part);

/// <summary>Makes and reads the keys of files below <c>topics.dir</c>, with the names of Confluent's sinks.</summary>
internal sealed partial class FileNames(StorageSettings settings, string prefix)
{
    // HDFS allows 255 bytes in a name, to which an unfinished upload adds its suffix.
    private const int NameBytesMax = 200;
    private const int StemBytesMax = 900;

    public static string FolderOf(string topic) => Partitioner.Escape(topic) + "/";

    /// <summary>Returns the part of the records that a file holds.</summary>
    public static FilePart PartOf(string key) =>
        KeysOrHeaders().Match(key).Groups[1].Value switch
        {
            "keys" => FilePart.Keys,
            "headers" => FilePart.Headers,
            _ => FilePart.Values,
        };

    /// <summary>Returns the key of a file up to its offsets.</summary>
    /// <exception cref="DataException">No store takes the folder.</exception>
    public string StemOf(TopicPartition origin, FilePlace place)
    {
        // The name has the topic that was read: two topics that are routed to one would otherwise share their names.
        string partition = origin.Partition.ToString(CultureInfo.InvariantCulture);
        string name = Partitioner.Escape(origin.Topic) + settings.Delimiter + partition + settings.Delimiter;
        string stem = $"{FolderOf(place.Topic)}{place.Folder}/{name}";
        bool fits =
            Encoding.UTF8.GetByteCount(prefix + stem) <= StemBytesMax
            && place.Folder.Split('/').All(static part => Encoding.UTF8.GetByteCount(part) <= NameBytesMax);
        if (fits && !stem.Any(char.IsControl))
            return stem;
        throw new DataException(
            $"the record's folder cannot be named: it has a control character, a part of more than {NameBytesMax} bytes, or more "
                + $"than {StemBytesMax} in all"
        );
    }

    public string KeyOf(string stem, long firstOffset, long lastOffset, FilePart part)
    {
        string last = settings.NamesLastOffset ? settings.Delimiter + Digits(lastOffset) : "";
        string kind = part switch
        {
            FilePart.Keys => ".keys",
            FilePart.Headers => ".headers",
            _ => "",
        };
        return stem + Digits(firstOffset) + last + kind + settings.FormatOf(part).Extension;
    }

    /// <summary>
    /// Returns a pattern for the keys of a topic's files, with the groups <c>partition</c> and <c>offset</c>, the highest in the name.
    /// </summary>
    public Regex PatternOf(string topic)
    {
        string delimiter = Regex.Escape(settings.Delimiter);
        string first = settings.NamesLastOffset ? $"[0-9]+{delimiter}" : "";
        return new(
            $"/{Regex.Escape(Partitioner.Escape(topic))}{delimiter}(?<partition>[0-9]{{1,9}}){delimiter}{first}0*(?<offset>[0-9]{{1,18}})"
                + $@"(?![0-9]|{delimiter}[0-9])[^/]*\z",
            RegexOptions.CultureInvariant
        );
    }

    [GeneratedRegex(@"[0-9]\.(keys|headers)(\.[a-z]+)+\z")]
    private static partial Regex KeysOrHeaders();

    private string Digits(long offset) => offset.ToString(CultureInfo.InvariantCulture).PadLeft(settings.OffsetDigits, '0');
}
