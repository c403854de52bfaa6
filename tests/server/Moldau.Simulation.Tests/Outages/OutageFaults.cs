using Moldau.Simulation.Network;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Outages;

/// <summary>Begins and ends outages of a whole cluster. Called from the driver.</summary>
internal sealed class OutageFaults(SimulatedWorld world, OutageCluster cluster)
{
    private const int ControllerPort = SimulatedCluster.ControllerPort,
        BrokerPort = OutageCluster.BrokerPort;

    private readonly SeededRandom random = world.Random.Fork();
    private readonly List<SimulatedNode> stopped = [];

    private SimulatedNetwork Network => world.Network;

    private IReadOnlyList<SimulatedNode> Nodes => cluster.Nodes.Nodes;

    private IReadOnlyList<SimulatedNode> Brokers => cluster.Nodes.Brokers;

    /// <summary>Begins an outage.</summary>
    /// <param name="kind">What fails.</param>
    /// <param name="aim">The partition whose leader is among the brokers that are cut off.</param>
    public async Task<Outage> BeginAsync(OutageKind kind, Partition aim)
    {
        world.Driver.Note($"begins {kind}");
        switch (kind)
        {
            case OutageKind.NoControllers:
                // Also in Apache Kafka, a controller that runs takes the leaders from partitions whose brokers it does not hear.
                return await StopControllersAsync() is { } running
                    ? new Outage(kind, MustServe: false) { CutOff = [.. Brokers.Except([running])], LeavesOneBroker = true }
                    : new Outage(kind, MustServe: true);
            case OutageKind.MuteQuorumLeader:
                SimulatedNode leader = Nodes[Nodes[0].Running!.Context.Metadata.ControllerId - 1];
                Cut([leader], cluster.Controllers, ControllerPort);
                return new Outage(kind, MustServe: true);
            case OutageKind.CutOffBrokers:
                return CutOffBrokers(aim);
            case OutageKind.ClosedListener:
                Cut(Brokers, [random.Pick(Brokers)], BrokerPort);
                return new Outage(kind, MustServe: false);
            case OutageKind.Links:
                CutLinks();
                return new Outage(kind, MustServe: false);
            default:
                CutLinks();
                await world.Driver.Scheduler.Delay(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(12)));
                await StopControllersAsync();
                return new Outage(kind, MustServe: false);
        }
    }

    /// <summary>Ends the outage. The cluster is not whole yet.</summary>
    public async Task EndAsync()
    {
        world.Driver.Note($"ends the outage");
        Network.Heal();
        foreach (SimulatedNode node in Nodes)
            node.Host.Resume();
        // By then the supervision of the stopped nodes has ended.
        await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(3));
        foreach (SimulatedNode node in stopped)
        {
            node.IsSupervised = true;
            _ = node.SuperviseAsync();
        }

        stopped.Clear();
    }

    // Returns the broker whose controller goes on without its listener, because it is the only voter; null if there is none.
    private async Task<SimulatedNode?> StopControllersAsync()
    {
        IReadOnlyList<SimulatedNode> controllers = cluster.Controllers;
        // A broker that crashes stays in its ISRs without a controller. One that stops has left them.
        bool areBrokers = controllers.Any(Brokers.Contains);
        if (random.Chance(300) || (areBrokers && controllers.Count > 1))
        {
            Cut(Nodes, controllers, ControllerPort);
            return areBrokers && controllers is [var only] ? only : null;
        }

        foreach (SimulatedNode node in controllers)
        {
            int way = areBrokers ? 0 : random.Below(4);
            if (way == 1)
            {
                node.Host.Pause();
                continue;
            }

            node.IsSupervised = false;
            stopped.Add(node);
            if (way == 0)
                await node.StopForGoodAsync();
            else if (way == 2)
                node.Host.Kill();
            else
                node.Host.PowerCut();
        }

        return null;
    }

    private Outage CutOffBrokers(Partition aim)
    {
        int leader = Brokers[0].Running!.Context.Metadata.Image.Topics.Find(aim.Topic)!.Partition(aim.Index)!.Leader;
        List<SimulatedNode> minority = [Nodes[leader - 1]];
        if (Brokers.Count == 5 && random.Chance(500))
            minority.Add(random.Pick([.. Brokers.Except(minority)]));
        SimulatedNode[] others = [.. Nodes.Except(minority)];
        IReadOnlyList<int> ports = random.Chance(700) ? [ControllerPort, BrokerPort] : [ControllerPort];
        foreach (int port in ports)
        {
            Cut(minority, others, port);
            Cut(others, minority, port);
        }

        // The voters may be fewer than the controllers, and may be changing. Two brokers can take two of three replicas with them.
        bool areReplaced =
            Brokers.Count > 1
            && (!minority.Any(cluster.Controllers.Contains) || (cluster.Controllers.Count > 1 && !cluster.HasChangingVoters));
        return new Outage(OutageKind.CutOffBrokers, MustServe: areReplaced && minority.Count == 1) { CutOff = areReplaced ? minority : [] };
    }

    private void CutLinks()
    {
        for (int cuts = 1 + random.Below(3); cuts > 0; cuts--)
        {
            SimulatedNode from = random.Pick(Nodes),
                to = random.Pick([.. Nodes.Where(node => node != from)]);
            switch (random.Below(6))
            {
                case 0:
                    Network.Block(from.Host, to.Host);
                    break;
                case 1:
                    Network.Reject(from.Host, to.Host);
                    break;
                default:
                    Cut([from], [to], random.Pick([ControllerPort, BrokerPort]));
                    break;
            }
        }
    }

    // As a firewall that drops packets, or one that rejects them.
    private void Cut(IEnumerable<SimulatedNode> sources, IReadOnlyList<SimulatedNode> targets, int port)
    {
        bool rejects = random.Chance(300);
        foreach (SimulatedNode from in sources)
        {
            foreach (SimulatedNode to in targets.Where(node => node != from))
            {
                if (rejects)
                    Network.Reject(from.Host, to.Host, port);
                else
                    Network.Block(from.Host, to.Host, port);
            }
        }
    }
}
