using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;

namespace Moldau.Cli.Fixtures.Diagnosing;

/// <summary>Runs a client that repeats something until it is disposed.</summary>
internal sealed class Application : IAsyncDisposable
{
    private readonly CancellationTokenSource stopped = new();
    private readonly Task running;

    private Application(string bootstrap, string clientId, Func<KafkaClient, CancellationToken, Task> run) =>
        running = Task.Run(async () =>
        {
            await using KafkaClient client = ClientOf(bootstrap, clientId);
            await run(client, stopped.Token);
        });

    public static KafkaClient ClientOf(string bootstrap, string clientId) =>
        KafkaClient.Create(ClientOptions.For(bootstrap) with { ClientId = clientId });

    /// <summary>Returns the options of a member that starts at the beginning, and commits only when it is told to.</summary>
    public static ConsumerOptions InGroup(string group) =>
        new()
        {
            GroupId = group,
            AutoCommit = false,
            OffsetReset = OffsetReset.Earliest,
            HeartbeatInterval = TimeSpan.FromMilliseconds(200),
        };

    /// <summary>Starts a member of a group, which passes the result of each poll to a function.</summary>
    public static Application Reading(
        string bootstrap,
        string clientId,
        string topic,
        ConsumerOptions options,
        Func<Consumer, IReadOnlyList<ConsumedRecord>, CancellationToken, Task> handle
    ) => new(bootstrap, clientId, async (client, stop) =>
        {
            await using var consumer = new Consumer(client, options);
            consumer.Subscribe([topic]);
            while (true)
            {
                try
                {
                    await handle(consumer, await consumer.PollAsync(TimeSpan.FromMilliseconds(100), stop), stop);
                }
                catch (OffsetOutOfRangeException lost)
                {
                    // With OffsetReset.None it acts like a Java consumer with latest. Our client would go on at the start of the log.
                    consumer.Seek(lost.Partition, OffsetSpec.Latest);
                }
                catch (KafkaException)
                {
                    // It has lost its partitions, and joins again.
                    stop.ThrowIfCancellationRequested();
                }
            }
        });

    /// <summary>Starts a producer, which calls a function again and again.</summary>
    public static Application Writing(
        string bootstrap,
        string clientId,
        ProducerOptions options,
        Func<Producer, CancellationToken, Task> write
    ) => new(bootstrap, clientId, async (client, stop) =>
        {
            await using var producer = new Producer(client, options with { ThrowOnUnobservedFailures = false });
            while (!stop.IsCancellationRequested)
                await write(producer, stop);
        });

    /// <summary>Writes records in batches.</summary>
    public static async Task WriteAsync(KafkaClient client, int count, Func<int, ProducerRecord> record, ProducerOptions? options = null)
    {
        await using var producer = new Producer(client, options ?? new ProducerOptions { Linger = TimeSpan.FromSeconds(1) });
        for (int i = 0; i < count; i++)
            await producer.EnqueueAsync(record(i), Visit.Cancellation);
        await producer.FlushAsync(Visit.Cancellation);
    }

    /// <summary>Returns a record whose timestamp is eight minutes ago.</summary>
    public static ProducerRecord Old(string topic, int partition = 0, int bytes = 10) =>
        new(topic, Noise(bytes)) { Partition = partition, Timestamp = DateTimeOffset.UtcNow.AddMinutes(-8) };

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>Returns bytes that cannot be compressed.</summary>
    public static byte[] Noise(int bytes) => System.Security.Cryptography.RandomNumberGenerator.GetBytes(bytes);

    public async ValueTask DisposeAsync()
    {
        await stopped.CancelAsync();
        try
        {
            await running;
        }
        catch (OperationCanceledException)
        {
            // As it was asked to.
        }

        stopped.Dispose();
    }
}
