using System.Diagnostics;
using HdrHistogram;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;
using Moldau.Protocol;

namespace Moldau.Load.Compare.Cells;

/// <summary>Measures how many transactions producers commit, and how long a commit takes.</summary>
internal sealed class TransactionsCell(string name, int nodes, FlushTier tier, int recordsEach = 3)
    : ServedCell(
        name,
        $"{Producers} producers on {nodes} node{(nodes == 1 ? "" : "s")}, each with one transaction after the other: "
            + $"{recordsEach} records of {RecordBytes} B to {Math.Min(recordsEach, Partitions)} partitions",
        tier,
        [new("transactions/s"), new("commit p50 ms"), new("commit p99 ms")]
    )
{
    private const int Producers = 20,
        Partitions = 6,
        RecordBytes = 100;

    // It takes as long as the cells of latencies, because commits are few.
    public override bool IsDefault => false;

    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        await using TestTopic topic = await TestTopic.CreateAsync(broker, Name, Partitions);
        await using KafkaClient client = KafkaClient.Create(broker.Bootstrap);
        // The first part only warms the coordinator.
        long before = await CommitAsync(client, topic, scale.LatencyTime / 3, Latencies.New());
        LongHistogram took = Latencies.New();
        long began = Stopwatch.GetTimestamp();
        long committed = await CommitAsync(client, topic, scale.LatencyTime, took);
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        await RequireAsync(client, topic, recordsEach * (before + committed));
        return [committed / seconds, Latencies.Milliseconds(took, 50), Latencies.Milliseconds(took, 99)];
    }

    private async Task<long> CommitAsync(KafkaClient client, TestTopic topic, TimeSpan time, LongHistogram took)
    {
        long began = Stopwatch.GetTimestamp();
        long[] committed = await Task.WhenAll(Enumerable.Range(0, Producers).Select(ProduceAsync));
        return committed.Sum();

        async Task<long> ProduceAsync(int index)
        {
            byte[] value = new byte[RecordBytes];
            await using var producer = new Producer(
                client,
                new ProducerOptions { TransactionalId = $"{topic.Id}-{index}", Linger = TimeSpan.Zero }
            );
            long count = 0;
            for (; Stopwatch.GetElapsedTime(began) < time; count++)
            {
                await using Transaction transaction = await producer.BeginTransactionAsync();
                await Task.WhenAll(
                    Enumerable
                        .Range(0, recordsEach)
                        .Select(i =>
                            transaction.ProduceAsync(new ProducerRecord(topic.Name, value) { Partition = (index + i) % topic.Partitions })
                        )
                );
                long ending = Stopwatch.GetTimestamp();
                await transaction.CommitAsync();
                lock (took)
                    took.RecordValue((long)Stopwatch.GetElapsedTime(ending).TotalNanoseconds);
            }

            return count;
        }
    }

    private static async Task RequireAsync(KafkaClient client, TestTopic topic, long records)
    {
        await using var consumer = new Consumer(client, new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted });
        TopicPartition[] partitions =
        [
            .. Enumerable.Range(0, topic.Partitions).Select(partition => new TopicPartition(topic.Name, partition)),
        ];
        consumer.Assign(partitions);
        foreach (TopicPartition partition in partitions)
            consumer.Seek(partition, OffsetSpec.Earliest);
        long read = 0;
        while (read < records && await consumer.PollAsync(Limits.CommittedRead) is { Count: > 0 } more)
            read += more.Count;
        if (read != records)
            throw new LostRecordsException($"{records} records were committed, and {read} can be read");
    }
}
