using System.Buffers.Binary;
using System.Collections.Concurrent;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;

namespace Moldau.Cli.Tests.Integrity;

/// <summary>Writes records and transactions, remembers what was acknowledged, and compares the cluster with that.</summary>
internal sealed class CheckedLoad(KafkaClient client) : IAsyncDisposable
{
    public const string Plain = "orders",
        Transactional = "payments";

    private const string Group = "billing";
    private const int Partitions = 2,
        RecordsPerWrite = 4;

    // Segments roll by the timestamps of their records, so that their number does not depend on the speed of the machine.
    private const int RecordsPerSegment = 200;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource stopped = new();
    private readonly ConcurrentDictionary<(TopicPartition Partition, long Offset), int> acknowledged = new();
    private readonly ConcurrentDictionary<int, bool> aborted = new();
    private Task writing = Task.CompletedTask;
    private int lastId;
    private long committedOffset;

    public static IEnumerable<TopicPartition> AllPartitions =>
        from topic in (string[])[Plain, Transactional]
        from partition in Enumerable.Range(0, Partitions)
        select new TopicPartition(topic, partition);

    public int Acknowledged => acknowledged.Count;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Creates the topics, fills a few segments, and goes on writing in the background.</summary>
    public async Task StartAsync()
    {
        Dictionary<string, string> configs = new()
        {
            ["min.insync.replicas"] = "2",
            ["retention.ms"] = "-1",
            ["segment.ms"] = $"{RecordsPerSegment * 1000}",
            ["index.interval.bytes"] = "1000",
        };
        NewTopic[] topics = [new(Plain, Partitions, 3) { Configs = configs }, new(Transactional, Partitions, 3) { Configs = configs }];
        Assert.All(await client.Admin.Topics.CreateAsync(topics, cancellation: Token), static created => created.ThrowIfFailed());
        writing = Task.WhenAll(KeepWritingAsync(null), KeepWritingAsync("checkout"));
        await Visit.UntilAsync(() => Task.FromResult(writing.IsCompleted || Acknowledged > 2 * RecordsPerSegment));
        await CommitOffsetAsync();
    }

    /// <summary>Stops after the writes in progress.</summary>
    public async Task StopAsync()
    {
        await stopped.CancelAsync();
        await writing;
    }

    /// <summary>Checks that each acknowledged record is served at its offset, unchanged and once, and no aborted one.</summary>
    public async Task VerifyAsync()
    {
        if (writing.IsFaulted)
            await writing;
        Dictionary<(TopicPartition Partition, long Offset), int> expected = acknowledged.ToArray().ToDictionary();
        HashSet<int> seen = [];
        await using var consumer = new Consumer(client, new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted });
        consumer.Assign([.. AllPartitions]);
        foreach (TopicPartition partition in AllPartitions)
            consumer.Seek(partition, OffsetSpec.Earliest);
        for (long began = TimeProvider.System.GetTimestamp(); expected.Count > 0; )
        {
            if (TimeProvider.System.GetElapsedTime(began) > Patience)
                Assert.Fail($"{expected.Count} acknowledged records are not served, first {expected.Keys.MinBy(static key => key.Offset)}");
            foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromSeconds(1), Token))
            {
                int id = BinaryPrimitives.ReadInt32BigEndian(record.Value.Span);
                string? wrong =
                    !record.Value.Span.SequenceEqual(ValueOf(id)) || record.TimestampMs != id * 1000L ? "is changed"
                    : !seen.Add(id) ? "is a duplicate"
                    : aborted.ContainsKey(id) ? "was aborted"
                    : expected.Remove((record.Partition, record.Offset), out int written) && written != id
                        ? $"has replaced record {written}"
                    : null;
                if (wrong is not null)
                    Assert.Fail($"record {id} at offset {record.Offset} of {record.Partition} {wrong}");
            }
        }

        Assert.Equal(committedOffset, Assert.Single(await client.Admin.Groups.OffsetsAsync(Group, cancellation: Token)).Offset);
        await CommitOffsetAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await stopped.CancelAsync();
        await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stopped.Dispose();
    }

    private static byte[] ValueOf(int id)
    {
        var random = new Random(id);
        byte[] value = new byte[random.Next(sizeof(int), 400)];
        random.NextBytes(value);
        BinaryPrimitives.WriteInt32BigEndian(value, id);
        return value;
    }

    // The coordinator may not know the topic yet.
    private Task CommitOffsetAsync()
    {
        CommittedOffset[] offsets = [new(new TopicPartition(Plain, 0), ++committedOffset)];
        return Visit.UntilAsync(async () =>
        {
            ErrorCode error = Assert.Single(await client.Admin.Groups.AlterOffsetsAsync(Group, offsets, Token)).Error;
            Assert.True(error is ErrorCode.None or ErrorCode.UnknownTopicOrPartition, $"{error}");
            return error == ErrorCode.None;
        });
    }

    private async Task KeepWritingAsync(string? transactionalId)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!stopped.IsCancellationRequested)
        {
            try
            {
                await using var producer = new Producer(client, new ProducerOptions { TransactionalId = transactionalId });
                for (int turn = 0; await pace.WaitForNextTickAsync(Token) && !stopped.IsCancellationRequested; turn++)
                    await (transactionalId is null ? WriteAsync(producer, turn) : TransactAsync(producer, turn));
            }
            catch (KafkaException e)
            {
                // Nothing was promised about these records. A new producer goes on.
                TestContext.Current.TestOutputHelper?.WriteLine($"a write has failed: {e.Message}");
            }
        }
    }

    private async Task WriteAsync(Producer producer, int turn) =>
        Remember(await SendAsync(Plain, turn, record => producer.ProduceAsync(record, Token)));

    private async Task TransactAsync(Producer producer, int turn)
    {
        await using Transaction transaction = await producer.BeginTransactionAsync(cancellation: Token);
        (int Id, DeliveryReport Report)[] sent = await SendAsync(Transactional, turn, record => transaction.ProduceAsync(record, Token));
        if (turn % 3 == 0)
        {
            Array.ForEach(sent, each => aborted[each.Id] = true);
            return;
        }

        await transaction.CommitAsync(Token);
        Remember(sent);
    }

    private Task<(int Id, DeliveryReport Report)[]> SendAsync(string topic, int turn, Func<ProducerRecord, Task<DeliveryReport>> send) =>
        Task.WhenAll(
            Enumerable
                .Range(0, RecordsPerWrite)
                .Select(async _ =>
                {
                    int id = Interlocked.Increment(ref lastId);
                    var record = new ProducerRecord(topic, ValueOf(id))
                    {
                        Partition = turn % Partitions,
                        Timestamp = DateTimeOffset.FromUnixTimeSeconds(id),
                    };
                    return (id, await send(record));
                })
        );

    private void Remember((int Id, DeliveryReport Report)[] sent)
    {
        foreach ((int id, DeliveryReport report) in sent)
            Assert.True(
                acknowledged.TryAdd((report.Partition, report.Offset), id),
                $"offset {report.Offset} of {report.Partition} was used twice"
            );
    }
}
