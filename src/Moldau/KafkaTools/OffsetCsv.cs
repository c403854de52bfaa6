using System.Globalization;
using Moldau.Protocol;

namespace Moldau.KafkaTools;

/// <summary>Represents the offset that a reset gives a group for a partition.</summary>
internal sealed record PlannedOffset(string Group, TopicPartition Partition, long Offset);

/// <summary>Writes and reads the lines <c>[group,]topic,partition,offset</c> of <c>--export</c> and <c>--from-file</c>.</summary>
internal static class OffsetCsv
{
    // Kafka's CSV library quotes longer fields without looking at them.
    private const int UnquotedLengthMax = 24;

    public static string Format(IEnumerable<PlannedOffset> plan, bool hasGroups) =>
        string.Concat(
            plan.Select(row =>
                $"{(hasGroups ? $"{Quote(row.Group)}," : "")}{Quote(row.Partition.Topic)},{row.Partition.Partition},{row.Offset}\n"
            )
        );

    /// <param name="onlyGroup">The group of lines that name none, or null if each line must name its group.</param>
    public static List<PlannedOffset> Read(string path, string? onlyGroup)
    {
        if (!File.Exists(path))
            throw new JavaException("java.io.IOException", $"Unable to read file {path}").Unchecked();
        List<PlannedOffset> plan = [];
        foreach ((int index, string text) in ToolProperties.ReadText(path).ReplaceLineEndings("\n").Split('\n').Index())
        {
            if (string.IsNullOrWhiteSpace(text))
                continue;
            // Only a group id can contain commas, so the fields are counted from the end.
            if (
                text.Split(',') is not [.. var first, var topic, var partition, var offset]
                || (first.Length > 0 ? Unquote(string.Join(',', first)) : onlyGroup) is not { } group
                || !int.TryParse(Unquote(partition), CultureInfo.InvariantCulture, out int number)
                || !long.TryParse(Unquote(offset), CultureInfo.InvariantCulture, out long position)
            )
                throw JavaException.General(
                    $"{path}, line {index + 1}: expected {(onlyGroup is null ? "group," : "")}topic,partition,offset"
                );
            plan.Add(new(group, new(Unquote(topic), number), position));
        }

        return plan;
    }

    private static string Quote(string text) =>
        text.Length > UnquotedLengthMax || text.Any(static letter => letter <= ',')
            ? $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\""
            : text;

    private static string Unquote(string text) =>
        text.Trim() is ['"', .. var inner, '"'] ? inner.Replace("\"\"", "\"", StringComparison.Ordinal) : text.Trim();
}
