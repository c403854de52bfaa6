using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Registry;
using Moldau.Registry.Store;
using Moldau.ServiceSupport.Topics;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Registries;

/// <summary>Single faults of the cluster below a schema registry.</summary>
public sealed class SchemaTopicTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly SimulatedWorld world = new(1);
    private readonly RegistryCluster cluster;

    public SchemaTopicTests()
    {
        // Requests are timed here.
        (world.Weather.LatencyMax, world.Weather.FlushMax) = (TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(1));
        (world.Weather.SpikePermille, world.Weather.WindowBytes) = (0, 65_536);
        cluster = new RegistryCluster(world);
    }

    public void Dispose() => world.Dispose();

    [Fact]
    public void A_schema_whose_marker_is_late_keeps_its_id() =>
        Run(async registry =>
        {
            _ = cluster.Markers.HoldAsync(SimulatedRegistry.Timeout + Second);
            Assert.Equal(500, (await registry.RegisterAsync("a", "A")).Status);
            Assert.Equal(2, await RegisterAsync(registry, "b", "B"));
            Assert.Equal(SimulatedRegistry.Schema("A"), await OkAsync(registry, "GET", "/schemas/ids/1/schema"));
            Assert.Equal(SimulatedRegistry.Schema("B"), await OkAsync(registry, "GET", "/schemas/ids/2/schema"));
        });

    [Fact]
    public void A_schema_is_registered_anew_after_a_deletion_whose_marker_is_late() =>
        Run(async registry =>
        {
            await RegisterAsync(registry, "a", "A");
            _ = cluster.Markers.HoldAsync(SimulatedRegistry.Timeout + Second);
            Assert.Equal(500, (await registry.SendAsync("DELETE", "/subjects/a")).Status);
            await RegisterAsync(registry, "a", "A");
            Assert.Equal("[2]", await OkAsync(registry, "GET", "/subjects/a/versions"));
        });

    [Fact]
    public void A_change_waits_for_an_open_transaction_and_reads_do_not() =>
        Run(async registry =>
        {
            await using KafkaClient client = cluster.Connect();
            await using var other = new Producer(client, new ProducerOptions { TransactionalId = "mirror" });
            await using Transaction open = await other.BeginTransactionAsync();
            await open.ProduceAsync(Foreign("a", "A"));
            Task<int> registering = RegisterAsync(registry, "b", "B");
            await world.Driver.Scheduler.Delay(Second);
            Assert.Equal("[]", await OkAsync(registry, "GET", "/subjects"));
            Assert.False(registering.IsCompleted);
            await open.CommitAsync();
            Assert.Equal(2, await registering);
        });

    [Fact]
    public void A_change_ends_the_open_transaction_of_a_registry_that_has_crashed() =>
        Run(async registry =>
        {
            await RegisterAsync(registry, "a", "A");
            await using KafkaClient client = cluster.Connect();
            await using var crashed = new Producer(client, new ProducerOptions { TransactionalId = SchemaTopic.TransactionalId });
            await using Transaction open = await crashed.BeginTransactionAsync();
            await open.ProduceAsync(Foreign("lost", "Lost", id: 2));
            Assert.Equal(2, await RegisterAsync(registry, "b", "B"));
            Assert.Equal("""["a","b"]""", await OkAsync(registry, "GET", "/subjects"));
        });

    [Fact]
    public void A_change_is_decided_again_if_a_writer_without_the_id_comes_between() =>
        Run(async registry =>
        {
            await using KafkaClient client = cluster.Connect();
            await using var other = new Producer(client);
            await OkAsync(registry, "PUT", "/config", """{"compatibility":"NONE"}""");
            await other.ProduceAsync(new ProducerRecord(SchemaLog.Topic, """{"keytype":"NOOP","magic":0}"""u8.ToArray(), (byte[]?)null));
            foreach (SimulatedNode node in cluster.Nodes.Nodes)
                world.Network.Slow(registry.Host, node.Host, TimeSpan.FromMilliseconds(50));
            // Each round, the other writer comes later: before the decision, between it and the records, or after them.
            for (int round = 0; round < 12; round++)
            {
                int next = await RegisterAsync(registry, $"before{round}", $"Before{round}") + 1;
                Task<int> registering = RegisterAsync(registry, $"own{round}", $"Own{round}");
                await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(25 * round));
                await other.ProduceAsync(Foreign($"foreign{round}", $"Foreign{round}", next));
                int id = await registering;
                Assert.Equal(SimulatedRegistry.Schema($"Own{round}"), await OkAsync(registry, "GET", $"/schemas/ids/{id}/schema"));
            }
        });

    [Fact]
    public void Readers_that_were_away_forget_what_was_deleted_and_compacted_meanwhile() =>
        Run(async registry =>
        {
            SimulatedRegistry unasked = Add("unasked"),
                away = Add("away");
            await using KafkaClient client = cluster.Connect();
            SchemaLog console = new(client, SimulatedRegistry.Timeout, new RegistryOptions(), NullLogger.Instance);
            await RegisterAsync(registry, "gone", "A");
            foreach (SimulatedRegistry each in new[] { unasked, away })
                await OkAsync(each, "GET", "/schemas/ids/1");
            await console.CatchUpAsync(CancellationToken.None);
            await console.CloseAsync();
            away.Host.Pause();
            await DeleteAsync(registry, "gone");
            await CompactAsync(registry, "gone");
            away.Host.Resume();
            foreach (SimulatedRegistry each in new[] { unasked, away })
                Assert.Equal("[]", await OkAsync(each, "GET", "/subjects?deleted=true"));
            Assert.Empty(unasked.Logged);
            TopicView<SchemaRegistry> read = await console.CatchUpAsync(CancellationToken.None);
            Assert.Equal(404, read.State.Handle(new RegistryRequest("GET", "/schemas/ids/1")).Response.Status);
            Assert.Equal(2, await RegisterAsync(registry.Start(), "new", "B"));
        });

    [Fact]
    public void A_change_after_a_long_reading_does_not_start_another_one() =>
        Run(async registry =>
        {
            await RegisterAsync(registry, "a", "A");
            await using KafkaClient client = cluster.Connect();
            SimulatedRegistry logger = new(world, "reader", cluster.Nodes.Servers);
            SchemaLog reader = new(client, 30 * Second, new RegistryOptions(), logger);
            foreach (SimulatedNode node in cluster.Nodes.Nodes)
                world.Network.Slow(world.Driver.Host, node.Host, 1.2 * Second);
            await reader.CatchUpAsync(CancellationToken.None);
            foreach (SimulatedNode node in cluster.Nodes.Nodes)
                world.Network.Slow(world.Driver.Host, node.Host, TimeSpan.Zero);
            await RegisterAsync(registry, "b", "B");
            TopicView<SchemaRegistry> read = await reader.CatchUpAsync(CancellationToken.None);
            await reader.CloseAsync();
            Assert.Equal("""["a","b"]""", read.State.Handle(new RegistryRequest("GET", "/subjects")).Response.Body);
            Assert.Empty(logger.Logged);
        });

    [Fact]
    public void The_id_of_a_schema_that_another_registry_has_deleted_is_not_given_again() =>
        Run(async registry =>
        {
            await using KafkaClient client = cluster.Connect();
            await using var other = new Producer(client);
            ProducerRecord schema = Foreign("gone", "A");
            await other.ProduceAsync(schema);
            await other.ProduceAsync(new ProducerRecord(SchemaLog.Topic, schema.Key.ToArray(), (byte[]?)null));
            await world.Driver.Scheduler.Delay(15 * Second);
            registry.Host.Kill();
            while ((await cluster.ReadKeysAsync()).Exists(static key => key.Contains("gone", StringComparison.Ordinal)))
            {
                await other.ProduceAsync(
                    new ProducerRecord(SchemaLog.Topic, """{"keytype":"NOOP","magic":0}"""u8.ToArray(), (byte[]?)null)
                );
                await world.Driver.Scheduler.Delay(Second);
            }

            Assert.Equal(2, await RegisterAsync(registry.Start(), "new", "B"));
        });

    [Fact]
    public void Known_ids_are_served_at_once_while_the_cluster_is_away() =>
        Run(async registry =>
        {
            await RegisterAsync(Add("writer"), "a", "A");
            await world.Driver.Scheduler.Delay(2 * Second);
            foreach (SimulatedNode node in cluster.Nodes.Nodes)
                node.Host.Pause();
            long begun = world.NowTicks;
            foreach (string known in (string[])["/schemas/ids/1", "/schemas/ids/1/schema", "/subjects/a/versions/1?deleted=true"])
                await OkAsync(registry, "GET", known);
            Assert.InRange(TimeSpan.FromTicks(world.NowTicks - begun), TimeSpan.Zero, 1.1 * Second);
            Assert.Equal(403, (await registry.SendAsync("GET", "/schemas/ids/1", access: new Denied())).Status);
            // These may have changed.
            foreach (string unknown in (string[])["/schemas/ids/2", "/subjects/a/versions/latest", "/subjects"])
                Assert.Equal(500, (await registry.SendAsync("GET", unknown)).Status);
            Assert.Single(registry.Logged, static line => line.Contains("cannot follow", StringComparison.Ordinal));
        });

    [Fact]
    public void A_registry_that_nobody_uses_creates_no_topic_and_logs_nothing() =>
        world.Run(async () =>
        {
            SimulatedRegistry registry = Add("registry");
            await cluster.StartAsync();
            await world.Driver.Scheduler.Delay(20 * Second);
            Assert.Empty(cluster.Nodes.Nodes[0].Running!.Context.Metadata.Image.Topics.All);
            Assert.Empty(registry.Logged);
            Assert.Equal("[]", await OkAsync(registry, "GET", "/subjects"));
        });

    private static ProducerRecord Foreign(string subject, string name, int id = 1)
    {
        string key = $$"""{"keytype":"SCHEMA","subject":"{{subject}}","version":1,"magic":1}""",
            text = SimulatedRegistry.Schema(name).Replace("\"", "\\\"", StringComparison.Ordinal);
        return new ProducerRecord(
            SchemaLog.Topic,
            Encoding.UTF8.GetBytes(key),
            Encoding.UTF8.GetBytes($$"""{"id":{{id}},"schema":"{{text}}"}""")
        );
    }

    private static async Task<string> OkAsync(SimulatedRegistry registry, string method, string target, string body = "")
    {
        RegistryResponse response = await registry.SendAsync(method, target, body);
        Assert.True(response.Status == 200, $"{method} {target}: {response}");
        return response.Body;
    }

    private static async Task<int> RegisterAsync(SimulatedRegistry registry, string subject, string name)
    {
        RegistryResponse response = await registry.RegisterAsync(subject, name);
        Assert.True(response.Status == 200, $"{subject}: {response}");
        return SimulatedRegistry.NumberIn(response, "id");
    }

    private static async Task DeleteAsync(SimulatedRegistry registry, string subject)
    {
        await OkAsync(registry, "DELETE", $"/subjects/{subject}");
        await OkAsync(registry, "DELETE", $"/subjects/{subject}?permanent=true");
    }

    // The cleaner needs new segments. The record of a soft deletion stays.
    private async Task CompactAsync(SimulatedRegistry registry, string subject)
    {
        while (
            (await cluster.ReadKeysAsync()).Exists(key => key.Contains($"\"SCHEMA\",\"subject\":\"{subject}\"", StringComparison.Ordinal))
        )
        {
            await OkAsync(registry, "PUT", "/config", """{"compatibility":"NONE"}""");
            await world.Driver.Scheduler.Delay(Second);
        }
    }

    private SimulatedRegistry Add(string name) => new SimulatedRegistry(world, name, cluster.Nodes.Servers).Start();

    private void Run(Func<SimulatedRegistry, Task> test) =>
        world.Run(async () =>
        {
            await cluster.StartAsync();
            await cluster.CreateTopicAsync(deleteRetention: 2 * Second);
            await test(Add("registry"));
        });

    private sealed class Denied : IRegistryAccess
    {
        public bool Allows(RegistryPermission permission) => false;

        public string Explain(RegistryPermission missing) => "denied";
    }
}
