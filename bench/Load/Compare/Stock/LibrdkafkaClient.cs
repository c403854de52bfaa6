using System.Diagnostics;
using Confluent.Kafka;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;

namespace Moldau.Load.Compare.Stock;

/// <summary>librdkafka, by Confluent.Kafka.</summary>
internal sealed class LibrdkafkaClient : StockClient
{
    private const int QueuedRecordsMax = 1_000_000;
    private static readonly TimeSpan Room = TimeSpan.FromMilliseconds(5);

    public override string Name => "librdkafka";

    public override Task<TimeSpan> ProduceAsync(TestTopic topic, StockLoad load) => RunAsync(() => Produce(topic, load));

    public override Task<TimeSpan> ConsumeAsync(TestTopic topic, StockLoad load) => RunAsync(() => Consume(topic, load));

    private static async Task<TimeSpan> RunAsync(Func<TimeSpan> run)
    {
        try
        {
            return await Task.Run(run);
        }
        catch (KafkaException failure)
        {
            throw new ReplayException($"librdkafka: {failure.Error}");
        }
    }

    private static TimeSpan Produce(TestTopic topic, StockLoad load)
    {
        ProducerConfig config = load.IsAsItComes
            ? new ProducerConfig
            {
                BootstrapServers = topic.EndPoint.ToString(),
                Acks = Acks.All,
                EnableIdempotence = true,
                EnableDeliveryReports = false,
            }
            : new ProducerConfig
            {
                BootstrapServers = topic.EndPoint.ToString(),
                Acks = (Acks)load.Acks,
                LingerMs = 5,
                BatchSize = load.BatchBytes,
                BatchNumMessages = QueuedRecordsMax,
                QueueBufferingMaxMessages = QueuedRecordsMax,
                QueueBufferingMaxKbytes = 256 * 1024,
                EnableIdempotence = false,
                // What was acknowledged is counted by the broker's end offsets: a report for each record would measure this client.
                EnableDeliveryReports = false,
            };
        byte[] value = new byte[load.RecordBytes];
        new Random(load.RecordBytes).NextBytes(value);
        using IProducer<Null, byte[]> producer = new ProducerBuilder<Null, byte[]>(config).SetLogHandler((_, _) => { }).Build();
        // One record first: connecting and learning who leads take the same time with every broker.
        Send(producer, new TopicPartition(topic.Name, 0), value);
        Flush(producer);
        long began = Stopwatch.GetTimestamp();
        for (int i = 1; i < load.Records; i++)
            Send(producer, new TopicPartition(topic.Name, i % topic.Partitions), value);
        Flush(producer);
        return Stopwatch.GetElapsedTime(began);
    }

    private static void Flush(IProducer<Null, byte[]> producer)
    {
        if (producer.Flush(Limits.StockRun) > 0)
            throw new ReplayException($"librdkafka's records were not acknowledged within {Limits.StockRun}");
    }

    private static void Send(IProducer<Null, byte[]> producer, TopicPartition partition, byte[] value)
    {
        while (true)
        {
            try
            {
                producer.Produce(partition, new Message<Null, byte[]> { Value = value });
                return;
            }
            catch (ProduceException<Null, byte[]> full) when (full.Error.Code == ErrorCode.Local_QueueFull)
            {
                producer.Poll(Room);
            }
        }
    }

    private static TimeSpan Consume(TestTopic topic, StockLoad load)
    {
        ConsumerConfig config = load.IsAsItComes
            ? new ConsumerConfig { BootstrapServers = topic.EndPoint.ToString(), GroupId = "load" }
            : new ConsumerConfig
            {
                BootstrapServers = topic.EndPoint.ToString(),
                GroupId = "load",
                EnableAutoCommit = false,
                // A broker that is faster than this client fills its queue, and the client then asks for nothing for a whole second, unless
                // told otherwise:
                // the faster broker would lose by that sleep.
                FetchQueueBackoffMs = 1,
            };
        using IConsumer<Ignore, byte[]> consumer = new ConsumerBuilder<Ignore, byte[]>(config).SetLogHandler((_, _) => { }).Build();
        consumer.Assign(
            Enumerable.Range(0, topic.Partitions).Select(partition => new TopicPartitionOffset(topic.Name, partition, Offset.Beginning))
        );
        // From the first record on: before it the client sleeps half a second when it is told to read sooner than it knows who leads.
        long began = 0;
        for (int read = 0; read < load.Records; read++)
        {
            if (consumer.Consume(Limits.StockRun) == null)
                throw new ReplayException($"librdkafka read {read} of {load.Records} records and then none for {Limits.StockRun}");
            if (read == 0)
                began = Stopwatch.GetTimestamp();
        }

        TimeSpan elapsed = Stopwatch.GetElapsedTime(began);
        consumer.Close();
        return elapsed;
    }
}
