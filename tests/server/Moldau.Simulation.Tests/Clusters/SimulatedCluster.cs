using System.Globalization;
using Moldau.Broker.Publishing;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>
/// The nodes of a cluster, each on a machine of its own, with the same properties but for their names. Called from the driver.
/// </summary>
internal sealed class SimulatedCluster
{
    /// <summary>The port of the metadata quorum.</summary>
    public const int ControllerPort = 9093;

    /// <summary>Prepares nodes that have yet to be started; their ids count from 1.</summary>
    /// <param name="world">The world.</param>
    /// <param name="roles">What each node is, as in <c>process.roles</c>.</param>
    /// <param name="properties">What all have in common.</param>
    /// <param name="hasChangingVoters">Whether the voters are in the metadata log instead of the properties: see
    /// <see cref="ChangingVoters"/>.</param>
    /// <param name="prefix">The beginning of the names of the machines, where a world has several clusters.</param>
    public SimulatedCluster(
        SimulatedWorld world,
        IReadOnlyList<string> roles,
        SortedDictionary<string, string> properties,
        bool hasChangingVoters = false,
        string prefix = SimulatedNode.Name
    )
    {
        ControllerIds = [.. Enumerable.Range(1, roles.Count).Where(id => roles[id - 1].Contains(Controller, StringComparison.Ordinal))];
        string voters = string.Join(
            ',',
            ControllerIds.Select(id =>
                hasChangingVoters ? $"{NameOf(id, prefix)}:{ControllerPort}" : $"{id}@{NameOf(id, prefix)}:{ControllerPort}"
            )
        );
        Nodes =
        [
            .. roles.Select(
                (each, index) =>
                    new SimulatedNode(world, NameOf(index + 1, prefix)) { NeedsOthers = true, Properties = PropertiesOf(index + 1, each) }
            ),
        ];
        BrokerIds = [.. Enumerable.Range(1, roles.Count).Where(id => roles[id - 1].Contains(Broker, StringComparison.Ordinal))];
        Brokers = [.. BrokerIds.Select(id => Nodes[id - 1])];

        SortedDictionary<string, string> PropertiesOf(int id, string role) =>
            new(properties, StringComparer.Ordinal)
            {
                ["node.id"] = id.ToString(CultureInfo.InvariantCulture),
                ["process.roles"] = role,
                ["log.dirs"] = $"{Data},{Removable}",
                ["listeners"] = string.Join(
                    ',',
                    role.Split(',')
                        .Select(part =>
                            part == Broker
                                ? $"PLAINTEXT://{NameOf(id, prefix)}:{SimulatedNode.Port}"
                                : $"CONTROLLER://{NameOf(id, prefix)}:{ControllerPort}"
                        )
                ),
                ["controller.listener.names"] = "CONTROLLER",
                [SimulatedNode.Demotion] = properties.GetValueOrDefault(SimulatedNode.Demotion, "false"),
                [hasChangingVoters ? "controller.quorum.bootstrap.servers" : "controller.quorum.voters"] = voters,
            };
    }

    /// <summary>A role of a node.</summary>
    public const string Broker = "broker",
        Controller = "controller",
        Both = "broker,controller";

    /// <summary>
    /// The log directories of each node. The metadata log is in the first: a voter that loses it may vote twice, which a quorum of static
    /// voters does not survive.
    /// </summary>
    public const string Data = "/data",
        Removable = "/removable";

    /// <summary>The nodes, by id from 1 on.</summary>
    public IReadOnlyList<SimulatedNode> Nodes { get; }

    /// <summary>The nodes that serve clients.</summary>
    public IReadOnlyList<SimulatedNode> Brokers { get; }

    /// <summary>Their ids.</summary>
    public IReadOnlyList<int> BrokerIds { get; }

    /// <summary>The ids of the nodes that may vote in the metadata quorum.</summary>
    public IReadOnlyList<int> ControllerIds { get; }

    /// <summary>Addresses for clients.</summary>
    public IReadOnlyList<string> Servers => [.. Brokers.Select(static node => $"{node.Host.Name}:{SimulatedNode.Port}")];

    /// <summary>Keeps all nodes running.</summary>
    public Task SuperviseAsync() => Task.WhenAll(Nodes.Select(static node => node.SuperviseAsync()));

    /// <summary>Waits until all nodes serve clients.</summary>
    public async Task ServingAsync()
    {
        foreach (SimulatedNode node in Nodes)
            await node.ServingAsync();
    }

    /// <summary>Says what is not as it should be when nothing has gone wrong for a while; null: nothing.</summary>
    public string? FindTrouble()
    {
        if (Nodes.FirstOrDefault(static node => node.Running is null || !node.IsServing || node.IsStopping) is { } down)
            return $"{down.Host.Name} does not serve";
        MetadataCache[] seen = [.. Nodes.Select(static node => node.Running!.Context.Metadata)];
        long last = seen.Max(static metadata => metadata.Image.Provenance.LastContainedOffset);
        for (int i = 0; i < seen.Length; i++)
        {
            string name = Nodes[i].Host.Name;
            if (seen[i].ControllerId < 0 || seen[i].ControllerId != seen[0].ControllerId)
                return $"{name} takes {seen[i].ControllerId} for the controller, and {Nodes[0].Host.Name} {seen[0].ControllerId}";
            if (seen[i].Image.Provenance.LastContainedOffset < last)
                return $"{name} knows the metadata up to {seen[i].Image.Provenance.LastContainedOffset}, and there are some up to {last}";
        }

        foreach (var topic in seen[0].Image.Topics.All)
        {
            foreach ((int number, var partition) in topic.Partitions)
            {
                if (!partition.HasLeader)
                    return $"{topic.Name}-{number} has no leader; in sync {List(partition.Isr)}, eligible {List(partition.Elr)}, last known {List(partition.LastKnownElr)}";
                if (partition.IsReassigning)
                    return $"{topic.Name}-{number} is still being reassigned";
                if (partition.Isr.Length < partition.Replicas.Length)
                    return $"{topic.Name}-{number} has {List(partition.Isr)} in sync of {List(partition.Replicas)}";
            }
        }

        return null;
    }

    private static string List(IReadOnlyList<int> replicas) => replicas.Count == 0 ? "none" : string.Join(',', replicas);

    /// <summary>Returns the name of a node's machine.</summary>
    public static string NameOf(int id, string prefix = SimulatedNode.Name) => string.Create(CultureInfo.InvariantCulture, $"{prefix}{id}");

    /// <summary>Lets a usual message fit into a packet in most worlds. What nodes do with parts of messages is seen by all scenarios.</summary>
    public static void PreferWholeMessages(SimulatedWorld world)
    {
        if (world.Random.Chance(750))
            world.Weather.PacketBytesMax = Math.Max(world.Weather.PacketBytesMax, 1460);
    }
}
