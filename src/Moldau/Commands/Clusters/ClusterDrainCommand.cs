using System.CommandLine;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Commands.Clusters.Moving;
using Moldau.Operations;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Operations.Health;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Clusters;

/// <summary><c>moldau cluster drain</c>.</summary>
internal static class ClusterDrainCommand
{
    private static readonly Argument<int?> Node = BrokerSelection.NodeArgument("The node id of the broker.");
    private static readonly Option<int?> Above = BrokerSelection.AboveOption(
        "Instead of one broker, drain and cordon all that have a higher id, if there are any."
    );
    private static readonly Option<bool> LeadersOnly = new("--leaders-only")
    {
        Description = "Move only partition leadership, for short maintenance. The replicas stay.",
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command(
                    "drain",
                    "Reassign all replicas and leaders of a broker, to decommission it. After an interruption, the same command resumes."
                )
                {
                    Node,
                    Above,
                    LeadersOnly,
                    PlanExecution.Throttle,
                    Confirmation.Yes,
                    DryRun.Option,
                },
                RunAsync
            )
            .WithExamples(
                "moldau cluster drain 3 --dry-run",
                "moldau cluster drain 3 --throttle 50M",
                "moldau cluster drain 3 --leaders-only --yes",
                "moldau cluster drain --above 3"
            );

    private static async Task<int> RunAsync(Session session)
    {
        PlanExecution.ThrowIfCannotAsk(session);
        _ = PlanExecution.ReadThrottle(session.Parsed);
        BrokerSelection selection = BrokerSelection.Read(session.Parsed, Node, Above);
        if (selection.IsAbove && session.Parsed.GetValue(LeadersOnly))
            throw new UsageException("--above and --leaders-only cannot be combined");
        ClusterView view = await ClusterView.ReadAsync(session);
        int[] nodes = selection.Among(
            view.Cluster.Brokers.Concat(view.Cluster.Fenced).Select(static broker => broker.Id).Concat(HealthProblems.Unregistered(view))
        );
        if (nodes.Length == 0)
            return selection.IsAbove
                ? ReportNone(session, selection.Id)
                : throw new KafkaException(ErrorCode.BrokerIdNotRegistered, $"the cluster has no broker {selection.Id}");
        return session.Parsed.GetValue(LeadersOnly)
            ? await DrainLeadersAsync(session, view, selection.Id)
            : await DrainReplicasAsync(session, view, nodes, selection.IsAbove);
    }

    private static int ReportNone(Session session, int highest)
    {
        if (session.Json)
            JsonText.Write(PlanReport.ToJson(BalancePlanner.Drain([], []), [], null, !DryRun.IsRequested(session)));
        else
            Console.Out.WriteLine($"The cluster has no broker above {highest}.");
        return ExitCode.Success;
    }

    private static async Task<int> DrainReplicasAsync(Session session, ClusterView view, int[] nodes, bool cordonsAll)
    {
        IReadOnlyList<BalancedBroker> brokers = view.ToPlan(nodes);
        IReadOnlyList<BalancedPartition> partitions = view.PartitionsToPlan();
        BalancePlan plan = BalancePlanner.Drain(brokers, partitions);
        if (plan.Unmovable.Count > 0)
            throw new KafkaException(ErrorCode.InvalidReplicaAssignment, $"nothing was moved: {Obstacle(brokers, partitions, plan)}");
        int[] cordoned = await DrainCordon.AnnounceAsync(session, view, nodes, cordonsAll);
        return await PlanExecution.RunAsync(session, view, plan, isLeadersOnly: false, async _ =>
        {
            foreach (int node in cordoned)
                await DrainCordon.SetAsync(session, node);
            ILookup<int, TopicPartition> replicas = await BrokerSelection.ReadReplicasAsync(session);
            foreach (int node in nodes)
            {
                if (replicas.Contains(node))
                    Terminal.Error(
                        $"broker {node} still has {Names([.. replicas[node]])}. A partition without a leader cannot be moved: see 'moldau cluster status'. For others, run the command again"
                    );
                else if (!session.Json)
                    Console.Out.WriteLine($"Broker {node} has no partitions left. {await RemovalAsync(session, view, node)}".TrimEnd());
            }

            return nodes.Any(replicas.Contains) ? ExitCode.Failure : ExitCode.Success;
        });
    }

    // A node that is left in the quorum counts for its majority, and 'cluster status' reports it as missing.
    private static async Task<string> RemovalAsync(Session session, ClusterView view, int node)
    {
        IReadOnlyList<QuorumReplica> voters;
        try
        {
            voters = (await session.Admin.Quorum.DescribeAsync(session.Cancellation)).Voters;
        }
        catch (KafkaException)
        {
            // The broker is drained all the same.
            return "";
        }

        if (VoterRemoval(voters, node) is { } first)
            return $"To remove it for good, {first}, stop it, and run 'moldau cluster unregister {node}' and 'moldau cluster unregister {node} --controller'";
        bool isRegistered = view.Cluster.Brokers.Concat(view.Cluster.Fenced).Any(broker => broker.Id == node);
        return isRegistered ? $"To remove it for good, stop it and run: moldau cluster unregister {node}" : "";
    }

    /// <summary>Returns how to take a node out of the quorum; null if it is no voter. Those of a static one have no directory id.</summary>
    internal static string? VoterRemoval(IReadOnlyList<QuorumReplica> voters, int node) =>
        voters.All(voter => voter.Id != node) ? null
        : voters.All(static voter => voter.DirectoryId == Uuid.Zero)
            ? "take it out of controller.quorum.voters on all nodes and restart them one by one"
        : $"run 'moldau cluster voters remove {node}'";

    /// <summary>Returns why replicas cannot leave the drained broker, and what to do.</summary>
    internal static string Obstacle(IReadOnlyList<BalancedBroker> brokers, IReadOnlyList<BalancedPartition> partitions, BalancePlan plan)
    {
        const string Remedy = "Add a broker first, or move only the leaderships with --leaders-only";
        HashSet<int> closed = [.. brokers.Where(static broker => broker.Use == BrokerUse.Closed).Select(static broker => broker.Id)];
        BalancedPartition[] held =
        [
            .. partitions
                .IntersectBy(plan.Unmovable, static partition => partition.Partition)
                .Where(partition => partition.Replicas.Any(closed.Contains)),
        ];
        if (held.Length > 0)
        {
            int cordoned = held[0].Replicas.First(closed.Contains);
            return $"{Names([.. held.Select(static partition => partition.Partition)])} cannot change while broker {cordoned} is cordoned. Drain that one or end its cordon first";
        }

        // A plan without the limit tells whether only the room is missing.
        BalancePlan unlimited = BalancePlanner.Drain(
            [.. brokers.Select(static broker => broker with { Room = long.MaxValue })],
            partitions
        );
        TopicPartition[] large = [.. plan.Unmovable.Except(unlimited.Unmovable)];
        return large.Length > 0
            ? $"the other brokers have no room for {Names(large)} because at most nine tenths of the free space of a broker's fullest log directory are used. {Remedy}"
            : $"no other broker can take {Names(plan.Unmovable)} because each is down or cordoned, or has a replica already. {Remedy}";
    }

    private static async Task<int> DrainLeadersAsync(Session session, ClusterView view, int node)
    {
        BalancePlan plan = BalancePlanner.DrainLeaders(view.ToPlan(node), view.PartitionsToPlan());
        return await PlanExecution.RunAsync(session, view, plan, isLeadersOnly: true, async _ =>
        {
            // With a single replica there is no other leader.
            TopicPartition[] led =
            [
                .. (await LedByAsync(session, node))
                    .Where(static partition => partition.State.Replicas.Count > 1)
                    .Select(static partition => partition.Id),
            ];
            await PlanExecution.ElectAsync(session, led);
            await BrokerAgreement.WaitAsync(session, view.Directories.Keys, led, (_, state) => state.LeaderId != node);
            return await ReportAsync(session, node, await LedByAsync(session, node));
        });
    }

    private static async Task<int> ReportAsync(Session session, int node, List<(TopicPartition Id, PartitionMetadata State)> led)
    {
        TopicPartition[] single =
        [
            .. led.Where(static partition => partition.State.Replicas.Count == 1).Select(static partition => partition.Id),
        ];
        TopicPartition[] behind = [.. led.Select(static partition => partition.Id).Except(single)];
        if (single.Length > 0)
            Terminal.Warning($"{Names(single)} have a single replica and are unavailable while broker {node} is down");
        string reason = led.TrueForAll(static partition => partition.State.Isr.Count <= 1) ? ", because no other replica is in sync" : "";
        if (behind.Length > 0)
            Terminal.Error($"broker {node} still leads {Names(behind)}{reason}. Run the command again later");
        else if (await FindStopRisksAsync(session, node) is [_, ..] risks)
            Terminal.Warning(
                $"the leaderships are moved, but do not stop broker {node} yet: {string.Join("; ", risks)}. "
                    + "'moldau cluster wait --can-stop' waits until that is safe"
            );
        else if (!session.Json)
            Console.Out.WriteLine(
                $"Broker {node} can be stopped. When it is back, give it leaderships again: moldau cluster rebalance --leaders-only"
            );
        return behind.Length > 0 ? ExitCode.Failure : ExitCode.Success;
    }

    // The leaderships are moved even if the risks cannot be judged.
    private static async Task<List<string>> FindStopRisksAsync(Session session, int node)
    {
        try
        {
            return await StopRisks.ConfirmAsync(session, await ClusterStatus.ReadAsync(session), node);
        }
        catch (KafkaException failure)
        {
            return [$"the risks are unknown ({FailureText.Of(failure)})"];
        }
    }

    private static async Task<List<(TopicPartition Id, PartitionMetadata State)>> LedByAsync(Session session, int node) =>
        [
            .. DescribedTopic
                .PartitionsOf(await session.Admin.Topics.ListAsync(session.Cancellation))
                .Where(each => each.State.LeaderId == node),
        ];

    private static string Names(IReadOnlyCollection<TopicPartition> partitions) =>
        partitions.Count == 1 ? $"partition {partitions.First()}" : $"{partitions.Count} partitions, such as {partitions.First()},";
}
