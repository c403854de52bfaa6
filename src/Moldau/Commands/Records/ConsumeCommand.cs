using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Sharing;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Records;
using Moldau.Output;

namespace Moldau.Commands.Records;

/// <summary><c>moldau consume</c>.</summary>
internal static class ConsumeCommand
{
    private const int LastMax = 1_000_000,
        PollRecordsMax = 5000;

    private static readonly Option<string?> From = new("--from")
    {
        Description =
            $"Where to start: {OffsetArgument.Syntax}. Default: the end, so that only new records are printed. With --group, applies to partitions without a committed offset.",
        HelpName = "POSITION",
    };
    private static readonly Option<string?> To = new("--to")
    {
        Description =
            "Exit before this position, given as for --from, or at the present end if that is earlier. Without --from, start at the beginning.",
        HelpName = "POSITION",
    };
    private static readonly Option<int?> Last = new("--last", "-l")
    {
        Description = "Start with the last N records that the filters select.",
        HelpName = "N",
    };
    private static readonly Option<bool> Beginning = new("--from-beginning") { Description = "Same as --from beginning." };
    private static readonly Option<string?> Group = new("--group", "-g")
    {
        Description = "Join a consumer group and commit the offsets of printed records.",
        HelpName = "GROUP",
    };
    private static readonly Option<string?> ProtocolName = new("--group-protocol")
    {
        Description = "How the group assigns partitions: classic (the default) or consumer (KIP-848).",
        HelpName = "PROTOCOL",
    };
    private static readonly Option<string?> ShareGroup = new("--share-group")
    {
        Description =
            "Join a share group, whose members take records from the same partitions as from a queue. Printed records are accepted. A new group begins at its setting share.auto.offset.reset.",
        HelpName = "GROUP",
    };
    private static readonly Option<long?> Max = new("--max", "-n") { Description = "Exit after N records.", HelpName = "N" };
    private static readonly Option<double?> TimeLimit = new("--time-limit") { Description = "Exit after this time.", HelpName = "SECONDS" };
    private static readonly Option<bool> ExitAtEnd = new("--exit-at-end", "-e")
    {
        Description = "Exit at the current end of the topics instead of waiting for new records.",
    };
    private static readonly Option<bool> Committed = new("--read-committed")
    {
        Description = "Skip records of open and aborted transactions.",
    };

    public static Command Create()
    {
        ProtocolName.AcceptOnlyFromAmong("classic", "consumer");
        var command = new Command("consume", "Consume records and print them.")
        {
            ConsumedTopics.Names,
            PartitionArguments.Numbers,
            From,
            Beginning,
            To,
            Last,
            Group,
            ProtocolName,
            ShareGroup,
            Max,
            TimeLimit,
            RecordFilter.Key,
            RecordFilter.Header,
            RecordFilter.Grep,
            RecordFilter.Where,
            RecordFormat.Option,
            RecordDecoding.Option,
            RecordFormat.KeySeparator,
            RecordFormat.NullMarker,
            ExitAtEnd,
            Committed,
        };
        return Session
            .SetAction(Session.AddOptions(command), RunAsync)
            .WithExamples(
                "moldau consume lines --from beginning --exit-at-end",
                "moldau consume lines --last 10",
                "moldau consume lines --from -1h --to -30m",
                "moldau consume 'orders-*' --from beginning --exit-at-end --key 17 --grep refused",
                "moldau consume lines --from beginning --exit-at-end --format '%t %p %o %k %s\\n'",
                "moldau consume orders --last 10 --decode",
                "moldau consume lines --group readers",
                "moldau consume lines --group readers --group-protocol consumer",
                "moldau consume jobs --share-group workers --max 1",
                "moldau consume lines --from 2026-01-31T12:00:00Z --format json --max 10"
            );
    }

    private static async Task<int> RunAsync(Session session)
    {
        ParseResult parsed = session.Parsed;
        foreach (string warning in RecordFormat.FindIgnored(parsed))
            Terminal.Warning(warning);
        if (parsed.GetValue(ShareGroup) is { } shareGroup)
            return await ShareAsync(session, shareGroup);
        OffsetArgument? to = parsed.GetValue(To) is { } text ? OffsetArgument.Parse("--to", text, session.Time) : null,
            from = FromOf(session, to);
        string? group = parsed.GetValue(Group) ?? session.Properties.GetText("group.id");
        Check(parsed, group, from);
        RecordSelection selection = RecordSelection.Of(session);
        ReadingLimit limit = LimitOf(session);
        ConsumedTopics topics = await ConsumedTopics.FindAsync(session);
        from = await OrTimestampAsync(session, "--from", from, topics);
        to = await OrTimestampAsync(session, "--to", to, topics);
        foreach (string warning in FindIdlePositions(session, group, from, to))
            Terminal.Warning(warning);
        if (from?.Offset is { } offset)
            await topics.CheckStartAsync(session, "--from", offset);
        ConsumerOptions options = OptionsOf(session, group, from);
        await using var consumer = new Consumer(session.Client, options with { AutoCommit = false, CommitStart = options.AutoCommit });
        bool exitsAtEnd = parsed.GetValue(ExitAtEnd) || to is not null;
        PartitionEnds? ends =
            exitsAtEnd || parsed.GetValue(Last) is not null
                ? await PartitionEnds.ReadAsync(session, topics.Partitions, options.IsolationLevel, to)
                : null;
        GroupOffsetCommitter? committer = group is null ? null : new GroupOffsetCommitter(session, consumer, options, from);
        var run = new ConsumeRun(session, consumer, RecordFormat.PrinterOf(parsed), limit, selection, committer);
        if (committer is not null)
        {
            topics.Subscribe(consumer, committer, includesLater: !exitsAtEnd);
            return await run.RunAsync([], ends, exitsAtEnd);
        }

        consumer.Assign(topics.Partitions);
        await (from ?? new OffsetArgument(null, OffsetSpec.Latest)).SeekAsync(session, consumer, topics.Partitions);
        var last = new LastRecords(session, consumer, options.IsolationLevel, selection);
        return await run.RunAsync(parsed.GetValue(Last) is { } count ? await last.ReadAsync(count, ends!) : [], ends, exitsAtEnd);
    }

    private static async Task<OffsetArgument?> OrTimestampAsync(
        Session session,
        string option,
        OffsetArgument? given,
        ConsumedTopics topics
    )
    {
        if (given is not { } position)
            return given;
        position = await position.OrTimestampAsync(session, topics.Partitions);
        if (position.ExplainTimestamp(option) is { } reading)
            session.Check.Note(reading);
        return position;
    }

    // Returns a warning for each position that is ignored, or that selects no record.
    private static IEnumerable<string> FindIdlePositions(Session session, string? group, OffsetArgument? from, OffsetArgument? to)
    {
        ParseResult parsed = session.Parsed;
        if (parsed.GetValue(Beginning) && parsed.GetValue(From) is { } ignored)
            yield return $"--from {ignored} is ignored because of --from-beginning";
        if (from?.FindFutureWarning("--from", session.Time) is { } future)
            yield return future;
        if (from?.Offset >= to?.Offset || from?.Time >= to?.Time)
            yield return "--to is not after --from, so the range is empty";
        if (group is not null || from is not null || parsed.GetValue(Last) is not null)
            yield break;
        if (session.Properties.GetText("auto.offset.reset") is { } reset && !reset.Equals("latest", StringComparison.OrdinalIgnoreCase))
            yield return $"auto.offset.reset={reset} does not choose the start without --group. Use --from";
        if (parsed.GetValue(ExitAtEnd))
            yield return "the default start is the end, so --exit-at-end prints nothing. Add --from beginning or --last N";
    }

    // An end alone describes a range from the beginning.
    private static OffsetArgument? FromOf(Session session, OffsetArgument? to)
    {
        string? text = session.Parsed.GetValue(From);
        if (session.Parsed.GetValue(Beginning) || (to is not null && text is null && session.Parsed.GetValue(Last) is null))
            return new OffsetArgument(null, OffsetSpec.Earliest);
        return text is null ? null : OffsetArgument.Parse("--from", text, session.Time);
    }

    private static ReadingLimit LimitOf(Session session)
    {
        long max = session.Parsed.GetValue(Max) ?? long.MaxValue;
        if (max < 0)
            Terminal.Warning($"--max {max} prints nothing. For all records, leave it out");
        TimeSpan? time = session.Parsed.GetValue(TimeLimit) is { } seconds ? TimeArgument.Wait(TimeLimit.Name, seconds) : null;
        return new ReadingLimit(max, time, session.Time);
    }

    private static async Task<int> ShareAsync(Session session, string group)
    {
        Option[] others = [Group, ProtocolName, PartitionArguments.Numbers, From, Beginning, To, Last, ExitAtEnd, Committed];
        foreach (Option other in others)
        {
            if (session.IsSpecified(other))
                throw new UsageException($"{other.Name} cannot be used with --share-group");
        }

        // A record that is not printed would either be lost for the group or delivered again and again.
        if (RecordFilter.Of(session.Parsed) is not null)
            throw new UsageException("--where, --key, --header and --grep cannot be used with --share-group");

        ConsumedTopics topics = await ConsumedTopics.FindAsync(session);
        ShareConsumerOptions options = session.Properties.ApplyTo(new ShareConsumerOptions { GroupId = group }) with
        {
            GroupId = group,
            AcknowledgementMode = AcknowledgementMode.Explicit,
            AllowTopicCreation = false,
        };
        // Other members get the records that would not be printed.
        if (session.Parsed.GetValue(Max) is > 0 and var max)
            options = options with { AcquireMode = AcquireMode.RecordLimit, PollRecordsMax = (int)Math.Min(max, options.PollRecordsMax) };
        await using var consumer = new ShareConsumer(session.Client, options);
        topics.Subscribe(consumer.Subscribe);
        RecordPrinter printer = RecordFormat.PrinterOf(session.Parsed);
        return await new ShareConsumeRun(session, consumer, printer, LimitOf(session), RecordSelection.Of(session)).RunAsync();
    }

    private static void Check(ParseResult parsed, string? group, OffsetArgument? from)
    {
        if (group is not null && parsed.GetValue(PartitionArguments.Numbers)!.Length > 0)
            throw new UsageException("--partition cannot be used with --group: the group assigns the partitions");
        if (group is null && parsed.GetValue(ProtocolName) is not null)
            throw new UsageException("--group-protocol needs --group");
        if (parsed.GetValue(Last) is not { } count)
            return;
        if (count is < 1 or > LastMax)
            throw new UsageException($"--last {count}: expected 1 to {LastMax}");
        if (group is not null || from is not null)
            throw new UsageException("--last cannot be used with --group or --from");
    }

    // GroupOffsetCommitter commits the offsets of printed records as the properties for automatic commits say.
    private static ConsumerOptions OptionsOf(Session session, string? group, OffsetArgument? from)
    {
        ConsumerOptions options = session.Properties.ApplyTo(new ConsumerOptions { PollRecordsMax = PollRecordsMax }) with
        {
            GroupId = group,
            AllowTopicCreation = false,
        };
        if (from is not null)
            options = options with { OffsetReset = from.Value.Spec == OffsetSpec.Earliest ? OffsetReset.Earliest : OffsetReset.Latest };
        if (session.Parsed.GetValue(ProtocolName) is { } protocol)
            options = options with { GroupProtocol = protocol == "consumer" ? GroupProtocol.Consumer : GroupProtocol.Classic };
        return session.Parsed.GetValue(Committed) ? options with { IsolationLevel = IsolationLevel.ReadCommitted } : options;
    }
}
