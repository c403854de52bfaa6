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

    public const int Partitions = 3;

    /// <summary>Enough for a broker to find that it is cut off, and less than a request timeout on top of that.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(35);

    private readonly SimulatedHost host = world.AddHost("newcomer");
    private int visits;
    private string step = "";

    /// <summary>Returns what the client could not do in time; null if it has done everything.</summary>
    public async Task<string?> FindFailureAsync(string server)
    {
        long end = world.NowTicks + Patience.Ticks;
        SimulatedProcess process = host.Start();
        world.Driver.Note($"starts a client at {server}");
        Task visit = process.Scheduler.Start("visit", () => VisitAsync(process, server, $"newcomers-{++visits}"));
        while (!visit.IsCompleted && world.NowTicks < end)
            await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
        host.Kill();
        return visit.IsCompleted ? await registries.FindFailureAsync(end) : step;
    }

    private async Task VisitAsync(SimulatedProcess process, string server, string group)
    {
        await using KafkaClient client = ManagedClient.On(process, [server]);
        step = "produce";
        await using (var producer = new Producer(client, new ProducerOptions()))
        {
            for (int partition = 0; partition < Partitions; partition++)
                await producer.ProduceAsync(new ProducerRecord(Topic, "hello"u8.ToArray()) { Partition = partition });
        }

        step = "join a group and fetch its offsets";
        var options = new ConsumerOptions
        {
            GroupId = group,
            GroupProtocol = process.Random.Pick([GroupProtocol.Classic, GroupProtocol.Consumer]),
            OffsetReset = OffsetReset.Earliest,
            AutoCommit = false,
        };
        await using var consumer = new Consumer(client, options);
        consumer.Subscribe([Topic]);
        HashSet<TopicPartition> read = [];
        while (read.Count < Partitions)
            read.UnionWith((await ManagedClient.PollAsync(consumer, TimeSpan.FromSeconds(1))).Select(static record => record.Partition));
        step = "commit its offsets";
        await ManagedClient.AskAsync(process, async () =>
        {
            await consumer.CommitAsync();
            return true;
        });
    }
}
