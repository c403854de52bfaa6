using System.Text.Json;
using Moldau.Cli.Tests.Diagnosing;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Insight;
using Moldau.Operations.AutoBalancing;
using Moldau.Operations.Clusters;
using Moldau.Processes;
using Moldau.Web.Visitors;
using static Moldau.Cli.Tests.Diagnosing.Visit;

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
        await UntilAsync(async () => await scene.ReplicasOnThirdAsync() == 2 && await scene.RatesAsync() is []);
    }

    [Theory]
    [InlineData(true, "the cluster is not healthy: broker 3")]
    [InlineData(false, "it was turned off")]
    public async Task Moves_are_throttled_and_taken_back_when_a_broker_fails_or_the_setting_is_turned_off(bool fails, string reason)
    {
        await using Scene scene = await Scene.StartAsync();
        await Application.WriteAsync(scene.Ward.Client, 30, static i => new ProducerRecord("orders", Application.Noise(500_000))
        {
            Partition = i % 3,
        });
        await scene.StepUntilAsync(Crawling, EventCatalog.BalanceStarted);
        await UntilAsync(async () => await scene.RatesAsync() is ["1000"]);
        Assert.NotEmpty(await scene.Access.Admin.Replicas.ListReassignmentsAsync());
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

    [Fact]
    public async Task Limits_of_others_stay_and_those_that_a_stopped_balancer_has_left_are_removed()
    {
        await using Scene scene = await Scene.StartAsync();
        var limit = new ConfigChange("leader.replication.throttled.rate", ConfigOperation.Set, "12345");
        await scene.Access.Admin.Configs.AlterAsync(new ConfigResource(ConfigResourceType.Broker, "2"), [limit]);
        await UntilAsync(async () => await scene.RatesAsync() is ["12345"]);

        await scene.StepUntilAsync(AtOnce, EventCatalog.BalancePostponed);
        Assert.False(scene.Balancer.IsMoving);
        Assert.Equal(["12345"], await scene.RatesAsync());

        await scene.Balancer.StepAsync(new AutoBalanceOptions(TimeSpan.FromHours(1), 12345));
        await UntilAsync(async () => await scene.RatesAsync() is []);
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
    public Task The_program_balances_once_the_setting_is_on_and_warns_when_a_broker_is_drained()
    {
        int port = FreePorts.NextPair();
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
            Assert.Contains(
                "will fill broker 1 again",
                (await cluster.RunAsync("cluster", "drain", "1", "--dry-run")).Errors,
                StringComparison.Ordinal
            );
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

        private Scene(Ward ward)
        {
            Ward = ward;
            Access = AccessTo(ward.Bootstrap);
            Balancer = new AutoBalancer(Access, 1, events.Add);
        }

        public Ward Ward { get; }

        public ServerAccess Access { get; }

        public AutoBalancer Balancer { get; }

        public static async Task<Scene> StartAsync(Func<Ward, int, string[]>? settings = null)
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
            return new Scene(ward);
        }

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
