using System.Text.Json;
using Moldau.Compat.Confluent;
using Moldau.Processes;

namespace Moldau.Compat.Adoption;

/// <summary>Three nodes, each broker and voter, whose folders are used by Apache Kafka or Moldau in turn.</summary>
internal sealed class MovingCluster : IAsyncDisposable
{
    public const int Size = 3;
    private readonly TemporaryFolder _folder = new();
    private readonly NodeSetup[] _setups;
    private readonly NodeProcess?[] _nodes = new NodeProcess?[Size];
    private readonly MoldauProgram _moldau;

    public MovingCluster(MoldauProgram moldau, params IEnumerable<(string Key, string Value)> more)
    {
        _moldau = moldau;
        var settings = new Dictionary<string, string>
        {
            ["default.replication.factor"] = "3",
            ["min.insync.replicas"] = "2",
            ["offsets.topic.num.partitions"] = "3",
            ["transaction.state.log.num.partitions"] = "1",
            ["group.initial.rebalance.delay.ms"] = "0",
            // Kafka takes 128 MiB for it otherwise, half the memory that it is given here.
            ["log.cleaner.dedupe.buffer.size"] = "16777216",
        };
        foreach ((string key, string value) in more)
            settings[key] = value;
        _setups = [.. NodeSetup.OfCluster(_folder.Path, Size).Select(setup => setup with { ByPropertiesFile = true, Settings = settings })];
        Client = new ConfluentClient(Bootstrap);
    }

    public ConfluentClient Client { get; }

    public string Bootstrap => _setups[0].Seat!.Addresses;

    /// <summary>Starts a program on all folders, and formats them first if they are new.</summary>
    public async Task StartAsync(NodeProgram program, CancellationToken token)
    {
        foreach (NodeSetup setup in _setups)
            await program.PrepareAsync(setup, token);
        for (int i = 0; i < Size; i++)
            Start(i, program);
        await HealthyAsync(token);
    }

    /// <summary>Starts a program on all folders, one of them when the others are ready.</summary>
    public async Task StartAsync(NodeProgram program, int last, Func<Task> othersAreReady, CancellationToken token)
    {
        for (int i = 0; i < Size; i++)
        {
            if (i != last)
                Start(i, program);
        }

        await othersAreReady();
        Start(last, program);
        await HealthyAsync(token);
    }

    /// <summary>
    /// Stops a node and starts the other program on its folder. Returns when <c>moldau cluster status</c> reports a healthy cluster of all
    /// nodes.
    /// </summary>
    public async Task MoveAsync(int index, NodeProgram program, CancellationToken token)
    {
        await StopAsync(index);
        Start(index, program);
        await HealthyAsync(token);
    }

    /// <summary>Kills a node and starts the other program on its folder. Returns when the cluster is healthy.</summary>
    public async Task ReplaceAsync(int index, NodeProgram program, CancellationToken token)
    {
        await _nodes[index]!.DisposeAsync();
        Start(index, program);
        await HealthyAsync(token);
    }

    /// <summary>Stops a node, which must mark its folder as closed.</summary>
    public async Task StopAsync(int index)
    {
        NodeProcess node = _nodes[index]!;
        Assert.Equal(node.Program is KafkaPeer ? 143 : 0, await node.StopAsync());
        Assert.True(
            File.Exists(Path.Combine(_setups[index].DataFolder, ".kafka_cleanshutdown")),
            $"{node.Program.Name} did not mark the folder as closed:\n{node.Log}"
        );
        await node.DisposeAsync();
    }

    /// <summary>Kills a node with SIGKILL.</summary>
    public Task KillAsync(int index) => _nodes[index]!.KillAsync();

    /// <summary>Starts a killed node again. Returns when the cluster is healthy.</summary>
    public Task RestartAsync(int index, CancellationToken token) => RestartAsync([index], token);

    /// <summary>Starts killed nodes again. Returns when the cluster is healthy.</summary>
    public async Task RestartAsync(IEnumerable<int> indexes, CancellationToken token)
    {
        foreach (int index in indexes)
            _nodes[index]!.Start();
        await HealthyAsync(token);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (NodeProcess? node in _nodes)
        {
            if (node != null)
                await node.DisposeAsync();
        }

        _folder.Dispose();
    }

    private void Start(int index, NodeProgram program)
    {
        _nodes[index] = new NodeProcess(program, _setups[index]);
        _nodes[index]!.Start();
    }

    private async Task HealthyAsync(CancellationToken token)
    {
        // A node of Apache Kafka needs more than a minute to start where other tests run beside it.
        Finished status = await Compat.Client.EventuallyAsync(
            () => ChildProcess.RunAsync(_moldau.Executable, ["cluster", "status", "--json", "--bootstrap", Bootstrap], token: token),
            IsHealthy,
            token,
            TimeSpan.FromMinutes(3),
            // Each look starts a process, which would take a processor from the nodes.
            pause: TimeSpan.FromSeconds(1)
        );
        Assert.True(
            IsHealthy(status),
            $"{status.Output}{status.Errors}\n{string.Join('\n', _nodes.Select(static node => $"{node?.Program.Name} on {node?.Setup.Bootstrap}:\n{node?.Log}"))}"
        );
    }

    /// <summary>A cluster is healthy before its last broker has ever registered, so the brokers are counted too.</summary>
    private static bool IsHealthy(Finished status)
    {
        if (status.ExitCode != 0)
            return false;
        using var document = JsonDocument.Parse(status.Output);
        return document
                .RootElement.GetProperty("brokers")
                .EnumerateArray()
                .Count(static broker => broker.GetProperty("state").GetString() == "up") == Size;
    }
}
