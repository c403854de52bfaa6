using System.CommandLine;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Clusters.Moving;

/// <summary>Shows the plan of a command, asks, and carries it out.</summary>
internal static class PlanExecution
{
    public static readonly Option<string?> Throttle = new("--throttle")
    {
        Description = "Throttle replication to this many bytes per second per broker, for example 50M. Default: no limit.",
        HelpName = "RATE",
    };

    /// <summary>Returns the rate given with <c>--throttle</c>; null if there is none.</summary>
    /// <exception cref="UsageException">The rate is invalid.</exception>
    public static long? ReadThrottle(ParseResult parsed)
    {
        if (parsed.GetValue(Throttle) is not { } text)
            return null;
        return ByteSize.TryParse(text, out long rate) && rate > 0
            ? rate
            : throw new UsageException($"--throttle {text}: expected bytes per second, for example 50M");
    }

    /// <summary>Throws if a command that writes JSON would have to ask.</summary>
    /// <exception cref="UsageException"><c>--json</c> was given without <c>--yes</c> or <c>--dry-run</c>.</exception>
    public static void ThrowIfCannotAsk(Session session)
    {
        if (session.Json && !DryRun.IsRequested(session) && !session.Parsed.GetValue(Confirmation.Yes))
            throw new UsageException("--json needs --yes or --dry-run");
    }

    /// <summary>Shows the plan and carries it out, if the user agrees.</summary>
    /// <param name="session">The session.</param>
    /// <param name="view">The cluster for which the plan was made.</param>
    /// <param name="plan">The plan.</param>
    /// <param name="isLeadersOnly">Whether the plan changes only preferred leaders.</param>
    /// <param name="finish">Runs after the moves, and returns the exit code.</param>
    public static async Task<int> RunAsync(Session session, ClusterView view, BalancePlan plan, bool isLeadersOnly, Func<Task<int>> finish)
    {
        long? rate = ReadThrottle(session.Parsed);
        if (!session.Json)
            PlanReport.Write(plan);
        if (!session.Json && view.Moving.Count > 0)
            Console.Error.WriteLine($"{view.Moving.Count} partitions are already being moved.");
        if (!session.Json && DryRun.IsRequested(session) && plan.Moves.Count == 0)
            Console.Error.WriteLine("No partition needs to change.");
        if (DryRun.IsRequested(session))
            return Complete(session, plan, isComplete: false, ExitCode.Success);
        // The limits of all topics are removed in the end: a user who may not see them is refused before anything is moved.
        if (rate is not null && !isLeadersOnly)
            _ = await new ReplicationThrottle(session).IsSetAsync();
        if (plan.Moves.Count > 0 && !await Confirmation.AskAsync(session.Parsed, PlanReport.Summary(plan), session.Cancellation))
            return ExitCode.Failure;
        var run = new MoveRun(session);
        try
        {
            if (isLeadersOnly)
                await run.ReorderAsync(plan);
            else
                await run.RunAsync(plan, view.Moving, rate);
        }
        catch (Exception e) when (e is OperationCanceledException or KafkaException)
        {
            int code = Failures.Report(e);
            Console.Error.WriteLine(
                "The moves that were started go on. Run the command again to continue, or cancel them: moldau cluster rebalance --cancel"
            );
            if (rate is not null && !isLeadersOnly)
                Console.Error.WriteLine("The limit of --throttle stays until the repeated command has ended, or the moves are cancelled.");
            return code;
        }

        foreach (PartitionResult refused in run.Refused)
            Terminal.Error($"{refused.Partition}: {refused.Error.KafkaName()}{(refused.Message is null ? "" : $" ({refused.Message})")}");
        Dictionary<TopicPartition, IReadOnlyList<int>> targets = TargetsOf(view, plan, isLeadersOnly, run.Refused);
        await BrokerAgreement.WaitAsync(session, view.Directories.Keys, targets.Keys, (id, state) =>
            state.Replicas.SequenceEqual(targets[id])
        );
        int finished = await finish();
        return Complete(session, plan, run.Refused.Count == 0, run.Refused.Count == 0 ? finished : ExitCode.Failure);
    }

    /// <summary>Elects the preferred leader of partitions, or of all.</summary>
    public static async Task ElectAsync(Session session, IReadOnlyCollection<TopicPartition>? partitions)
    {
        if (partitions is { Count: 0 })
            return;
        foreach (
            PartitionResult result in await session.Admin.Replicas.ElectLeadersAsync(
                ElectionType.Preferred,
                partitions,
                session.Cancellation
            )
        )
        {
            // The preferred leader of a partition can be down or behind. The controller then elects it later.
            if (result.Error is not (ErrorCode.None or ErrorCode.ElectionNotNeeded or ErrorCode.UnknownTopicOrPartition))
                Terminal.Warning($"{result.Partition}: {result.Error.KafkaName()}");
        }
    }

    // The replicas of the partitions whose moves have ended. A run for leaders does not wait for the moves in progress.
    private static Dictionary<TopicPartition, IReadOnlyList<int>> TargetsOf(
        ClusterView view,
        BalancePlan plan,
        bool isLeadersOnly,
        List<PartitionResult> refused
    )
    {
        Dictionary<TopicPartition, IReadOnlyList<int>> targets = plan.Moves.ToDictionary(
            static move => move.Partition,
            static move => move.To
        );
        foreach (PartitionReassignment move in view.Moving.Values)
        {
            if (isLeadersOnly)
                targets.Remove(move.Partition);
            else
                targets.TryAdd(move.Partition, OngoingReassignments.Remaining(move.Replicas, move));
        }

        foreach (PartitionResult result in refused)
            targets.Remove(result.Partition);
        return targets;
    }

    private static int Complete(Session session, BalancePlan plan, bool isComplete, int code)
    {
        if (session.Json)
            JsonText.Write(PlanReport.ToJson(plan, isComplete && code == ExitCode.Success));
        return code;
    }
}
