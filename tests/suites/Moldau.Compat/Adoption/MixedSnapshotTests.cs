using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Moldau.Compat.Confluent;
using Moldau.Processes;

namespace Moldau.Compat.Adoption;

/// <summary>Tests a replica on Apache Kafka as the witness against a snapshot of a Moldau broker's disk.</summary>
[Trait("category", "long")]
public sealed class MixedSnapshotTests
{
    private const string Topic = "lines";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Kafka's OFFSET_OUT_OF_RANGE does not say where its log begins.</summary>
    [Fact]
    public async Task The_last_leader_is_held_with_a_snapshot_that_ends_before_the_replica_on_Kafka_begins()
    {
        KafkaPeer peer = Client.RequirePeer();
        var program = new MoldauProgram(MoldauProgram.BuiltExecutable());
        using var folder = new TemporaryFolder();
        NodeSetup[] setups = [.. NodeSetup.OfCluster(folder.Path, 3).Select(static each => each with { ByPropertiesFile = true })];
        await using NodeProcess leader = await StartAsync(program, setups[0]),
            kafka = await StartAsync(peer, setups[1]),
            third = await StartAsync(program, setups[2]);
        var client = new ConfluentClient(setups[2].Bootstrap);
        using IAdminClient admin = client.Admin();
        await UntilAsync(admin, static cluster => cluster.Brokers.Count == 3);
        await admin.CreateTopicsAsync([
            new TopicSpecification
            {
                Name = Topic,
                NumPartitions = 1,
                ReplicasAssignments = new() { [0] = [1, 2] },
                Configs = new() { ["min.insync.replicas"] = "1" },
            },
        ]);
        using IProducer<byte[]?, byte[]?> producer = client.Producer();
        await ConfluentClient.ProduceAsync(producer, Topic, ["0", "1"]);
        string data = setups[0].DataFolder,
            snapshot = folder.File("snapshot");
        leader.Suspend();
        Copy(data, snapshot);
        leader.Resume();
        await ConfluentClient.ProduceAsync(producer, Topic, ["2", "3", "4"]);
        await admin.DeleteRecordsAsync([new TopicPartitionOffset(Topic, 0, 4)]);
        await kafka.StopAsync();
        await UntilAsync(admin, static cluster =>
            cluster.Topics.Single(static each => each.Topic == Topic).Partitions[0].InSyncReplicas is [1]
        );
        await leader.KillAsync();
        Directory.Delete(data, recursive: true);
        Directory.Move(snapshot, data);
        kafka.Start();
        await UntilAsync(admin, static cluster => cluster.Brokers.Select(static each => each.BrokerId).Order().SequenceEqual([2, 3]));

        leader.Start();

        await UntilAsync(admin, _ => leader.Log.Contains("holds back 1 of its partitions", StringComparison.Ordinal));
        Assert.Contains("has gone back in time", leader.Log, StringComparison.Ordinal);
    }

    private static async Task<NodeProcess> StartAsync(NodeProgram program, NodeSetup setup)
    {
        await program.PrepareAsync(setup, Token);
        var node = new NodeProcess(program, setup);
        node.Start();
        return node;
    }

    private static async Task UntilAsync(IAdminClient admin, Func<global::Confluent.Kafka.Metadata, bool> holds) =>
        Assert.True(
            await Client.EventuallyAsync(() => Task.FromResult(Holds(admin, holds)), static does => does, Token, TimeSpan.FromMinutes(3))
        );

    private static bool Holds(IAdminClient admin, Func<global::Confluent.Kafka.Metadata, bool> holds)
    {
        try
        {
            return holds(admin.GetMetadata(TimeSpan.FromSeconds(5)));
        }
        catch (KafkaException)
        {
            return false;
        }
    }

    private static void Copy(string from, string to)
    {
        foreach (
            string file in Directory
                .EnumerateFiles(from, "*", SearchOption.AllDirectories)
                .Where(static each => Path.GetFileName(each) != ".lock")
        )
        {
            string target = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }
}
