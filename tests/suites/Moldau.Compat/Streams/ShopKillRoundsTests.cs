using Moldau.Compat.Adoption;
using Moldau.Compat.Confluent;
using Moldau.Compat.ExactlyOnce;
using Moldau.Processes;

namespace Moldau.Compat.Streams;

/// <summary>
/// Tests two processes of examples/Sales on three nodes. Each round kills nodes and instances while orders are processed.
/// <c>MOLDAU_KILL_ROUNDS</c> sets the number of rounds.
/// </summary>
[Trait("category", "long")]
public sealed class ShopKillRoundsTests
{
    private readonly MoldauProgram _moldau = new(MoldauProgram.BuiltExecutable());

    private enum Fault
    {
        OneRestarts,
        OneIsReplaced,
        BothRestart,
        OneLosesItsDisk,
    }

    [Fact]
    public Task Results_are_exact_while_instances_and_nodes_of_Moldau_are_killed() => RunAsync(_moldau);

    [Fact]
    public Task Results_are_exact_while_instances_and_nodes_of_Apache_Kafka_are_killed() => RunAsync(Client.RequirePeer());

    /// <summary>The variable names the program of examples/Sales in a build of the last release.</summary>
    [Fact]
    public async Task An_application_of_the_last_release_is_killed_and_continued_with_exact_results()
    {
        string? earlier = Environment.GetEnvironmentVariable("MOLDAU_EARLIER_SALES");
        Assert.SkipWhen(earlier is null, "an earlier release is not on this machine: set MOLDAU_EARLIER_SALES");
        CancellationToken token = TestContext.Current.CancellationToken;
        await using MovingCluster cluster = NewCluster();
        await cluster.StartAsync(_moldau, token);
        await ShopLedger.CreateTopicsAsync(cluster.Client);
        await using var shop = new RunningShop(cluster.Client, cluster.Bootstrap, token, earlier);
        await shop.ProgressAsync("the earlier release starts");
        await shop.ProgressAsync("the earlier release runs");
        await shop.UpgradeAsync();
        await shop.ProgressAsync("after the upgrade");
        TestContext.Current.TestOutputHelper?.WriteLine(await shop.StopAndCheckAsync());
    }

    [Fact]
    public async Task The_state_of_an_older_release_that_was_killed_is_continued_with_exact_results()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TemporaryNode node = new();
        await ReleasedArchive.ExtractAsync("2dbd0536/shop", node.PathOf("node"), token);
        await node.LaunchAsync(ReleasedArchive.Keeping);
        string bootstrap = node.Node.Setup.Bootstrap;
        ShopHistory history = new(node.PathOf("node"), Windows: 6);

        await using var shop = new RunningShop(new ConfluentClient(bootstrap), bootstrap, token, history: history);

        await shop.ProgressAsync("after the upgrade");
        TestContext.Current.TestOutputHelper?.WriteLine(await shop.StopAndCheckAsync());
    }

    private MovingCluster NewCluster() =>
        new(
            _moldau,
            ("transaction.state.log.num.partitions", "3"),
            // The orders are years old.
            ("log.retention.ms", "-1"),
            // These shorten the rounds.
            ("broker.session.timeout.ms", "5000"),
            ("broker.heartbeat.interval.ms", "1000"),
            ("transaction.abort.timed.out.transaction.cleanup.interval.ms", "1000")
        );

    private async Task RunAsync(NodeProgram program)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using MovingCluster cluster = NewCluster();
        await cluster.StartAsync(program, token);
        await ShopLedger.CreateTopicsAsync(cluster.Client);
        await using var shop = new RunningShop(cluster.Client, cluster.Bootstrap, token);
        await shop.ProgressAsync("everything runs");
        for (int round = 0; round < KillRoundsTests.Rounds; round++)
            await PlayAsync(cluster, shop, round, token);
        string summary = await shop.StopAndCheckAsync();
        TestContext.Current.TestOutputHelper?.WriteLine($"{program.Name}: {KillRoundsTests.Rounds} rounds; {summary}");
    }

    // Sixteen rounds have each fault of the nodes with each fault of the instances.
    private static async Task PlayAsync(MovingCluster cluster, RunningShop shop, int round, CancellationToken token)
    {
        (int cycle, int turn) = Math.DivRem(round, MovingCluster.Size + 1);
        int[] nodes = turn < MovingCluster.Size ? [turn] : [.. Enumerable.Range(0, MovingCluster.Size)];
        var fault = (Fault)((cycle + turn) % Enum.GetValues<Fault>().Length);
        string state = $"round {round + 1}, nodes {string.Join(", ", nodes.Select(static node => node + 1))}, {fault}";
        TestContext.Current.TestOutputHelper?.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {state}");

        await Task.WhenAll(nodes.Select(cluster.KillAsync));
        if (nodes.Length == 1 && round % 3 == 1)
            await shop.ProgressAsync($"{state}: the node is down");
        Task restarting = cluster.RestartAsync(nodes, token);
        try
        {
            await shop.ProgressAsync($"{state}: after the kill of the nodes");
            await KillInstancesAsync(shop, fault, instance: cycle % 2, state);
        }
        finally
        {
            await restarting;
        }

        await shop.ProgressAsync($"{state}: after the kill of the instances");
    }

    private static async Task KillInstancesAsync(RunningShop shop, Fault fault, int instance, string state)
    {
        int[] killed = fault == Fault.BothRestart ? [0, 1] : [instance];
        await Task.WhenAll(killed.Select(shop.KillAsync));
        if (fault == Fault.OneIsReplaced)
            await shop.ProgressAsync($"{state}: the instance is down");
        if (fault == Fault.OneLosesItsDisk)
            shop.DeleteState(instance);
        Array.ForEach(killed, shop.Start);
    }
}
