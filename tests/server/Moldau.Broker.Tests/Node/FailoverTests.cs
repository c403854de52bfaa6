using Moldau.Simulation;

namespace Moldau.Broker.Tests.Node;

/// <summary>Tests how soon whole nodes replace one that has failed, in the time of the simulated world.</summary>
public sealed class FailoverTests
{
    private const int FencedEvent = 1090;

    private readonly LoggedLines log = new();

    public static TheoryData<ulong, bool> Cases =>
        [.. from seed in Enumerable.Range(1, 6) from isController in (bool[])[false, true] select ((ulong)seed, isController)];

    [Theory]
    [MemberData(nameof(Cases))]
    public void A_killed_node_is_replaced_within_a_second(ulong seed, bool isController) => Run(seed, async cluster =>
        {
            int victim = VictimOf(cluster, isController);
            cluster.Kill(victim);
            Assert.InRange(await SecondsUntilReplacedAsync(cluster, victim), 0, 1);
            Assert.Equal([$"Broker {victim} was fenced: its connection was lost, and its host refuses new ones"], log.Of(FencedEvent));
        });

    [Theory]
    [MemberData(nameof(Cases))]
    public void A_paused_node_is_replaced_within_four_seconds_and_fences_nobody_when_it_returns(ulong seed, bool isController) =>
        Run(seed, async cluster =>
        {
            int victim = VictimOf(cluster, isController);
            cluster.Machines[victim - 1].Pause();
            Assert.InRange(await SecondsUntilReplacedAsync(cluster, victim), 2, 4);
            await PassAsync(cluster, 10);
            cluster.Machines[victim - 1].Resume();
            await cluster.UntilAsync(() => IsrsOf(cluster, 1 + victim % 3).All(static isr => isr.Length == 3));
            Assert.StartsWith($"Broker {victim} was fenced: it has stopped", Assert.Single(log.Of(FencedEvent)), StringComparison.Ordinal);
        });

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void Timeouts_that_are_set_are_not_cut_short(ulong seed, bool isController) =>
        Run(
            seed,
            async cluster =>
            {
                int victim = VictimOf(cluster, isController);
                cluster.Kill(victim);
                Assert.InRange(await SecondsUntilReplacedAsync(cluster, victim), isController ? 4.5 : 3, 9);
            },
            ("broker.session.timeout.ms", "9000"),
            ("controller.quorum.fetch.timeout.ms", "2000")
        );

    [Fact]
    public void Lost_connections_and_pauses_of_a_second_fence_nobody() => Run(1, async cluster =>
        {
            for (int i = 0; i < 30; i++)
            {
                SimulatedHost machine = cluster.Machines[i % 3];
                while (cluster.World.Network.CutOne(machine)) { }

                machine.Pause();
                await PassAsync(cluster, 1);
                machine.Resume();
                await PassAsync(cluster, 1);
            }

            Assert.Empty(log.Of(FencedEvent));
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_pause_of_all_nodes_fences_nobody(ulong seed) => Run(seed, async cluster =>
        {
            foreach (SimulatedHost machine in cluster.Machines)
                machine.Pause();
            await PassAsync(cluster, 6);
            foreach (SimulatedHost machine in cluster.Machines)
                machine.Resume();
            await PassAsync(cluster, 10);
            Assert.Empty(log.Of(FencedEvent));
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Brokers_find_the_successor_of_a_paused_controller_without_being_fenced(ulong seed) =>
        ClusterWorld.Run(seed, 3, 3, async cluster =>
        {
            await StartAsync(cluster);
            cluster.Machines[cluster.Controller - 1].Pause();
            await PassAsync(cluster, 15);
            Assert.Empty(log.Of(FencedEvent));
            cluster.Kill(2);
            Assert.InRange(await SecondsUntilReplacedAsync(cluster, 2), 0, 1);
        });

    private void Run(ulong seed, Func<ClusterWorld, Task> scenario, params (string Key, string Value)[] settings) =>
        ClusterWorld.Run(
            seed,
            3,
            0,
            async cluster =>
            {
                await StartAsync(cluster);
                await scenario(cluster);
            },
            settings
        );

    private async Task StartAsync(ClusterWorld cluster)
    {
        cluster.Calm();
        cluster.Logs = _ => log;
        await cluster.StartAllAsync(Enumerable.Range(1, cluster.Machines.Count));
        await cluster.CreateTopicAsync(
            "t",
            [
                [1, 2, 3],
                [2, 3, 1],
                [3, 1, 2],
            ]
        );
        // At any moment between two heartbeats.
        await PassAsync(cluster, 3 + cluster.World.Random.Below(500) / 1000.0);
    }

    private static int VictimOf(ClusterWorld cluster, bool isController) => isController ? cluster.Controller : 1 + cluster.Controller % 3;

    private static Task PassAsync(ClusterWorld cluster, double seconds) =>
        cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(seconds));

    private static IEnumerable<int[]> IsrsOf(ClusterWorld cluster, int node) =>
        cluster.Node(node).Context.Metadata.Image.Topics.Find("t")!.Partitions.Values.Select(static each => each.Isr.ToArray());

    private static async Task<double> SecondsUntilReplacedAsync(ClusterWorld cluster, int victim)
    {
        TimeProvider time = cluster.World.Driver.Scheduler.Time;
        long began = time.GetTimestamp();
        await cluster.UntilAsync(() =>
            Enumerable.Range(1, 3).All(id => id == victim || IsrsOf(cluster, id).All(isr => !isr.Contains(victim)))
        );
        return time.GetElapsedTime(began).TotalSeconds;
    }
}
