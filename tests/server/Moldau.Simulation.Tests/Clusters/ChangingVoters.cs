using Moldau.Broker.Quorum.Formatting;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>
/// An operator who removes voters from the metadata quorum and adds them again while the cluster runs (KIP-853). Some controllers may only
/// observe in the beginning. An attempt that fails, because nodes are away or another change is under way, is not repeated.
/// </summary>
internal sealed class ChangingVoters(SimulatedProcess process, SimulatedCluster cluster)
{
    private const string ClusterId = "4L6g3nShT-eMCtK--X86sw",
        Listener = "CONTROLLER";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>Formats the directories of all nodes, for a quorum that some of the controllers begin with.</summary>
    public static async Task FormatAsync(SimulatedProcess process, SimulatedCluster cluster)
    {
        int first = Math.Max(1, cluster.ControllerIds.Count - process.Random.Below(2));
        InitialController[] voters =
        [
            .. cluster
                .ControllerIds.Take(first)
                .Select(static id => new InitialController(
                    (BrokerId)id,
                    SimulatedCluster.NameOf(id),
                    SimulatedCluster.ControllerPort,
                    new Uuid(id, id)
                )),
        ];
        for (int id = 1; id <= cluster.Nodes.Count; id++)
        {
            SimulatedNode node = cluster.Nodes[id - 1];
            bool isController = cluster.ControllerIds.Contains(id);
            await new StorageFormatter(node.Host.Disk, process.Scheduler).FormatAsync(
                new FormatOptions
                {
                    ClusterId = ClusterId,
                    NodeId = (BrokerId)id,
                    Directories = node.Directories,
                    MetadataDirectory = node.Directories[0],
                    IsController = isController,
                    ControllerAddress = (node.Host.Name, SimulatedCluster.ControllerPort),
                    Quorum =
                        !isController ? InitialQuorum.Unspecified
                        : voters.Any(voter => voter.NodeId == id) ? InitialQuorum.InitialControllers
                        : InitialQuorum.NoInitialControllers,
                    InitialControllers = voters,
                }
            );
        }
    }

    /// <summary>Tries so many changes.</summary>
    public async Task RunAsync(int changes)
    {
        var options = new ClientOptions
        {
            BootstrapServers = cluster.Servers,
            ClientId = process.Host.Name,
            OperationTimeout = Patience,
        };
        await using var client = new KafkaClient(options, process.Transport, process.Scheduler);
        for (int i = 0; i < changes; i++)
        {
            await process.Scheduler.Delay(process.Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(5)));
            try
            {
                await ChangeAsync(client.Admin.Quorum);
            }
            // An earlier attempt has succeeded without telling, the voters have changed since they were listed, the leader is stopping, or
            // the new voters would have no majority.
            catch (KafkaException failure)
                when (failure.IsRetriable
                    || failure.Code
                        is ErrorCode.DuplicateVoter
                            or ErrorCode.VoterNotFound
                            or ErrorCode.BrokerNotAvailable
                            or ErrorCode.InvalidRequest
                )
            {
                process.Note($"cannot change the voters: {failure.Message}");
            }
        }
    }

    private async Task ChangeAsync(QuorumAdmin quorum)
    {
        QuorumDescription now = await quorum.DescribeAsync();
        QuorumReplica[] others = [.. now.Observers.Where(each => cluster.ControllerIds.Contains(each.Id))];
        if (others.Length > 0 && (now.Voters.Count == 1 || process.Random.Chance(600)))
        {
            QuorumReplica added = process.Random.Pick(others);
            process.Note($"adds voter {added.Id}");
            await quorum.AddVoterAsync(
                added.Id,
                added.DirectoryId,
                [new VoterEndpoint(Listener, SimulatedCluster.NameOf(added.Id), SimulatedCluster.ControllerPort)]
            );
        }
        else if (now.Voters.Count > 1)
        {
            QuorumReplica removed = process.Random.Pick(now.Voters);
            process.Note($"removes voter {removed.Id}");
            await quorum.RemoveVoterAsync(removed.Id, removed.DirectoryId);
        }
    }
}
