using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>
/// Tracks the logs for which the promise does not hold: their last writes were damaged, which looks like a torn write, and a replica did
/// not answer when the node started (docs/design/crash-recovery.md#comparing-tails).
/// </summary>
internal sealed class AmbiguousTails
{
    private readonly List<(SimulatedNode Node, string Log, int Boot)> struck = [];
    private readonly HashSet<string> uncompared = [];

    /// <summary>Notes a blow that may have taken the end of a log.</summary>
    public void Struck(SimulatedNode node, string log) => struck.Add((node, log, node.Boots));

    /// <summary>Notes that a node has started without the answer of a replica.</summary>
    public void LeftUncompared(SimulatedNode node) =>
        uncompared.UnionWith(from each in struck where each.Node == node && each.Boot + 1 >= node.Boots select each.Log);

    /// <summary>Returns whether a failure is the election of a leader that lacks the end of such a log.</summary>
    public bool Explain(Exception failure) =>
        failure.GetBaseException().Message is var message
        && uncompared.Any(log =>
            message.StartsWith($"{log}: all below", StringComparison.Ordinal)
            || message.StartsWith($"{log}: OUT_OF_ORDER_SEQUENCE_NUMBER", StringComparison.Ordinal)
        );
}
