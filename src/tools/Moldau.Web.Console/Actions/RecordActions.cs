using System.Text;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.Operations.Registries;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Schemas;
using Moldau.Schemas.Avro;
using Moldau.Security;
using Moldau.Web.Pages;
using Moldau.Web.Records;

namespace Moldau.Web.Actions;

/// <summary>Writes records: new ones, and copies of others.</summary>
internal static class RecordActions
{
    /// <summary>
    /// Writes a record from the texts of a form. They are encoded with the schemas of the topic, unless the form forbids it.
    /// </summary>
    public static async Task<string> WriteAsync(PageRequest form)
    {
        RecordHeader[] headers =
        [
            .. form["headers"]
                .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                .Select(static line =>
                    line.IndexOf(':', StringComparison.Ordinal) is > 0 and var colon
                        ? new RecordHeader(line[..colon].Trim(), Encoding.UTF8.GetBytes(line[(colon + 1)..].Trim()))
                        : throw new PageException(400, $"Headers: expected 'name: value' on each line, not '{line}'.")
                ),
        ];
        string topic = form.Required("topic");
        NullableBytes key = form.Exact("key") is { Length: > 0 } typed ? Encoding.UTF8.GetBytes(typed) : default(NullableBytes),
            value = form["empty"].Length > 0 ? default : (NullableBytes)Encoding.UTF8.GetBytes(form.Exact("value"));
        if (form["plain"].Length == 0)
            (key, value) = await EncodeAsync(form, topic, key, value);
        return await WriteAsync(form, new ProducerRecord(topic, key, value) { Partition = form.Number("partition"), Headers = headers });
    }

    /// <summary>
    /// Writes a record once more, byte by byte. A dead letter that goes back to its topic is none any more: it loses the headers that say
    /// why.
    /// </summary>
    public static async Task<string> CopyAsync(PageRequest form)
    {
        (ConsumedRecord record, _) = await RecordPage.FindAsync(form, form.Cluster);
        if (DeadLetter.RefusalOf(record) is { } refusal)
            throw new PageException(409, refusal);
        string target = form.Required("target");
        IEnumerable<RecordHeader> headers = record.Headers.ToArray();
        if (DeadLetter.Of(record)?.Topic == target)
            headers = headers.Where(static header => !DeadLetter.IsAbout(header));
        return await WriteAsync(form, new ProducerRecord(target, record.Key, record.Value) { Headers = headers.ToArray() });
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
            throw new PageException(404, $"There is no subject '{chosen}'.");
        CheckRules(form, subjects[0], key.HasValue ? schemas[0] : null);
        CheckRules(form, subjects[1], value.HasValue ? schemas[1] : null);
        string? message = form["message"] is { Length: > 0 } type ? type : null;
        AvroJsonStyle style = form["avro-encoding"].Length > 0 ? AvroJsonStyle.Avro : AvroJsonStyle.Readable;
        Action<string>? warn = form[RecordForm.StopsAtWarnings].Length > 0 ? Stop : null;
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
            throw new PageException(400, $"Nothing was written: {reason}. To write the record without them, name them in 'Waived rules'.");
    }

    private static void Stop(string warning) =>
        throw new PageException(400, $"Warning: {warning}. Nothing was written yet. To write the record, clear 'Stop at warnings'.");

    private static NullableBytes Encode(string part, string subject, RecordEncoder? encoder, NullableBytes text)
    {
        try
        {
            return encoder is null ? text : encoder.Encode(text);
        }
        catch (Exception e) when (e is SchemaDataException or SchemaException)
        {
            throw new PageException(400, $"The {part} does not match the latest schema of {subject}: {e.Message}");
        }
    }

    private static async Task<string> WriteAsync(PageRequest form, ProducerRecord record)
    {
        DeliveryReport written = await form.Producer.ProduceAsync(record, form.Cluster.Cancellation);
        return $"record?topic={Uri.EscapeDataString(record.Topic)}&partition={written.Partition.Partition}&offset={written.Offset}";
    }
}
