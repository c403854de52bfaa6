using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Checks;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic trim</c>.</summary>
internal static class TopicTrimCommand
{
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
        position = await position.OrMillisecondsAsync(session, partitions);
        if (position.ExplainTimestamp("--before") is { } reading)
            session.Check.Note(reading);
        if (await TopicTrim.FindInvalidAsync(session, partitions, position) is [_, ..] invalid)
        {
            Report(session, invalid);
            Terminal.Error("nothing was deleted");
            return ExitCode.Failure;
        }

        Dictionary<TopicPartition, long> before = await TopicTrim.ResolveAsync(session, partitions, position);
        await new TopicReaders(session.Check).BeforeTrimAsync(before);
        if (!await AcceptsAsync(session, position))
            return ExitCode.Failure;
        if (DryRun.IsRequested(session))
            return Report(session, await TopicTrim.ForecastAsync(session, before));
        var space = new FreedSpace(session.Check);
        await space.MeasureAsync(partitions);
        IReadOnlyList<ListedOffset> results = await session.Admin.Partitions.DeleteRecordsAsync(before, session.Cancellation);
        await space.CompareAsync(results);
        return Report(session, results);
    }

    private static async Task<bool> AcceptsAsync(Session session, OffsetArgument position)
    {
        if (TopicTrim.FindFutureWarning("--before", position, session.Time) is not { } warning)
            return true;
        Terminal.Warning(warning);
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
            Terminal.Error($"{each.Partition}: {TopicTrim.Explain(each.Error)}");
        }

        listing.Write(session.Json);
        return code;
    }
}
