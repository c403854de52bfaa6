using Moldau.Client.Admin;
using Moldau.Operations.Clusters;
using Moldau.Protocol;

namespace Moldau.Operations.Alerts;

/// <summary>Represents a rule whose condition holds now.</summary>
/// <param name="Rule">The rule.</param>
/// <param name="Text">The rule's summary for one log directory, listener, node or group.</param>
/// <param name="Link">The address of a page with details; null if there is none.</param>
internal sealed record RaisedAlert(AlertRule Rule, string Text, string? Link = null)
{
    /// <summary>Returns the alerts about volumes. One without usable space is left out, because it is a problem of the cluster.</summary>
    public static IEnumerable<RaisedAlert> OfDisks(ClusterView view)
    {
        AlertRule rule = OverviewRules.DiskFillsUp;
        foreach ((int broker, IReadOnlyList<LogDirDescription> directories) in view.Directories.OrderBy(static each => each.Key))
        {
            foreach (LogDirDescription directory in directories)
            {
                if (directory is not { Error: ErrorCode.None, TotalBytes: > 0, UsableBytes: > 0 })
                    continue;
                double free = (double)directory.UsableBytes / directory.TotalBytes;
                if (rule.IsRaisedBy(free))
                    yield return new RaisedAlert(rule, rule.Describe(free, $"broker {broker}", directory.Path));
            }
        }
    }

    /// <summary>Returns the alerts about the node in which the console runs.</summary>
    /// <param name="node">The node; null if the console runs alone.</param>
    /// <param name="view">The cluster, as the visitor has read it.</param>
    public static IEnumerable<RaisedAlert> OfNode(INodeGauges? node, ClusterView view)
    {
        // No authorizer is between the console and its node. A broker's answer to DescribeLogDirs proves that the visitor may describe
        // the cluster; the lack of a refusal does not, since all brokers may have been silent.
        if (node is null || view.Directories.Count == 0)
            yield break;
        foreach (AlertRule rule in OverviewRules.OfNode)
        {
            foreach ((string label, double value) in node.Read(rule.Measure))
            {
                if (rule.IsRaisedBy(value))
                    yield return new RaisedAlert(rule, rule.Describe(value, $"broker {node.NodeId}", label));
            }
        }
    }

    /// <summary>Returns the alerts about groups, the one that is furthest behind first.</summary>
    public static IEnumerable<RaisedAlert> OfGroups(IEnumerable<(string Group, long Seconds)> ages)
    {
        AlertRule rule = OverviewRules.ConsumerBehind;
        foreach ((string id, long seconds) in ages.OrderByDescending(static each => each.Seconds))
        {
            if (rule.IsRaisedBy(seconds))
                yield return new RaisedAlert(rule, rule.Describe(seconds, "", id), $"group?id={Uri.EscapeDataString(id)}");
        }
    }
}
