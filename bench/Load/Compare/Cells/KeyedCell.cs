using System.Diagnostics;
using Confluent.Kafka;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Runs;
using Moldau.Load.Compare.Stock;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;

namespace Moldau.Load.Compare.Cells;

/// <summary>One producer at full speed whose queue is small for its many partitions, so that it waits for each acknowledgement.</summary>
internal sealed class KeyedCell()
    : ServedCell(
        "librdkafka-keyed",
        "librdkafka writes keyed records of 200 B to 500 partitions: idempotent, linger.ms=5, a queue of 20,000 records",
        FlushTier.Defaults,
        [new("records/s"), new("CPU-s per GB")]
    )
{
    private const int Partitions = 500,
        RecordBytes = 200,
        QueuedRecords = 20_000;

    public override bool IsDefault => false;

    public override bool HasStockClients => true;

    public override WarmupLoad WarmUp => MeasureAsync;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        await using TestTopic topic = await TestTopic.CreateAsync(broker, TestTopic.Unique(Name), Partitions);
        var config = new ProducerConfig
        {
            BootstrapServers = broker.Bootstrap,
            EnableIdempotence = true,
            LingerMs = 5,
            QueueBufferingMaxMessages = QueuedRecords,
            // The end offsets show what was written: a report for each record would measure this client.
            EnableDeliveryReports = false,
        };
        using IProducer<int, byte[]> producer = new ProducerBuilder<int, byte[]>(config).SetLogHandler((_, _) => { }).Build();
        // The first records of the partitions are not measured.
        int first = await Task.Run(() => Write(producer, topic.Name, scale.Warmup / 5));
        Disk.Settle();
        (TimeSpan before, long began) = (broker.ProcessorTime, Stopwatch.GetTimestamp());
        int records = await Task.Run(() => Write(producer, topic.Name, scale.LatencyTime));
        var effort = new Effort(Stopwatch.GetElapsedTime(began), broker.ProcessorTime - before);
        await StockReadback.RequireAllAsync(topic, first + records);
        return [effort.PerSecond(records), effort.SecondsPerGigabyte((long)records * RecordBytes)];
    }

    private static int Write(IProducer<int, byte[]> producer, string topic, TimeSpan time)
    {
        var message = new Message<int, byte[]> { Value = new byte[RecordBytes] };
        // The journal would compress one repeated value to almost nothing.
        byte[] noise = new byte[1024 * 1024];
        new Random(RecordBytes).NextBytes(noise);
        for (long began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < time; )
        {
            try
            {
                noise.AsSpan(message.Key % (noise.Length / RecordBytes) * RecordBytes, RecordBytes).CopyTo(message.Value);
                producer.Produce(topic, message);
                message.Key++;
            }
            catch (ProduceException<int, byte[]> full) when (full.Error.Code == ErrorCode.Local_QueueFull)
            {
                Thread.Sleep(1);
            }
        }

        return producer.Flush(Limits.StockRun) == 0
            ? message.Key
            : throw new ReplayException($"librdkafka's records were not acknowledged within {Limits.StockRun}");
    }
}
