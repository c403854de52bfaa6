using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Voters;

/// <summary>
/// An operator changes the voters at bad times and with wrong addresses, and unregisters a broker that runs. Like Kafka's tools, it checks
/// nothing itself. While the faults last the quorum still commits, and what was refused has not happened.
/// </summary>
internal sealed class VoterScenario
{
    private const int Rounds = 6;

    private readonly SimulatedWorld world;
    private readonly SimulatedCluster cluster;
    private readonly List<string> seen = [];
    private readonly List<Task> supervisors = [];
    private KafkaClient client = null!;
    private int writes;

    private VoterScenario(SimulatedWorld world)
    {
        this.world = world;
        // On a slower network, a correct change could be refused.
        world.Weather.LatencyMax = world.Weather.FlushMax = world.Random.Between(
            TimeSpan.FromMilliseconds(1),
            TimeSpan.FromMilliseconds(20)
        );
        (world.Weather.SpikePermille, world.Weather.PacketBytesMax, world.Weather.WindowBytes) = (0, 16_384, 1024 * 1024);
        IEnumerable<string> controllers = Enumerable
            .Range(0, 3 + world.Random.Below(3))
            .Select(_ => world.Random.Pick([SimulatedCluster.Both, SimulatedCluster.Controller]));
        cluster = new SimulatedCluster(
            world,
            [.. controllers, SimulatedCluster.Broker],
            new(StringComparer.Ordinal),
            hasChangingVoters: true
        );
    }

    /// <summary>Gets the id of the node that is only a broker. It never fails, and forwards the requests of the operator.</summary>
    private int Broker => cluster.Nodes.Count;

    private bool HidesFaults { get; init; }

    /// <summary>Plays a seed. Returns the trace hash, and what the operator has tried with which outcome.</summary>
    /// <param name="seed">The seed.</param>
    /// <param name="lines">Gets the trace.</param>
    /// <param name="lie">A planted bug; null for none.</param>
    /// <param name="hidesFaults">Plants a leader that overlooks failed voters: they fail only when it has answered.</param>
    public static (ulong Hash, IReadOnlyList<string> Seen) Play(
        ulong seed,
        Action<string>? lines = null,
        MessageLie? lie = null,
        bool hidesFaults = false
    )
    {
        using SimulatedWorld world = new(seed);
        world.Trace.Lines = lines;
        if (lie is not null)
            world.Network.Seam = transport => new LyingTransport(transport, lie);
        VoterScenario scenario = new(world) { HidesFaults = hidesFaults };
        world.Run(scenario.RunAsync, TimeSpan.FromMinutes(30));
        return (world.Trace.Hash, scenario.seen);
    }

    private async Task RunAsync()
    {
        await ChangingVoters.FormatAsync(world.Driver, cluster);
        supervisors.AddRange(cluster.Nodes.Select(static node => node.SuperviseAsync()));
        await cluster.ServingAsync();
        await using KafkaClient connected = client = ManagedClient.On(world.Driver, [cluster.Servers[^1]]);
        for (int round = 0; round < Rounds; round++)
            await RoundAsync();
        await UntilWholeAsync();
    }

    private async Task RoundAsync()
    {
        await UntilWholeAsync();
        QuorumDescription before = await client.Admin.Quorum.DescribeAsync();
        int[] failed = ChooseFailing(before);
        if (!HidesFaults)
            Array.ForEach(failed, Fail);
        await PassAsync(world.Random.Pick([TimeSpan.Zero, TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(10)]));

        (string what, IRequest request, bool isRight) = Choose(before);
        ErrorCode error = await SendAsync(request);
        // The leader may first have to notice that the previous fault has broken a connection. It then backs off, as in Kafka.
        if (isRight && failed.Length == 0 && error != ErrorCode.None)
        {
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(2));
            error = await SendAsync(request);
        }

        if (HidesFaults)
            Array.ForEach(failed, Fail);
        world.Driver.Note($"{what} without {string.Join(',', failed)}: {error}");
        seen.Add($"{what}{(isRight && failed.Length > 0 ? " after a fault" : "")}: {error}");
        if (isRight ? failed.Length == 0 && error != ErrorCode.None : error == ErrorCode.None)
            throw new BrokenPromiseException($"{what} is answered with {error}");

        if (!await CommitsAsync())
            throw new BrokenPromiseException($"after '{what}' ({error}) the quorum does not commit");
        if (error == ErrorCode.InvalidRequest && !IdsOf((await DescribeAsync()).Voters).SequenceEqual(IdsOf(before.Voters)))
            throw new BrokenPromiseException($"{what} was refused, and has changed the voters");
        await HealAsync();
    }

    // Less than half of the voters, and any other controllers.
    private int[] ChooseFailing(QuorumDescription quorum)
    {
        List<int> failed = [];
        int spare = (quorum.Voters.Count - 1) / 2;
        for (int i = world.Random.Below(4); i > 0; i--)
        {
            int id = world.Random.Pick(cluster.ControllerIds);
            if (failed.Contains(id) || (IdsOf(quorum.Voters).Contains(id) && --spare < 0))
                continue;
            failed.Add(id);
        }

        return [.. failed];
    }

    private void Fail(int id)
    {
        SimulatedNode node = cluster.Nodes[id - 1];
        node.IsSupervised = false;
        switch (world.Random.Below(4))
        {
            case 0:
                node.Host.Kill();
                break;
            case 1:
                node.Host.PowerCut();
                break;
            case 2:
                node.Host.Pause();
                break;
            default:
                foreach (SimulatedNode other in cluster.Nodes.Where(other => other != node))
                    world.Network.Block(node.Host, other.Host);
                break;
        }
    }

    private async Task HealAsync()
    {
        world.Network.Heal();
        foreach ((int index, SimulatedNode node) in cluster.Nodes.Index())
        {
            bool hasEnded = !node.IsSupervised && node.Host.Process is null;
            if (hasEnded)
                await supervisors[index];
            node.IsSupervised = true;
            node.Host.Resume();
            if (hasEnded)
                supervisors[index] = node.SuperviseAsync();
        }
    }

    // Returns the request, and whether it has to succeed while all nodes run. The others must never succeed.
    private (string What, IRequest Request, bool IsRight) Choose(QuorumDescription quorum)
    {
        QuorumReplica[] spare = [.. quorum.Observers.Where(each => each.Id != Broker)];
        QuorumReplica voter = world.Random.Pick(quorum.Voters),
            broker = quorum.Observers.Single(each => each.Id == Broker);
        switch (world.Random.Below(10))
        {
            case 0:
                return ("adds a broker", Add(broker, Broker, SimulatedNode.Port), false);
            case 1:
                QuorumReplica added = world.Random.Pick([broker, .. spare]);
                return ("adds a node at the address of a voter", Add(added, voter.Id, SimulatedCluster.ControllerPort), false);
            case 2:
                return ("unregisters a running broker", new UnregisterBrokerRequest { BrokerId = Broker }, false);
            case var choice when spare.Length > 0 && (choice < 7 || quorum.Voters.Count <= 2):
                QuorumReplica controller = world.Random.Pick(spare);
                return ("adds a controller", Add(controller, controller.Id, SimulatedCluster.ControllerPort), true);
            default:
                return (
                    "removes a voter",
                    new RemoveRaftVoterRequest
                    {
                        ClusterId = null,
                        VoterId = voter.Id,
                        VoterDirectoryId = voter.DirectoryId,
                    },
                    true
                );
        }
    }

    private static AddRaftVoterRequest Add(QuorumReplica node, int host, ushort port) =>
        new()
        {
            ClusterId = null,
            TimeoutMs = 30_000,
            VoterId = node.Id,
            VoterDirectoryId = node.DirectoryId,
            Listeners =
            [
                new()
                {
                    Name = "CONTROLLER",
                    Host = SimulatedCluster.NameOf(host),
                    Port = port,
                },
            ],
        };

    private async Task<ErrorCode> SendAsync(IRequest request)
    {
        try
        {
            KafkaConnection connection = await client.Cluster.BrokerAsync(Broker, LinkPurpose.General, default);
            return (ErrorCode)(
                request switch
                {
                    AddRaftVoterRequest add => (await connection.SendAsync(add)).ErrorCode,
                    RemoveRaftVoterRequest remove => (await connection.SendAsync(remove)).ErrorCode,
                    _ => (await connection.SendAsync((UnregisterBrokerRequest)request)).ErrorCode,
                }
            );
        }
        catch (KafkaException failure)
        {
            return failure.Code;
        }
    }

    private async Task<bool> CommitsAsync()
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(2), world.Driver.Scheduler.Time);
        try
        {
            await client.Admin.Quotas.AlterAsync(
                [new QuotaEntityPart(QuotaEntityType.User, "somebody")],
                new Dictionary<string, double?> { ["producer_byte_rate"] = ++writes },
                cancellation: patience.Token
            );
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private Task<QuorumDescription> DescribeAsync() => ManagedClient.AskAsync(world.Driver, () => client.Admin.Quorum.DescribeAsync());

    // A new leader knows the other nodes only after their first fetches.
    private async Task<string?> FindLaggingAsync()
    {
        QuorumDescription quorum = await DescribeAsync();
        int following = quorum.Voters.Concat(quorum.Observers).Count(each => each.LogEndOffset >= quorum.HighWatermark);
        return following == cluster.Nodes.Count ? null : $"only {following} nodes follow the leader";
    }

    private async Task UntilWholeAsync()
    {
        for (
            long end = world.NowTicks + TimeSpan.FromMinutes(2).Ticks;
            (cluster.FindTrouble() ?? await FindLaggingAsync()) is { } trouble;

        )
        {
            if (world.NowTicks > end)
                throw new BrokenPromiseException(trouble);
            await PassAsync(TimeSpan.FromSeconds(1));
        }
    }

    private Task PassAsync(TimeSpan longest) => world.Driver.Scheduler.Delay(world.Random.Between(TimeSpan.Zero, longest));

    private static IEnumerable<int> IdsOf(IEnumerable<QuorumReplica> replicas) => replicas.Select(static each => each.Id).Order();
}
