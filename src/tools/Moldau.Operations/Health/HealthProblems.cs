using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Integrity;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Operations.Health;

/// <summary>
/// Judges the health of a cluster. <c>cluster status</c>, the console and the balancer list the symptoms. The doctor reports the same
/// verdicts with their causes, and adds effects and remedies. Pure.
/// </summary>
internal static class HealthProblems
{
    /// <summary>The age of a voter's last fetch from which on it counts as missing. Voters fetch at least twice a second.</summary>
    private const long MissingVoterMs = 10_000;

    /// <summary>The age of a node's last fetch of the metadata log up to which it counts as running.</summary>
    private const long RunningMs = 2000;

    /// <summary>Returns the problems of nodes, disks and partitions, as phrases. Not demotions.</summary>
    public static List<string> Of(ClusterStatus status) =>
        [
            .. OfNodes(status).Select(static each => each.Symptom),
            .. OfDisks(status.View),
            .. OfPartitions(status.View, [.. status.Partitions.Where(each => !each.LacksOnlyDemoted(status.View))]),
        ];

    /// <summary>Returns the verdicts on the quorum, its voters and the brokers. A node that is both may have two.</summary>
    public static IEnumerable<NodeProblem> OfNodes(ClusterStatus status)
    {
        ClusterView view = status.View;
        IEnumerable<NodeProblem?> verdicts =
        [
            status.QuorumFailure is { } failure ? OfQuorum(failure) : null,
            .. status.Quorum?.Voters.Select(voter => OfVoter(status.Quorum, voter)) ?? [],
            .. view.Cluster.Fenced.Select(broker => OfFenced(status, broker)),
            .. view.Cluster.Brokers.Select(broker =>
                view.Directories.ContainsKey(broker.Id) ? OfAnswering(status, broker) : OfSilent(status, broker)
            ),
            .. Unregistered(view).Select(id => OfUnregistered(status, id)),
        ];
        return verdicts.OfType<NodeProblem>();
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

    /// <summary>Returns the brokers that have replicas, and are not listed.</summary>
    public static IEnumerable<int> Unregistered(ClusterView view) =>
        view
            .Partitions.SelectMany(static partition => partition.State.Replicas)
            .Distinct()
            .Except(view.Cluster.Brokers.Concat(view.Cluster.Fenced).Select(static broker => broker.Id))
            .Order();

    private static NodeProblem OfQuorum(KafkaException failure) =>
        new(
            AccessErrors.IsRefusal(failure.Code) || failure.Code == ErrorCode.UnsupportedVersion
                ? NodeFault.QuorumUnknown
                : NodeFault.NoController,
            -1,
            $"the KRaft quorum has no leader, or does not answer{FailureText.OfForwarded(failure)}",
            $"The cluster has no active controller, so that no leader is replaced and no topic can be changed: {failure.Message}."
        );

    private static NodeProblem? OfVoter(QuorumDescription quorum, QuorumReplica voter)
    {
        string? symptom =
            voter.Id == quorum.LeaderId ? null
            : SilentMs(quorum, voter) is { } silent and > MissingVoterMs ? $"voter {voter.Id} has been silent for {silent / 1000} s"
            : voter.LogEndOffset < 0 ? $"voter {voter.Id} does not follow the leader of the quorum"
            : null;
        return symptom is null
            ? null
            : new NodeProblem(
                NodeFault.VoterMissing,
                voter.Id,
                symptom,
                $"Voter {voter.Id} does not follow the leader of the quorum. Without more than half of the {quorum.Voters.Count} voters there is no controller."
            );
    }

    private static NodeProblem OfFenced(ClusterStatus status, BrokerEndpoint broker)
    {
        (NodeFault fault, string cause) =
            Runs(status, broker.Id) == true
                ? (NodeFault.Unusable, "runs, but is fenced: it is starting, stopping, or its heartbeats do not arrive")
                : (NodeFault.Down, "is down");
        return new NodeProblem(fault, broker.Id, $"broker {broker.Id} is down", $"Broker {broker.Id} ({AddressOf(broker)}) {cause}.");
    }

    private static NodeProblem OfUnregistered(ClusterStatus status, int id)
    {
        (NodeFault fault, string cause) =
            Runs(status, id) == true
                ? (NodeFault.WrongAddress, "runs, but advertises no address for the listener that this client uses")
                : (NodeFault.Down, "has replicas, but is down or was removed");
        return new NodeProblem(fault, id, $"broker {id} has replicas, but is not registered", $"Broker {id} {cause}.");
    }

    private static NodeProblem? OfAnswering(ClusterStatus status, BrokerEndpoint broker)
    {
        string shared = $"advertises {AddressOf(broker)}, as another broker does";
        return status.SharesAddress(broker)
            ? new NodeProblem(NodeFault.WrongAddress, broker.Id, $"broker {broker.Id} {shared}", $"Broker {broker.Id} runs, but {shared}.")
            : null;
    }

    // The controller needs some seconds to notice that a broker has died.
    private static NodeProblem OfSilent(ClusterStatus status, BrokerEndpoint broker)
    {
        BrokerFailure? failure = status.Failures.GetValueOrDefault(broker.Id);
        string address = AddressOf(broker),
            reason = failure?.Error.Message.TrimEnd('.') ?? "it has stopped answering";
        (NodeFault fault, string cause) = (failure, Runs(status, broker.Id)) switch
        {
            ({ Error.Code: ErrorCode.ClusterAuthorizationFailed }, _) => (NodeFault.Forbidden, $"({address}) cannot be asked: {reason}"),
            ({ Error.Code: ErrorCode.InconsistentClusterId }, _) => (
                NodeFault.WrongAddress,
                $"runs, but its advertised address is wrong: {reason}"
            ),
            (null or { IsReached: true } or { IsRefusal: true }, _) => (NodeFault.Unusable, $"({address}) cannot be asked: {reason}"),
            (_, true) => (
                NodeFault.WrongAddress,
                $"runs, but its advertised address {address} is wrong, or blocked for this machine ({reason})"
            ),
            (_, false) => (NodeFault.Down, $"({address}) is down or hangs, and the controller has not replaced it yet"),
            _ => (NodeFault.Unusable, $"({address}) does not answer ({reason}): it is down, or its advertised address is wrong"),
        };
        string symptom = status.View.Refusals.TryGetValue(broker.Id, out string? refusal)
            ? $"cannot be asked: {refusal}"
            : "does not answer";
        return new NodeProblem(fault, broker.Id, $"broker {broker.Id} {symptom}", $"Broker {broker.Id} {cause}.");
    }

    // Every node fetches the metadata log at least twice a second, on the listener of the controllers. Null without a quorum that could tell.
    private static bool? Runs(ClusterStatus status, int node) =>
        status.Quorum is not { } quorum
            ? null
            : quorum.LeaderId == node
                || quorum.Voters.Concat(quorum.Observers).Any(each => each.Id == node && SilentMs(quorum, each) <= RunningMs);

    private static string AddressOf(BrokerEndpoint broker) => $"{broker.Host}:{broker.Port}";

    private static List<string> OfDisks(ClusterView view)
    {
        List<string> problems = [];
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
        return problems;
    }

    private static List<string> OfPartitions(ClusterView view, IReadOnlyList<PartitionStatus> partitions)
    {
        List<string> problems = [];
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

    private static void AddPartitions(List<string> problems, IReadOnlyList<PartitionStatus> partitions, PartitionHealth health, string what)
    {
        int count = partitions.Count(partition => partition.Health == health);
        if (count > 0)
            problems.Add($"{count} partition{(count == 1 ? "" : "s")} {what}");
    }
}
