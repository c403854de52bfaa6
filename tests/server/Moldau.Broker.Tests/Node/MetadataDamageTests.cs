using Moldau.Broker.Node.Parts;
using Moldau.Broker.Quorum;
using Moldau.Broker.Tests.Quorum;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Node;

/// <summary>Tests whole nodes whose metadata log is damaged while they run or are stopped.</summary>
public sealed class MetadataDamageTests
{
    /// <summary>Environment variable MOLDAU_METADATA_SEEDS sets the number of seeds, for longer runs.</summary>
    private static readonly int Seeds = int.Parse(Environment.GetEnvironmentVariable("MOLDAU_METADATA_SEEDS") ?? "6");

    private static readonly (string, string)[] SmallFiles =
    [
        ("metadata.log.max.record.bytes.between.snapshots", "3000"),
        ("internal.metadata.log.segment.bytes", "4000"),
        ("metadata.max.retention.bytes", "12000"),
    ];

    public static TheoryData<int> AllSeeds => [.. Enumerable.Range(0, Seeds)];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_leader_replaces_damage_that_it_reads_for_a_follower_by_a_snapshot_and_stays_the_leader(bool isInSnapshot) =>
        ClusterWorld.RunSeparate(
            1,
            async cluster =>
            {
                cluster.Calm();
                await CreateAsync(cluster, 0, 10);
                int leader = cluster.Controller,
                    epoch = Raft(cluster, leader).Status.Epoch;
                MetadataFiles files = Files(cluster, leader);
                files.FlipInBatch(1, isInSnapshot ? files.LastSnapshot : MetadataFiles.FirstSegment);
                // A broker without a log reads the damaged place.
                await cluster.StopAsync(3);
                Files(cluster, 3).Delete(Files(cluster, 3).Names);
                await cluster.StartAsync(3);
                await AssertHealedAsync(cluster, 10, 6);
                Assert.Equal(epoch, Raft(cluster, leader).Status.Epoch);
            },
            isInSnapshot ? [SmallFiles[0]] : []
        );

    [Fact]
    public void A_single_node_replaces_its_damaged_log_by_a_snapshot_while_it_runs() => ClusterWorld.Run(2, 1, 0, async cluster =>
        {
            await cluster.StartAsync(1);
            MetadataFiles files = Files(cluster, 1);
            files.FlipInBatch(1);
            Store(cluster, 1).Find(RaftNode.Partition)!.Inspect(default);
            await cluster.UntilAsync(() => files.IsIntact);
            long before = cluster.Node(1).Context.Metadata.Image.Provenance.LastContainedOffset;
            cluster.Kill(1);
            await cluster.StartAsync(1);
            Assert.True(cluster.Node(1).Context.Metadata.Image.Provenance.LastContainedOffset > before);
        });

    [Fact]
    public void The_checks_for_the_scrubber_restore_snapshot_election_state_and_promises_of_a_running_node() =>
        ClusterWorld.Run(4, 1, 0, async cluster =>
        {
            await cluster.StartAsync(1);
            MetadataFiles files = Files(cluster, 1);
            byte[] election = files.Read(MetadataFiles.QuorumState);
            files.FlipInBatch(0, files.LastSnapshot);
            files.Flip(MetadataFiles.QuorumState, 5);
            files.Delete(MetadataFiles.Promises);
            Array.ForEach([.. Store(cluster, 1).FileChecks], static check => check());
            await cluster.UntilAsync(() => files.IsIntact);
            Assert.Equal(election, files.Read(MetadataFiles.QuorumState));
            Assert.Contains(MetadataFiles.Promises, files.Names);
        });

    [Fact]
    public void A_single_node_that_has_lost_its_whole_metadata_log_does_not_put_its_partitions_aside() =>
        ClusterWorld.Run(3, 1, 0, async cluster =>
        {
            await cluster.StartAsync(1);
            await cluster.StopAsync(1);
            cluster.Machines[0].Disk.CreateDirectory("/data/orders-0");
            Files(cluster, 1).Delete(Files(cluster, 1).Names);
            IOException? failure = null;
            cluster.StartFailed = refusal => failure = refusal;
            await cluster.StartAsync(1);
            Assert.IsType<MetadataLogCorruptException>(failure);
            Assert.True(cluster.Machines[0].Disk.DirectoryExists("/data/orders-0"));
        });

    [Theory]
    [MemberData(nameof(AllSeeds))]
    public void Random_damage_to_running_and_stopped_nodes_is_repaired(int seed) =>
        ClusterWorld.Run(
            (ulong)seed,
            async cluster =>
            {
                cluster.Calm();
                var random = new Random(seed);
                for (int round = 0; round < 6; round++)
                {
                    await CreateAsync(cluster, 3 * round, 3);
                    int id = 1 + random.Next(3);
                    await DamageAsync(cluster, id, random);
                    await AssertHealedAsync(cluster, 3 * round + 3, 3);
                }
            },
            seed % 3 == 0 ? [] : SmallFiles
        );

    private static async Task DamageAsync(ClusterWorld cluster, int id, Random random)
    {
        int way = random.Next(5);
        if (way == 0)
            await cluster.StopAsync(id);
        if (way <= 2)
            cluster.Kill(id);
        if (way == 1)
            cluster.Machines[id - 1].Disk.PowerCut();
        MetadataFiles files = Files(cluster, id);
        string[] names = [.. files.Names.Where(static name => !name.EndsWith(".deleted", StringComparison.Ordinal))];
        string name = random.Next(3) switch
        {
            0 => files.LastSegment,
            1 => names.LastOrDefault(static name => name.EndsWith(".checkpoint", StringComparison.Ordinal)) ?? names[0],
            _ => names[random.Next(names.Length)],
        };
        TestContext.Current.TestOutputHelper?.WriteLine($"node {id}, way {way}: {files.DamageAtRandom(name, random)}");
        if (way <= 2)
            await cluster.StartAsync(id);
        else
        {
            Raft(cluster, id).SuspectDamage();
            Array.ForEach([.. Store(cluster, id).FileChecks], static check => check());
        }
    }

    private static LogStore Store(ClusterWorld cluster, int id) => cluster.Node(id).Part<StoragePart>().Store;

    private static RaftNode Raft(ClusterWorld cluster, int id) => cluster.Node(id).Part<QuorumPart>().Raft;

    private static MetadataFiles Files(ClusterWorld cluster, int id) => new(cluster.Machines[id - 1].Disk);

    private static async Task CreateAsync(ClusterWorld cluster, int from, int count)
    {
        for (int i = from; i < from + count; i++)
            await cluster.CreateTopicAsync(
                $"t{i}",
                [
                    [1, 2, 3],
                ]
            );
    }

    private static async Task AssertHealedAsync(ClusterWorld cluster, int topics, int nodes)
    {
        await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
        foreach (int id in Enumerable.Range(1, nodes))
        {
            await cluster.UntilAsync(() => cluster.Node(id).Failure is not null || Files(cluster, id).IsIntact);
            Assert.Null(cluster.Node(id).Failure);
            Assert.All(Enumerable.Range(0, topics), i => Assert.NotNull(cluster.Node(id).Context.Metadata.Image.Topics.Find($"t{i}")));
        }
    }
}
