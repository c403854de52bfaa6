using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Integrity;
using Moldau.Protocol;

namespace Moldau.Operations.Health;

/// <summary>Describes what is wrong with a cluster.</summary>
internal static class HealthProblems
{
    /// <summary>The age of a voter's last fetch from which on it counts as missing. Voters fetch at least twice a second.</summary>
    private const long MissingVoterMs = 10_000;

    public static List<string> Of(ClusterView view, QuorumDescription? quorum, IReadOnlyList<PartitionStatus> partitions)
    {
        List<string> problems = [];
        if (quorum is not null)
            AddVoters(problems, quorum);
        foreach (BrokerEndpoint broker in view.Cluster.Fenced)
            problems.Add($"broker {broker.Id} is down");
        // The controller needs some seconds to notice that a broker has died.
        foreach (int broker in view.Unreachable)
            problems.Add(
                view.Refusals.TryGetValue(broker, out string? reason)
                    ? $"broker {broker} cannot be asked: {reason}"
                    : $"broker {broker} does not answer"
            );
        foreach (int broker in Unregistered(view))
            problems.Add($"broker {broker} has replicas, but is not registered");
        foreach ((int broker, IReadOnlyList<LogDirDescription> directories) in view.Directories)
            problems.AddRange(
                directories
                    .Where(static directory => directory.Error != ErrorCode.None)
                    .Select(directory => $"broker {broker}: {directory.Path} is offline ({directory.Error.KafkaName()})")
            );
        foreach ((int broker, IReadOnlyList<LogDirDescription> directories) in view.Directories)
            problems.AddRange(
                directories
                    .Where(static directory => directory is { Error: ErrorCode.None, UsableBytes: 0 })
                    .Select(directory =>
                        $"broker {broker}: "
                        + (
                            directory.TotalBytes < 0
                                ? $"the disk of {directory.Path} does not answer"
                                : $"the volume of {directory.Path} is full, and records are refused"
                        )
                    )
            );
        PartitionStatus[] leaderless = [.. partitions.Where(static partition => partition.State.LeaderId < 0)];
        AddPartitions(problems, leaderless, PartitionHealth.Offline, "without a leader: neither readable nor writable");
        foreach (
            IGrouping<int, PartitionStatus> unserved in partitions
                .Where(static partition => partition is { Health: PartitionHealth.Offline, State.LeaderId: >= 0 })
                .GroupBy(static partition => partition.State.LeaderId)
        )
            AddPartitions(
                problems,
                [.. unserved],
                PartitionHealth.Offline,
                $"not served by their leader, broker {unserved.Key}: its log says why"
            );
        AddPartitions(problems, partitions, PartitionHealth.UnderMinIsr, "below min.insync.replicas: writes with acks=all are refused");
        AddPartitions(problems, partitions, PartitionHealth.UnderReplicated, "under-replicated");
        if (view.Reports.Values.Max(static each => (int?)each.UnhealthyHiddenTopics) is int hidden and > 0)
            problems.Add(
                $"{Numbers.Of(hidden, "hidden topic")} with offline or under-replicated partitions: Describe on topic:* shows them"
            );
        return problems;
    }

    /// <summary>Returns a problem for each demotion, and one for the partitions that lack only demoted replicas.</summary>
    public static List<string> OfDemotions(ClusterView view, IReadOnlyList<PartitionStatus> partitions)
    {
        List<string> problems =
        [
            .. from broker in view.Delays.OrderBy(static each => each.Key)
            from delay in broker.Value
            where delay.IsDemoted
            select delay.Directory is null
                ? $"broker {broker.Key} is demoted, because its process kept pausing"
                : $"broker {broker.Key}: {delay.Directory} is demoted, because its flushes were slow or had stalled",
        ];
        AddPartitions(
            problems,
            [.. partitions.Where(each => each.LacksOnlyDemoted(view))],
            PartitionHealth.UnderReplicated,
            "under-replicated by a demotion"
        );
        return problems;
    }

    /// <summary>Returns a problem for each broker with damaged records, and for each with other damaged files.</summary>
    public static IEnumerable<string> Of(IEnumerable<BrokerDamage> damage) =>
        from each in damage
        where each.Entry.IsOpen
        group each.Entry by (each.Broker, IsFile: each.Entry.Topic is null) into same
        let lost = same.Count(static entry => entry.State == DamageStates.Lost)
        select same.Key.IsFile
            ? $"broker {same.Key.Broker} has not repaired {Numbers.Of(same.Count(), "damaged file")}, such as {same.First().Path}"
            : $"broker {same.Key.Broker} has {Numbers.Of(same.Count(), "damaged range")} of records"
                + (lost > 0 ? $", {lost} without an intact copy" : "");

    /// <summary>Returns the time since a voter's last fetch from the leader; null for the leader, and if it is unknown.</summary>
    public static long? SilentMs(QuorumDescription quorum, QuorumReplica voter)
    {
        // The leader reports the current time as the time at which it has caught up, which avoids a comparison with the clock of this
        // machine.
        long now = quorum.Voters.FirstOrDefault(each => each.Id == quorum.LeaderId)?.LastCaughtUpTimestampMs ?? -1;
        return voter.Id == quorum.LeaderId || now < 0 || voter.LastFetchTimestampMs < 0
            ? null
            : Math.Max(0, now - voter.LastFetchTimestampMs);
    }

    /// <summary>Returns whether a voter is the leader or follows it.</summary>
    public static bool IsActive(QuorumDescription quorum, QuorumReplica voter) =>
        voter.Id == quorum.LeaderId || SilentMs(quorum, voter) is <= MissingVoterMs;

    private static void AddVoters(List<string> problems, QuorumDescription quorum)
    {
        foreach (QuorumReplica voter in quorum.Voters.Where(voter => voter.Id != quorum.LeaderId))
        {
            if (SilentMs(quorum, voter) is { } silent and > MissingVoterMs)
                problems.Add($"voter {voter.Id} has been silent for {silent / 1000} s");
            else if (voter.LogEndOffset < 0)
                problems.Add($"voter {voter.Id} does not follow the leader of the quorum");
        }
    }

    /// <summary>Returns the brokers that have replicas, and are not listed.</summary>
    public static IEnumerable<int> Unregistered(ClusterView view) =>
        view
            .Partitions.SelectMany(static partition => partition.State.Replicas)
            .Distinct()
            .Except(view.Cluster.Brokers.Concat(view.Cluster.Fenced).Select(static broker => broker.Id))
            .Order();

    private static void AddPartitions(List<string> problems, IReadOnlyList<PartitionStatus> partitions, PartitionHealth health, string what)
    {
        int count = partitions.Count(partition => partition.Health == health);
        if (count > 0)
            problems.Add($"{count} partition{(count == 1 ? "" : "s")} {what}");
    }
}
