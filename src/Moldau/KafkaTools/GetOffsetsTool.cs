using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Metadata;
using Moldau.Protocol;

namespace Moldau.KafkaTools;

/// <summary>Implements <c>kafka-get-offsets</c>.</summary>
internal static class GetOffsetsTool
{
    private const string Times = "latest, earliest, max-timestamp, earliest-local, latest-tiered, earliest-pending-upload, or a timestamp";

    public static KafkaTool Create() =>
        new(
            "Print offsets of partitions as topic:partition:offset.",
            RunAsync,
            ToolCluster.ServerOrBrokerList,
            ToolCluster.Config,
            new("topic REGEX", "The topics. Default: all."),
            new("partitions N,...", "The partitions. Default: all."),
            new("topic-partitions REGEX:RANGE,...", "Topics with partitions, such as a:0,b:2-4,c:5-. A range excludes its end."),
            new("time TIME", $"One of {Times}."),
            new("exclude-internal-topics", "Leave out internal topics.")
        );

    private static async Task<int> RunAsync(ToolLine line)
    {
        line.Excludes("topic-partitions", "topic", "partitions");
        OffsetSpec spec = ParseTime(line.Text("time") ?? "latest");
        Func<TopicPartition, bool>[] rules = line.Text("topic-partitions") is { } list
            ? [.. JavaText.TrimSplit(list.Split(',')).Select(ParseRule)]
            : [RuleOf(line)];
        await using var cluster = new ToolCluster(line);
        await cluster.ConnectAsync("listTopics");
        TopicPartition[] partitions =
        [
            .. from topic in await cluster.Admin.Topics.ListAsync()
            where !(line.Has("exclude-internal-topics") && TopicNames.IsInternal(topic.Name))
            from each in topic.Partitions
            let partition = new TopicPartition(topic.Name, each.Number)
            where rules.Any(rule => rule(partition))
            select partition,
        ];
        if (partitions.Length == 0)
            throw new ToolUsageException("Error occurred: Could not match any topic-partitions with the specified filters");
        IReadOnlyList<ListedOffset> offsets = await cluster.Admin.Partitions.ListOffsetsAsync(partitions, spec);
        foreach (ListedOffset found in offsets.OrderBy(static each => $"{each.Partition}", StringComparer.Ordinal))
        {
            if (found.Error != ErrorCode.None)
                JavaException.Of(found.Error).Report($"Skip getting offsets for topic-partition {found.Partition} due to error:");
            else if (found.Offset >= 0)
                Console.WriteLine($"{found.Partition.Topic}:{found.Partition.Partition}:{found.Offset}");
        }

        return ExitCode.Success;
    }

    private static OffsetSpec ParseTime(string time) =>
        time switch
        {
            "latest" => OffsetSpec.Latest,
            "earliest" => OffsetSpec.Earliest,
            "max-timestamp" => OffsetSpec.MaxTimestamp,
            "earliest-local" => OffsetSpec.EarliestLocal,
            "latest-tiered" => OffsetSpec.LatestTiered,
            "earliest-pending-upload" => OffsetSpec.EarliestPendingUpload,
            _ when long.TryParse(time, CultureInfo.InvariantCulture, out long timestampMs) => new OffsetSpec(timestampMs),
            _ => throw new ToolUsageException($"Malformed time argument {time}. Use {Times}."),
        };

    private static Func<TopicPartition, bool> RuleOf(ToolLine line)
    {
        Func<string, bool> matches = JavaText.TopicFilter(line.Text("topic"));
        int[] numbers =
        [
            .. (line.Text("partitions") ?? "")
                .Split(',', StringSplitOptions.RemoveEmptyEntries)
                .Select(static each => ToolLine.ParseNumber<int>(each, "--partitions")),
        ];
        return each => matches(each.Topic) && (numbers.Length == 0 || numbers.Contains(each.Partition));
    }

    private static Func<TopicPartition, bool> ParseRule(string rule)
    {
        string[] parts = rule.Split(':', 2);
        Func<string, bool> matches = JavaText.TopicFilter(parts[0].Length > 0 ? parts[0] : null);
        int?[] range =
        [
            .. (parts is [_, var text] ? text : "")
                .Split('-', 2)
                .Select(static each => each.Length == 0 ? (int?)null : ToolLine.ParseNumber<int>(each, "--topic-partitions")),
        ];
        int first = range[0] ?? 0,
            last = (range is [_, var end] ? end - 1 : range[0]) ?? int.MaxValue;
        return each => matches(each.Topic) && each.Partition >= first && each.Partition <= last;
    }
}
