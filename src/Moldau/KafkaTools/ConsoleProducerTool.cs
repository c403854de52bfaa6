using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Commands.Records;
using Moldau.Output;
using Moldau.Protocol.Batches;
using Moldau.Starting;

namespace Moldau.KafkaTools;

/// <summary>Implements <c>kafka-console-producer</c>.</summary>
internal sealed class ConsoleProducerTool(Producer producer, ConsoleLineParser parser, bool isSync)
{
    private const int PendingMax = 100_000,
        LineBytesMax = 256 * 1024 * 1024;

    // The options that stand for producer properties, with the defaults of Kafka's tool.
    private static readonly (string Option, string Key, string Default)[] Settings =
    [
        ("timeout", "linger.ms", "1000"),
        ("request-required-acks", "acks", "-1"),
        ("request-timeout-ms", "request.timeout.ms", "1500"),
        ("retry-backoff-ms", "retry.backoff.ms", "100"),
        ("max-memory-bytes", "buffer.memory", "33554432"),
        ("batch-size", "batch.size", "16384"),
        ("max-partition-memory-bytes", "batch.size", "16384"),
        ("metadata-expiry-ms", "metadata.max.age.ms", "300000"),
        ("max-block-ms", "max.block.ms", "60000"),
    ];

    private readonly Queue<Task> pending = new();

    public static KafkaTool Create() =>
        new(
            "Send each line of standard input as a record.",
            RunAsync,
            [
                ToolCluster.ServerOrBrokerList,
                ToolCluster.Config,
                new("topic NAME", "The topic."),
                new("sync", "Wait for each record, and exit with 1 at the first failure."),
                new("compression-codec [CODEC]", "One of none, gzip (without a value), snappy, lz4 and zstd."),
                new("command-property KEY=VALUE", "A producer property; repeatable."),
                new("reader-property KEY=VALUE", "How to split lines, such as parse.key=true or key.separator=:; repeatable."),
                new("reader-config FILE", "A file of reader properties."),
                new("line-reader CLASS", "Only Kafka's LineMessageReader."),
                .. Settings.Select(static each => new ToolOption($"{each.Option} N", $"Sets {each.Key}. Default: {each.Default}.")),
                new("message-send-max-retries N", "Sets delivery.timeout.ms to the time that N retries may take."),
                new("socket-buffer-size N", "Sets send.buffer.bytes. By default the operating system sizes the buffer."),
                new("producer.config FILE", "The old name of --command-config."),
                new("producer-property KEY=VALUE", "The old name of --command-property."),
                new("property KEY=VALUE", "The old name of --reader-property."),
            ]
        );

    private static async Task<int> RunAsync(ToolLine line)
    {
        string topic = line.Required("topic");
        if (
            line.Text("line-reader")
            is { } reader
                and not ("org.apache.kafka.tools.LineMessageReader" or "kafka.tools.ConsoleProducer$LineMessageReader")
        )
            throw JavaException.ClassNotFound("--line-reader", reader);
        Dictionary<string, string> properties = ReadProperties(line);
        Dictionary<string, string> ofReader = ToolProperties.Read(
            line,
            "reader-config",
            line.Renamed("property", "reader-property", "Warning:")
        );
        if (line.Has("max-partition-memory-bytes"))
            Console.WriteLine(
                "Warning: --max-partition-memory-bytes is deprecated and will be removed in Apache Kafka 5.0. Use --batch-size instead."
            );
        var parser = new ConsoleLineParser(topic, ofReader);
        await using var cluster = new ToolCluster(line, properties, "Failed to construct kafka producer");
        using var signals = new StopSignals();
        await using var producer = new Producer(cluster.Client, OptionsOf(line, cluster));
        await using ITimer watch = new RetryWatch(producer).Start(ToolCluster.Time);
        await new ConsoleProducerTool(producer, parser, line.Has("sync")).SendInputAsync(signals.Token);
        return signals.ExitCodeSoFar;
    }

    private static Dictionary<string, string> ReadProperties(ToolLine line)
    {
        string pairs = line.Renamed("producer-property", "command-property", "Warning:");
        Dictionary<string, string> properties = ToolProperties.Read(
            line,
            line.Renamed("producer.config", "command-config", "Warning:"),
            pairs
        );
        properties.TryAdd("client.id", "console-producer");
        foreach ((string option, string key, string usual) in Settings)
            properties[key] = line.Text(option) ?? properties.GetValueOrDefault(key, usual);
        if (line.Has("compression-codec"))
            properties["compression.type"] = line.Text("compression-codec") is { Length: > 0 } codec ? codec : "gzip";
        if (line.Number<int>("socket-buffer-size") is { } bytes)
            properties["send.buffer.bytes"] = $"{bytes}";
        return properties;
    }

    private static ProducerOptions OptionsOf(ToolLine line, ToolCluster cluster)
    {
        ProducerOptions options = cluster.Properties.ApplyTo(new ProducerOptions { ThrowOnUnobservedFailures = false });
        if (options.TransactionalId is not null)
            throw new ToolUsageException("This tool does not use transactions: remove transactional.id, or use 'moldau produce'");
        RefuseContradictions(options, cluster.Properties);
        // With one record at a time, no second record could join the batch.
        if (line.Has("sync"))
            options = options with { Linger = TimeSpan.Zero };
        if (line.Number<uint>("message-send-max-retries") is not { } retries)
            return options;
        // The client limits retries by time, not by number.
        TimeSpan attempt = cluster.Client.Cluster.Options.RequestTimeout + cluster.Client.Cluster.Options.RetryBackoffMax;
        double timeoutMs = options.Linger.TotalMilliseconds + attempt.TotalMilliseconds * (retries + 1.0);
        return options with { DeliveryTimeout = TimeSpan.FromMilliseconds(Math.Min(timeoutMs, options.DeliveryTimeout.TotalMilliseconds)) };
    }

    // The client would adapt to these settings, or drop each record, while the tool exits with 0.
    private static void RefuseContradictions(ProducerOptions options, KafkaProperties given)
    {
        if (options.Acks != Acks.All && "true".Equals(given["enable.idempotence"], StringComparison.OrdinalIgnoreCase))
            throw JavaException.InvalidSetting("enable.idempotence=true needs acks=all");
        if (given["delivery.timeout.ms"] is not null && options.DeliveryTimeout < options.Linger + options.RequestTimeout)
            throw JavaException.InvalidSetting("delivery.timeout.ms must be at least linger.ms + request.timeout.ms");
    }

    private static void Report(ProducerRecord record, KafkaException failure)
    {
        JavaException
            .Of(failure)
            .Report(
                $"Error when sending message to topic {record.Topic} with key: {Size(record.Key)}, value: {Size(record.Value)} with error:"
            );

        static string Size(NullableBytes bytes) => bytes.HasValue ? $"{bytes.Length} bytes" : "null";
    }

    private static void Prompt()
    {
        if (!Console.IsInputRedirected && !Console.IsOutputRedirected)
            Console.Write('>');
    }

    private async Task SendInputAsync(CancellationToken cancellation)
    {
        try
        {
            Prompt();
            await using Stream input = await TextInput.OpenAsync(new StandardInput(), cancellation);
            using var lines = new LineReader(input, LineBytesMax, keepsReturns: false);
            while (!cancellation.IsCancellationRequested && await lines.ReadAsync(cancellation) is { } text)
            {
                await SendAsync(parser.Parse(text), cancellation);
                while (pending.TryPeek(out Task? oldest) && (isSync || oldest.IsCompleted || pending.Count > PendingMax))
                    await pending.Dequeue();
                Prompt();
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // Ctrl+C is the usual way to end the input.
        }
        finally
        {
            await producer.FlushAsync(CancellationToken.None);
            await Task.WhenAll(pending);
        }
    }

    private async ValueTask SendAsync(ProducerRecord record, CancellationToken cancellation)
    {
        try
        {
            pending.Enqueue(ObserveAsync(record, await producer.EnqueueAsync(record, cancellation)));
        }
        catch (KafkaException e) when (!isSync)
        {
            Report(record, e);
        }
    }

    private async Task ObserveAsync(ProducerRecord record, Delivery delivery)
    {
        try
        {
            await delivery;
        }
        catch (KafkaException e) when (!isSync)
        {
            Report(record, e);
        }
    }
}
