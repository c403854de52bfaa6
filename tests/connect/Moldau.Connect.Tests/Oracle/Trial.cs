using System.Buffers;
using System.Text;
using Moldau.Connect.Avro;
using Moldau.Connect.Converters;
using Moldau.Connect.Data;
using Moldau.Connect.Sinks;
using Moldau.Protocol.Batches;
using Moldau.Schemas.Avro;

namespace Moldau.Connect.Tests.Oracle;

/// <summary>
/// Represents one record on its way through a converter, transformations and another converter. Its value is also its key. Each plug-in is a
/// configuration with the key <c>type</c>, and bytes are the characters up to U+00FF.
/// </summary>
internal sealed record Trial(
    Dictionary<string, string> Reader,
    string? Value,
    string? Header,
    string Topic,
    long TimestampMs,
    Dictionary<string, string>[] Transforms,
    Dictionary<string, string> Writer
)
{
    private static readonly ConnectPlugins Plugins = new();
    private static readonly Converter HeaderConverter = Plugins.CreateConverter(
        "SimpleHeaderConverter",
        WithKafkasDefaults([]),
        ConverterRoles.Header
    );

    public static string? Write(Dictionary<string, string> converter, Schema? schema, object? value) =>
        Write(Create(converter), schema, value);

    public Outcome Run()
    {
        try
        {
            ConnectRecord record = Transforms.Aggregate(ReadRecord(), static (input, config) =>
                Plugins.CreateTransformation(config["type"], WithKafkasDefaults(config))(input)!
            );
            Outcome outcome = new()
            {
                Topic = record.Topic,
                Headers =
                [
                    .. record.Headers.SelectMany(static header =>
                        new[] { header.Key, Write(HeaderConverter, header.Schema, header.Value) }
                    ),
                ],
            };
            return Writer["type"].EndsWith("AvroConverter", StringComparison.Ordinal)
                ? WithAvro(outcome, record.ValueSchema!, record.Value)
                : outcome with
                {
                    Key = Write(Writer, record.KeySchema, record.Key),
                    Value = Write(Writer, record.ValueSchema, record.Value),
                };
        }
        catch (ConnectException failure)
        {
            return new() { Error = failure.Message };
        }
    }

    private ConnectRecord ReadRecord()
    {
        (SchemaAndValue data, SchemaAndValue header) = (Read(Create(Reader), Value), Read(HeaderConverter, Header));
        return new SinkRecord(new(Topic, 3), 7)
        {
            KeySchema = data.Schema,
            Key = data.Value,
            ValueSchema = data.Schema,
            Value = data.Value,
            TimestampMs = TimestampMs,
            Headers = [new("given", header.Schema, header.Value)],
        };
    }

    private Outcome WithAvro(Outcome outcome, Schema schema, object? value)
    {
        AvroOptions options = new(AvroOptions.Config.Parse(WithKafkasDefaults(Writer)));
        ParsedAvroSchema avro = AvroSchemaWriter.Translate(schema, options);
        ArrayBufferWriter<byte> bytes = new();
        AvroEncoder.Encode(avro.Schema, new AvroValues(options).ToAvro(schema, avro.Schema, value), bytes);
        Schema back = new AvroSchemaReader(options).Translate(avro.Schema);
        object? decoded = new AvroValues(options).ToConnect(back, avro.Schema, new AvroDecoder(avro.Schema).Decode(bytes.WrittenSpan));
        return outcome with
        {
            AvroSchema = avro.Text,
            Value = Encoding.Latin1.GetString(bytes.WrittenSpan),
            Key = Write(TrialGenerator.Json(), back, decoded),
        };
    }

    private static Dictionary<string, string> WithKafkasDefaults(Dictionary<string, string> config)
    {
        Dictionary<string, string> all = new(config);
        all.TryAdd("ignore.default.for.nullables", "false");
        // Kafka's Flatten does not have the key.
        if (!all.TryAdd("replace.null.with.default", "true") && all["type"].Contains("Flatten", StringComparison.Ordinal))
            all["replace.null.with.default"] = "true";
        return all;
    }

    private static Converter Create(Dictionary<string, string> config) =>
        Plugins.CreateConverter(config["type"], WithKafkasDefaults(config), ConverterRoles.Value);

    private static SchemaAndValue Read(Converter converter, string? text) =>
        converter.ToConnectDataAsync("", text is null ? NullableBytes.Null : Encoding.Latin1.GetBytes(text), default).AsTask().Result;

    private static string? Write(Converter converter, Schema? schema, object? value)
    {
        ArrayBufferWriter<byte> bytes = new();
        return converter.FromConnectDataAsync("", schema, value, bytes, default).AsTask().Result
            ? Encoding.Latin1.GetString(bytes.WrittenSpan)
            : null;
    }
}

/// <summary>Represents what a <see cref="Trial"/> gives.</summary>
internal sealed record Outcome
{
    public string? Error { get; init; }

    public string? Topic { get; init; }

    /// <summary>Gets keys and values in turn.</summary>
    public string?[] Headers { get; init; } = [];

    public string? Key { get; init; }

    public string? Value { get; init; }

    public string? AvroSchema { get; init; }
}
