using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Connect;
using Moldau.Connect.Scheduling;
using Moldau.Connect.Sources;
using Moldau.Connect.Testing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Testing;

/// <summary>
/// Runs the task of the connector for scheduled records by the test clock. It needs no Connect worker, whose group would lose its
/// sessions whenever the clock is moved.
/// </summary>
internal sealed class ScheduleDelivery : IClockFollower
{
    private readonly KafkaClient client;
    private readonly string topic;
    private readonly SourceTaskDriver driver;
    private readonly CancellationTokenSource stopping = new();
    private readonly ConcurrentQueue<Wait> waits = new();
    private Task running = Task.CompletedTask;

    /// <summary>Initializes the delivery of a topic of schedules.</summary>
    /// <param name="options">How to connect to the cluster.</param>
    /// <param name="clock">The clock of the cluster.</param>
    /// <param name="topic">The topic of schedules.</param>
    /// <param name="targets">The topics to which they may write.</param>
    public ScheduleDelivery(ClientOptions options, TestClock clock, string topic, IEnumerable<string> targets)
    {
        this.topic = topic;
        client = KafkaClient.Create(options);
        var config = new Dictionary<string, string>
        {
            ["name"] = topic,
            ["connector.class"] = ScheduleSourceConnector.ClassName,
            [ScheduleSettings.TopicKey] = topic,
            [ScheduleSettings.TargetsKey] = string.Join(',', targets),
        };
        driver = new SourceTaskDriver(new ConnectPlugins().AddScheduler(), config)
        {
            Time = clock,
            ClientFactory = () => KafkaClient.Create(options),
        };
    }

    /// <summary>Creates the topic of schedules if necessary, and begins to deliver.</summary>
    /// <exception cref="ArgumentException">The topics are invalid.</exception>
    public async Task StartAsync(TimeSpan timeout)
    {
        using var late = new CancellationTokenSource(timeout, TestClock.Real);
        try
        {
            await StartTaskAsync(late.Token);
        }
        catch (ConnectException e)
        {
            throw new ArgumentException(e.Message, e);
        }

        running = client.Scheduler.Start($"schedules of {topic}", RunAsync);
    }

    /// <inheritdoc/>
    public async Task CatchUpAsync(TimeSpan timeout)
    {
        int partitions = (await client.Admin.Topics.DescribeAsync([topic]))[0].Partitions.Count;
        IReadOnlyList<ListedOffset> ends = await client.Admin.Partitions.ListOffsetsAsync(
            Enumerable.Range(0, partitions).Select(number => new TopicPartition(topic, number)),
            OffsetSpec.Latest,
            IsolationLevel.ReadCommitted
        );
        var wait = new Wait(ends, driver.Time.GetUtcNow().ToUnixTimeMilliseconds());
        waits.Enqueue(wait);
        if (!await Poll.Real.UntilAsync(() => wait.IsOver || running.IsCompleted, timeout))
            throw new TimeoutException($"the schedules of '{topic}' that are due were not delivered within {timeout.TotalSeconds:0.#} s");
        if (running.IsCompleted)
            await running;
    }

    /// <summary>Stops the delivery, and throws if it has failed.</summary>
    public async ValueTask DisposeAsync()
    {
        stopping.Cancel();
        try
        {
            await running;
        }
        catch (OperationCanceledException)
        {
            // That is the regular end.
        }
        finally
        {
            await driver.DisposeAsync();
            await client.DisposeAsync();
            stopping.Dispose();
        }
    }

    private static ProducerRecord RecordOf(SourceRecord record) =>
        new(record.Topic, (byte[]?)record.Key, (byte[]?)record.Value)
        {
            Partition = record.Partition,
            Headers = record.Headers.Select(static header => new RecordHeader(header.Key, (byte[]?)header.Value)).ToArray(),
        };

    private async Task StartTaskAsync(CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                await driver.StartAsync(cancellation);
                return;
            }
            catch (RetriableException)
            {
                await client.Scheduler.Delay(Poll.Interval, cancellation);
            }
        }
    }

    private async Task RunAsync()
    {
        // A test may stop the cluster for as long as it likes.
        var producer = new Producer(
            client,
            new ProducerOptions
            {
                TraceHeaders = false,
                DeliveryTimeout = TimeSpan.FromDays(1),
                CloseTimeout = TimeSpan.Zero,
                ThrowOnUnobservedFailures = false,
            }
        );
        await using (producer)
        {
            while (true)
            {
                try
                {
                    await DeliverAsync(producer);
                }
                catch (Exception e) when (e is RetriableException or KafkaException { IsRetriable: true })
                {
                    await StartTaskAsync(stopping.Token);
                }
            }
        }
    }

    private async Task DeliverAsync(Producer producer)
    {
        List<(SourceRecord Record, Delivery Delivery)> sent = [];
        foreach (SourceRecord record in await driver.PollAsync(stopping.Token))
            sent.Add((record, await producer.EnqueueAsync(RecordOf(record), stopping.Token)));
        await producer.FlushAsync(stopping.Token);
        foreach ((SourceRecord record, Delivery delivery) in sent)
        {
            if (delivery.Refusal is { } reason && record.Substitute is { } substitute)
                await producer.ProduceAsync(RecordOf(substitute(reason)), stopping.Token);
            else
                await delivery;
        }

        await driver.CommitAsync(stopping.Token);
        while (waits.TryPeek(out Wait? wait) && ((ScheduleTask)driver.Running).HasDelivered(wait.Ends, wait.AtMs))
        {
            wait.IsOver = true;
            waits.TryDequeue(out _);
        }
    }

    private sealed record Wait(IReadOnlyList<ListedOffset> Ends, long AtMs)
    {
        public volatile bool IsOver;
    }
}
