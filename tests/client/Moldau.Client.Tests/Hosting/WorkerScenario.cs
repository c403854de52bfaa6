using Microsoft.Extensions.Logging;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Tests.Hosting;

/// <summary>
/// Runs up to three workers that start and stop at random, with handlers that fail and take time at random. Unless the group excludes
/// workers, each record has to succeed exactly once, and after the earlier ones with its key. Otherwise it has to succeed at least once.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="seed">The seed of all that happens at random.</param>
/// <param name="exclusions">How often a heartbeat is answered as if the worker was not in the group any more.</param>
/// <param name="protocol">The value of <c>group.protocol</c>.</param>
internal sealed class WorkerScenario(SimulatedCluster cluster, int seed, int exclusions = 0, string protocol = "classic")
{
    private const int Records = 400,
        Keys = 20,
        Partitions = 3;

#pragma warning disable CA5394 // The values have to repeat with the seed.
    private readonly Random random = new(seed);
#pragma warning restore CA5394
    private readonly Dictionary<int, List<int>> succeeded = [];
    private readonly HashSet<int> busyKeys = [];
    private readonly List<string> violations = [];
    private readonly LogCollector logs = new() { Level = LogLevel.Debug };

    public async Task RunAsync()
    {
        await using KafkaClient client = cluster.Client();
        await using var workers = new SimulatedWorkers(cluster, logs) { Properties = { ["Kafka:group.protocol"] = protocol } };
        await client.Admin.Topics.CreateAsync([new NewTopic("orders", Partitions, 1)]);
        int left = exclusions;
        cluster.Relay.Answer = api =>
            api == ApiKey.Heartbeat && left > 0 && Next(10) == 0 && left-- > 0
                ? new HeartbeatResponse { ErrorCode = (short)ErrorCode.UnknownMemberId }
                : null;
        Task producing = ProduceAsync(client);
        List<(CancellationTokenSource Stopping, Task Running)> running = [];
        DateTimeOffset deadline = cluster.Time.GetUtcNow() + TimeSpan.FromMinutes(8);
        while (succeeded.Values.Sum(static each => each.Distinct().Count()) < Records && cluster.Time.GetUtcNow() < deadline)
        {
            if (running.Count > 1 && Next(2) == 0)
            {
                (CancellationTokenSource stopping, Task stopped) = running[Next(running.Count)];
                running.RemoveAll(each => each.Running == stopped);
                stopping.Cancel();
                await stopped;
            }
            else if (running.Count < 3)
            {
                var stopping = new CancellationTokenSource();
                running.Add(
                    (
                        stopping,
                        workers.Start<int, int>(
                            "orders",
                            "billing",
                            HandleAsync,
                            stopping.Token,
                            worker => worker.InParallel(1 + Next(8)).Retry(100, TimeSpan.FromMilliseconds(Next(500))),
                            batchMax: 1 + Next(5)
                        )
                    )
                );
            }

            await cluster.Delay(TimeSpan.FromMilliseconds(Next(10_000)));
        }

        // A worker that the group has excluded joins again, and repeats and commits its records.
        left = 0;
        while (exclusions > 0 && await CommittedAsync(client) < Records && cluster.Time.GetUtcNow() < deadline)
            await cluster.Delay(TimeSpan.FromSeconds(1));
        foreach ((CancellationTokenSource stopping, Task worker) in running)
        {
            stopping.Cancel();
            await worker;
        }

        await producing;
        Assert.True(violations.Count == 0 || exclusions > 0, string.Join('\n', violations));
        for (int key = 0; key < Keys; key++)
        {
            int[] expected = [.. Enumerable.Range(0, Records).Where(number => number % Keys == key)];
            List<int> actual = succeeded.GetValueOrDefault(key, []);
            Assert.True(
                expected.SequenceEqual(exclusions > 0 ? actual.Distinct().Order() : actual),
                $"key {key}: {string.Join(' ', actual)}\n{string.Join('\n', logs.Lines.Where(static line => !line.Contains("handler has failed", StringComparison.Ordinal)))}"
            );
        }

        Assert.Equal(Records, await CommittedAsync(client));
    }

    private static async Task<long> CommittedAsync(KafkaClient client) =>
        (await client.Admin.Groups.OffsetsAsync("billing")).Sum(static each => each.Offset);

    private async Task ProduceAsync(KafkaClient client)
    {
        await using var producer = new Producer(client);
        var orders = new Producer<int, int>(producer, "orders");
        for (int number = 0; number < Records; number++)
        {
            await orders.EnqueueAsync(number % Keys, number);
            if (number % 50 == 49)
                await cluster.Delay(TimeSpan.FromSeconds(2));
        }
    }

    private async Task HandleAsync(
        IServiceProvider services,
        IReadOnlyList<ConsumedRecord<int, int>> records,
        CancellationToken cancellation
    )
    {
        int[] keys = [.. records.Select(static record => record.Key).Distinct()];
        foreach (int key in keys)
        {
            if (!busyKeys.Add(key))
                violations.Add($"key {key} is handled twice at the same time");
        }

        try
        {
            if (Next(3) == 0)
                await cluster.Delay(TimeSpan.FromMilliseconds(Next(300)), cancellation);
            if (Next(10) == 0)
                throw new InvalidOperationException("by chance");
        }
        finally
        {
            busyKeys.ExceptWith(keys);
        }

        foreach (ConsumedRecord<int, int> record in records)
        {
            if (!succeeded.TryGetValue(record.Key, out List<int>? done))
                succeeded[record.Key] = done = [];
            done.Add(record.Value);
        }
    }

#pragma warning disable CA5394
    private int Next(int below) => random.Next(below);
#pragma warning restore CA5394
}
