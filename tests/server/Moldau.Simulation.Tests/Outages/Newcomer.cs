using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;

namespace Moldau.Simulation.Tests.Outages;

/// <summary>A client that has just started, knows one broker, and does what applications do first. Called from the driver.</summary>
internal sealed class Newcomer(SimulatedWorld world, RegistryWatch registries)
{
    /// <summary>The topic, which has <see cref="Partitions"/>.</summary>
    public const string Topic = "greetings";

    public static readonly IReadOnlyList<int> Partitions = [0, 1, 2];

    /// <summary>Enough for a broker to find that it is cut off, and less than a request timeout on top of that.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(35);

    private readonly SimulatedHost host = world.AddHost("newcomer");
    private int visits;
    private string step = "";

    /// <summary>Returns what the client could not do in time; null if it has done everything.</summary>
    public async Task<string?> FindFailureAsync(string server)
    {
        long end = world.NowTicks + Patience.Ticks;
        return await RunAsync(server, VisitAsync) ? await registries.FindFailureAsync(end) : step;
    }

    /// <summary>Returns whether the client has written to some partitions in time.</summary>
    public Task<bool> CanProduceAsync(string server, IReadOnlyList<int> partitions) =>
        RunAsync(server, (_, client) => ProduceAsync(client, partitions));

    private static async Task ProduceAsync(KafkaClient client, IReadOnlyList<int> partitions)
    {
        await using var producer = new Producer(client, new ProducerOptions());
        foreach (int partition in partitions)
            await producer.ProduceAsync(new ProducerRecord(Topic, "hello"u8.ToArray()) { Partition = partition });
    }

    // Returns whether the work has ended in time.
    private async Task<bool> RunAsync(string server, Func<SimulatedProcess, KafkaClient, Task> work)
    {
        long end = world.NowTicks + Patience.Ticks;
        SimulatedProcess process = host.Start();
        world.Driver.Note($"starts a client at {server}");
        Task visit = process.Scheduler.Start("visit", async () =>
        {
            await using KafkaClient client = ManagedClient.On(process, [server]);
            await work(process, client);
        });
        while (!visit.IsCompleted && world.NowTicks < end)
            await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
        host.Kill();
        return visit.IsCompleted;
    }

    private async Task VisitAsync(SimulatedProcess process, KafkaClient client)
    {
        step = "produce";
        await ProduceAsync(client, Partitions);
        step = "join a group and fetch its offsets";
        var options = new ConsumerOptions
        {
            GroupId = $"newcomers-{++visits}",
            GroupProtocol = process.Random.Pick([GroupProtocol.Classic, GroupProtocol.Consumer]),
            OffsetReset = OffsetReset.Earliest,
            AutoCommit = false,
        };
        await using var consumer = new Consumer(client, options);
        consumer.Subscribe([Topic]);
        HashSet<TopicPartition> read = [];
        while (read.Count < Partitions.Count)
            read.UnionWith((await ManagedClient.PollAsync(consumer, TimeSpan.FromSeconds(1))).Select(static record => record.Partition));
        step = "commit its offsets";
        await ManagedClient.AskAsync(process, async () =>
        {
            await consumer.CommitAsync();
            return true;
        });
    }
}
