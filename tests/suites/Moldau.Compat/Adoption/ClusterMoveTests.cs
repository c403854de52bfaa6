using Moldau.Processes;

namespace Moldau.Compat.Adoption;

/// <summary>The procedure of docs/deploy/migrating.md for clusters, with clients that notice what is lost.</summary>
[Trait("category", "long")]
public sealed class ClusterMoveTests
{
    private readonly KafkaPeer _kafka = Client.RequirePeer();
    private readonly MoldauProgram _moldau = new(MoldauProgram.BuiltExecutable());

    [Fact]
    public async Task Three_nodes_move_one_by_one_from_Kafka_to_Moldau_and_back_under_load()
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(TimeSpan.FromMinutes(8));
        await using var cluster = new MovingCluster(_moldau);
        await cluster.StartAsync(_kafka, deadline.Token);
        using var load = new SteadyLoad(cluster.Client);
        await load.StartAsync(deadline.Token);
        using var copies = new CopyJob(cluster.Client, SteadyLoad.Topic, SteadyLoad.Partitions);
        await copies.StartAsync();
        foreach (NodeProgram program in new NodeProgram[] { _moldau, _kafka })
        {
            for (int i = 0; i < MovingCluster.Size; i++)
                await cluster.MoveAsync(i, program, deadline.Token);
        }

        Assert.Empty(await load.StopAsync());
        Assert.Equal("", string.Join('\n', await copies.StopAsync(deadline.Token)));
    }

    /// <summary>Such a broker reports the directory of a new replica only when it is asked for it.</summary>
    [Fact]
    public async Task A_partition_moves_to_a_Kafka_broker_with_several_directories()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        using var folder = new TemporaryFolder();
        IReadOnlyList<NodeSetup> setups = NodeSetup.OfCluster(folder.Path, 2);
        // The controller must be Moldau's, so the other voter stands for election long after it.
        var ofKafka = new Dictionary<string, string>
        {
            ["log.dirs"] = $"{setups[1].DataFolder},{folder.File("second")}",
            ["controller.quorum.election.timeout.ms"] = "300000",
        };
        await using var moldau = new NodeProcess(_moldau, setups[0] with { ByPropertiesFile = true });
        await using var kafka = new NodeProcess(_kafka, setups[1] with { ByPropertiesFile = true, Settings = ofKafka });
        foreach (NodeProcess node in (NodeProcess[])[moldau, kafka])
        {
            await node.Program.PrepareAsync(node.Setup, token);
            node.Start();
        }

        Task<Finished> RunAsync(params string[] arguments) =>
            ChildProcess.RunAsync(_moldau.Executable, [.. arguments, "--bootstrap", setups[0].Bootstrap], token: token);
        (
            await Client.EventuallyAsync(
                () => RunAsync("topic", "create", "t", "--assignment", "1"),
                static created => created.ExitCode == 0,
                token
            )
        ).Succeeded();
        (
            await Client.EventuallyAsync(
                () => RunAsync("topic", "move", "t", "--replicas", "1,2"),
                static begun => begun.ExitCode == 0,
                token
            )
        ).Succeeded();
        Finished moves = await Client.EventuallyAsync(
            () => RunAsync("topic", "moves"),
            static moves => moves is { ExitCode: 0, Output: "" },
            token
        );
        Assert.Equal((0, ""), (moves.ExitCode, moves.Output));
    }
}
