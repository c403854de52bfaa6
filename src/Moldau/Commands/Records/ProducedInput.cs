using System.CommandLine;
using System.Text;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Registries;
using Moldau.Output;
using Moldau.Protocol.Batches;
using Moldau.Registries;
using Moldau.Registry.Store;
using Moldau.Schemas;
using Moldau.Schemas.Avro;

namespace Moldau.Commands.Records;

/// <summary>Defines the options that say how the input of <c>moldau produce</c> becomes records, and creates its reader and parser.</summary>
internal static class ProducedInput
{
    public const string NoKeys = "because the records have no keys. Add --key-separator or --key";

    public static readonly Option<string?> Source = new("--file", "-f")
    {
        Description = "The file to read. Default: standard input.",
        HelpName = "FILE",
    };
    public static readonly Option<bool> WholeFile = new("--whole-file")
    {
        Description = "Send the whole input as one record, instead of one for each line. A plain value is sent byte for byte.",
    };
    public static readonly Option<string> Format = new("--format", "-o")
    {
        Description =
            "The format of a line. value: the value, or key and value with --key-separator; json: an object with key, value and headers, as written by 'consume --format json'.",
        HelpName = "FORMAT",
        DefaultValueFactory = static _ => "value",
    };
    public static readonly Option<string?> KeySeparator = new("--key-separator", "-K")
    {
        Description = "The text between key and value. Without it, lines have no key.",
        HelpName = "TEXT",
    };
    public static readonly Option<string?> Key = new("--key", "-k")
    {
        Description = "The key of every record that has none in the input.",
        HelpName = "TEXT",
    };
    public static readonly Option<string?> NullMarker = new("--null-marker")
    {
        Description = "The text that stands for a null key or value. A record with a null value is a tombstone.",
        HelpName = "TEXT",
    };
    public static readonly Option<string?> TimestampUnit = new("--timestamp-unit")
    {
        Description = "The unit of numbers in the timestamps of --format json: s, ms (the default), us or ns.",
        HelpName = "UNIT",
    };
    public static readonly Option<string?> ValueSchema = new("--value-schema")
    {
        Description =
            $"Encode values, which are JSON, with the latest schema of this subject. The schemas come from the registry in -X {RegistryProperties.Address}=URL, by default from the cluster's topic {SchemaLog.Topic}.",
        HelpName = "SUBJECT",
    };
    public static readonly Option<string?> KeySchema = new("--key-schema")
    {
        Description = "Encode keys with the latest schema of this subject.",
        HelpName = "SUBJECT",
    };
    public static readonly Option<string[]> WaivedRules = new("--waive-rule")
    {
        Description =
            "Write without this rule of the schema's data contract; repeatable. Rules are not executed, so a schema with any other enabled one is refused.",
        HelpName = "NAME",
    };
    public static readonly Option<bool> AvroEncoding = new("--avro-encoding")
    {
        Description =
            "The input is in Avro's JSON encoding, as kafka-avro-console-consumer prints it: a string for a decimal has one character for each byte, even if it looks like a number.",
    };
    public static readonly Option<bool> Raw = new("--raw")
    {
        Description =
            "Do not convert the input. Otherwise carriage returns at the ends of lines and byte-order marks are removed, and UTF-16 becomes UTF-8.",
    };
    public static readonly Option<string[]> Headers = new("--header", "-H")
    {
        Description = "Add a header to every record; repeatable.",
        HelpName = "KEY=VALUE",
    };
    public static readonly Option<int?> Partition = new("--partition", "-p")
    {
        Description = "The partition. Default: chosen by key, or batch by batch for records without one.",
        HelpName = "N",
    };
    public static readonly Option<bool> KeepPartitions = new("--keep-partitions")
    {
        Description = "Send each record of --format json to the partition that its line names.",
    };

    private const int LineBytesMax = 64 * 1024 * 1024;

    /// <summary>Returns whether the records can have keys.</summary>
    public static bool HasKeys(ParseResult parsed) =>
        IsJson(parsed) || parsed.GetValue(Key) is not null || parsed.GetValue(KeySeparator) is { Length: > 0 };

    /// <exception cref="UsageException">Options contradict each other.</exception>
    public static void Check(ParseResult parsed)
    {
        bool hasSeparator = parsed.GetValue(KeySeparator) is { Length: > 0 };
        if (IsJson(parsed) && (hasSeparator || parsed.GetValue(NullMarker) is { Length: > 0 }))
            throw new UsageException("--key-separator and --null-marker cannot be used with --format json");
        if (hasSeparator && parsed.GetValue(Key) is not null)
            throw new UsageException("--key cannot be used with --key-separator");
        if (!IsJson(parsed) && (parsed.GetValue(KeepPartitions) || parsed.GetValue(TimestampUnit) is not null))
            throw new UsageException("--keep-partitions and --timestamp-unit need --format json");
        if (parsed.GetValue(KeepPartitions) && parsed.GetValue(Partition) is not null)
            throw new UsageException("--keep-partitions cannot be used with --partition");
        if (parsed.GetValue(AvroEncoding) && !HasSchema(parsed))
            throw new UsageException("--avro-encoding needs --value-schema or --key-schema");
        if (parsed.GetValue(WaivedRules) is [_, ..] && !HasSchema(parsed))
            throw new UsageException("--waive-rule needs --value-schema or --key-schema");
    }

    /// <summary>Returns a warning for each option that has no effect beside the others.</summary>
    public static IEnumerable<string> FindIgnored(ParseResult parsed)
    {
        foreach (Option<string?> option in new[] { KeySeparator, NullMarker }.Where(option => parsed.GetValue(option) is ""))
            yield return $"{option.Name} is ignored, because it is empty";
        if (parsed.GetValue(KeySchema) is not null && !HasKeys(parsed))
            yield return $"--key-schema is ignored, {NoKeys}";
    }

    /// <summary>Returns the parser for the lines.</summary>
    public static async Task<ILineParser> ParserAsync(Session session, string topic, InputWarnings warnings)
    {
        ParseResult parsed = session.Parsed;
        ProducerRecord defaults = DefaultsOf(parsed, topic);
        ILineParser plain = IsJson(parsed)
            ? new JsonLineParser(defaults, warnings, parsed.GetValue(TimestampUnit)) { KeepsPartitions = parsed.GetValue(KeepPartitions) }
            : new TextLineParser(defaults, Bytes(parsed.GetValue(KeySeparator)), Bytes(parsed.GetValue(NullMarker)));
        if (!HasSchema(parsed))
            return plain;
        RegisteredSchema?[] schemas = await FindSchemasAsync(session);
        if (parsed.GetValue(AvroEncoding) && !Array.Exists(schemas, static each => each?.Schema is ParsedAvroSchema))
            Terminal.Warning("--avro-encoding is ignored, because no schema is an Avro schema");
        AvroJsonStyle style = parsed.GetValue(AvroEncoding) ? AvroJsonStyle.Avro : AvroJsonStyle.Readable;
        RecordEncoder? EncoderOf(RegisteredSchema? schema) => schema is null ? null : new(schema) { Style = style, Warn = warnings.Add };
        return new EncodingLineParser(plain, EncoderOf(schemas[0]), EncoderOf(schemas[1]));
    }

    /// <summary>Returns the reader that splits the input.</summary>
    public static async Task<LineReader> LinesAsync(Session session, Stream source)
    {
        ParseResult parsed = session.Parsed;
        bool isWhole = parsed.GetValue(WholeFile),
            isRaw = parsed.GetValue(Raw) || (isWhole && !IsJson(parsed) && parsed.GetValue(ValueSchema) is null);
        Stream text = isRaw ? source : await TextInput.OpenAsync(source, session.Cancellation);
        return new LineReader(text, LineBytesMax, keepsReturns: isRaw) { IsWhole = isWhole };
    }

    /// <summary>Opens the file or standard input. The length is 0 if it is unknown.</summary>
    /// <exception cref="UsageException">The file does not exist.</exception>
    public static Stream Open(ParseResult parsed, out long length)
    {
        length = 0;
        string? path = parsed.GetValue(Source);
        if (path is null or "-")
            return new StandardInput();
        try
        {
            var file = new FileStream(
                path,
                FileMode.Open,
                FileAccess.Read,
                FileShare.ReadWrite,
                bufferSize: 0,
                FileOptions.SequentialScan | FileOptions.Asynchronous
            );
            length = file.CanSeek ? file.Length : 0;
            return file;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new UsageException($"--file {path}: no such file");
        }
    }

    private static bool IsJson(ParseResult parsed) => parsed.GetValue(Format) == "json";

    private static bool HasSchema(ParseResult parsed) => (parsed.GetValue(KeySchema) ?? parsed.GetValue(ValueSchema)) is not null;

    private static byte[]? Bytes(string? text) => text is { Length: > 0 } ? Encoding.UTF8.GetBytes(text) : null;

    private static ProducerRecord DefaultsOf(ParseResult parsed, string topic) =>
        new(topic, parsed.GetValue(Key) is { } key ? new NullableBytes(Encoding.UTF8.GetBytes(key)) : default, NullableBytes.Null)
        {
            Partition = parsed.GetValue(Partition),
            Headers = parsed
                .GetValue(Headers)!
                .Select(static text => KeyValueParser.Parse("--header", text))
                .Select(static pair => new RecordHeader(pair.Key, Encoding.UTF8.GetBytes(pair.Value)))
                .ToArray(),
        };

    // Returns the schemas of key and value.
    private static async Task<RegisteredSchema?[]> FindSchemasAsync(Session session)
    {
        using SchemaRegistryClient registry = new(RegistryProperties.Find(session.Properties) ?? new SchemaTopicReader(session).Options);
        try
        {
            return [await FindAsync(KeySchema), await FindAsync(ValueSchema)];
        }
        catch (SchemaException e)
        {
            throw new UsageException(e.Message);
        }
        catch (SchemaRegistryException e) when (e.Status == 404)
        {
            throw new KafkaException(e.Code, $"{e.Message}. 'moldau schema list' shows the subjects", e);
        }

        async Task<RegisteredSchema?> FindAsync(Option<string?> option)
        {
            if (session.Parsed.GetValue(option) is not { } subject)
                return null;
            RegisteredSchema schema = await registry.GetLatestAsync(subject, session.Cancellation);
            return RecordEncoder.ObjectionTo(schema, subject, session.Parsed.GetValue(WaivedRules) ?? []) is { } reason
                ? throw new UsageException($"{reason}. To write records without a rule, add --waive-rule NAME")
                : schema;
        }
    }
}
