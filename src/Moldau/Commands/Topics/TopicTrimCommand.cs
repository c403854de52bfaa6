using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Checks;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic trim</c>.</summary>
internal static class TopicTrimCommand
{
    // DeleteRecords takes -1 for the high watermark.
    private const long HighWatermark = -1;

    private const string CleanupPolicy = "cleanup.policy";

    private static readonly Argument<string[]> Topics = new("TOPIC")
    {
        Description = $"The topics or partitions, as {PartitionArguments.Syntax}.",
        Arity = ArgumentArity.OneOrMore,
    };
    private static readonly Option<string> Before = new("--before")
    {
        Description = $"Delete the records before this position: {OffsetArgument.Syntax}.",
        HelpName = "POSITION",
        Required = true,
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("trim", "Delete the oldest records of partitions.") { Topics, Before, Confirmation.Yes, DryRun.Option },
                RunAsync
            )
            .WithExamples("moldau topic trim lines --before 2026-01-31T12:00:00Z", "moldau topic trim lines:0,2 --before end");

    private static async Task<int> RunAsync(Session session)
    {
        OffsetArgument position = OffsetArgument.Parse("--before", session.Parsed.GetValue(Before)!, session.Time);
        List<TopicPartition> partitions =
        [
            .. (await PartitionArguments.ResolveAsync(session, session.Parsed.GetValue(Topics)!)).Distinct(),
        ];
        if (await FindInvalidAsync(session, partitions, position) is [_, ..] invalid)
        {
            Report(session, invalid);
            Terminal.Error("nothing was deleted");
            return ExitCode.Failure;
        }

        Dictionary<TopicPartition, long> before = await ResolveAsync(session, partitions, position);
        await new TopicReaders(session.Check).BeforeTrimAsync(before);
        if (!await AcceptsAsync(session, position))
            return ExitCode.Failure;
        if (DryRun.IsRequested(session))
            return Report(session, await ForecastAsync(session, before));
        var space = new FreedSpace(session.Check);
        await space.MeasureAsync(partitions);
        IReadOnlyList<ListedOffset> results = await session.Admin.Partitions.DeleteRecordsAsync(before, session.Cancellation);
        await space.CompareAsync(results);
        return Report(session, results);
    }

    // A partition that is only unavailable does not count: it must not keep an operator from freeing the disks of the others.
    private static async Task<List<ListedOffset>> FindInvalidAsync(
        Session session,
        List<TopicPartition> partitions,
        OffsetArgument position
    )
    {
        string[] names = [.. partitions.Select(static each => each.Topic).Distinct()];
        ILookup<string, TopicMetadata> topics = (await session.Admin.Topics.DescribeAsync(names, session.Cancellation)).ToLookup(
            static topic => topic.Name
        );
        IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>> policies = await session.Admin.Configs.DescribeTopicsAsync(
            names,
            [CleanupPolicy],
            session.Cancellation
        );
        PartitionMetadata? StateOf(TopicPartition id) => topics[id.Topic].FirstOrDefault()?.Partition(id.Partition);
        IReadOnlyList<ListedOffset> ends = position.Offset is null
            ? []
            : await session.Admin.Partitions.ListOffsetsAsync(
                partitions.FindAll(each => StateOf(each)?.LeaderId >= 0),
                OffsetSpec.Latest,
                cancellation: session.Cancellation
            );
        HashSet<TopicPartition> shorter =
        [
            .. ends.Where(end => end.Error == ErrorCode.None && end.Offset < position.Offset).Select(static end => end.Partition),
        ];
        return
        [
            .. from partition in partitions
            let error = StateOf(partition) is null ? ErrorCode.UnknownTopicOrPartition
            : policies.GetValueOrDefault(partition.Topic)?.Any(static entry => entry is { Name: CleanupPolicy, Value: "compact" }) == true
                ? ErrorCode.PolicyViolation
            : shorter.Contains(partition) ? ErrorCode.OffsetOutOfRange
            : ErrorCode.None
            where error != ErrorCode.None
            select new ListedOffset(partition, -1, -1, -1, error),
        ];
    }

    private static async Task<bool> AcceptsAsync(Session session, OffsetArgument position)
    {
        long aheadMs = (position.Spec?.TimestampMs ?? 0) - session.Time.GetUtcNow().ToUnixTimeMilliseconds();
        if (aheadMs <= 0)
            return true;
        Terminal.Warning(
            $"--before is {Numbers.Time(position.Spec!.Value.TimestampMs)} UTC, which is {Numbers.Duration(aheadMs / 1000)} in the future. "
                + "That deletes all records written so far, as '--before end' does"
        );
        return DryRun.IsRequested(session)
            || await Confirmation.AcceptsRiskAsync(session.Parsed, "That time is in the future. Delete all records?", session.Cancellation);
    }

    private static int Report(Session session, IReadOnlyList<ListedOffset> results)
    {
        var listing = new Listing(
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("Begins at", "begins", true),
            new("Error", "error")
        );
        int code = ExitCode.Success;
        foreach (ListedOffset each in results.OrderBy(static each => each.Partition, TopicOrder.Partitions))
        {
            bool failed = each.Error != ErrorCode.None;
            listing.Add(
                each.Partition.Topic,
                each.Partition.Partition,
                failed ? null : each.Offset,
                failed ? each.Error.KafkaName() : null
            );
            if (!failed)
                continue;
            code = ExitCode.Failure;
            Terminal.Error($"{each.Partition}: {Explain(each.Error)}");
        }

        listing.Write(session.Json);
        return code;
    }

    private static async Task<IReadOnlyList<ListedOffset>> ForecastAsync(Session session, Dictionary<TopicPartition, long> before)
    {
        IReadOnlyList<ListedOffset> begins = await session.Admin.Partitions.ListOffsetsAsync(
            before.Keys,
            OffsetSpec.Earliest,
            cancellation: session.Cancellation
        );
        Dictionary<TopicPartition, long> ends = (
            await session.Admin.Partitions.ListOffsetsAsync(before.Keys, OffsetSpec.Latest, cancellation: session.Cancellation)
        ).ToDictionary(static each => each.Partition, static each => each.Offset);
        return [.. begins.Select(begin => Forecast(begin, before[begin.Partition], ends[begin.Partition]))];
    }

    private static ListedOffset Forecast(ListedOffset begin, long wanted, long end)
    {
        if (begin.Error != ErrorCode.None)
            return begin;
        return wanted > end
            ? begin with
            {
                Error = ErrorCode.OffsetOutOfRange,
            }
            : begin with
            {
                Offset = wanted == HighWatermark ? end : Math.Max(begin.Offset, wanted),
            };
    }

    // A time becomes the offset of the first record that is not older. If all records are older, that is the high watermark, which the
    // broker returns as -1 too.
    private static async Task<Dictionary<TopicPartition, long>> ResolveAsync(
        Session session,
        List<TopicPartition> partitions,
        OffsetArgument position
    )
    {
        if (position.Offset is { } offset)
            return partitions.ToDictionary(static partition => partition, _ => offset);
        if (position.Spec == OffsetSpec.Latest)
            return partitions.ToDictionary(static partition => partition, _ => HighWatermark);
        return await LogOffsets.ListAsync(session, partitions, position.Spec!.Value);
    }

    private static string Explain(ErrorCode error) =>
        error switch
        {
            ErrorCode.PolicyViolation => "records cannot be deleted from a compacted topic unless its cleanup.policy includes 'delete', "
                + "nor from a mirror topic",
            ErrorCode.OffsetOutOfRange => "the offset is beyond the high watermark",
            _ => AccessErrors.Explain(error, ApiKey.DeleteRecords),
        };
}
