using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using Moldau.Operations.DeadLetters;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol.Batches;
using Moldau.Security.Sasl;

namespace Moldau.Commands.DeadLetters;

/// <summary><c>moldau dlq show</c>.</summary>
internal static class DlqShowCommand
{
    private static readonly Option<long?> Max = new("--max", "-n")
    {
        Description = "Show at most N dead letters.",
        HelpName = "N",
        DefaultValueFactory = static _ => 20,
    };

    public static Command Create() =>
        Session
            .SetAction(
                SelectedLetters.AddTo(new Command("show", "Show dead letters with their origin, cause and content.") { Max }),
                RunAsync
            )
            .WithExamples("moldau dlq show dlq.billing --cause timeout", "moldau dlq show dlq.billing --record 0:17 --json");

    private static async Task<int> RunAsync(Session session)
    {
        long max = SelectedLetters.MaxOf(session.Parsed, Max);
        SelectedLetters letters = await SelectedLetters.FindAsync(session);
        RedriveReceipts receipts = await RedriveReceipts.ReadAsync(session, letters.Topic);
        JsonArray json = [];
        long shown = 0;
        await foreach (DeadLetter letter in letters.ReadAsync())
        {
            if (shown == max)
            {
                Terminal.Warning($"there are more than {Numbers.Of(max, "dead letter")}: add a filter, or raise {Max.Name}");
                break;
            }

            shown++;
            if (session.Json)
                json.Add((JsonNode)JsonOf(letter, receipts.SentAtMs(letter.Record)));
            else
                Write(letter, receipts.SentAtMs(letter.Record));
        }

        if (session.Json)
            JsonText.Write(json);
        else if (shown == 0)
            Console.Error.WriteLine("No dead letters.");
        return ExitCode.Success;
    }

    private static void Write(DeadLetter letter, long? sentAtMs)
    {
        Line("Record", $"{letter.Record.Partition.Partition}:{letter.Record.Offset}, {Numbers.Time(letter.Record.TimestampMs)}");
        Line(
            "Origin",
            letter is { Partition: not null, Offset: not null }
                ? $"{letter.Origin}-{letter.Partition}, offset {letter.Offset}"
                : letter.Origin
        );
        Line("Group", letter.Attempts is { } attempts ? $"{letter.Group}, after {Numbers.Of(attempts, "attempt")}" : letter.Group);
        Line("Cause", letter.Cause);
        Line("State", sentAtMs is { } ms ? $"sent back at {Numbers.Time(ms)}" : letter.Refusal ?? "open");
        Line("Key", TextOf(letter.Record.Key));
        foreach (RecordHeader header in letter.OwnHeaders)
            Line("Header", $"{header.KeyText}={TextOf(header.Value)}");
        Line("Value", TextOf(letter.Record.Value));
        Console.Out.WriteLine();
    }

    // One line each, so that the content of a record cannot pass for its state.
    private static void Line(string name, string? text) => Console.Out.WriteLine($"{name, -8}{SafeText.OneLine(text ?? "-")}");

    private static string? TextOf(NullableBytes bytes)
    {
        if (!bytes.HasValue)
            return null;
        return Utf8.IsValid(bytes.Span) ? Encoding.UTF8.GetString(bytes.Span) : $"(Base64) {Convert.ToBase64String(bytes.Span)}";
    }

    private static JsonObject JsonOf(DeadLetter letter, long? sentAtMs)
    {
        var json = new JsonObject
        {
            ["partition"] = letter.Record.Partition.Partition,
            ["offset"] = letter.Record.Offset,
            ["timestamp"] = letter.Record.TimestampMs,
            ["origin"] = letter.Origin,
            ["originPartition"] = letter.Partition,
            ["originOffset"] = letter.Offset,
            ["group"] = letter.Group,
            ["attempts"] = letter.Attempts,
            ["cause"] = letter.Cause,
            ["sentBackAt"] = sentAtMs,
            ["refusal"] = letter.Refusal,
            ["headers"] = JsonArrays.Of(letter.OwnHeaders, static header =>
                With(new JsonObject { ["key"] = header.KeyText }, "value", header.Value)
            ),
        };
        return With(With(json, "key", letter.Record.Key), "value", letter.Record.Value);
    }

    // As in 'moldau consume', binary data has a property name of its own.
    private static JsonObject With(JsonObject json, string name, NullableBytes bytes)
    {
        if (bytes.HasValue && !Utf8.IsValid(bytes.Span))
            json[name + "Base64"] = Convert.ToBase64String(bytes.Span);
        else
            json[name] = TextOf(bytes);
        return json;
    }
}
