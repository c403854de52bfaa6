using Moldau.Client.Admin;
using Moldau.Processes;

namespace Moldau.Compat.Tiering;

/// <summary>Apache Kafka with its own metadata manager, and Moldau, on the same store and the same <c>__remote_log_metadata</c>.</summary>
[Trait("category", "long")]
public sealed class MixedTierTests : IDisposable
{
    private const int MoldauNode = 1,
        KafkaNode = 2;

    private readonly KafkaPeer _kafka = Client.RequirePeer();
    private readonly MoldauProgram _moldau = new(MoldauProgram.BuiltExecutable());
    private readonly TemporaryFolder _folder = new();
    private readonly CancellationTokenSource _deadline = CancellationTokenSource.CreateLinkedTokenSource(
        TestContext.Current.CancellationToken
    );

    public MixedTierTests() => _deadline.CancelAfter(TimeSpan.FromMinutes(8));

    private CancellationToken Token => _deadline.Token;

    [Fact]
    public async Task Kafka_and_Moldau_lead_a_tiered_partition_in_turn()
    {
        CommonStore store = await CommonStore.CreateAsync(_folder, Token);
        IReadOnlyList<NodeSetup> setups = NodeSetup.OfCluster(_folder.Path, 2);
        await using NodeProcess moldau = await StartAsync(store, _moldau, setups[MoldauNode - 1], CommonStore.HasPlugin);
        await using NodeProcess kafka = await StartAsync(store, _kafka, setups[KafkaNode - 1], CommonStore.HasPlugin);
        await using var topic = new TieredTopic(setups[0].Seat!.Addresses, Token);
        await topic.CreateAsync(KafkaNode);

        await HandOverAsync(topic, setups, from: KafkaNode, to: MoldauNode);
        string[] ofKafka = store.Objects;
        await HandOverAsync(topic, setups, from: MoldauNode, to: KafkaNode);
        string[] ofMoldau = [.. store.Objects.Except(ofKafka)];
        Assert.All((string[][])[ofKafka, ofMoldau], static objects => Assert.InRange(objects.Length, 9, 15));

        // Both have written as much, so this is too little for a segment of Kafka, and enough for one of Moldau.
        await topic.MoveAsync(MoldauNode, KafkaNode);
        await topic.RetainAsync(40_000);
        await topic.UntilAsync("Moldau has deleted the segments of Kafka", () => Task.FromResult(!ofKafka.Any(File.Exists)));
        await topic.MoveAsync(KafkaNode, MoldauNode);
        Assert.Contains(ofMoldau, File.Exists);
        await topic.RetainAsync(1);
        await topic.UntilAsync("Kafka has deleted the segments of Moldau", () => Task.FromResult(!ofMoldau.Any(File.Exists)));
        await topic.MoveAsync(MoldauNode, KafkaNode);
        Assert.Equal(await topic.OffsetAsync(OffsetSpec.Latest) - 1, await topic.OffsetAsync(OffsetSpec.Earliest));
    }

    /// <summary>Kafka does not start if <c>remote-log-index-cache</c> has a file whose name it cannot parse.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Kafka_serves_a_directory_that_Moldau_has_tiered_and_read(bool isKilled)
    {
        CommonStore store = await CommonStore.CreateAsync(_folder, Token);
        var setup = new NodeSetup(_folder.File("node"), FreePorts.NextForCluster());
        await using NodeProcess moldau = await StartAsync(store, _moldau, setup, compresses: false);
        await using var topic = new TieredTopic(setup.Bootstrap, Token);
        await topic.CreateAsync(MoldauNode);
        await topic.OffloadAsync();
        await topic.AssertServedAsync();
        Assert.NotEmpty(Directory.EnumerateFiles(Path.Combine(setup.DataFolder, "remote-log-index-cache")));
        if (isKilled)
            await moldau.KillAsync();
        else
            Assert.Equal(0, await moldau.StopAsync());

        await using NodeProcess kafka = await StartAsync(store, _kafka, setup, compresses: false);
        await kafka.ServingAsync(Token);
        await AwaitTierAsync(topic);
        await topic.AssertServedAsync();
        await topic.OffloadAsync();
        await topic.AssertServedAsync();
    }

    public void Dispose()
    {
        _deadline.Dispose();
        _folder.Dispose();
    }

    /// <summary>
    /// One node tiers records alone, while the other leads the metadata. The other then begins an empty replica, and leads.
    /// </summary>
    private static async Task HandOverAsync(TieredTopic topic, IReadOnlyList<NodeSetup> setups, int from, int to)
    {
        string ReplicaOn(int node) => Path.Combine(setups[node - 1].DataFolder, $"{TieredTopic.Name}-0");
        string[] EpochsOn(int node) => File.ReadAllLines(Path.Combine(ReplicaOn(node), "leader-epoch-checkpoint"))[2..];

        await topic.MoveAsync(from);
        await topic.UntilAsync($"node {to} has no replica", () => Task.FromResult(!Directory.Exists(ReplicaOn(to))));
        await topic.MoveMetadataAsync(to, from);
        await topic.OffloadAsync();
        string[] producers = await topic.ProducersAsync();
        string[] epochs = EpochsOn(from);

        await topic.MoveAsync(to, from);
        await AwaitTierAsync(topic);
        await topic.AssertServedAsync();
        Assert.Equal(epochs, EpochsOn(to).Take(epochs.Length));
        // Kafka deletes the snapshot that it has taken from the store before it reads it: see FINDINGS.md.
        if (to == MoldauNode)
            Assert.Equal(producers, await topic.ProducersAsync());
    }

    // Kafka answers with errors that clients do not retry until it has read the metadata of a partition.
    private static Task AwaitTierAsync(TieredTopic topic) =>
        topic.UntilAsync("the leader reads the object store", async () => await topic.OffsetAsync(new OffsetSpec(0)) == 0);

    private async Task<NodeProcess> StartAsync(CommonStore store, NodeProgram program, NodeSetup setup, bool compresses)
    {
        NodeProcess node = await store.PrepareAsync(program, setup, compresses, Token);
        ITestOutputHelper output = TestContext.Current.TestOutputHelper!;
        node.Said += line => output.WriteLine($"{program.Name}: {line}");
        node.Start();
        return node;
    }
}
