using System.Text.Json;
using Moldau.Registry;
using Moldau.Registry.Store;
using Moldau.Simulation.Tests.Clusters;

namespace Moldau.Simulation.Tests.Registries;

/// <summary>
/// Two or three schema registries on a cluster that compacts their topic, while markers are late and registries crash, pause and lose their
/// connections. In half of the worlds the nodes fail too; in the others, tombstones are kept for seconds only.
/// </summary>
internal sealed class RegistryScenario
{
    // All clients add versions to it.
    private const string Shared = "shared";

    private static readonly TimeSpan LongestFault = TimeSpan.FromSeconds(10);

    private readonly SimulatedWorld world;
    private readonly RegistryCluster cluster;
    private readonly SimulatedRegistry[] registries;
    private readonly SchemaLedger ledger = new();
    private bool areFaultsOver;

    private RegistryScenario(SimulatedWorld world, bool isCareless)
    {
        this.world = world;
        cluster = new RegistryCluster(world);
        registries =
        [
            .. Enumerable
                .Range(1, 2 + world.Random.Below(2))
                .Select(i => new SimulatedRegistry(world, $"registry{i}", cluster.Nodes.Servers, isCareless)),
        ];
    }

    /// <summary>Plays it and returns the trace hash.</summary>
    public static ulong Play(ulong seed, Action<string>? lines = null, bool isCareless = false)
    {
        using SimulatedWorld world = new(seed);
        world.Trace.Lines = lines;
        world.Run(new RegistryScenario(world, isCareless).RunAsync, TimeSpan.FromMinutes(15));
        return world.Trace.Hash;
    }

    private async Task RunAsync()
    {
        bool nodesFail = world.Random.Chance(500);
        await cluster.StartAsync();
        await cluster.CreateTopicAsync(nodesFail ? TimeSpan.FromDays(1) : TimeSpan.FromSeconds(4));
        foreach (SimulatedRegistry registry in registries)
            registry.Start();
        await InsistAsync(registries[0], "PUT", "/config", """{"compatibility":"NONE"}""");
        Task[] clients = [.. Enumerable.Range(1, 1 + world.Random.Below(3)).Select(i => RunClientAsync($"c{i}", world.Random.Fork()))];
        SimulatedHost[] hosts = [.. registries.Select(static registry => registry.Host)];
        AimedFaults aimed = new(
            world,
            cluster.Nodes,
            hosts,
            world.Random.Pick([SchemaLog.Topic, "__transaction_state"]),
            world.Random.Fork()
        );
        Task failing = nodesFail
            ? new ClusterFaults(world, cluster.Nodes, hosts, aimed).RunAsync(1 + world.Random.Below(6))
            : Task.CompletedTask;
        await DisturbAsync(world.Random.Fork());
        await failing;
        areFaultsOver = true;
        _ = world.Driver.Scheduler.Start("elect", new LostLeaders(world, cluster.Nodes).RunAsync);
        await cluster.HealAsync();
        foreach (Task client in clients)
            await client;
        await CompareAsync();
    }

    private async Task DisturbAsync(SeededRandom random)
    {
        for (int i = 2 + random.Below(4); i > 0; i--)
        {
            await PauseAsync(random, TimeSpan.FromSeconds(2));
            SimulatedRegistry registry = random.Pick(registries);
            switch (random.Below(8))
            {
                case < 3:
                    await cluster.Markers.HoldAsync(SimulatedRegistry.Timeout * (1 + (random.Below(150) / 100.0)));
                    break;
                case < 5:
                    registry.Start();
                    break;
                case 5:
                    world.Network.CutOne(registry.Host);
                    break;
                case 6:
                    registry.Host.Pause();
                    await PauseAsync(random, LongestFault);
                    registry.Host.Resume();
                    break;
                default:
                    // It still reaches the nodes, but does not hear what became of its requests.
                    cluster.Nodes.Nodes.ToList().ForEach(node => world.Network.Block(node.Host, registry.Host));
                    await PauseAsync(random, LongestFault);
                    cluster.Nodes.Nodes.ToList().ForEach(node => world.Network.Unblock(node.Host, registry.Host));
                    break;
            }
        }
    }

    private async Task RunClientAsync(string name, SeededRandom random)
    {
        List<string> own = [];
        SimulatedRegistry registry = registries[0];
        for (int step = 0; !areFaultsOver; step++)
        {
            if (random.Chance(200))
                registry = random.Pick(registries);
            int kind = random.Below(10);
            if (kind < 5)
            {
                string schema = $"{name}x{step}",
                    subject = kind < 2 ? Shared : schema;
                if (await RegisterAsync(registry, subject, schema) && subject != Shared)
                    own.Add(subject);
            }
            else if (kind < 7 && own.Count > 0)
            {
                // The newest one, which may have the highest id.
                await DeleteAsync(registry, own[^1]);
                own.RemoveAt(own.Count - 1);
            }
            else
            {
                await ReadAsync(random.Pick(registries), Math.Max(1, ledger.LastId + 1 - random.Below(4)));
            }

            await PauseAsync(random, TimeSpan.FromSeconds(1));
        }
    }

    private async Task<bool> RegisterAsync(SimulatedRegistry registry, string subject, string schema)
    {
        RegistryResponse response = await registry.RegisterAsync(subject, schema);
        if (response.Status is not (200 or 500))
            throw new BrokenPromiseException($"a valid schema is refused: {response.Body}");
        if (response.Status == 200)
            ledger.Registered(subject, SimulatedRegistry.Schema(schema), response);
        return response.Status == 200;
    }

    private async Task DeleteAsync(SimulatedRegistry registry, string subject)
    {
        ledger.Deleting(subject);
        await registry.SendAsync("DELETE", $"/subjects/{subject}");
        if ((await registry.SendAsync("DELETE", $"/subjects/{subject}?permanent=true")).Status == 200)
            ledger.Deleted(subject);
    }

    private async Task ReadAsync(SimulatedRegistry registry, int id)
    {
        if (await registry.SendAsync("GET", $"/schemas/ids/{id}") is { Status: 200 } found)
            ledger.Saw(id, JsonElement.Parse(found.Body).GetProperty("schema").GetString()!);
    }

    private async Task CompareAsync()
    {
        // A change ends the transactions that are in doubt. The new registry has only what compaction has left.
        await InsistAsync(registries[0], "PUT", "/config", """{"compatibility":"NONE"}""");
        SimulatedRegistry fresh = new SimulatedRegistry(world, "fresh", cluster.Nodes.Servers).Start();
        while (!await RegisterAsync(fresh, "last", "last"))
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
        List<string> lists = [];
        foreach (SimulatedRegistry registry in registries.Append(fresh))
            lists.Add(await InsistAsync(registry, "GET", "/schemas?deleted=true"));
        ledger.Compare(lists);
    }

    private async Task<string> InsistAsync(SimulatedRegistry registry, string method, string target, string body = "")
    {
        while (true)
        {
            if (await registry.SendAsync(method, target, body) is { Status: 200 } response)
                return response.Body;
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
        }
    }

    private Task PauseAsync(SeededRandom random, TimeSpan most) => world.Driver.Scheduler.Delay(random.Between(TimeSpan.Zero, most));
}
