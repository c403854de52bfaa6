using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic trim</c>.</summary>
internal static class TopicTrimCommand
{
    // DeleteRecords takes -1 for the high watermark.
    private const long HighWatermark = -1;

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
            .SetAction(new Command("trim", "Delete the oldest records of partitions.") { Topics, Before, DryRun.Option }, RunAsync)
            .WithExamples("moldau topic trim lines --before 2026-01-31T12:00:00Z", "moldau topic trim lines:0,2 --before end");

    private static async Task<int> RunAsync(Session session)
    {
        OffsetArgument position = OffsetArgument.Parse("--before", session.Parsed.GetValue(Before)!, session.Time);
        List<TopicPartition> partitions = await PartitionArguments.ResolveAsync(session, session.Parsed.GetValue(Topics)!);
        Dictionary<TopicPartition, long> before = await ResolveAsync(session, partitions, position);
        var listing = new Listing(
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("Begins at", "begins", true),
            new("Error", "error")
        );
        int code = ExitCode.Success;
        IReadOnlyList<ListedOffset> results = DryRun.IsRequested(session)
            ? await ForecastAsync(session, before)
            : await session.Admin.Partitions.DeleteRecordsAsync(before, session.Cancellation);
        foreach (
            ListedOffset each in results
                .OrderBy(static each => each.Partition.Topic, StringComparer.Ordinal)
                .ThenBy(static each => each.Partition.Partition)
        )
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
        IReadOnlyList<ListedOffset> found = await session.Admin.Partitions.ListOffsetsAsync(
            partitions,
            position.Spec!.Value,
            cancellation: session.Cancellation
        );
        return found.ToDictionary(
            static each => each.Partition,
            static each =>
                each.Error == ErrorCode.None
                    ? each.Offset
                    : throw new Client.KafkaException(
                        each.Error,
                        $"offset of {each.Partition}: {AccessErrors.Explain(each.Error, ApiKey.ListOffsets)}"
                    )
        );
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
