using System.Globalization;
using System.Text.RegularExpressions;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>
/// Recognizes a quorum that is right to have no leader: one voter has lost records that no disk has, and another one its promises, so that
/// nobody knows whether they were committed (docs/design/damage.md#promises).
/// </summary>
internal sealed partial class DoubtfulQuorum
{
    private readonly SimulatedCluster cluster;

    // What each voter has said last about its log: the offset that it had reached, or null if it does not know.
    private readonly Dictionary<SimulatedNode, long?> reached = [];
    private bool hasNamedRemedy;

    public DoubtfulQuorum(SimulatedCluster cluster)
    {
        this.cluster = cluster;
        foreach (SimulatedNode node in cluster.Nodes)
            node.Reports.Warned = text => Read(node, text);
    }

    /// <summary>Forgets what the voters have said, because the cluster is whole.</summary>
    public void Reset()
    {
        reached.Clear();
        hasNamedRemedy = false;
    }

    /// <summary>Returns whether a failure is that the nodes refuse for this reason.</summary>
    public bool Explain(Exception failure) =>
        failure.GetBaseException().Message.EndsWith("does not serve", StringComparison.Ordinal)
        && hasNamedRemedy
        && reached.ContainsValue(null)
        && reached.Values.Max() > cluster.Nodes.Max(static node => EndOn(node.Host.Disk.Damage));

    private static long EndOn(DiskDamage disk) =>
        disk.ListFiles()
            .Where(static path =>
                FileKind.Of(path).Stake == Stake.Batches && path.Contains(CorruptionPlan.MetadataLog, StringComparison.Ordinal)
            )
            .SelectMany(path => StoredBatches.Of(disk.Read(path)))
            .Select(static batch => batch.NextOffset)
            .DefaultIfEmpty()
            .Max();

    [GeneratedRegex(@"^The metadata log ends at offset \d+, but had reached offset (\d+)")]
    private static partial Regex Shortened();

    private void Read(SimulatedNode node, string text)
    {
        hasNamedRemedy |= text.Contains("moldau.metadata.recover=plan", StringComparison.Ordinal);
        if (text.StartsWith("This node has lost moldau.promises", StringComparison.Ordinal))
            reached[node] = null;
        else if (Shortened().Match(text) is { Success: true } found)
            reached[node] = long.Parse(found.Groups[1].Value, CultureInfo.InvariantCulture);
    }
}
