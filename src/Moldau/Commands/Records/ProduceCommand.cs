using System.CommandLine;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Records;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Protocol.Compression;

namespace Moldau.Commands.Records;

/// <summary><c>moldau produce</c>.</summary>
internal static class ProduceCommand
{
    private static readonly Argument<string> Topic = new("TOPIC") { Description = "The topic." };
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
    private static readonly Option<string?> Partitioner = new("--partitioner")
    {
        Description =
            "How a key chooses its partition. java or murmur2_random (the default): as Java's client; librdkafka or consistent_random: as kcat and other clients built on librdkafka.",
        HelpName = "NAME",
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

    /// <summary>The longest timeout that brokers allow by default (<c>transaction.max.timeout.ms</c>), because the input can be slow.</summary>
    private static readonly TimeSpan TransactionTimeout = TimeSpan.FromMinutes(15);

    public static Command Create()
    {
        ProducedInput.Format.AcceptOnlyFromAmong("value", "json");
        ProducedInput.TimestampUnit.AcceptOnlyFromAmong(RecordTimestamp.Units);
        Partitioner.AcceptOnlyFromAmong("java", "murmur2_random", "librdkafka", "consistent_random");
        Compression.AcceptOnlyFromAmong("none", "gzip", "snappy", "lz4", "zstd");
        AcksOption.AcceptOnlyFromAmong("all", "1", "0", "-1");
        var command = new Command("produce", "Produce each input line as a record.")
        {
            Topic,
            ProducedInput.Source,
            ProducedInput.WholeFile,
            ProducedInput.Format,
            ProducedInput.KeySeparator,
            ProducedInput.Key,
            ProducedInput.NullMarker,
            ProducedInput.TimestampUnit,
            ProducedInput.ValueSchema,
            ProducedInput.KeySchema,
            ProducedInput.WaivedRules,
            ProducedInput.AvroEncoding,
            ProducedInput.Raw,
            ProducedInput.Headers,
            Compression,
            AcksOption,
            NoIdempotence,
            TransactionalId,
            ProducedInput.Partition,
            ProducedInput.KeepPartitions,
            Partitioner,
            SchedulingLineParser.At,
            SchedulingLineParser.Topic,
            SchedulingLineParser.KeyAsId,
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
                "moldau consume users --from beginning --exit-at-end --format json | moldau produce copy --format json --keep-partitions",
                "moldau produce images --file logo.png --whole-file --key logo",
                "echo 'call back' | moldau produce reminders --at +2h"
            );
    }

    /// <summary>Returns a warning for each option that has no effect beside the others.</summary>
    public static IEnumerable<string> FindIgnored(ParseResult parsed)
    {
        foreach (string warning in ProducedInput.FindIgnored(parsed))
            yield return warning;
        if (parsed.GetValue(Partitioner) is null)
            yield break;
        if (parsed.GetValue(ProducedInput.Partition) is not null || parsed.GetValue(ProducedInput.KeepPartitions))
            yield return "--partitioner is ignored, because the partitions are given";
        else if (parsed.GetValue(SchedulingLineParser.At) is not null)
            yield return "--partitioner chooses only the partition of the schedule. The connector chooses that of the record";
        else if (!ProducedInput.HasKeys(parsed))
            yield return $"--partitioner is ignored, {ProducedInput.NoKeys}";
    }

    private static async Task<int> RunAsync(Session session)
    {
        ProducerOptions options = OptionsOf(session);
        ProducedInput.Check(session.Parsed);
        foreach (string warning in FindIgnored(session.Parsed))
            Terminal.Warning(warning);
        string topic = session.Parsed.GetValue(Topic)!;
        var warnings = new InputWarnings(Terminal.Warning);
        Schedule? schedule = SchedulingLineParser.ScheduleOf(session);
        ILineParser parser = await ProducedInput.ParserAsync(session, topic, warnings);
        if (schedule is not null)
        {
            await CheckSchedulesAsync(session, schedule);
            parser = new SchedulingLineParser(parser, schedule, session.Parsed.GetValue(SchedulingLineParser.KeyAsId));
        }

        using Stream source = ProducedInput.Open(session.Parsed, out long length);
        using LineReader lines = await ProducedInput.LinesAsync(session, source);
        return await new ProduceRun(session, options, schedule?.Topic ?? topic, parser, warnings).RunAsync(lines, length);
    }

    // A topic that the producer creates has no connector, and its schedules would never be delivered.
    private static async Task CheckSchedulesAsync(Session session, Schedule schedule)
    {
        if (
            await session.Admin.Topics.DescribeAsync([schedule.Topic], session.Cancellation)
            is [{ Error: ErrorCode.UnknownTopicOrPartition }]
        )
            throw new KafkaException(
                ErrorCode.UnknownTopicOrPartition,
                $"the topic of schedules '{schedule.Topic}' does not exist. Start a ScheduleSourceConnector, which creates it, or name another with --schedules"
            );
    }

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
        return WithDelivery(session, options);
    }

    private static ProducerOptions WithDelivery(Session session, ProducerOptions options)
    {
        ParseResult parsed = session.Parsed;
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
        if (parsed.GetValue(Partitioner) is "librdkafka" or "consistent_random")
            options = options with { Partitioner = new LibrdkafkaPartitioner() };
        if (session.IsSpecified(TransactionalId))
            options = options with { TransactionalId = parsed.GetValue(TransactionalId) };
        if (
            options.TransactionalId is not null
            && (options.TransactionalId.Length == 0 || !options.Idempotence || options.Acks != Acks.All)
        )
            throw new UsageException("--transactional-id: expected a name, --acks all, and no --no-idempotence");
        return options;
    }
}
