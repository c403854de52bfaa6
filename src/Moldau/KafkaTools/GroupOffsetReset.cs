using System.Globalization;
using System.Text.RegularExpressions;
using Moldau.Client.Admin;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.KafkaTools;

/// <summary>Implements <c>kafka-consumer-groups --reset-offsets</c>.</summary>
internal sealed class GroupOffsetReset(ToolLine line, ToolCluster cluster)
{
    private readonly string scenario = line.OneOf(
        "to-earliest",
        "to-latest",
        "to-current",
        "to-offset",
        "shift-by",
        "to-datetime",
        "by-duration",
        "from-file"
    );
    private readonly string? onlyGroup = line.All("group") is [var only] ? only : null;

    // Read once for all groups, because the file may be a pipe.
    private List<PlannedOffset> FromFile => field ??= OffsetCsv.Read(line.Required("from-file"), onlyGroup);

    public async Task RunAsync(string[] groups)
    {
        if (!line.Has("execute", "dry-run"))
            Console.Error.WriteLine("WARN: No action will be performed as the --execute option is missing.");
        List<PlannedOffset> all = [];
        foreach (string group in groups)
            all.AddRange(await ResetAsync(group));
        if (line.Has("export"))
        {
            Console.WriteLine(OffsetCsv.Format(all, hasGroups: onlyGroup is null));
            return;
        }

        Console.WriteLine();
        if (groups.Length == 0)
            return;
        var table = new ToolTable<PlannedOffset>(all);
        table.Fixed("GROUP", Math.Max(15, groups.Max(static group => group.Length)), static row => row.Group);
        table.Growing("TOPIC", 15, static row => row.Partition.Topic);
        table.Fixed("PARTITION", 10, static row => row.Partition.Partition);
        table.Fixed("NEW-OFFSET", 0, static row => row.Offset);
        table.Print();
    }

    private async Task<PlannedOffset[]> ResetAsync(string group)
    {
        if (await GroupReport.FindAsync(cluster, group) is { State: not "Empty" and var state })
        {
            ConsumerGroupsTool.PrintError(
                $"Assignments can only be reset if the group '{group}' is inactive, but the current state is {state}."
            );
            return [];
        }

        Dictionary<TopicPartition, CommittedOffset> committed = await GroupPartitions.CommittedAsync(cluster, group);
        TopicPartition[] partitions = [.. (await SelectAsync(group, committed.Keys)).Distinct()];
        if (partitions.Length == 0)
            return [];
        await CheckAsync(partitions);
        PlannedOffset[] plan = await PlanAsync(group, HashOrder.Of(partitions, HashOrder.Hash), committed);
        if (line.Has("execute"))
        {
            foreach (
                CommittedOffset result in await cluster.Admin.Groups.AlterOffsetsAsync(
                    group,
                    [.. plan.Select(static each => new CommittedOffset(each.Partition, each.Offset))]
                )
            )
                result.ThrowIfFailed();
        }

        return plan;
    }

    private async Task<IEnumerable<TopicPartition>> SelectAsync(string group, IEnumerable<TopicPartition> committed)
    {
        if (scenario == "from-file")
        {
            if (!FromFile.Exists(each => each.Group == group))
                ConsumerGroupsTool.PrintError($"No reset plan for group {group} found.");
            return FromFile.Where(each => each.Group == group).Select(static each => each.Partition);
        }

        if (line.Has("all-topics"))
            return committed;
        List<TopicPartition> named = [];
        foreach (string topic in line.All("topic"))
            named.AddRange(await GroupPartitions.ResolveAsync(cluster, topic));
        return named;
    }

    private async Task CheckAsync(TopicPartition[] partitions)
    {
        Dictionary<TopicPartition, bool> hasLeader = await GroupPartitions.LeadersAsync(
            cluster,
            partitions.Select(static each => each.Topic)
        );
        if (Array.FindAll(partitions, each => !hasLeader.ContainsKey(each)) is [_, ..] missing)
            throw JavaException.Of(ErrorCode.UnknownTopicOrPartition, $"The partitions \"{string.Join(',', missing)}\" do not exist");
        if (Array.FindAll(partitions, each => !hasLeader[each]) is [_, ..] offline)
            throw JavaException.Of(ErrorCode.LeaderNotAvailable, $"The partitions \"{string.Join(',', offline)}\" have no leader");
    }

    private async Task<PlannedOffset[]> PlanAsync(
        string group,
        TopicPartition[] partitions,
        Dictionary<TopicPartition, CommittedOffset> committed
    )
    {
        // Ends are read before the search by time, so that falling back to an end skips no record that arrives in between.
        Dictionary<TopicPartition, long> starts = await GroupPartitions.OffsetsAsync(cluster, partitions, OffsetSpec.Earliest),
            ends = await GroupPartitions.OffsetsAsync(cluster, partitions, OffsetSpec.Latest),
            atTime = ReadTimeMs() is { } timeMs
                ? await GroupPartitions.OffsetsAsync(cluster, partitions, new OffsetSpec(Math.Max(0, timeMs)))
                : [];
        return [.. partitions.Select(each => new PlannedOffset(group, each, Choose(each, starts[each], ends[each])))];

        long Choose(TopicPartition partition, long start, long end) =>
            scenario switch
            {
                "to-earliest" => start,
                "to-latest" => end,
                "to-current" => committed.GetValueOrDefault(partition)?.Offset ?? end,
                "to-offset" => Clamp(partition, line.Number<long>(scenario)!.Value, start, end),
                "shift-by" when committed.GetValueOrDefault(partition) is { } current => Clamp(
                    partition,
                    (Int128)current.Offset + line.Number<long>(scenario)!.Value,
                    start,
                    end
                ),
                "shift-by" => throw JavaException.IllegalArgument(
                    $"Cannot shift offset for partition {partition} since there is no current committed offset"
                ),
                "from-file" => Clamp(
                    partition,
                    FromFile.Last(each => each.Group == group && each.Partition == partition).Offset,
                    start,
                    end
                ),
                _ => atTime[partition] >= 0 ? atTime[partition] : FallBack(partition, end),
            };
    }

    private static long Clamp(TopicPartition partition, Int128 wanted, long start, long end)
    {
        long offset =
            wanted > end ? end
            : wanted < start ? start
            : (long)wanted;
        if (offset != wanted)
            Terminal.Warning($"offset {wanted} is outside of {partition}, so the new offset is {offset}");
        return offset;
    }

    private static long FallBack(TopicPartition partition, long end)
    {
        Console.WriteLine(
            $"\nWarn: Partition {partition.Partition} from topic {partition.Topic} is empty. Falling back to latest known offset."
        );
        return end;
    }

    private long? ReadTimeMs()
    {
        if (line.Text("by-duration") is { } duration)
            return JavaDuration.TryParseAge(duration, out TimeSpan age)
                ? ToolCluster.Time.GetUtcNow().ToUnixTimeMilliseconds() - (long)age.TotalMilliseconds
                : throw new JavaException(
                    "java.time.format.DateTimeParseException",
                    "Text cannot be parsed to a Duration",
                    "--by-duration needs a duration such as PT1H30M"
                );
        if (line.Text("to-datetime") is not { } text)
            return null;
        string[] formats = ["yyyy-M-d'T'H:m:s.fffK", "yyyy-M-d'T'H:m:s.fffzz"];
        // Java reads the digits after the point as a number of milliseconds, however few they are.
        string padded = Regex.Replace(text, @"(?<=\.)\d+", static digits => digits.Value.PadLeft(3, '0'));
        if (
            DateTimeOffset.TryParseExact(
                padded,
                formats,
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal,
                out DateTimeOffset time
            )
        )
            return time.ToUnixTimeMilliseconds();
        string message = text.Split('T') is [_, var clock, ..]
            ? $"Unparseable date: \"{text}{(clock.AsSpan().ContainsAny('+', '-', 'Z') ? "" : "Z")}\""
            : "Error parsing timestamp. It does not contain a 'T' according to ISO8601 format";
        throw new JavaException(
            "java.text.ParseException",
            message,
            "--to-datetime needs a time such as 2026-01-31T08:00:00.000"
        ).Unchecked();
    }
}
