using System.Globalization;
using System.Text;
using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.Operations;
using Moldau.Operations.Checks;
using Moldau.Operations.DeadLetters;
using Moldau.Operations.Registries;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Schemas;
using Moldau.Schemas.Avro;
using Moldau.Security;
using Moldau.Web.Forms;
using Moldau.Web.Markup;
using Moldau.Web.Pages;
using Moldau.Web.Visitors;

namespace Moldau.Web.Actions;

/// <summary>Writes records: new ones, and copies of others.</summary>
internal static class RecordActions
{
    private const string StopsAtWarnings = "stop-at-warnings",
        MaxBytes = "max.message.bytes";

    // A browser sends a byte as up to three characters, and the end of a line as six.
    private const int EncodedBytes = 6;

    private static readonly ErrorCode[] RecordErrors = [ErrorCode.MessageTooLarge, ErrorCode.RecordListTooLarge, ErrorCode.InvalidRecord];

    /// <summary>Gets the form for a new record. Its texts are encoded with the schemas of the topic, unless the form forbids it.</summary>
    public static Form Produce { get; } =
        new(
            "write-record",
            "Produce record",
            "Produce",
            ProduceAsync,
            [
                .. TopicActions.Subjects,
                new("key", "Key") { Placeholder = "none" },
                new("partition", "Partition") { Placeholder = "by key" },
                new("value", "Value", FieldKind.Lines) { Rows = 5, Errors = RecordErrors },
                new("headers", "Headers", FieldKind.Lines) { Placeholder = "name: value" },
                new("value-subject", "Subject of the value") { Placeholder = "TOPIC-value" },
                new("message", "Protobuf message") { Placeholder = "the first one" },
                new("waived-rules", "Waived rules") { Placeholder = "of the data contract" },
                new("empty", "No value: deletes the key in a compacted topic", FieldKind.Check),
                new("plain", "As typed: without a schema", FieldKind.Check),
                new("avro-encoding", "Avro's JSON encoding: a string for a decimal has one character for each byte", FieldKind.Check),
                new(
                    StopsAtWarnings,
                    "Stop at warnings: a value that is truncated, seems to be in another unit, or violates its JSON Schema",
                    FieldKind.Check
                )
                {
                    Initial = "1",
                },
            ]
        )
        {
            Section = "topics",
            FurtherBytesAsync = FindLimitAsync,
        };

    /// <summary>
    /// Gets the form that writes a record once more, byte by byte. A dead letter goes back to its topic only once, and loses the
    /// headers that say why it was one.
    /// </summary>
    public static Form Copy { get; } =
        new(
            "copy-record",
            "Produce again",
            "Produce",
            CopyAsync,
            Field.Subject("topic", "Topic"),
            Field.Subject("partition", "Partition"),
            Field.Subject("offset", "Offset"),
            Field.Subject("timestamp"),
            new("target", "To topic")
            {
                IsRequired = true,
                IsWide = true,
                Errors = RecordErrors,
            }
        )
        {
            Section = "records",
        };

    // Who may not see the limit of the topic gets the console's own.
    private static async Task<long> FindLimitAsync(PageRequest page)
    {
        if (page["topic"] is not { Length: > 0 } topic)
            return 0;
        IClusterAccess cluster = page.Cluster;
        var configs = await Html.OrNullAsync(cluster.Admin.Configs.DescribeTopicsAsync([topic], [MaxBytes], cluster.Cancellation));
        string? text = configs?.GetValueOrDefault(topic)?.FirstOrDefault(static each => each.Name == MaxBytes)?.Value;
        return long.TryParse(text, CultureInfo.InvariantCulture, out long bytes)
            ? Math.Min(bytes, Visitor.RecordBytesMax) * EncodedBytes
            : Visitor.RecordBytesMax;
    }

    private static async Task<Outcome> ProduceAsync(FormRequest form)
    {
        RecordHeader[] headers = form.Parse("headers", ParseHeaders);
        TopicMetadata topic = await form.FindTopicAsync();
        int? partition = TopicActions.PartitionOf(form, topic);
        bool isTombstone = form["empty"].Length > 0;
        if (isTombstone && form["value"].Length > 0)
            throw PageRequest.Mistake("value", "The record cannot have this value and 'No value'. Clear one of them.");
        NullableBytes key = form.Exact("key") is { Length: > 0 } typed ? Encoding.UTF8.GetBytes(typed) : default(NullableBytes),
            value = isTombstone ? default : (NullableBytes)Encoding.UTF8.GetBytes(form.Exact("value"));
        if (form["plain"].Length == 0)
            (key, value) = await EncodeAsync(form, topic.Name, key, value);
        return await WriteAsync(form, new ProducerRecord(topic.Name, key, value) { Partition = partition, Headers = headers });
    }

    private static RecordHeader[] ParseHeaders(string text) =>
        [
            .. text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                .Select(static line =>
                    line.IndexOf(':', StringComparison.Ordinal) is > 0 and var colon
                        ? new RecordHeader(line[..colon].Trim(), Encoding.UTF8.GetBytes(line[(colon + 1)..].Trim()))
                        : throw new UsageException($"Expected 'name: value' on each line, not '{line}'.")
                ),
        ];

    private static async Task<Outcome> CopyAsync(FormRequest form)
    {
        (ConsumedRecord record, _) = await RecordPage.FindAsync(form, form.Cluster);
        // A topic that was created again has another record at the offset.
        if (form["timestamp"] is { Length: > 0 } shown && shown != $"{record.TimestampMs}")
            throw new PageException(409, $"{record.Partition} has another record at this offset than the page has shown. Reload the page.");
        var letter = new DeadLetter(record);
        if (letter.Incompleteness is { } refusal)
            throw new PageException(409, refusal);
        string target = (await form.FindTopicAsync("target")).Name;
        if (letter.Origin != target)
            return await WriteAsync(form, new ProducerRecord(target, record.Key, record.Value) { Headers = record.Headers.ToArray() });
        await form.CheckAsync(check => new TopicReaders(check).BeforeRedriveAsync(target, [letter.Group]));
        return OutcomeOf(await Redrive.OneAsync(form.Cluster, record, target));
    }

    private static async Task<(NullableBytes Key, NullableBytes Value)> EncodeAsync(
        PageRequest form,
        string topic,
        NullableBytes key,
        NullableBytes value
    )
    {
        string chosen = form["value-subject"];
        string[] subjects = [$"{topic}-key", chosen.Length > 0 ? chosen : $"{topic}-value"];
        RegisteredSchema?[] schemas;
        try
        {
            schemas = await form.Schemas.FindLatestAsync(subjects);
        }
        catch (KafkaException e)
        {
            // Plain text in a topic with a schema stops its consumers.
            throw new PageException(
                AccessErrors.IsRefusal(e.Code) || e is SchemaRegistryException { Status: 401 or 403 } ? 403 : 503,
                $"It is unknown whether the topic has a schema: {e.Message}. If it has none, choose 'As typed'."
            );
        }

        if (chosen.Length > 0 && schemas[1] is null)
            throw PageRequest.Mistake("value-subject", $"There is no subject '{chosen}'.", 404);
        CheckRules(form, subjects[0], key.HasValue ? schemas[0] : null);
        CheckRules(form, subjects[1], value.HasValue ? schemas[1] : null);
        string? message = form["message"] is { Length: > 0 } type ? type : null;
        AvroJsonStyle style = form["avro-encoding"].Length > 0 ? AvroJsonStyle.Avro : AvroJsonStyle.Readable;
        Action<string>? warn = form[StopsAtWarnings].Length > 0 ? Stop : null;
        RecordEncoder? EncoderOf(RegisteredSchema? schema, string? type) =>
            schema is null ? null : new(schema, type) { Style = style, Warn = warn };
        return (
            Encode("key", subjects[0], EncoderOf(schemas[0], null), key),
            Encode("value", subjects[1], EncoderOf(schemas[1], message), value)
        );
    }

    private static void CheckRules(PageRequest form, string subject, RegisteredSchema? schema)
    {
        string[] waived = form["waived-rules"].Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (schema is not null && RecordEncoder.ObjectionTo(schema, subject, waived) is { } reason)
            throw PageRequest.Mistake(
                "waived-rules",
                $"Nothing was written: {reason}. To write the record without them, name them in 'Waived rules'."
            );
    }

    private static void Stop(string warning) =>
        throw PageRequest.Mistake(
            StopsAtWarnings,
            $"Warning: {warning}. Nothing was written yet. To write the record, clear 'Stop at warnings'."
        );

    private static NullableBytes Encode(string part, string subject, RecordEncoder? encoder, NullableBytes text)
    {
        try
        {
            return encoder is null ? text : encoder.Encode(text);
        }
        catch (Exception e) when (e is SchemaDataException or SchemaException)
        {
            throw PageRequest.Mistake(part, $"The {part} does not match the latest schema of {subject}: {e.Message}");
        }
    }

    private static async Task<Outcome> WriteAsync(FormRequest form, ProducerRecord record) =>
        OutcomeOf(await form.Producer.ProduceAsync(record, form.Cluster.Cancellation));

    private static Outcome OutcomeOf(DeliveryReport written) =>
        new(
            $"record?topic={Uri.EscapeDataString(written.Partition.Topic)}&partition={written.Partition.Partition}&offset={written.Offset}",
            $"The record is written to {written.Partition}, at offset {written.Offset}."
        );
}
