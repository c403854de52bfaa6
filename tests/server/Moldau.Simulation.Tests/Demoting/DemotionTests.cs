using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Insight;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Demoting;

/// <summary>Tests clusters with slow nodes and disks. <c>MOLDAU_SEEDS</c> or <c>MOLDAU_MINUTES</c> sets the number of seeds.</summary>
public sealed class DemotionTests
{
    [Fact]
    public void A_cluster_with_slow_nodes_loses_nothing_and_demotes_within_its_limits()
    {
        ConcurrentBag<string> seen = [];

        (int count, SortedDictionary<ulong, Exception> failures) = NodeTests.Setting("MOLDAU_MINUTES", 0) is > 0 and var minutes
            ? Seeds.PlayFor(NodeTests.FirstSeed, TimeSpan.FromMinutes(minutes), Play)
            : (NodeTests.SeedCount / 4, Seeds.PlayAll(NodeTests.FirstSeed, NodeTests.SeedCount / 4, Play));

        string summary = $"{failures.Count} of {count} seeds from {NodeTests.FirstSeed} fail";
        IEnumerable<string> counts = seen.CountBy(static each => each)
            .Select(static each => $"{each.Key}: {each.Value}")
            .Order(StringComparer.Ordinal);
        TestContext.Current.TestOutputHelper?.WriteLine($"{summary}. {string.Join("; ", counts)}");
        IEnumerable<string> lines = failures
            .Take(20)
            .Select(static failure => $"{failure.Value.Message}{Environment.NewLine}  {Replay.Command(failure.Key, "demotion")}");
        Assert.True(failures.Count == 0, $"{summary}:{Environment.NewLine}{string.Join(Environment.NewLine, lines)}");
        Assert.True(count < 10 || seen.Contains("partitions changed"), "no seed has demoted a replica");

        void Play(ulong seed)
        {
            foreach (string each in ClusterScenario.PlayWithSlowNodes(seed).Seen)
                seen.Add(each);
        }
    }

    [Fact]
    public void The_same_seed_demotes_in_the_same_way() =>
        Assert.Equal(ClusterScenario.PlayWithSlowNodes(1).Hash, ClusterScenario.PlayWithSlowNodes(1).Hash);

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Writes_stop_waiting_for_a_slow_node_within_20_seconds_and_it_returns_after_a_probation(bool isDisk, bool isController) =>
        LoadedCluster.Run(1, async loaded =>
        {
            int slow = isController ? loaded.Controller : loaded.Other;
            using (SlowDown(loaded, slow, isDisk))
            {
                Assert.InRange(await loaded.LongestWaitAsync(3), 200, 5000);
                await loaded.PassAsync(13);

                Assert.InRange(await loaded.LongestWaitAsync(35), 0, 50);
                Assert.NotEqual(slow, loaded.Controller);
                Assert.DoesNotContain(loaded.Written, partition => partition.Isr.Contains(slow));
                Assert.Equal(isController, loaded.Watch.Seen.Contains("controllers resigned"));
                Assert.DoesNotContain(loaded.Watch.Seen, static each => each.StartsWith("ended", StringComparison.Ordinal));
            }

            await loaded.PassAsync(30);
            Assert.NotEmpty(loaded.Demotions);
            await loaded.UntilAsync(10, () => loaded.Written.All(static partition => partition.Isr.Length == 3));
        });

    [Fact]
    public void A_slow_directory_takes_only_its_own_replicas_out() => LoadedCluster.Run(2, async loaded =>
        {
            int slow = loaded.Controller;
            using Slowness slowness = Slowness.OfDisk(loaded.World, loaded.Host(slow), directory: SimulatedCluster.Removable);
            await loaded.PassAsync(16);

            Assert.InRange(await loaded.LongestWaitAsync(5), 0, 50);
            Protocol.Uuid? directory = Assert.Single(loaded.Demotions).Directory;
            Assert.All(loaded.Written, partition => Assert.Equal(partition.DirectoryOf(slow) != directory, partition.Isr.Contains(slow)));
            Assert.Contains(loaded.Written, partition => partition.Isr.Contains(slow));
            Assert.Equal(slow, loaded.Controller);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_demoted_node_stands_in_for_one_that_is_killed_until_that_is_back(bool isDisk) => LoadedCluster.Run(3, async loaded =>
        {
            int slow = loaded.Other;
            using Slowness slowness = SlowDown(loaded, slow, isDisk);
            await loaded.PassAsync(16);
            SimulatedNode killed = loaded.Cluster.Nodes[slow % 3];

            killed.IsSupervised = false;
            killed.Host.Kill();

            await loaded.UntilAsync(3, () => loaded.Written.All(partition => partition.Isr.Contains(slow)));
            Assert.InRange(await loaded.LongestWaitAsync(5), 0, 3000);
            killed.IsSupervised = true;
            _ = killed.SuperviseAsync();
            await loaded.UntilAsync(15, () => !loaded.Written.Any(partition => partition.Isr.Contains(slow)));
        });

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_controlled_shutdown_beside_a_demoted_node_leaves_no_partition_below_its_minimum(bool isDisk, bool isController) =>
        LoadedCluster.Run(4, async loaded =>
        {
            int slow = loaded.Other;
            using Slowness slowness = SlowDown(loaded, slow, isDisk);
            await loaded.PassAsync(16);
            Assert.NotEmpty(loaded.Demotions);

            Task stopped = loaded.Cluster.Nodes[(isController ? loaded.Controller : slow % 3 + 1) - 1].StopForGoodAsync();

            await loaded.UntilAsync(10, () =>
            {
                Assert.All(loaded.Written, static partition => Assert.InRange(partition.Isr.Length, 2, 3));
                return stopped.IsCompleted;
            });
            Assert.All(loaded.Written, partition => Assert.Contains(slow, partition.Isr));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_other_brokers_are_needed_while_a_demoted_replica_does_not_keep_up(bool isCutOff) => LoadedCluster.Run(4, async loaded =>
        {
            int slow = loaded.Other,
                third = slow % 3 + 1;
            using Slowness slowness = SlowDown(loaded, slow, isDisk: true);
            await loaded.PassAsync(16);
            await using KafkaClient client = ManagedClient.On(loaded.World.Driver, loaded.Cluster.Servers);
            Assert.NotEmpty(loaded.Demotions);
            Assert.Empty(await NeededAsync());

            if (isCutOff)
                loaded.World.Network.Block(loaded.Host(slow), loaded.Host(third));
            else
                loaded.Host(slow).DiskDelay = TimeSpan.FromSeconds(4);
            await loaded.PassAsync(3);

            List<NeededBroker> needed = await NeededAsync();
            Assert.NotEmpty(loaded.Demotions);
            Assert.Equal(new[] { loaded.Controller, third }.Order(), needed.Select(static each => each.Broker).Distinct().Order());
            Assert.All(needed, each => Assert.Equal(slow, each.Lagging));

            async Task<List<NeededBroker>> NeededAsync()
            {
                List<NeededBroker> all = [];
                for (int id = 1; id <= 3; id++)
                {
                    KafkaConnection connection = await client.Cluster.BrokerAsync(id, LinkPurpose.Reports, default);
                    if (id != slow)
                        all.AddRange(InsightTag.ReportOf(await connection.SendAsync(InsightTag.Ask(InsightParts.Survey)))!.Survey!.Needed);
                }

                return all;
            }
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Nothing_is_demoted_when_all_nodes_are_slow(bool isDisk) => LoadedCluster.Run(5, async loaded =>
        {
            List<Slowness> all = [];
            for (int id = 1; id <= 3; id++, await loaded.PassAsync(0.7))
                all.Add(SlowDown(loaded, id, isDisk));
            await loaded.PassAsync(30);
            all.ForEach(static slowness => slowness.Dispose());
            await loaded.PassAsync(15);

            Assert.Empty(loaded.Watch.Seen);
        });

    [Fact]
    public void A_node_in_a_distant_zone_is_not_demoted() => LoadedCluster.Run(6, async loaded =>
        {
            foreach (int near in (int[])[1, 2])
            {
                loaded.World.Network.Slow(loaded.Host(near), loaded.Host(3), TimeSpan.FromMilliseconds(100));
                loaded.World.Network.Slow(loaded.Host(3), loaded.Host(near), TimeSpan.FromMilliseconds(100));
            }

            Assert.InRange(await loaded.LongestWaitAsync(40), 200, 5000);
            Assert.Empty(loaded.Watch.Seen);
        });

    [Fact]
    public void The_setting_of_one_node_turns_demotion_off() =>
        LoadedCluster.Run(
            7,
            async loaded =>
            {
                using Slowness slowness = SlowDown(loaded, 2, isDisk: true);
                await loaded.PassAsync(30);

                Assert.InRange(await loaded.LongestWaitAsync(2), 200, 5000);
                Assert.Empty(loaded.Watch.Seen);
            },
            isEnabled: false
        );

    private static Slowness SlowDown(LoadedCluster loaded, int id, bool isDisk) =>
        isDisk ? Slowness.OfDisk(loaded.World, loaded.Host(id)) : Slowness.OfProcess(loaded.World, loaded.Host(id));
}
