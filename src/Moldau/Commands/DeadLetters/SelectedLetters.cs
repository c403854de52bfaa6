using System.CommandLine;
using System.Globalization;
using Moldau.Client;
using Moldau.Commands.Records;
using Moldau.Operations;
using Moldau.Operations.DeadLetters;
using Moldau.Operations.Formats;
using Moldau.Operations.Records;
using Moldau.Protocol;

namespace Moldau.Commands.DeadLetters;

/// <summary>Represents the dead letters that the arguments of a command select, among those that their topic had when it began.</summary>
internal sealed class SelectedLetters
{
    public static readonly Option<string[]> Origin = new("--origin")
    {
        Description = "Only dead letters from this topic; repeatable.",
        HelpName = "TOPIC",
    };

    private const string TimeSyntax = "a time such as 2026-01-31T09:55+01:00, or an age such as -1h30m";

    private static readonly Argument<string> TopicName = new("TOPIC") { Description = "The dead letter topic." };
    private static readonly Option<string[]> Group = new("--group", "-g")
    {
        Description = "Only those on which this group has failed; repeatable. A connector's group is connect-NAME.",
        HelpName = "GROUP",
    };
    private static readonly Option<string?> Cause = new("--cause")
    {
        Description = "Only those whose cause contains this text, in any letter case.",
        HelpName = "TEXT",
    };
    private static readonly Option<string[]> Place = new("--record")
    {
        Description = "Only the one at this position of the dead letter topic; repeatable.",
        HelpName = "PARTITION:OFFSET",
    };
    private static readonly Option<string?> Since = new("--since")
    {
        Description = $"Only those from this time on: {TimeSyntax}.",
        HelpName = "TIME",
    };
    private static readonly Option<string?> Until = new("--until") { Description = "Only those before this time.", HelpName = "TIME" };

    private readonly DeadLetterFilter filter;
    private readonly RecordFilter? content;

    private SelectedLetters(string topic, TopicExtent extent, DeadLetterFilter filter, RecordFilter? content)
    {
        Topic = topic;
        Extent = extent;
        this.filter = filter;
        this.content = content;
    }

    public string Topic { get; }

    public TopicExtent Extent { get; }

    /// <summary>Adds the topic and the filters to a command.</summary>
    public static Command AddTo(Command command)
    {
        command.Add(TopicName);
        Option[] filters = [Origin, Group, Cause, Place, Since, Until, RecordFilter.Key, RecordFilter.Header, RecordFilter.Grep];
        foreach (Option option in filters)
            command.Add(option);
        return command;
    }

    /// <summary>Reads the arguments, and finds the end of the topic.</summary>
    /// <exception cref="UsageException">A filter is invalid.</exception>
    /// <exception cref="KafkaException">The topic does not exist.</exception>
    public static async Task<SelectedLetters> FindAsync(Session session)
    {
        ParseResult parsed = session.Parsed;
        var filter = new DeadLetterFilter
        {
            Origins = parsed.GetValue(Origin)!,
            Groups = parsed.GetValue(Group)!,
            Cause = parsed.GetValue(Cause),
            Places = parsed.GetValue(Place)!.Select(ParsePlace).ToHashSet(),
            SinceMs = TimeOf(session, Since) ?? long.MinValue,
            UntilMs = TimeOf(session, Until) ?? long.MaxValue,
        };
        RecordFilter? content = RecordFilter.Of(parsed);
        string topic = parsed.GetValue(TopicName)!;
        TopicExtent extent = await TopicExtent.FindAsync(session, topic)
            ?? throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"topic '{topic}' does not exist");
        return new SelectedLetters(topic, extent, filter, content);
    }

    /// <summary>Returns the number that an option limits the dead letters to.</summary>
    /// <exception cref="UsageException">It is not positive.</exception>
    public static long MaxOf(ParseResult parsed, Option<long?> option) =>
        parsed.GetValue(option) is var max && max is null or > 0
            ? max ?? long.MaxValue
            : throw new UsageException($"{option.Name}: expected 1 or more");

    /// <summary>Returns the selected dead letters.</summary>
    public IAsyncEnumerable<DeadLetter> ReadAsync() =>
        Extent
            .ReadAsync()
            .Where(record => content?.Matches(PrintedRecord.Of(record)) != false)
            .Select(static record => new DeadLetter(record))
            .Where(filter.Matches);

    private static long? TimeOf(Session session, Option<string?> option) =>
        session.Parsed.GetValue(option) is { } text
            ? (TimeText.Read(text, session.Time) ?? throw TimeText.Refusal(option.Name, text, TimeSyntax)).Time.ToUnixTimeMilliseconds()
            : null;

    private static (int Partition, long Offset) ParsePlace(string text) =>
        text.Split(':') is [var first, var second]
        && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
        && long.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            ? (partition, offset)
            : throw new UsageException($"{Place.Name} {text}: expected PARTITION:OFFSET, such as 0:17");
}
