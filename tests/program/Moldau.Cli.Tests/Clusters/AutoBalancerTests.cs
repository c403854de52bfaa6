using System.Text.Json;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Insight;
using Moldau.Operations.AutoBalancing;
using Moldau.Operations.Clusters;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Web.Visitors;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Cli.Tests.Clusters;

/// <summary>Tests automatic balancing step by step, in a cluster whose third broker is idle.</summary>
public sealed class AutoBalancerTests(MoldauCli cli)
{
    private static readonly AutoBalanceOptions AtOnce = new(TimeSpan.Zero, 50_000_000),
        Crawling = new(TimeSpan.Zero, 1000);

    [Fact]
    public async Task An_idle_broker_gets_its_share_after_the_delay_and_the_limits_are_removed()
    {
        await using Scene scene = await Scene.StartAsync();
        await scene.Balancer.StepAsync(AtOnce with { Delay = TimeSpan.FromHours(1) });
        Assert.False(scene.Balancer.IsMoving);

        await scene.StepUntilAsync(AtOnce, EventCatalog.BalanceEnded);

        Assert.Contains("Broker 3 is idle", scene.Last(EventCatalog.BalanceStarted), StringComparison.Ordinal);
        Assert.EndsWith("no move is left", scene.Last(EventCatalog.BalanceEnded), StringComparison.Ordinal);
        await UntilAsync(async () => await scene.ReplicasOnThirdAsync() == 2 && await scene.IsCleanAsync());
    }

    [Theory]
    [InlineData(true, "the cluster is not healthy: broker 3")]
    [InlineData(false, "it was turned off")]
    public async Task Moves_are_throttled_and_taken_back_when_a_broker_fails_or_the_setting_is_turned_off(bool fails, string reason)
    {
        await using Scene scene = await Scene.StartAsync();
        await scene.BeginCrawlingAsync();
        if (fails)
            await scene.Ward.Nodes.StopAsync(3);

        await scene.StepUntilAsync(fails ? Crawling : null, EventCatalog.BalanceEnded);

        Assert.Contains(reason, scene.Last(EventCatalog.BalanceEnded), StringComparison.Ordinal);
        Assert.Empty(await scene.Access.Admin.Replicas.ListReassignmentsAsync());
        await UntilAsync(async () => await scene.ReplicasOnThirdAsync() == 0 && await scene.RatesAsync() is []);
    }

    [Fact]
    public async Task Nothing_moves_while_the_cluster_is_not_healthy()
    {
        await using Scene scene = await Scene.StartAsync();
        await scene.Ward.Nodes.StopAsync(2);
        await scene.StepUntilAsync(AtOnce, EventCatalog.BalancePostponed);
        await scene.Balancer.StepAsync(AtOnce);
        Assert.Equal("Automatic balancing waits: the cluster is not healthy", scene.Last(EventCatalog.BalancePostponed));
        Assert.Equal((false, 0), (scene.Balancer.IsMoving, await scene.ReplicasOnThirdAsync()));
    }

    [Theory]
    [InlineData(ConfigResourceType.Broker, "2", "leader.replication.throttled.rate", "50000000")]
    [InlineData(ConfigResourceType.Topic, "orders", "leader.replication.throttled.replicas", "*")]
    public async Task Limits_of_others_stay_even_with_the_rate_of_the_setting(
        ConfigResourceType type,
        string name,
        string key,
        string value
    )
    {
        await using Scene scene = await Scene.StartAsync();
        await scene.Access.Admin.Configs.AlterAsync(new ConfigResource(type, name), [new ConfigChange(key, ConfigOperation.Set, value)]);
        await scene.Ward.SettleAsync();

        await scene.StepUntilAsync(AtOnce, EventCatalog.BalancePostponed);

        Assert.Contains("somebody has limited replication", scene.Last(EventCatalog.BalancePostponed), StringComparison.Ordinal);
        Assert.True(await new ReplicationThrottle(scene.Access).IsSetAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Moves_and_limits_of_a_balancer_that_has_crashed_are_taken_back_also_with_the_setting_off(bool isBack)
    {
        await using Scene scene = await Scene.StartAsync(balancing: 2);
        await scene.BeginCrawlingAsync();
        var other = new AutoBalancer(scene.Access, 1, static _ => { });
        await other.StepAsync(Crawling);
        Assert.NotEmpty(await scene.Access.Admin.Replicas.ListReassignmentsAsync());
        if (!isBack)
            await scene.Ward.Nodes.StopAsync(2);

        AutoBalancer successor = isBack ? new AutoBalancer(scene.Access, 2, static _ => { }) : other;
        await UntilAsync(async () =>
        {
            await successor.StepAsync(null);
            return await scene.RatesAsync() is [] && (await scene.Access.Admin.Replicas.ListReassignmentsAsync()).Count == 0;
        });

        // A broker that was down has kept its rate.
        if (!isBack)
            await scene.Ward.Nodes.StartAsync(2, Cancellation);
        await UntilAsync(async () =>
        {
            await new AutoBalancer(scene.Access, 2, static _ => { }).StepAsync(null);
            return await scene.IsCleanAsync();
        });
    }

    [Fact]
    public async Task A_move_that_an_operator_has_redirected_is_neither_cancelled_nor_loses_its_limit()
    {
        await using Scene scene = await Scene.StartAsync();
        TopicPartition moved = (await scene.BeginCrawlingAsync())[0].Partition;
        await scene.Access.Admin.Replicas.ReassignAsync(new Dictionary<TopicPartition, IReadOnlyList<int>?> { [moved] = [3, 2, 1] });

        await scene.StepUntilAsync(Crawling, EventCatalog.BalanceEnded);
        Assert.Contains("somebody else moves partitions", scene.Last(EventCatalog.BalanceEnded), StringComparison.Ordinal);
        await scene.Balancer.StepAsync(null);

        Assert.Equal(moved, Assert.Single(await scene.Access.Admin.Replicas.ListReassignmentsAsync()).Partition);
        Assert.Equal(["1000"], await scene.RatesAsync());
    }

    [Fact]
    public async Task Moves_that_an_operator_has_cancelled_do_not_begin_again()
    {
        await using Scene scene = await Scene.StartAsync();
        await scene.BeginCrawlingAsync();
        (await cli.RunAsync("cluster", "rebalance", "--cancel", "--bootstrap", scene.Ward.Bootstrap)).Succeeded();

        await scene.StepUntilAsync(Crawling, EventCatalog.BalanceEnded);
        await scene.StepUntilAsync(Crawling, EventCatalog.BalancePostponed);

        Assert.Contains("somebody has cancelled", scene.Last(EventCatalog.BalanceEnded), StringComparison.Ordinal);
        Assert.Contains("for an hour", scene.Last(EventCatalog.BalancePostponed), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_rate_applies_to_the_moves_in_progress()
    {
        await using Scene scene = await Scene.StartAsync();
        await scene.BeginCrawlingAsync();
        await scene.StepUntilAsync(AtOnce, EventCatalog.BalanceEnded);
        Assert.EndsWith("no move is left", scene.Last(EventCatalog.BalanceEnded), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_the_lowest_broker_with_the_setting_balances()
    {
        await using Scene scene = await Scene.StartAsync(static (_, id) => id > 1 ? [$"{AutoBalanceOptions.EnableKey}=true"] : []);
        var third = new AutoBalancer(scene.Access, 3, static _ => { });
        await third.StepAsync(AtOnce);
        Assert.False(third.IsMoving);
        var second = new AutoBalancer(scene.Access, 2, static _ => { });
        await UntilAsync(async () =>
        {
            await second.StepAsync(AtOnce);
            return second.IsMoving;
        });
    }

    [Fact]
    [Trait("category", "long")]
    public Task The_program_balances_once_the_setting_is_on_and_does_not_fill_a_drained_broker_again()
    {
        int port = FreePorts.NextForDev(2);
        var cluster = new TwoBrokers(cli, $"127.0.0.1:{port},127.0.0.1:{port + 1}");
        string[] command =
        [
            "dev",
            "--nodes",
            "2",
            "--data",
            cli.PathOf(MoldauCli.NewName("dev")),
            "--listen",
            $"127.0.0.1:{port}",
            "--set",
            "moldau.auto.balance.delay.ms=1000",
        ];
        return DevCluster.RunAsync(command, async _ =>
        {
            await using ServerAccess access = AccessTo($"127.0.0.1:{port}");
            (
                await access.Admin.Topics.CreateAsync([
                    new NewTopic("orders")
                    {
                        Assignment =
                        [
                            [1],
                            [1],
                        ],
                    },
                ])
            )[0].ThrowIfFailed();
            Assert.Equal("", (await cluster.RunAsync("cluster", "drain", "1", "--dry-run")).Errors);
            Assert.Empty(await EventsAsync());

            await cluster.RunAsync("config", "set", "cluster", "moldau.auto.balance.enable=true");

            await UntilAsync(async () => (await EventsAsync()).Contains("balance-ended"));
            Assert.Equal(
                [1, 2],
                (await access.Admin.Topics.DescribeAsync(["orders"]))[0].Partitions.SelectMany(static each => each.Replicas).Order()
            );

            await cluster.RunAsync("cluster", "drain", "1", "--yes");
            await UntilAsync(async () => (await access.Admin.Cluster.DescribeLogDirsAsync(1)).All(static each => each.IsCordoned));
        });

        async Task<string?[]> EventsAsync() =>
            [
                .. (await cluster.JsonAsync("event", "list", "--kind", "balance-*"))
                    .EnumerateArray()
                    .Select(static (JsonElement each) => each.GetProperty("kind").GetString()),
            ];
    }

    private sealed class Scene : IAsyncDisposable
    {
        private readonly List<Occurrence> events = [];

        private Scene(Ward ward, int balancing)
        {
            Ward = ward;
            Access = AccessTo(ward.Bootstrap);
            Balancer = new AutoBalancer(Access, balancing, events.Add);
        }

        public Ward Ward { get; }

        public ServerAccess Access { get; }

        public AutoBalancer Balancer { get; }

        public static async Task<Scene> StartAsync(Func<Ward, int, string[]>? settings = null, int balancing = 1)
        {
            Ward ward = await Ward.StartAsync(3, settings);
            await ward.CreateAsync(
                "orders",
                [
                    [1, 2],
                    [2, 1],
                    [1, 2],
                ]
            );
            return new Scene(ward, balancing);
        }

        /// <summary>Begins a run whose moves take hours, and returns them.</summary>
        public async Task<IReadOnlyList<PartitionReassignment>> BeginCrawlingAsync()
        {
            await Application.WriteAsync(Ward.Client, 30, static i => new ProducerRecord("orders", Application.Noise(500_000))
            {
                Partition = i % 3,
            });
            await StepUntilAsync(Crawling, EventCatalog.BalanceStarted);
            await Ward.SettleAsync();
            Assert.Equal(["1000"], await RatesAsync());
            IReadOnlyList<PartitionReassignment> moves = await Access.Admin.Replicas.ListReassignmentsAsync();
            Assert.NotEmpty(moves);
            return moves;
        }

        public async Task<bool> IsCleanAsync() =>
            !await new ReplicationThrottle(Access).IsSetAsync() && await BalanceClaim.ReadAsync(Access, 1) is null;

        public string Last(EventKind kind) => events.Last(each => each.Kind == kind).ToString();

        public Task StepUntilAsync(AutoBalanceOptions? options, EventKind kind) =>
            UntilAsync(async () =>
            {
                await Balancer.StepAsync(options);
                return events.Exists(each => each.Kind == kind);
            });

        public Task<IReadOnlyList<string?>> RatesAsync() => new ReplicationThrottle(Access).RatesAsync();

        public async Task<int> ReplicasOnThirdAsync() =>
            (await Access.Admin.Topics.DescribeAsync(["orders"]))[0].Partitions.Count(static each => each.Replicas.Contains(3));

        public async ValueTask DisposeAsync()
        {
            await Access.DisposeAsync();
            await Ward.DisposeAsync();
        }
    }
}
