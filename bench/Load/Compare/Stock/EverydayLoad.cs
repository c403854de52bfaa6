using System.Buffers.Binary;
using System.Diagnostics;
using System.Text.Json;
using Confluent.Kafka;
using HdrHistogram;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Cells;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;

namespace Moldau.Load.Compare.Stock;

/// <summary>
/// Runs a librdkafka producer at a rate that can change, and a consumer that reads its records and commits automatically. Each has a thread.
/// </summary>
internal sealed class EverydayLoad : IAsyncDisposable
{
    private const int RecordBytes = 200,
        StatisticsMs = 250;

    private readonly Lock gate = new();
    private readonly RequestCounter produces = new(),
        fetches = new();
    private readonly Task producing,
        consuming;
    private LongHistogram latency = Latencies.New();
    private volatile int rate,
        sent,
        received;
    private volatile bool isEnding,
        isClosed;
    private volatile string? failure;

    public EverydayLoad(string bootstrap, TestTopic topic)
    {
        producing = Run(() => Produce(bootstrap, topic));
        consuming = Run(() => Consume(bootstrap, topic));
    }

    /// <summary>Sets the records per second from now on.</summary>
    public void SetRate(int recordsPerSecond) => rate = recordsPerSecond;

    /// <summary>
    /// Returns what happened since the last call: the times from the intended send to the consumer, and the requests per second of both clients.
    /// </summary>
    public (LongHistogram Latency, double Requests) Take()
    {
        lock (gate)
        {
            (LongHistogram taken, latency) = (latency, Latencies.New());
            return (taken, produces.TakeRate() + fetches.TakeRate());
        }
    }

    /// <summary>Stops writing, and waits until the consumer has every record.</summary>
    /// <exception cref="ReplayException">A client has failed, or records are missing.</exception>
    public async Task EndAsync()
    {
        isEnding = true;
        await producing;
        for (var waited = Stopwatch.StartNew(); received < sent && failure is null && waited.Elapsed < Limits.CommittedRead; )
            await Task.Delay(Limits.SettlingStep);
        if (failure is not null)
            throw new ReplayException($"librdkafka: {failure}");
        if (received != sent)
            throw new LostRecordsException($"{sent} records were acknowledged and {received} consumed");
    }

    public async ValueTask DisposeAsync()
    {
        isEnding = isClosed = true;
        await Task.WhenAll(producing, consuming);
    }

    private Task Run(Action client) =>
        Task.Factory.StartNew(
            () =>
            {
                try
                {
                    client();
                }
                catch (KafkaException failed)
                {
                    failure = failed.Error.Reason;
                }
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    private void Produce(string bootstrap, TestTopic topic)
    {
        var config = new ProducerConfig
        {
            BootstrapServers = bootstrap,
            Acks = Acks.All,
            LingerMs = 5,
            StatisticsIntervalMs = StatisticsMs,
        };
        using IProducer<int, byte[]> producer = new ProducerBuilder<int, byte[]>(config)
            .SetLogHandler((_, _) => { })
            .SetStatisticsHandler((_, json) => produces.Note(json))
            .Build();
        byte[] value = new byte[RecordBytes];
        for (long due = Stopwatch.GetTimestamp(); !isEnding; Thread.Sleep(1))
        {
            int perSecond = rate;
            if (perSecond == 0)
                due = Stopwatch.GetTimestamp();
            for (; perSecond > 0 && due <= Stopwatch.GetTimestamp(); due += Stopwatch.Frequency / perSecond)
            {
                BinaryPrimitives.WriteInt64LittleEndian(value, due);
                producer.Produce(topic.Name, new Message<int, byte[]> { Key = sent++, Value = value }, Check);
            }
        }

        if (producer.Flush(Limits.StockRun) > 0)
            failure = $"records were not acknowledged within {Limits.StockRun}";
    }

    private void Check(DeliveryReport<int, byte[]> report)
    {
        if (report.Error.IsError)
            failure = report.Error.Reason;
    }

    private void Consume(string bootstrap, TestTopic topic)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = bootstrap,
            GroupId = topic.Name,
            StatisticsIntervalMs = StatisticsMs,
        };
        using IConsumer<Ignore, byte[]> consumer = new ConsumerBuilder<Ignore, byte[]>(config)
            .SetLogHandler((_, _) => { })
            .SetStatisticsHandler((_, json) => fetches.Note(json))
            .Build();
        // Not by subscription, for which Apache Kafka waits three seconds.
        consumer.Assign(Enumerable.Range(0, topic.Partitions).Select(partition => new TopicPartitionOffset(topic.Name, partition, 0)));
        while (!isClosed)
        {
            if (consumer.Consume(Limits.SettlingStep) is not { } record)
                continue;
            TimeSpan took = Stopwatch.GetElapsedTime(BinaryPrimitives.ReadInt64LittleEndian(record.Message.Value));
            lock (gate)
                latency.RecordValue(Math.Clamp((long)took.TotalNanoseconds, 1, Limits.LatencyTicksMax));
            received++;
        }
    }

    /// <summary>Derives the rate of a client's requests from its statistics. Thread-safe.</summary>
    private sealed class RequestCounter
    {
        private readonly Lock gate = new();
        private (long Microseconds, long Requests) first,
            last;

        public void Note(string json)
        {
            using var statistics = JsonDocument.Parse(json);
            lock (gate)
                last = (statistics.RootElement.GetProperty("ts").GetInt64(), statistics.RootElement.GetProperty("tx").GetInt64());
        }

        public double TakeRate()
        {
            lock (gate)
            {
                double perSecond = 1e6 * (last.Requests - first.Requests) / (last.Microseconds - first.Microseconds);
                first = last;
                return perSecond;
            }
        }
    }
}
