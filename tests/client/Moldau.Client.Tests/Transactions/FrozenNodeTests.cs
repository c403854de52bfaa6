using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Testing;

namespace Moldau.Client.Tests.Transactions;

/// <summary>Suspends one of three simulated nodes, of which each leads a partition, and one is the coordinator or the controller.</summary>
public sealed class FrozenNodeTests
{
    private const int Partitions = 3,
        Rounds = 12;

    // The election takes up to two sessions of 9 s if the node was the controller. Requests time out after 30 s.
    private static readonly TimeSpan LongestStall = TimeSpan.FromSeconds(25);

    private static readonly SimulatedKafkaOptions Options = new() { LosesConnections = false, PlaysTwice = true };

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public Task Transactions_and_a_group_go_on_before_any_timeout_with_each_record_once_and_in_order(int node) =>
        SimulatedKafka.RunAsync(
            seed: 1,
            async kafka =>
            {
                await kafka.CreateTopicAsync("t", Partitions);
                await using var producer = new Producer(kafka.Client, new ProducerOptions { TransactionalId = "writer" });
                await using var consumer = new Consumer(
                    kafka.Client,
                    new ConsumerOptions
                    {
                        GroupId = "readers",
                        OffsetReset = OffsetReset.Earliest,
                        IsolationLevel = IsolationLevel.ReadCommitted,
                    }
                );
                consumer.Subscribe(["t"]);
                for (int round = 0; round < Rounds; round++)
                {
                    long began = kafka.Time.GetTimestamp();
                    await WriteAsync(producer, round, round == Rounds / 2 ? () => kafka.Pause(node) : null);
                    await ReadAsync(consumer, round);
                    if (round >= Rounds / 2)
                        Assert.InRange(kafka.Time.GetElapsedTime(began), TimeSpan.Zero, LongestStall);
                }
            },
            Options
        );

    private static async Task WriteAsync(Producer producer, int round, Action? meanwhile)
    {
        await using Transaction transaction = await producer.BeginTransactionAsync();
        for (int partition = 0; partition < Partitions; partition++)
        {
            await transaction.ProduceAsync(new ProducerRecord("t", Encoding.UTF8.GetBytes($"{round}")) { Partition = partition });
            if (partition == 0)
                meanwhile?.Invoke();
        }

        await transaction.CommitAsync();
    }

    private static async Task ReadAsync(Consumer consumer, int round)
    {
        HashSet<TopicPartition> read = [];
        while (read.Count < Partitions)
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromSeconds(1)))
            {
                Assert.Equal($"{round}", Encoding.UTF8.GetString(record.Value.Span));
                Assert.True(read.Add(record.Partition));
            }
        }

        await consumer.CommitAsync();
    }
}
