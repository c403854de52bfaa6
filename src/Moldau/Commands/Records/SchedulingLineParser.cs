using System.CommandLine;
using System.Text;
using Moldau.Client.Producing;
using Moldau.Operations;
using Moldau.Operations.Formats;

namespace Moldau.Commands.Records;

/// <summary>Turns the records of another parser into schedules, for <c>moldau produce --at</c>.</summary>
internal sealed class SchedulingLineParser(ILineParser records, Schedule schedule, bool isKeyId) : ILineParser
{
    public static readonly Option<string?> At = new("--at")
    {
        Description = $"Schedule the records, instead of writing them now: {Syntax}. Needs the connector for scheduled records.",
        HelpName = "TIME",
    };
    public static readonly Option<string> Topic = new("--schedules")
    {
        Description = "The topic of schedules, for --at.",
        HelpName = "TOPIC",
        DefaultValueFactory = static _ => "schedules",
    };
    public static readonly Option<bool> KeyAsId = new("--key-as-id")
    {
        Description = "With --at: the key of each record is the id of its schedule, and replaces a pending one with that id.",
    };

    private const string Syntax = "a time with a zone such as 2026-01-31T09:00+01:00 or 09:00Z, or a delay such as +1h30m";

    /// <summary>Returns the schedule that the options describe; null if the records are to be written now.</summary>
    /// <exception cref="UsageException">The time is invalid, has no zone or has passed, or is missing for the other options.</exception>
    public static Schedule? ScheduleOf(Session session)
    {
        if (session.Parsed.GetValue(At) is { } text)
            return new Schedule(
                session.Parsed.GetValue(Topic) is [_, ..] topic ? topic : throw new UsageException($"{Topic.Name}: expected a topic"),
                Parse(text, session.Time)
            );
        return session.IsSpecified(Topic) || session.IsSpecified(KeyAsId)
            ? throw new UsageException($"{Topic.Name} and {KeyAsId.Name} need {At.Name}")
            : null;
    }

    public ProducerRecord Parse(ReadOnlyMemory<byte> line)
    {
        ProducerRecord record = records.Parse(line);
        if (isKeyId && (record.Key.Length == 0 || Utf8Text.FindInvalid(record.Key.Span) >= 0))
            throw new InvalidLineException($"{KeyAsId.Name} needs a key that is text");
        try
        {
            return (isKeyId ? schedule with { Id = Encoding.UTF8.GetString(record.Key.Span) } : schedule).Wrap(
                record with
                {
                    Timestamp = null,
                }
            );
        }
        catch (ArgumentException e)
        {
            throw new InvalidLineException(e.Message);
        }
    }

    private static DateTimeOffset Parse(string text, TimeProvider clock)
    {
        DateTimeOffset now = clock.GetUtcNow();
        TimeText time = TimeText.ReadAhead(text, clock) ?? throw TimeText.Refusal(At.Name, text, Syntax);
        if (!time.HasZone)
            throw new UsageException($"{At.Name} {text} needs a zone, as in {text}+01:00, or {text}Z for UTC");
        return time.Time >= now
            ? time.Time
            : throw new UsageException($"{At.Name} {text} has passed. To write the records now, leave it out");
    }
}
