using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>
/// Tracks when damage may reach a consumer. A node sends without a check what it takes to be in the page cache: bytes that change between
/// their check and sendfile, and the active segment while it is written to.
/// </summary>
internal sealed class Exposure
{
    private readonly Dictionary<SimulatedNode, int> blows = [];
    private readonly List<(SimulatedNode Node, string Log, int Boot)> exposed = [];

    /// <summary>Notes a blow to a node, with the log if it has changed the active segment of a running node.</summary>
    public void Struck(SimulatedNode node, string? activeLog)
    {
        blows[node] = blows.GetValueOrDefault(node) + 1;
        if (activeLog is not null)
            exposed.Add((node, activeLog, node.Boots));
    }

    /// <summary>Forgets the logs, because the cluster has healed.</summary>
    public void Clear() => exposed.Clear();

    /// <summary>Called before a fetch. Returns a function that tells afterwards whether the answer has to be right.</summary>
    public Func<bool> Watch(SimulatedNode node, Partition partition)
    {
        int before = blows.GetValueOrDefault(node);
        bool isExposed = exposed.Exists(each => each.Node == node && each.Log == $"{partition}" && each.Boot == node.Boots);
        return () => !isExposed && blows.GetValueOrDefault(node) == before;
    }
}
