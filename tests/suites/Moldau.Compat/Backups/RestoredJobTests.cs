using System.Globalization;
using System.Text;
using Confluent.Kafka;
using Moldau.Compat.Adoption;
using Moldau.Compat.Confluent;
using Moldau.Processes;
using Moldau.Streams;
using KafkaClient = Moldau.Client.KafkaClient;

namespace Moldau.Compat.Backups;

/// <summary>Tests exactly-once jobs on a cluster that is restored to a time at which they were busy.</summary>
[Trait("category", "long")]
public sealed class RestoredJobTests : IDisposable
{
    private const int Partitions = 3;

    private static readonly TimeSpan Step = TimeSpan.FromSeconds(20);

    private readonly MoldauProgram _moldau = new(MoldauProgram.BuiltExecutable());
    private readonly TemporaryFolder _state = new();
    private readonly BackupStore _store = new();
    private int _written;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>The application keeps its state directory, which is ahead of the restored changelog.</summary>
    [Fact]
    public async Task A_job_of_librdkafka_and_a_Streams_application_continue_with_exact_totals()
    {
        await using var cluster = new MovingCluster(_moldau, _store.Settings);
        await cluster.StartAsync(_moldau, Token);
        foreach (string topic in (string[])["numbers", "copies", "sums"])
            await cluster.Client.CreateTopicAsync(topic, Partitions);
        string time = "";
        await RunJobsAsync(cluster.Bootstrap, async client =>
        {
            using var stop = new CancellationTokenSource();
            Task writing = WriteAsync(client, () => stop.IsCancellationRequested);
            await Client.EventuallyAsync(
                () => Task.Run(() => Read(client, "copies").Any() && Read(client, "sums").Any()),
                static both => both,
                Token
            );
            time = await _store.NextPointAsync(Token);
            await _store.NextPointAsync(Token);
            await stop.CancelAsync();
            await writing;
        });

        await using NodeProcess restored = await _store.RestoreAtAsync(_moldau, time, Token);

        await RunJobsAsync(restored.Setup.Bootstrap, async client =>
        {
            int before = _written;
            Assert.InRange(Read(client, "copies").Count(), 1, before - 1);
            await WriteAsync(client, () => _written >= before + 30);
            long[] numbers = [.. Read(client, "numbers").Select(static each => each.Value).Order()];
            long[] sums = [.. numbers.GroupBy(static each => each % 10).Select(static same => same.Sum()).Order()];
            await Client.EventuallyAsync(
                () => Task.Run(() => Sums(client).Sum() >= sums.Sum() && Read(client, "copies").Count() >= numbers.Length),
                static both => both,
                Token
            );
            Assert.Equal(numbers, Read(client, "copies").Select(static each => each.Value).Order());
            Assert.Equal(sums, Sums(client));
        });
    }

    public void Dispose()
    {
        _state.Dispose();
        _store.Dispose();
    }

    private static IEnumerable<(string Key, long Value)> Read(ConfluentClient client, string topic) =>
        from partition in Enumerable.Range(0, Partitions)
        from record in client.ReadAll(topic, partition)
        select (Encoding.UTF8.GetString(record.Message.Key), long.Parse(record.Message.Value, CultureInfo.InvariantCulture));

    private static long[] Sums(ConfluentClient client) =>
        [.. Read(client, "sums").GroupBy(static each => each.Key, static (_, same) => same.Last().Value).Order()];

    private static void Copy(ConfluentClient client, CancellationToken stopped)
    {
        using IProducer<byte[]?, byte[]?> producer = client.Producer(static config => config.TransactionalId = "copier");
        using IConsumer<byte[], byte[]> consumer = client.Consumer("copier", static config => config.EnablePartitionEof = false).Build();
        producer.InitTransactions(ConfluentClient.Patience);
        consumer.Subscribe("numbers");
        while (!stopped.IsCancellationRequested)
        {
            List<ConsumeResult<byte[], byte[]>> records = [];
            while (records.Count < 100 && consumer.Consume(TimeSpan.FromMilliseconds(records.Count == 0 ? 200 : 0)) is { } record)
                records.Add(record);
            if (records.Count == 0)
                continue;
            producer.BeginTransaction();
            records.ForEach(each => producer.Produce("copies", new() { Key = each.Message.Key, Value = each.Message.Value }));
            IEnumerable<TopicPartitionOffset> next = records.GroupBy(
                static each => each.TopicPartition,
                static (partition, same) => new TopicPartitionOffset(partition, same.Last().Offset + 1)
            );
            producer.SendOffsetsToTransaction(next, consumer.ConsumerGroupMetadata, Step);
            producer.CommitTransaction(Step);
        }
    }

    private async Task WriteAsync(ConfluentClient client, Func<bool> isDone)
    {
        using IProducer<byte[]?, byte[]?> producer = client.Producer(static config => config.EnableIdempotence = true);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!isDone() && await pace.WaitForNextTickAsync(Token))
        {
            byte[] number = Encoding.UTF8.GetBytes($"{++_written}");
            await producer.ProduceAsync("numbers", new() { Key = number, Value = number }, Token);
        }
    }

    private async Task RunJobsAsync(string bootstrap, Func<ConfluentClient, Task> meanwhile)
    {
        var app = new TopologyBuilder("adder");
        app.Stream<string, string>("numbers")
            .GroupBy(static number => number[^1..], "by-digit")
            .Aggregate("totals", 0L, static (sum, number) => sum + long.Parse(number, CultureInfo.InvariantCulture))
            .ToStream()
            .Select(static sum => $"{sum}")
            .To("sums");
        await using KafkaClient own = KafkaClient.Create(bootstrap);
        var client = new ConfluentClient(bootstrap);
        var options = new StreamsOptions { Storage = StateStorage.InDirectory(_state.Path) };
        using var stop = new CancellationTokenSource();
        Task jobs = Task.WhenAll(
            new StreamsInstance(own, app.Build(), options).RunAsync(stop.Token),
            Task.Factory.StartNew(() => Copy(client, stop.Token), Token, TaskCreationOptions.LongRunning, TaskScheduler.Default)
        );
        try
        {
            await meanwhile(client);
        }
        finally
        {
            await stop.CancelAsync();
            await jobs;
        }
    }
}
