using Moldau.Compat.Adoption;
using Moldau.Processes;

namespace Moldau.Compat.JavaTools;

/// <summary>Apache Kafka's own tools where they need several nodes: replicas out of sync, reassignments, elections, voters.</summary>
[Trait("category", "long")]
public sealed class JavaThreeNodeToolTests
{
    private const string Topic = "orders";
    private readonly KafkaPeer _peer = Client.RequirePeer();
    private readonly MoldauProgram _moldau = new(MoldauProgram.BuiltExecutable());

    [Fact]
    public async Task A_stopped_node_is_seen_elected_around_and_unregistered()
    {
        using CancellationTokenSource deadline = Client.Deadline();
        await using MovingCluster cluster = await StartedAsync(deadline.Token);
        await cluster.StopAsync(2);

        string line = $"Topic: {Topic}\tPartition: 2\tLeader: 1\tReplicas: 3,1,2\tIsr: 1,2";
        Assert.Contains(line, await SaidAsync(cluster, "topics", "--describe", "--under-replicated-partitions"));
        Assert.Contains(line, await SaidAsync(cluster, "topics", "--describe", "--at-min-isr-partitions"));
        Assert.DoesNotContain(line, await SaidAsync(cluster, "topics", "--describe", "--under-min-isr-partitions"));
        Assert.DoesNotContain(line, await SaidAsync(cluster, "topics", "--describe", "--unavailable-partitions"));
        Assert.Matches("3 .* fenced +broker", await SaidAsync(cluster, "cluster", "list-endpoints", "--include-fenced-brokers"));
        Assert.Contains(
            "PreferredLeaderNotAvailableException",
            await SaidAsync(cluster, "leader-election", "--election-type", "preferred", "--topic", Topic, "--partition", "2")
        );
        Assert.Contains("Broker 3 is no longer registered.", await SaidAsync(cluster, "cluster", "unregister", "--id", "3"));
    }

    [Fact]
    public async Task Replicas_are_moved_with_a_throttle_that_verify_removes()
    {
        using CancellationTokenSource deadline = Client.Deadline();
        await using MovingCluster cluster = await StartedAsync(deadline.Token);
        using var folder = new TemporaryFolder();
        string plan = folder.File("plan.json");
        await File.WriteAllTextAsync(
            plan,
            $$"""{"version":1,"partitions":[{"topic":"{{Topic}}","partition":0,"replicas":[3,2],"log_dirs":["any","any"]}]}""",
            deadline.Token
        );

        string started = await SaidAsync(cluster, "reassign", "--execute", "--reassignment-json-file", plan, "--throttle", "10000000");
        Assert.Contains("The inter-broker throttle limit was set to 10000000 B/s", started);
        Assert.Contains($"Successfully started partition reassignment for {Topic}-0", started);
        Assert.Contains(
            "leader.replication.throttled.rate=10000000",
            await SaidAsync(cluster, "configs", "--describe", "--entity-type", "brokers", "--entity-name", "1")
        );
        string verified = await Client.EventuallyAsync(
            () => SaidAsync(cluster, "reassign", "--verify", "--reassignment-json-file", plan),
            static said => said.Contains("is completed", StringComparison.Ordinal),
            deadline.Token
        );
        Assert.Contains("Clearing broker-level throttles on brokers 1,2,3", verified);
        Assert.DoesNotContain(
            "throttled",
            await SaidAsync(cluster, "configs", "--describe", "--entity-type", "brokers", "--entity-name", "1")
        );
        Assert.Contains("Leader: 3\tReplicas: 3,2\tIsr: ", await SaidAsync(cluster, "topics", "--describe", "--topic", Topic));
    }

    private async Task<MovingCluster> StartedAsync(CancellationToken token)
    {
        var cluster = new MovingCluster(_moldau);
        await cluster.StartAsync(_moldau, token);
        Assert.Contains(
            $"Created topic {Topic}.",
            await SaidAsync(cluster, "topics", "--create", "--topic", Topic, "--replica-assignment", "1:2:3,2:3:1,3:1:2")
        );
        return cluster;
    }

    private async Task<string> SaidAsync(MovingCluster cluster, string tool, params string[] arguments)
    {
        // The cluster tool wants its command first.
        string[] all =
            tool == "cluster"
                ? [tool, arguments[0], "--bootstrap-server", cluster.Bootstrap, .. arguments[1..]]
                : [tool, "--bootstrap-server", cluster.Bootstrap, .. arguments];
        Finished finished = await _peer.RunToolAsync(all, token: TestContext.Current.CancellationToken);
        return finished.Output + finished.Errors;
    }
}
