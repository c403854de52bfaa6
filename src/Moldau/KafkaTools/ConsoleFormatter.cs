using System.Text;
using Moldau.Client.Consuming;
using Moldau.Protocol.Batches;

namespace Moldau.KafkaTools;

/// <summary>Writes records by the properties of Kafka's <c>DefaultMessageFormatter</c>.</summary>
internal sealed class ConsoleFormatter
{
    private readonly List<Action<ConsumedRecord, Stream>> columns = [];
    private readonly byte[] columnSeparator,
        lineSeparator,
        headersSeparator,
        nullLiteral;

    private ConsoleFormatter(Dictionary<string, string> properties)
    {
        columnSeparator = Encoding.UTF8.GetBytes(properties.Take("key.separator") ?? "\t");
        lineSeparator = Encoding.UTF8.GetBytes(properties.Take("line.separator") ?? "\n");
        headersSeparator = Encoding.UTF8.GetBytes(properties.Take("headers.separator") ?? ",");
        nullLiteral = Encoding.UTF8.GetBytes(properties.Take("null.literal") ?? "null");
        Deserializer? keys = StockDeserializers.Take(properties, "key"),
            values = StockDeserializers.Take(properties, "value"),
            headers = StockDeserializers.Take(properties, "headers");
        AddText("timestamp", static record =>
            record.TimestampType == TimestampType.None ? "NO_TIMESTAMP" : $"{record.TimestampType}:{record.TimestampMs}"
        );
        AddText("partition", static record => $"Partition:{record.Partition.Partition}");
        AddText("offset", static record => $"Offset:{record.Offset}");
        // Kafka's console consumer passes neither the delivery count nor the leader epoch to its formatter.
        AddText("delivery", static _ => "Delivery:NOT_PRESENT");
        AddText("epoch", static _ => "Epoch:NOT_PRESENT");
        Add("headers", (record, output) => WriteHeaders(record.Headers, headers, output));
        Add("key", (record, output) => WriteField(record.Key, keys, output));
        Add("value", (record, output) => WriteField(record.Value, values, output));
        ToolProperties.WarnOfUnused(properties.Keys);

        void AddText(string name, Func<ConsumedRecord, string> text) =>
            Add(name, (record, output) => output.Write(Encoding.UTF8.GetBytes(text(record))));

        void Add(string name, Action<ConsumedRecord, Stream> write)
        {
            if (properties.TakeFlag($"print.{name}") ?? name == "value")
                columns.Add(write);
        }
    }

    public static ConsoleFormatter Of(ToolLine line)
    {
        bool isSilent = line.Text("formatter") switch
        {
            null or "org.apache.kafka.tools.consumer.DefaultMessageFormatter" or "kafka.tools.DefaultMessageFormatter" => false,
            "org.apache.kafka.tools.consumer.NoOpMessageFormatter" or "kafka.tools.NoOpMessageFormatter" => true,
            var other => throw JavaException.ClassNotFound("--formatter", other),
        };
        Dictionary<string, string> properties = ToolProperties.Read(line, "formatter-config");
        foreach (string field in (string[])["key", "value"])
        {
            if (line.Text($"{field}-deserializer") is { Length: > 0 } name)
                properties[$"{field}.deserializer"] = name;
        }

        foreach ((string key, string value) in ToolProperties.Pairs(line, line.Renamed("property", "formatter-property", "Option")))
            properties[key] = value;
        return new ConsoleFormatter(isSilent ? new() { ["print.value"] = "false" } : properties);
    }

    public void Write(ConsumedRecord record, Stream output)
    {
        for (int i = 0; i < columns.Count; i++)
        {
            columns[i](record, output);
            output.Write(i < columns.Count - 1 ? columnSeparator : lineSeparator);
        }
    }

    private void WriteField(NullableBytes field, Deserializer? deserializer, Stream output) =>
        output.Write(
            !field.HasValue ? nullLiteral
            : deserializer is null ? field.Span
            : Encoding.UTF8.GetBytes(deserializer(field.Span))
        );

    private void WriteHeaders(RecordHeaders headers, Deserializer? deserializer, Stream output)
    {
        int left = headers.Count;
        if (left == 0)
            output.Write("NO_HEADERS"u8);
        foreach (RecordHeader header in headers)
        {
            output.Write(header.Key.Span);
            output.Write(":"u8);
            WriteField(header.Value, deserializer, output);
            if (--left > 0)
                output.Write(headersSeparator);
        }
    }
}
