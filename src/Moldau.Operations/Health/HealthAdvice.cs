using Moldau.Client.Admin;
using Moldau.Operations.Clusters;
using Moldau.Protocol;

namespace Moldau.Operations.Health;

/// <summary>Says what to do about the problems of a cluster. The texts follow the alerts in docs/operations/monitoring.md.</summary>
internal static class HealthAdvice
{
    /// <summary>Returns one text for each kind of problem, the most urgent first.</summary>
    public static IEnumerable<string> Of(ClusterStatus status)
    {
        ClusterView view = status.View;
        LogDirDescription[] directories = [.. view.Directories.Values.SelectMany(static each => each)];
        if (status.Quorum is not { } quorum || quorum.Voters.Any(voter => !HealthProblems.IsActive(quorum, voter)))
            yield return "Start the missing voters. Without more than half of them, no leader is replaced and no topic can be changed.";
        if (view.Cluster.Fenced.Count > 0 || view.Unreachable.Any())
            yield return "Read the log of a broker that is down or silent, and start it: its replicas catch up without help.";
        if (directories.Any(static each => each.Error != ErrorCode.None || each is { UsableBytes: 0, TotalBytes: < 0 }))
            yield return "Check a disk that is offline or does not answer, and replace it if it is broken.";
        if (directories.Any(static each => each is { Error: ErrorCode.None, UsableBytes: 0, TotalBytes: >= 0 }))
            yield return "Make room on a full volume: delete topics, lower retention.ms or retention.bytes, or enlarge it.";
        if (status.Partitions.Any(static each => each.State.LeaderId < 0))
            yield return "Start the brokers of partitions without a leader. Only if they are lost for good, run "
                + "'moldau topic elect --unclean', which gives up the newest records.";
        if (status.Partitions.Any(static each => each.Health is PartitionHealth.UnderMinIsr or PartitionHealth.UnderReplicated))
            yield return "If replicas stay behind while all brokers run, one is too slow: compare their disks and processors. "
                + "After a restart, wait until it has caught up.";
    }
}
