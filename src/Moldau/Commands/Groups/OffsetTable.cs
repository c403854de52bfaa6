using System.Buffers;
using System.Globalization;
using System.Text;
using Moldau.Client.Admin;
using Moldau.Metadata.Configuration;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Commands.Groups;

/// <summary>
/// Reads and writes offsets as <c>kafka-consumer-groups.sh --export</c> does: lines with topic, partition and offset, or with the group
/// before them.
/// </summary>
internal static class OffsetTable
{
    private const int FileBytesMax = 64 * 1024 * 1024;
    private static readonly char[] Separators = [',', ';', '\t'];
    private static readonly SearchValues<char> Special = SearchValues.Create(",;\t\"#\n\r ");

    /// <summary>Returns a line without its end.</summary>
    /// <param name="group">The group; null to leave it out.</param>
    /// <param name="offset">The offset.</param>
    public static string Line(string? group, CommittedOffset offset) =>
        $"{(group is null ? "" : $"{Quoted(group)},")}{Quoted(offset.Partition.Topic)},{offset.Partition.Partition},{offset.Offset}";

    /// <summary>Reads the offsets for a group from a file. Lines for other groups are skipped.</summary>
    /// <exception cref="UsageException">The file does not exist, or a line is malformed.</exception>
    public static Dictionary<TopicPartition, long> Read(string path, string group)
    {
        if (!File.Exists(path))
            throw new UsageException($"--from-file {path}: no such file");
        if (new FileInfo(path).Length > FileBytesMax)
            throw new UsageException($"--from-file {path}: larger than {ByteSize.Text(FileBytesMax)}");
        Dictionary<TopicPartition, long> offsets = [];
        int number = 0;
        foreach (string line in PropertiesText.Decode(File.ReadAllBytes(path)).ReplaceLineEndings("\n").Split('\n'))
        {
            number++;
            if (line.Trim() is not { Length: > 0 } text || text.StartsWith('#'))
                continue;
            string[] fields = Fields(text);
            // The names of the columns, if a spreadsheet has added them.
            if (number == 1 && fields[^1].Equals("offset", StringComparison.OrdinalIgnoreCase))
                continue;
            if (
                fields.Length is not (3 or 4)
                || !int.TryParse(fields[^2], NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
                || !long.TryParse(fields[^1], NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            )
                throw new UsageException(
                    $"--from-file {path}: line {number}: expected TOPIC,PARTITION,OFFSET or GROUP,TOPIC,PARTITION,OFFSET"
                );
            if (fields.Length == 3 || fields[0] == group)
                offsets[new TopicPartition(fields[^3], partition)] = offset;
        }

        return offsets.Count > 0 ? offsets : throw new UsageException($"--from-file {path}: no offsets for group '{group}'");
    }

    private static string Quoted(string text) =>
        text.AsSpan().IndexOfAny(Special) < 0 ? text : $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    private static string[] Fields(string line)
    {
        List<string> fields = [];
        var field = new StringBuilder();
        bool isQuoted = false;
        for (int i = 0; i < line.Length; i++)
        {
            if (isQuoted && line[i] == '"' && i + 1 < line.Length && line[i + 1] == '"')
                field.Append(line[++i]);
            else if (line[i] == '"')
                isQuoted = !isQuoted;
            else if (!isQuoted && Separators.Contains(line[i]))
            {
                fields.Add(field.ToString());
                field.Clear();
            }
            else
            {
                field.Append(line[i]);
            }
        }

        return [.. fields.Append(field.ToString()).Select(static each => each.Trim())];
    }
}
