using System.Diagnostics;
using System.Globalization;
using System.Net;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>Tests three nodes that are started as the README says.</summary>
public sealed class ClusterTests : IDisposable
{
    private const int Records = 20_000;

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-cluster-").FullName;
    private readonly string addresses = string.Join(',', Enumerable.Range(0, 3).Select(_ => $"127.0.0.1:{FreePorts.NextForCluster()}"));
    private readonly Process?[] nodes = new Process?[4];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private Dictionary<string, string> Environment => new() { ["MOLDAU_BOOTSTRAP"] = addresses };

    [Fact]
    public async Task A_producer_loses_and_doubles_nothing_when_the_leader_is_killed()
    {
        await StartThreeAsync();
        (await RunAsync("topic", "create", "numbers")).Succeeded();
        using Process producer = Process.Start(ChildProcess.Describe(MoldauCli.Executable, ["produce", "numbers"], Environment))!;
        for (int i = 0; i < Records; i++)
        {
            await producer.StandardInput.WriteLineAsync(i.ToString(CultureInfo.InvariantCulture));
            if (i == Records / 2)
                await KillAsync(await LeaderAsync());
        }

        producer.StandardInput.Close();
        await producer.WaitForExitAsync(Cancellation);
        Assert.Equal(0, producer.ExitCode);
        Finished read = (await RunAsync("consume", "numbers", "--from", "beginning", "--exit-at-end")).Succeeded();
        Assert.Equal(Enumerable.Range(0, Records), read.Lines.Select(line => int.Parse(line, CultureInfo.InvariantCulture)));
    }

    [Fact]
    public async Task A_fourth_node_joins_with_a_longer_list()
    {
        await StartThreeAsync();
        Start(4, $"{addresses},127.0.0.1:{FreePorts.NextForCluster()}");
        await ReadyAsync(4);
        (await RunAsync("topic", "create", "moved", "--assignment", "4,1")).Succeeded();
        await ProduceAsync("moved", "hello");
        Assert.Equal(["hello"], (await RunAsync("consume", "moved", "--from", "beginning", "--exit-at-end")).Succeeded().Lines);
        Assert.EndsWith(": healthy", (await RunAsync("cluster", "status")).Succeeded().Lines[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_survivor_of_a_lost_quorum_goes_on_as_the_only_voter()
    {
        await StartThreeAsync();
        (await RunAsync("topic", "create", "kept", "--config", "min.insync.replicas=1")).Succeeded();
        await ProduceAsync("kept", "before");
        for (int node = 1; node <= 3; node++)
            await KillAsync(node);
        int port = IPEndPoint.Parse(addresses.Split(',')[0]).Port + FreePorts.ControllerPortOffset;
        string voters = $"controller.quorum.voters=1@127.0.0.1:{port}";

        Finished plan = await RunAsync(Arguments(1, addresses, voters, "moldau.metadata.recover=plan"));
        Start(1, addresses, voters, plan.Errors.Split("once with ")[1].Split(". ")[0]);
        await ReadyAsync(1);
        (await RunAsync("topic", "elect", "--unclean")).Succeeded();

        await ProduceAsync("kept", "after");
        Assert.Equal(["before", "after"], (await RunAsync("consume", "kept", "--from", "beginning", "--exit-at-end")).Succeeded().Lines);
    }

    public void Dispose()
    {
        foreach (Process? node in nodes)
        {
            if (node is { HasExited: false })
                node.Kill();
            node?.WaitForExit();
            node?.Dispose();
        }

        Directory.Delete(folder, recursive: true);
    }

    private async Task StartThreeAsync()
    {
        for (int node = 1; node <= 3; node++)
            Start(node, addresses);
        for (int node = 1; node <= 3; node++)
            await ReadyAsync(node);
    }

    private void Start(int node, string cluster, params string[] settings)
    {
        nodes[node - 1]?.Dispose();
        nodes[node - 1] = Process.Start(ChildProcess.Describe(MoldauCli.Executable, Arguments(node, cluster, settings)));
    }

    private string[] Arguments(int node, string cluster, params string[] settings)
    {
        string[] all = ["broker.session.timeout.ms=3000", "broker.heartbeat.interval.ms=500", .. settings],
            start = ["start", "--node", $"{node}", "--cluster", cluster, "--data", Path.Combine(folder, $"{node}")];
        return [.. start, .. all.SelectMany(static setting => (string[])["--set", setting])];
    }

    private async Task ReadyAsync(int node)
    {
        while (await nodes[node - 1]!.StandardOutput.ReadLineAsync(Cancellation) is { } line)
            if (line.StartsWith("Stop it", StringComparison.Ordinal))
                return;
        Assert.Fail($"node {node} ended: {await nodes[node - 1]!.StandardError.ReadToEndAsync(Cancellation)}");
    }

    // The second column of a partition is its leader.
    private async Task<int> LeaderAsync() =>
        int.Parse((await RunAsync("topic", "describe", "numbers")).Succeeded().Lines[1].Split('\t')[1], CultureInfo.InvariantCulture);

    private async Task KillAsync(int node)
    {
        nodes[node - 1]!.Kill();
        await nodes[node - 1]!.WaitForExitAsync(Cancellation);
    }

    private async Task ProduceAsync(string topic, string line) =>
        (
            await ChildProcess.RunAsync(
                MoldauCli.Executable,
                ["produce", topic],
                $"{line}\n",
                Environment,
                TimeSpan.FromMinutes(1),
                Cancellation
            )
        ).Succeeded();

    private Task<Finished> RunAsync(params string[] arguments) =>
        ChildProcess.RunAsync(MoldauCli.Executable, arguments, null, Environment, TimeSpan.FromMinutes(1), Cancellation);
}
