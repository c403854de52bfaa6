using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Moving;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Commands.Clusters.Moving;

/// <summary>
/// Represents the moves of one command: warns of the findings that they add, lets a <see cref="MoveExecutor"/> carry them out, and tells
/// the user what was really done.
/// </summary>
internal sealed class MoveRun
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100),
        LongestPause = TimeSpan.FromSeconds(2);

    private readonly Session session;
    private readonly BalancePlan plan;
    private readonly PlanReview review;
    private readonly MoveExecutor executor;
    private readonly bool waits;
    private readonly long? rate;

    private MoveRun(Session session, BalancePlan plan, PlanReview review, PartitionReassignment[]? awaited, bool isExplicit)
    {
        (this.session, this.plan, this.review) = (session, plan, review);
        executor = new MoveExecutor(session, plan, awaited ?? []) { StartsLeaderless = isExplicit };
        waits = awaited is not null;
        rate = waits ? PlanExecution.ReadThrottle(session.Parsed) : null;
        Findings = review.FindingsOf(plan.Moves);
    }

    /// <summary>Gets the findings of the doctor that the moves add.</summary>
    public IReadOnlyList<Finding> Findings { get; }

    /// <summary>Gets what has become of each move.</summary>
    public MoveLedger Ledger => executor.Ledger;

    /// <summary>Judges the result of a plan, and writes a warning for each finding. Changes nothing.</summary>
    /// <param name="session">The session.</param>
    /// <param name="view">The cluster for which the plan was made.</param>
    /// <param name="plan">The plan.</param>
    /// <param name="awaited">The moves in progress to wait for besides those of the plan; null to only start the moves.</param>
    /// <param name="changes">The changes of the topic's settings that follow the moves.</param>
    /// <param name="isExplicit">Whether the user has named the replicas.</param>
    /// <exception cref="KafkaException">The user may not see the throttles, which the run would have to remove.</exception>
    public static async Task<MoveRun> PrepareAsync(
        Session session,
        ClusterView view,
        BalancePlan plan,
        PartitionReassignment[]? awaited,
        IReadOnlyList<ConfigChange>? changes = null,
        bool isExplicit = false
    )
    {
        PlanReview review = await PlanReview.ReadAsync(session, view, plan.Moves) with { Changes = changes ?? [] };
        var run = new MoveRun(session, plan, review, awaited, isExplicit);
        foreach (string gap in review.GapsOf(plan.Moves))
            Terminal.Warning($"the result is not fully checked, because {gap}");
        foreach (Finding finding in run.Findings)
            Warn("after the moves", finding);
        if (run.rate is not null && !DryRun.IsRequested(session))
            _ = await run.executor.Throttle.IsSetAsync();
        return run;
    }

    /// <summary>Returns the plan as a document, with the state of each move.</summary>
    public JsonObject ToJson(bool isComplete) => PlanReport.ToJson(plan, Findings, Ledger, isComplete);

    /// <summary>Carries out the moves. Returns the exit code if they were interrupted; moves that were refused are in the ledger.</summary>
    public async Task<int> ExecuteAsync()
    {
        try
        {
            await (waits ? FollowAsync() : StartAsync());
        }
        catch (Exception e) when (waits && e is OperationCanceledException or KafkaException)
        {
            int code = Failures.Report(e);
            Console.Error.WriteLine(
                $"{Ledger.Tally()}. The moves that were started go on. Run the command again to continue, "
                    + "or cancel them: moldau cluster rebalance --cancel"
            );
            if (rate is not null)
                Console.Error.WriteLine("The limit of --throttle stays until the repeated command has ended, or the moves are cancelled.");
            return code;
        }

        if (executor.Interruption is { } reason)
            Terminal.Error($"the command has stopped, because {reason}: {Ledger.Tally()}. Run it again to continue");
        else if (Ledger.Refused.Count > 0 && waits)
            Terminal.Error(Ledger.Tally());
        // Half of an exchange can fill a disk that the whole exchange does not.
        if (waits && !Ledger.IsComplete)
        {
            foreach (Finding finding in review.FindingsOf([.. Ledger.Arrived.Reverse().DistinctBy(static move => move.Partition)]))
                Warn("after the moves that were made", finding);
        }

        return executor.Interruption is null ? ExitCode.Success : ExitCode.Failure;
    }

    private static void Warn(string when, Finding finding) =>
        Terminal.Warning(
            $"{when} ({finding.Rule}): {finding.Text}{(finding.Rule == RuleNames.MoveStuck ? $" {finding.Remedies[0].Text}" : "")}"
        );

    private async Task StartAsync()
    {
        await executor.StartAllAsync();
        // Only a change of the order is complete at once.
        foreach (PlannedMove move in Ledger.Running.Where(static move => !move.ChangesBrokers).ToArray())
            Ledger.End(move.Partition, MoveState.Moved);
        await AgreeAsync(Ledger.Arrived.Where(move => !review.View.Moving.ContainsKey(move.Partition)));
    }

    private async Task FollowAsync()
    {
        if (rate is { } bytesPerSecond)
            await executor.ThrottleAsync(bytesPerSecond);
        else if (
            await executor.Throttle.DescribeAsync([.. plan.Moves.Select(static move => move.Partition.Topic).Distinct()]) is [_, ..] rates
        )
            Terminal.Warning(
                $"the copies are limited by {string.Join(", ", rates)}. --throttle RATE replaces these limits, and removes them at the end"
            );
        var progress = new ProgressLine("moving partitions", Terminal.IsInteractive ? Console.Error : null, session.Time);
        try
        {
            for (int pauses = 0, shown = 0; !await executor.StepAsync(); pauses++)
            {
                int done = Ledger.States.Values.Count(static state => state is not (MoveState.Waiting or MoveState.Moving));
                (pauses, shown) = (done > shown ? 0 : pauses, done);
                progress.Show(done, Ledger.States.Count, $"{done}/{Ledger.States.Count}");
                await Task.Delay(Backoff.WithoutJitter(FirstPause, LongestPause, pauses), session.Time, session.Cancellation);
            }
        }
        finally
        {
            progress.End();
        }

        if (!await executor.TryReleaseAsync())
            Terminal.Warning(
                "the throttle stays, because other moves are in progress. When they have ended: moldau cluster rebalance --cancel"
            );
        PlanExecution.WarnOfThrottles(executor.StillThrottled);
        await AgreeAsync(Ledger.Arrived);
    }

    private Task AgreeAsync(IEnumerable<PlannedMove> arrived)
    {
        Dictionary<TopicPartition, IReadOnlyList<int>> targets = [];
        foreach (PlannedMove move in arrived)
            targets[move.Partition] = move.To;
        return BrokerAgreement.WaitAsync(session, review.View.Directories.Keys, targets.Keys, (id, state) =>
            state.Replicas.SequenceEqual(targets[id])
        );
    }
}
