using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>
/// Tracks when damage may reach a consumer. A node sends without a check what it takes to be in the page cache: bytes that change between
/// their check and sendfile, and the active segment while it is written to. And intact batches of another log that land at the start of a
/// segment pass for its own until the damage after them is found.
/// </summary>
internal sealed class Exposure
{
    private readonly Dictionary<SimulatedNode, int> blows = [];
    private readonly List<(SimulatedNode Node, string Log, int? Boot)> exposed = [];

    /// <summary>Notes a blow to a node.</summary>
    public void Struck(SimulatedNode node) => blows[node] = blows.GetValueOrDefault(node) + 1;

    /// <summary>Notes that a node may send damaged batches of a log.</summary>
    public void Add(SimulatedNode node, string log, bool endsWithRun) => exposed.Add((node, log, endsWithRun ? node.Boots : null));

    /// <summary>Forgets the logs, because the cluster has healed.</summary>
    public void Clear() => exposed.Clear();

    /// <summary>Called before a fetch. Returns a function that tells afterwards whether the answer has to be right.</summary>
    public Func<bool> Watch(SimulatedNode node, Partition partition)
    {
        int before = blows.GetValueOrDefault(node);
        bool isExposed = exposed.Exists(each => each.Node == node && each.Log == $"{partition}" && (each.Boot ?? node.Boots) == node.Boots);
        return () => !isExposed && blows.GetValueOrDefault(node) == before;
    }
}
