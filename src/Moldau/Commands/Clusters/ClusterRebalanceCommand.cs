using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Commands.Clusters.Moving;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Moving;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Clusters;

/// <summary><c>moldau cluster rebalance</c>.</summary>
internal static class ClusterRebalanceCommand
{
    private static readonly Option<bool> LeadersOnly = new("--leaders-only")
    {
        Description = "Balance only partition leadership, without copying data.",
    };
    private static readonly Option<bool> Cancel = new("--cancel")
    {
        Description =
            "Cancel all reassignments in progress, including those of 'drain', and remove the throttle. "
            + "Commands that wait for them start no further ones.",
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command(
                    "rebalance",
                    "Reassign partitions to spread replicas, disk usage, leaders and traffic evenly over racks and brokers. After an interruption, the same command resumes."
                )
                {
                    LeadersOnly,
                    Cancel,
                    PlanExecution.Throttle,
                    Confirmation.Yes,
                    DryRun.Option,
                },
                RunAsync
            )
            .WithExamples(
                "moldau cluster rebalance --dry-run",
                "moldau cluster rebalance --throttle 50M",
                "moldau cluster rebalance --cancel"
            );

    private static async Task<int> RunAsync(Session session)
    {
        if (session.Parsed.GetValue(Cancel))
            return await CancelAsync(session);
        PlanExecution.ThrowIfCannotAsk(session);
        _ = PlanExecution.ReadThrottle(session.Parsed);
        ClusterView view = await ClusterView.ReadAsync(session);
        view = view with { Traffic = await TrafficReader.ReadAsync(session, view) };
        int[] down = [.. view.Cluster.Fenced.Select(static broker => broker.Id).Concat(view.Unreachable).Order()];
        if (down.Length > 0)
            Terminal.Warning($"brokers that are down keep their replicas: {string.Join(", ", down)}");
        IReadOnlyList<BalancedBroker> brokers = view.ToPlan();
        int[] cordoned = [.. brokers.Where(static broker => broker.Use == BrokerUse.Closed).Select(static broker => broker.Id)];
        if (cordoned.Length > 0)
            Terminal.Warning($"brokers with only cordoned log directories keep their replicas: {string.Join(", ", cordoned)}");
        foreach (SettingDifference difference in view.Differences.Where(static each => each.IsProblem))
            Terminal.Warning($"{difference}. It gets no replica or leadership");
        bool isLeadersOnly = session.Parsed.GetValue(LeadersOnly);
        BalancePlan plan = isLeadersOnly
            ? BalancePlanner.SpreadLeaders(brokers, view.PartitionsToPlan())
            : BalancePlanner.Rebalance(brokers, view.PartitionsToPlan());
        if (plan.ShortOfSpace.Count > 0)
            Terminal.Warning($"brokers get less than their share, for lack of disk space: {string.Join(", ", plan.ShortOfSpace)}");
        return await PlanExecution.RunAsync(session, view, plan, isLeadersOnly, async isComplete =>
        {
            await PlanExecution.ElectAsync(session, null);
            string reservation =
                down.Length > 0 ? ", except for the brokers that are down"
                : plan.ShortOfSpace.Count > 0 ? " as far as its disks allow"
                : "";
            if (isComplete && !session.Json)
                Console.Out.WriteLine(
                    $"The cluster is balanced{reservation}{(plan.Moves.Count > 0 ? $": {Numbers.Count(plan.Moves.Count, "partition", "was", "were")} changed" : "")}."
                );
            return ExitCode.Success;
        });
    }

    private static async Task<int> CancelAsync(Session session)
    {
        if (session.IsSpecified(PlanExecution.Throttle) || session.IsSpecified(LeadersOnly))
            Terminal.Warning("--cancel ignores --throttle and --leaders-only: it cancels all reassignments, and removes the throttle");
        IEnumerable<TopicPartition> moving = (await session.Admin.Replicas.ListReassignmentsAsync(session.Cancellation)).Select(
            static move => move.Partition
        );
        if (DryRun.IsRequested(session))
            return ResultReport.Succeeded(session.Json, "would cancel", moving.Select(static partition => $"{partition}"));
        var report = new ResultReport(session.Json, "cancelled");
        foreach (PartitionResult result in await MoveExecutor.CancelAsync(session, moving))
        {
            if (result.Error == ErrorCode.NoReassignmentInProgress)
                report.AddUnchanged($"{result.Partition}", "has been moved");
            else
                report.Add($"{result.Partition}", result.Error, result.Message);
        }

        PlanExecution.WarnOfThrottles(await new ReplicationThrottle(session).ClearAsync());
        return report.Complete();
    }
}
