using Moldau.Broker.Node;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Membership;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;
using Moldau.Simulation.Disk;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Node;

/// <summary>Tests how new nodes agree on a cluster id, and that a node never mixes the metadata of two clusters.</summary>
public sealed class ClusterIdTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void New_nodes_agree_on_a_random_cluster_id_in_any_order(ulong seed) => Run(seed, async cluster =>
        {
            int first = cluster.World.Random.Below(3);
            foreach (int id in (int[])[1 + first, 1 + (first + 1) % 3, 1 + (first + 2) % 3])
            {
                Begin(cluster, id);
                await WaitAsync(cluster, cluster.World.Random.Below(3000));
            }

            await AssertLeaderAsync(cluster, 1, 2, 3);
            string agreed = IdOf(cluster, 1);
            Assert.NotEqual("M8Oi1KA_TMueScPWEWju2Q", agreed);
            await WaitAsync(cluster, 1000);
            Assert.All((int[])[1, 2, 3], id =>
                Assert.Equal(new(agreed, (BrokerId)id, DirectoryOf(cluster, id)), PropertiesOf(cluster, id))
            );
        });

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(3, 3)]
    public void Two_of_three_new_nodes_begin_a_cluster_that_the_third_joins(ulong seed, int late) => Run(seed, async cluster =>
        {
            int[] first = [.. Enumerable.Range(1, 3).Where(id => id != late)];
            foreach (int id in first)
                Begin(cluster, id);
            await AssertLeaderAsync(cluster, first);
            Begin(cluster, late);
            await AssertLeaderAsync(cluster, 1, 2, 3);
            Assert.Single(Enumerable.Range(1, 3).Select(id => IdOf(cluster, id)).Distinct());
        });

    /// <summary>Every node can die at any moment of the first start, and comes back.</summary>
    [Fact]
    public void New_nodes_that_crash_meanwhile_agree_on_one_cluster_id()
    {
        for (ulong seed = 1; seed <= 25; seed++)
            Run(seed, async cluster =>
            {
                for (int id = 1; id <= 3; id++)
                    Begin(cluster, id);
                for (int i = 0; i < 6; i++)
                {
                    await WaitAsync(cluster, cluster.World.Random.Below(2500));
                    int crashed = 1 + cluster.World.Random.Below(3);
                    cluster.Kill(crashed);
                    await WaitAsync(cluster, cluster.World.Random.Below(1500));
                    Begin(cluster, crashed);
                }

                await AssertLeaderAsync(cluster, 1, 2, 3);
                Assert.Single(Enumerable.Range(1, 3).Select(id => IdOf(cluster, id)).Distinct());
            });
    }

    /// <summary>On busy machines, leaders are elected and lost again before anybody follows them.</summary>
    [Fact]
    public void New_nodes_on_slow_machines_agree_on_one_cluster_id()
    {
        for (ulong seed = 1; seed <= 25; seed++)
            Run(seed, async cluster =>
            {
                for (int id = 1; id <= 3; id++)
                    Begin(cluster, id);
                for (int i = 0; i < 12; i++)
                {
                    SimulatedHost slow = cluster.World.Random.Pick(cluster.Machines);
                    await WaitAsync(cluster, cluster.World.Random.Below(800));
                    slow.Pause();
                    await WaitAsync(cluster, cluster.World.Random.Below(4500));
                    slow.Resume();
                }

                await AssertLeaderAsync(cluster, 1, 2, 3);
                Assert.Single(Enumerable.Range(1, 3).Select(id => IdOf(cluster, id)).Distinct());
            });
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(3, 3)]
    public void A_majority_without_data_does_not_replace_the_metadata_of_the_survivor(ulong seed, int survivor) =>
        Run(seed, async cluster =>
        {
            await cluster.StartAllAsync(1, 2, 3);
            await CreateTopicAsync(cluster, survivor);
            // Until all nodes know that their cluster id is final.
            await WaitAsync(cluster, 1000);
            string id = IdOf(cluster, survivor);
            int[] others = [.. Enumerable.Range(1, 3).Where(node => node != survivor)];
            for (int node = 1; node <= 3; node++)
                cluster.Kill(node);
            foreach (int node in others)
                cluster.Machines[node - 1].Disk.DeleteDirectory("/data");
            for (int node = 1; node <= 3; node++)
                Begin(cluster, node);
            await WaitAsync(cluster, 20_000);
            Assert.All((int[])[1, 2, 3], node => Assert.Equal(id, IdOf(cluster, node)));
            Assert.All((int[])[1, 2, 3], node => Assert.Equal(-1, StatusOf(cluster, node).HighWatermark));
            // Not even while the survivor is away: the others know that the cluster has metadata.
            long end = cluster.Node(survivor).Part<QuorumPart>().Raft.LogEndOffset;
            cluster.Kill(survivor);
            await WaitAsync(cluster, 20_000);
            Assert.All(others, node => Assert.Equal(0, cluster.Node(node).Part<QuorumPart>().Raft.LogEndOffset));
            Begin(cluster, survivor);
            await WaitAsync(cluster, 5000);
            Assert.Equal(end, cluster.Node(survivor).Part<QuorumPart>().Raft.LogEndOffset);
        });

    [Fact]
    public void A_node_of_another_cluster_is_not_accepted() => Run(1, async cluster =>
        {
            await cluster.StartAllAsync(1, 2, 3);
            await CreateTopicAsync(cluster, 3);
            string old = IdOf(cluster, 3);
            long end = cluster.Node(3).Part<QuorumPart>().Raft.LogEndOffset;
            for (int node = 1; node <= 3; node++)
                cluster.Kill(node);
            cluster.Machines[0].Disk.DeleteDirectory("/data");
            cluster.Machines[1].Disk.DeleteDirectory("/data");
            await cluster.StartAllAsync(1, 2);
            Begin(cluster, 3);
            await WaitAsync(cluster, 20_000);
            Assert.NotEqual(old, IdOf(cluster, 1));
            Assert.Equal((old, -1L), (IdOf(cluster, 3), StatusOf(cluster, 3).HighWatermark));
            Assert.InRange(cluster.Node(3).Part<QuorumPart>().Raft.LogEndOffset, end, long.MaxValue);
            Assert.DoesNotContain(3, cluster.Node(1).Context.Metadata.Image.Cluster.Brokers.Keys);
        });

    /// <summary>The third node had agreed on the cluster id, and ended before it got any metadata.</summary>
    [Fact]
    public void Nodes_without_data_do_not_begin_a_cluster_with_the_id_of_the_survivor() => Run(1, async cluster =>
        {
            Begin(cluster, 3);
            await WaitAsync(cluster, 500);
            Begin(cluster, 1);
            Begin(cluster, 2);
            await WaitAsync(cluster, 300);
            cluster.Kill(3);
            await AssertLeaderAsync(cluster, 1, 2);
            Assert.Equal((IdOf(cluster, 1), ClusterMembership.Proposed), (IdOf(cluster, 3), PropertiesOf(cluster, 3).Membership));
            await CreateTopicAsync(cluster, 1, replicas: 2);
            long end = cluster.Node(1).Part<QuorumPart>().Raft.LogEndOffset;
            cluster.Kill(1);
            cluster.Kill(2);
            cluster.Machines[1].Disk.DeleteDirectory("/data");
            Begin(cluster, 3);
            await WaitAsync(cluster, 1000);
            Begin(cluster, 2);
            await AssertLeaderAsync(cluster, 2, 3);
            Begin(cluster, 1);
            await WaitAsync(cluster, 10_000);
            Assert.NotEqual(IdOf(cluster, 1), IdOf(cluster, 2));
            Assert.InRange(cluster.Node(1).Part<QuorumPart>().Raft.LogEndOffset, end, long.MaxValue);
        });

    /// <summary>A node that has chosen another proposal still follows a leader until it has stopped.</summary>
    [Fact]
    public void A_node_that_has_received_records_while_it_stopped_keeps_its_cluster_id() => Run(1, async cluster =>
        {
            Begin(cluster, 1);
            Begin(cluster, 2);
            await AssertLeaderAsync(cluster, 1, 2);
            NodeOptions options = cluster.Node(2).Context.Options;
            cluster.Kill(2);
            SimulatedDisk disk = cluster.Machines[1].Disk;
            (PropertiesOf(cluster, 2) with { Membership = ClusterMembership.Proposed }).Write(disk, "/data");
            string id = IdOf(cluster, 2);
            NodeIdentity.Join(options, disk, new FoundCluster("other", ClusterMembership.Proposed));
            Assert.Equal(id, IdOf(cluster, 2));
            Begin(cluster, 2);
            await AssertLeaderAsync(cluster, 1, 2);
        });

    /// <summary>Earlier releases derive the id from the list of voters, and a node of Apache Kafka was formatted with one.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void New_nodes_take_the_id_of_a_formatted_one_that_starts_with_them(ulong seed) => Run(seed, async cluster =>
        {
            int formatted = (int)seed;
            await cluster.FormatAsync(formatted, release: null);
            string given = PropertiesOf(cluster, formatted).ClusterId;
            await cluster.StartAllAsync(1, 2, 3);
            Assert.All((int[])[1, 2, 3], id => Assert.Equal(given, IdOf(cluster, id)));
        });

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(3, 3)]
    public void A_voter_that_starts_for_the_first_time_elects_a_leader_with_the_survivor(ulong seed, int last) => Run(seed, async cluster =>
        {
            int[] first = [.. Enumerable.Range(1, 3).Where(id => id != last)];
            await cluster.StartAllAsync(first);
            await CreateTopicAsync(cluster, first[0], replicas: 2);
            await WaitAsync(cluster, 2000);
            int lost = cluster.World.Random.Below(3) == 0 ? first.First(id => id != cluster.Controller) : cluster.Controller;
            cluster.Kill(lost);
            await WaitAsync(cluster, cluster.World.Random.Below(8000));
            Begin(cluster, last);
            await AssertLeaderAsync(cluster, [last, first.First(id => id != lost)]);
            Assert.NotNull(cluster.Node(last).Context.Metadata.Image.Topics.Find("t"));
        });

    /// <summary>The topic is on the node that is down and was on the disk that is lost.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_voter_that_lost_its_disk_does_not_elect_a_leader_without_committed_metadata(ulong seed) => Run(seed, async cluster =>
        {
            await cluster.StartAllAsync(1, 2, 3);
            await WaitAsync(cluster, 1000);
            cluster.Kill(2);
            await WaitAsync(cluster, 5000);
            await CreateTopicAsync(cluster, 1, replicas: 2);
            cluster.Kill(1);
            cluster.Kill(3);
            cluster.Machines[2].Disk.DeleteDirectory("/data");
            Begin(cluster, 2);
            Begin(cluster, 3);
            await WaitAsync(cluster, 20_000);
            Assert.Equal((-1L, -1L), (StatusOf(cluster, 2).HighWatermark, StatusOf(cluster, 3).HighWatermark));
            Begin(cluster, 1);
            await AssertLeaderAsync(cluster, 1, 2, 3);
            await WaitAsync(cluster, 2000);
            Assert.All((int[])[1, 2, 3], id => Assert.NotNull(cluster.Node(id).Context.Metadata.Image.Topics.Find("t")));
        });

    /// <summary>Its log has the first records only. The others have gone on without it, and one of them gets a new disk.</summary>
    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 3)]
    [InlineData(3, 1)]
    public void A_voter_that_was_away_since_the_founding_does_not_lead_with_a_new_disk(ulong seed, int away) => Run(seed, async cluster =>
        {
            int[] others = [.. Enumerable.Range(1, 3).Where(id => id != away)];
            await cluster.StartAllAsync(1, 2, 3);
            cluster.Kill(away);
            // As if it had ended before it knew that a record is committed.
            (PropertiesOf(cluster, away) with { Membership = ClusterMembership.Proposed }).Write(cluster.Machines[away - 1].Disk, "/data");
            await CreateTopicAsync(cluster, others[0], replicas: 2);
            await WaitAsync(cluster, 3000);
            cluster.Kill(others[0]);
            cluster.Kill(others[1]);
            foreach (SimulatedHost machine in cluster.Machines)
                machine.MoveClock(TimeSpan.FromHours(1));
            cluster.Machines[others[1] - 1].Disk.DeleteDirectory("/data");
            Begin(cluster, away);
            Begin(cluster, others[1]);
            await WaitAsync(cluster, 20_000);
            Assert.Equal((-1L, -1L), (StatusOf(cluster, away).HighWatermark, StatusOf(cluster, others[1]).HighWatermark));
            Begin(cluster, others[0]);
            await AssertLeaderAsync(cluster, 1, 2, 3);
            await WaitAsync(cluster, 2000);
            Assert.All((int[])[1, 2, 3], id => Assert.NotNull(cluster.Node(id).Context.Metadata.Image.Topics.Find("t")));
        });

    [Theory]
    [InlineData(1, 3, 4, 5)]
    [InlineData(2, 1, 2)]
    [InlineData(3, 1, 2, 3, 4)]
    public void Five_nodes_keep_their_metadata_when_some_lose_their_data(ulong seed, params int[] emptied) =>
        ClusterWorld.Run(seed, 5, 0, async cluster =>
        {
            int[] all = [1, 2, 3, 4, 5];
            int survivor = all.Except(emptied).First();
            for (int id = 1; id <= 5; id++)
            {
                Begin(cluster, id);
                await WaitAsync(cluster, cluster.World.Random.Below(1000));
            }

            await AssertLeaderAsync(cluster, all);
            string agreed = IdOf(cluster, 1);
            await CreateTopicAsync(cluster, survivor);
            await WaitAsync(cluster, 1000);
            foreach (int id in all)
                cluster.Kill(id);
            foreach (int id in emptied)
                cluster.Machines[id - 1].Disk.DeleteDirectory("/data");
            long end = 0;
            foreach (int id in all)
                Begin(cluster, id);
            await WaitAsync(cluster, 30_000);
            end = cluster.Node(survivor).Part<QuorumPart>().Raft.LogEndOffset;
            Assert.All(all, id => Assert.Equal(agreed, IdOf(cluster, id)));
            Assert.True(end > 0);
            // A majority still has the metadata.
            if (emptied.Length < 3)
            {
                await AssertLeaderAsync(cluster, all);
                Assert.All(all, id => Assert.NotNull(cluster.Node(id).Context.Metadata.Image.Topics.Find("t")));
            }
            else
            {
                Assert.All(all, id => Assert.Equal(-1, StatusOf(cluster, id).HighWatermark));
            }
        });

    [Theory]
    [InlineData(1, 5, 1, 2)]
    [InlineData(2, 1, 2, 3)]
    [InlineData(3, 3, 4, 5)]
    public void The_last_of_five_voters_starts_for_the_first_time_when_two_others_are_down(ulong seed, int last, params int[] down) =>
        ClusterWorld.Run(seed, 5, 0, async cluster =>
        {
            int[] first = [.. Enumerable.Range(1, 5).Where(id => id != last)],
                left = [.. first.Except(down)];
            await cluster.StartAllAsync(first);
            await CreateTopicAsync(cluster, left[0]);
            await WaitAsync(cluster, 2000);
            foreach (int id in down)
                cluster.Kill(id);
            await WaitAsync(cluster, cluster.World.Random.Below(8000));
            Begin(cluster, last);
            await AssertLeaderAsync(cluster, [last, .. left]);
            Assert.NotNull(cluster.Node(last).Context.Metadata.Image.Topics.Find("t"));
        });

    /// <summary>One disk at a time is lost, and another voter may be down before the new disk has the metadata.</summary>
    [Fact]
    public void Committed_metadata_survives_lost_disks_in_any_order()
    {
        for (ulong seed = 1; seed <= 15; seed++)
            Run(seed, async cluster =>
            {
                await cluster.StartAllAsync(1, 2, 3);
                for (int round = 0; round < 4; round++)
                {
                    int lost = 1 + cluster.World.Random.Below(3),
                        down = 1 + (lost + cluster.World.Random.Below(2)) % 3;
                    await CreateTopicAsync(cluster, lost, replicas: 3, $"t{round}");
                    cluster.Kill(lost);
                    if (cluster.World.Random.Chance(800))
                        cluster.Machines[lost - 1].Disk.DeleteDirectory("/data");
                    await WaitAsync(cluster, cluster.World.Random.Below(4000));
                    cluster.Kill(down);
                    Begin(cluster, lost);
                    await WaitAsync(cluster, cluster.World.Random.Below(10_000));
                    Begin(cluster, down);
                    await AssertLeaderAsync(cluster, 1, 2, 3);
                    await WaitAsync(cluster, 3000);
                    for (int topic = 0; topic <= round; topic++)
                        Assert.All((int[])[1, 2, 3], id =>
                            Assert.NotNull(cluster.Node(id).Context.Metadata.Image.Topics.Find($"t{topic}"))
                        );
                }
            });
    }

    [Fact]
    public void A_new_broker_waits_for_the_voters_and_joins_their_cluster() => ClusterWorld.Run(1, 1, 3, async cluster =>
        {
            Begin(cluster, 1);
            await WaitAsync(cluster, 5000);
            for (int id = 2; id <= 4; id++)
                Begin(cluster, id);
            await AssertLeaderAsync(cluster, 1, 2, 3, 4);
            Assert.Single(Enumerable.Range(1, 4).Select(id => IdOf(cluster, id)).Distinct());
        });

    private static void Run(ulong seed, Func<ClusterWorld, Task> scenario) => ClusterWorld.Run(seed, 3, 0, scenario);

    // Completes only with a leader.
    private static void Begin(ClusterWorld cluster, int id) => _ = cluster.StartAsync(id);

    private static Task WaitAsync(ClusterWorld cluster, int ms) => cluster.World.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(ms));

    private static string IdOf(ClusterWorld cluster, int id) => PropertiesOf(cluster, id).ClusterId;

    private static Uuid DirectoryOf(ClusterWorld cluster, int id) => cluster.Node(id).Part<StoragePart>().Identity.MetadataDirectoryId;

    private static MetaProperties PropertiesOf(ClusterWorld cluster, int id) =>
        MetaProperties.Read(cluster.Machines[id - 1].Disk, "/data")!;

    private static QuorumStatus StatusOf(ClusterWorld cluster, int id) => cluster.Node(id).Part<QuorumPart>().Raft.Status;

    private static async Task AssertLeaderAsync(ClusterWorld cluster, params int[] ids)
    {
        int seconds = 0;
        do await WaitAsync(cluster, 1000);
        while (++seconds < 60 && !ids.All(HasMetadata));
        Assert.All(ids, id => Assert.True(HasMetadata(id), $"node {id} has no leader: {StatusOf(cluster, id)}"));

        bool HasMetadata(int id) => cluster.Node(id).Context.Metadata.Image.Cluster.Brokers.Count > 0;
    }

    private static async Task CreateTopicAsync(ClusterWorld cluster, int node, short replicas = 3, string name = "t")
    {
        var request = new CreateTopicsRequest
        {
            TimeoutMs = 30_000,
            Topics =
            [
                new()
                {
                    Name = name,
                    NumPartitions = 1,
                    ReplicationFactor = replicas,
                },
            ],
        };
        Assert.Equal(ErrorCode.None, (ErrorCode)(await (await cluster.ConnectAsync(node)).AskAsync(request, 7)).Topics[0].ErrorCode);
    }
}
