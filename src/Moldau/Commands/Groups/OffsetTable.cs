using System.Buffers;
using System.Globalization;
using System.Text;
using Moldau.Client.Admin;
using Moldau.Encodings;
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

    /// <summary>Reads the offsets for a group from a file.</summary>
    /// <param name="path">The file.</param>
    /// <param name="group">The group. Lines for other groups are skipped.</param>
    /// <param name="warn">Receives which lines have no effect.</param>
    /// <exception cref="UsageException">The file does not exist, or a line is malformed.</exception>
    public static Dictionary<TopicPartition, long> Read(string path, string group, Action<string> warn)
    {
        Dictionary<TopicPartition, long> offsets = [];
        int others = 0;
        foreach ((int number, string[] fields) in Rows(path))
        {
            if (
                fields.Length is not (3 or 4)
                || !int.TryParse(fields[^2], NumberStyles.None, CultureInfo.InvariantCulture, out int index)
                || !long.TryParse(fields[^1], NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            )
                throw new UsageException(
                    $"--from-file {path}: line {number}: expected TOPIC,PARTITION,OFFSET or GROUP,TOPIC,PARTITION,OFFSET"
                );
            if (fields.Length == 4 && fields[0] != group)
            {
                others++;
                continue;
            }

            var partition = new TopicPartition(fields[^3], index);
            if (offsets.TryGetValue(partition, out long earlier) && earlier != offset)
                warn($"--from-file {path}: line {number} replaces the offset {earlier} that an earlier line has for {partition}");
            offsets[partition] = offset;
        }

        if (offsets.Count == 0)
            throw new UsageException($"--from-file {path}: no offsets for group '{group}'");
        if (others > 0)
            warn($"--from-file {path}: ignored {Numbers.Of(others, "line")} for other groups than '{group}'");
        return offsets;
    }

    private static IEnumerable<(int Number, string[] Fields)> Rows(string path)
    {
        if (!File.Exists(path))
            throw new UsageException($"--from-file {path}: no such file");
        if (new FileInfo(path).Length > FileBytesMax)
            throw new UsageException($"--from-file {path}: larger than {ByteSize.Text(FileBytesMax)}");
        string text = File.ReadAllText(path);
        if (UnicodeText.FindProblem(text) is { } problem)
            throw new UsageException($"--from-file {path}: {problem}");
        return text.ReplaceLineEndings("\n")
            .Split('\n', StringSplitOptions.TrimEntries)
            .Select(static (line, index) => (Number: index + 1, Fields: line.StartsWith('#') ? [] : Fields(line)))
            // Spreadsheets write empty rows as separators alone, and add the names of the columns.
            .Where(static row => row.Fields.Any(static field => field.Length > 0))
            .Where(static (row, index) => index > 0 || !row.Fields[^1].Equals("offset", StringComparison.OrdinalIgnoreCase));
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
