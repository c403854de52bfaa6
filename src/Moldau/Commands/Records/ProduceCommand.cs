using System.CommandLine;
using System.Text;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Registries;
using Moldau.Output;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Registries;
using Moldau.Registry.Hosting;
using Moldau.Schemas;

namespace Moldau.Commands.Records;

/// <summary><c>moldau produce</c>.</summary>
internal static class ProduceCommand
{
    private static readonly Argument<string> Topic = new("TOPIC") { Description = "The topic." };
    private static readonly Option<string?> Source = new("--file", "-f")
    {
        Description = "The file to read. Default: standard input.",
        HelpName = "FILE",
    };
    private static readonly Option<string?> KeySeparator = new("--key-separator", "-K")
    {
        Description = "The text between key and value. Without it, lines have no key.",
        HelpName = "TEXT",
    };
    private static readonly Option<string[]> Headers = new("--header", "-H")
    {
        Description = "Add a header to every record; repeatable.",
        HelpName = "KEY=VALUE",
        DefaultValueFactory = static _ => [],
    };
    private static readonly Option<string> Compression = new("--compression", "-z")
    {
        Description = "The compression: none, gzip, snappy, lz4 or zstd.",
        HelpName = "CODEC",
        DefaultValueFactory = static _ => "none",
    };
    private static readonly Option<string> AcksOption = new("--acks")
    {
        Description = "When a record counts as delivered. all: all in-sync replicas have it; 1: the leader has it; 0: it was sent.",
        HelpName = "ACKS",
        DefaultValueFactory = static _ => "all",
    };
    private static readonly Option<bool> NoIdempotence = new("--no-idempotence")
    {
        Description = "Disable idempotence: retries may then write duplicates.",
    };
    private static readonly Option<string?> TransactionalId = new("--transactional-id")
    {
        Description =
            "Send all lines in one transaction with this id: consumers with read_committed get all of them or none. Aborts an open transaction with the same id.",
        HelpName = "ID",
    };
    private static readonly Option<int?> Partition = new("--partition", "-p")
    {
        Description = "The partition. Default: chosen by key, or batch by batch for records without one.",
        HelpName = "N",
    };
    private static readonly Option<int> LingerMs = new("--linger")
    {
        Description = "How long a batch waits for more records, in milliseconds.",
        HelpName = "MS",
        DefaultValueFactory = static _ => 5,
    };
    private static readonly Option<string> BatchBytes = new("--batch-size")
    {
        Description = "The maximum size of a batch, in bytes or with a unit, for example 512K.",
        HelpName = "BYTES",
        DefaultValueFactory = static _ => "256K",
    };

    private static readonly Option<string> Format = new("--format", "-o")
    {
        Description =
            "The format of a line. value: the value, or key and value with --key-separator; json: an object with key, value and headers, as written by 'consume --format json'.",
        HelpName = "FORMAT",
        DefaultValueFactory = static _ => "value",
    };
    private static readonly Option<string?> NullMarker = new("--null-marker")
    {
        Description = "The text that stands for a null key or value. A record with a null value is a tombstone.",
        HelpName = "TEXT",
    };
    private static readonly Option<bool> Raw = new("--raw")
    {
        Description =
            "Do not convert the input. Otherwise carriage returns at the ends of lines and byte-order marks are removed, and UTF-16 becomes UTF-8.",
    };

    private static readonly Option<string?> ValueSchema = new("--value-schema")
    {
        Description =
            $"Encode values, which are JSON, with the latest schema of this subject. The schemas come from the registry in -X {RegistryProperties.Address}=URL, by default from the cluster's topic {SchemaLog.Topic}.",
        HelpName = "SUBJECT",
    };
    private static readonly Option<string?> KeySchema = new("--key-schema")
    {
        Description = "Encode keys with the latest schema of this subject.",
        HelpName = "SUBJECT",
    };

    private const int LineBytesMax = 64 * 1024 * 1024;

    /// <summary>The longest timeout that brokers allow by default (<c>transaction.max.timeout.ms</c>), because the input can be slow.</summary>
    private static readonly TimeSpan TransactionTimeout = TimeSpan.FromMinutes(15);

    public static Command Create()
    {
        Format.AcceptOnlyFromAmong("value", "json");
        Compression.AcceptOnlyFromAmong("none", "gzip", "snappy", "lz4", "zstd");
        AcksOption.AcceptOnlyFromAmong("all", "1", "0", "-1");
        var command = new Command("produce", "Produce each input line as a record.")
        {
            Topic,
            Source,
            Format,
            KeySeparator,
            NullMarker,
            ValueSchema,
            KeySchema,
            Raw,
            Headers,
            Compression,
            AcksOption,
            NoIdempotence,
            TransactionalId,
            Partition,
            LingerMs,
            BatchBytes,
        };
        return Session
            .SetAction(Session.AddOptions(command), RunAsync)
            .WithExamples(
                "echo hello | moldau produce lines",
                "moldau produce lines --file access.log --compression zstd",
                "moldau produce accounts --file day.txt --transactional-id import",
                "moldau produce users --key-separator : --header source=import < users.txt",
                "moldau produce orders --value-schema orders-value --file orders.jsonl",
                "moldau consume users --from beginning --exit-at-end --format json | moldau produce copy --format json"
            );
    }

    private static async Task<int> RunAsync(Session session)
    {
        ParseResult parsed = session.Parsed;
        ProducerOptions options = OptionsOf(session);
        string topic = parsed.GetValue(Topic)!;
        ILineParser parser = await WithSchemasAsync(session, ParserOf(parsed, topic));
        using Stream source = Open(parsed.GetValue(Source), out long length);
        bool isRaw = parsed.GetValue(Raw);
        using var lines = new LineReader(
            isRaw ? source : await TextInput.OpenAsync(source, session.Cancellation),
            LineBytesMax,
            keepsReturns: isRaw
        );
        return await new ProduceRun(session, options, topic, parser).RunAsync(lines, length);
    }

    private static ILineParser ParserOf(ParseResult parsed, string topic)
    {
        RecordHeader[] headers =
        [
            .. parsed
                .GetValue(Headers)!
                .Select(static text => KeyValueParser.Parse("--header", text))
                .Select(static pair => new RecordHeader(pair.Key, Encoding.UTF8.GetBytes(pair.Value))),
        ];
        byte[]? separator = Bytes(parsed.GetValue(KeySeparator)),
            nullMarker = Bytes(parsed.GetValue(NullMarker));
        if (parsed.GetValue(Format) != "json")
            return new TextLineParser
            {
                Topic = topic,
                Partition = parsed.GetValue(Partition),
                KeySeparator = separator,
                NullMarker = nullMarker,
                Headers = headers,
            };
        if (separator is not null || nullMarker is not null)
            throw new UsageException("--key-separator and --null-marker cannot be used with --format json");
        return new JsonLineParser(topic, parsed.GetValue(Partition), headers);
    }

    private static async Task<ILineParser> WithSchemasAsync(Session session, ILineParser plain)
    {
        string? key = session.Parsed.GetValue(KeySchema),
            value = session.Parsed.GetValue(ValueSchema);
        if (key is null && value is null)
            return plain;
        using SchemaRegistryClient registry = new(RegistryProperties.Find(session.Properties) ?? new SchemaTopicReader(session).Options);
        return new EncodingLineParser(plain, await EncoderAsync(key), await EncoderAsync(value));

        async Task<RecordEncoder?> EncoderAsync(string? subject)
        {
            try
            {
                return subject is null ? null : await RecordEncoder.ForAsync(registry, subject, session.Cancellation);
            }
            catch (SchemaException e)
            {
                throw new UsageException(e.Message);
            }
        }
    }

    private static byte[]? Bytes(string? text) => text is { Length: > 0 } ? Encoding.UTF8.GetBytes(text) : null;

    // Options on the command line override the properties file, which overrides the defaults.
    private static ProducerOptions OptionsOf(Session session)
    {
        ParseResult parsed = session.Parsed;
        int linger = parsed.GetValue(LingerMs);
        if (linger < 0)
            throw new UsageException("--linger: expected 0 or more milliseconds");
        if (!ByteSize.TryParse(parsed.GetValue(BatchBytes)!, out long batch) || batch is < 1 or > 64 * 1024 * 1024)
            throw new UsageException($"--batch-size {parsed.GetValue(BatchBytes)}: expected 1 to 67108864 bytes, for example 512K");
        ProducerOptions options = session.Properties.ApplyTo(
            new ProducerOptions
            {
                Linger = TimeSpan.FromMilliseconds(linger),
                BatchBytes = (int)batch,
                BlockTimeout = session.Timeout,
                TransactionTimeout = TransactionTimeout,
            }
        );
        if (session.IsTimeoutGiven)
            options = options with { DeliveryTimeout = session.Timeout };
        if (session.IsSpecified(LingerMs))
            options = options with { Linger = TimeSpan.FromMilliseconds(linger) };
        if (session.IsSpecified(BatchBytes))
            options = options with { BatchBytes = (int)batch };
        if (session.IsSpecified(Compression) && CompressionNames.TryParse(parsed.GetValue(Compression)!, out CompressionType? codec))
            options = options with { Compression = codec ?? CompressionType.None };
        if (session.IsSpecified(AcksOption))
            options = options with
            {
                Acks = parsed.GetValue(AcksOption) switch
                {
                    "0" => Acks.None,
                    "1" => Acks.Leader,
                    _ => Acks.All,
                },
            };
        if (parsed.GetValue(NoIdempotence))
            options = options with { Idempotence = false };
        if (session.IsSpecified(TransactionalId))
            options = options with { TransactionalId = parsed.GetValue(TransactionalId) };
        if (
            options.TransactionalId is not null
            && (options.TransactionalId.Length == 0 || !options.Idempotence || options.Acks != Acks.All)
        )
            throw new UsageException("--transactional-id: expected a name, --acks all, and no --no-idempotence");
        return options;
    }

    private static Stream Open(string? path, out long length)
    {
        length = 0;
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
}
