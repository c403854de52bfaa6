using System.CommandLine;
using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Commands.Clusters.Moving;
using Moldau.Operations;
using Moldau.Operations.Balancing;
using Moldau.Operations.Checks;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Moving;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic move</c>.</summary>
internal static class TopicMoveCommand
{
    private static readonly Argument<string> Name = new("NAME") { Description = "The topic." };
    private static readonly Option<string?> Replicas = new("--replicas", "-r")
    {
        Description =
            "The ids of the brokers to move to, the preferred leader first. For a number of replicas, use 'topic alter --replication-factor'.",
        HelpName = "ID,...",
    };
    private static readonly Option<bool> Cancel = new("--cancel") { Description = "Cancel reassignments in progress." };
    private static readonly Option<bool> KeepFactor = new("--keep-factor") { Description = "Fail if the number of replicas would change." };
    private static readonly Option<bool> Wait = new("--wait") { Description = "Wait until the moves have ended. --throttle implies it." };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("move", "Reassign partitions to other brokers. 'moldau topic moves' shows the progress.")
                {
                    Name,
                    PartitionArguments.Numbers,
                    Replicas,
                    Cancel,
                    KeepFactor,
                    Wait,
                    PlanExecution.Throttle,
                    Confirmation.Yes,
                    DryRun.Option,
                },
                RunAsync
            )
            .WithExamples(
                "moldau topic move lines --replicas 2,3 --dry-run",
                "moldau topic move lines --replicas 2,3 --throttle 50M",
                "moldau topic move lines --partition 0 --cancel",
                "moldau topic moves"
            );

    private static async Task<int> RunAsync(Session session)
    {
        string topic = session.Parsed.GetValue(Name)!;
        string? given = session.Parsed.GetValue(Replicas);
        bool waits = PlanExecution.ReadThrottle(session.Parsed) is not null || session.Parsed.GetValue(Wait);
        if (session.Parsed.GetValue(Cancel) == given is not null)
            throw new UsageException("use either --replicas or --cancel");
        if (given is null && waits)
            throw new UsageException("--wait and --throttle cannot be combined with --cancel");
        IReadOnlyList<int>? replicas = given is null ? null : ReadIds(given);
        int[] numbers = session.Parsed.GetValue(PartitionArguments.Numbers)!;
        IReadOnlyList<TopicPartition> partitions =
            numbers.Length > 0
                ? [.. numbers.Distinct().Select(number => new TopicPartition(topic, number))]
                : await PartitionArguments.ResolveAsync(session, [topic]);
        return replicas is null ? await CancelAsync(session, partitions) : await MoveAsync(session, partitions, replicas, waits);
    }

    private static async Task<int> CancelAsync(Session session, IReadOnlyList<TopicPartition> partitions)
    {
        var report = new ResultReport(session.Json, DryRun.Verb(session, "stays", "cancel"));
        IReadOnlyList<PartitionResult> results = [.. await ForecastCancellationAsync(session, partitions)];
        if (
            results.Where(static each => each.Error is not (ErrorCode.None or ErrorCode.NoReassignmentInProgress)).ToArray()
            is [_, ..] invalid
        )
            results = invalid;
        else if (!DryRun.IsRequested(session))
            results = await MoveExecutor.CancelAsync(session, partitions);
        foreach (PartitionResult result in results)
        {
            if (result.Error == ErrorCode.NoReassignmentInProgress)
                report.AddUnchanged($"{result.Partition}", "is not being moved");
            else
                report.Add($"{result.Partition}", result.Error, result.Message);
        }

        await session.Check.RunAsync("whether a throttle stays", async () =>
        {
            if (await new ReplicationThrottle(session).DescribeAsync([partitions[0].Topic]) is [var rate, ..])
                Terminal.Warning($"the topic stays throttled ({rate}). When no other move is needed: moldau cluster rebalance --cancel");
        });
        return report.Complete();
    }

    private static async Task<IEnumerable<PartitionResult>> ForecastCancellationAsync(
        Session session,
        IReadOnlyList<TopicPartition> partitions
    )
    {
        var (topics, moving) = await OngoingReassignments.ReadAsync(session, [partitions[0].Topic]);
        return partitions.Select(each => new PartitionResult(
            each,
            moving.ContainsKey(each) ? ErrorCode.None
                : topics[0].Error != ErrorCode.None ? topics[0].Error
                : topics[0].Partition(each.Partition) is null ? ErrorCode.UnknownTopicOrPartition
                : ErrorCode.NoReassignmentInProgress,
            null
        ));
    }

    private static async Task<int> MoveAsync(
        Session session,
        IReadOnlyList<TopicPartition> partitions,
        IReadOnlyList<int> replicas,
        bool waits
    )
    {
        ClusterView view = await TopicView.ReadAsync(session, partitions[0].Topic);
        var report = new ResultReport(session.Json, DryRun.Verb(session, waits ? "moved" : "moving", "move"));
        var request = new MoveRequest(view, partitions, replicas, session.Parsed.GetValue(KeepFactor));
        string? doubt = Doubt(session, request, partitions[0].Topic, replicas);
        if (doubt is not null)
            Terminal.Warning(doubt);
        foreach (PartitionResult invalid in request.Invalid)
            report.Add($"{invalid.Partition}", invalid.Error, invalid.Message);
        if (request.Invalid.Count > 0)
        {
            Terminal.Error("nothing was moved");
            return report.Complete();
        }

        var plan = new BalancePlan(request.Moves, [], []);
        MoveRun run = await MoveRun.PrepareAsync(session, view, plan, waits ? [] : null, isExplicit: true);
        bool isRisky = !DryRun.IsRequested(session) && (doubt is not null || run.Findings.Count > 0);
        if (isRisky && !await Confirmation.AcceptsRiskAsync(session.Parsed, PlanReport.Summary(plan), session.Cancellation))
            return ExitCode.Failure;
        int code = DryRun.IsRequested(session) ? ExitCode.Success : await run.ExecuteAsync();
        Report(report, run.Ledger, partitions, waits && !DryRun.IsRequested(session));
        return Math.Max(code, report.Complete());
    }

    // In 'topic create' and 'topic alter', -r is the replication factor.
    private static string? Doubt(Session session, MoveRequest request, string topic, IReadOnlyList<int> replicas)
    {
        PlannedMove[] reduced = [.. request.Moves.Where(static move => move.To.Count < move.From.Count)];
        if (session.Parsed.GetValue(KeepFactor))
            return null;
        if (replicas is [> 1 and var id] && (reduced.Length > 0 || !session.IsSpecified(PartitionArguments.Numbers)))
            return $"--replicas takes broker ids: {id} means one replica of each partition, on broker {id}. "
                + $"For {id} replicas, run: {ShellCommand.Of("topic alter", topic).With("--replication-factor", id)}";
        return reduced.Length == 0
            ? null
            : $"this lowers the replication factor of {Phrases.Partitions(reduced.Select(static move => move.Partition))} to {replicas.Count}";
    }

    private static void Report(ResultReport report, MoveLedger ledger, IReadOnlyList<TopicPartition> partitions, bool hasWaited)
    {
        Dictionary<TopicPartition, PartitionResult> refused = ledger.Refused.ToDictionary(static result => result.Partition);
        foreach (TopicPartition partition in partitions)
        {
            (ErrorCode error, string? message) = ledger.States[partition] switch
            {
                MoveState.Refused => (refused[partition].Error, refused[partition].Message),
                MoveState.Deleted => (ErrorCode.UnknownTopicOrPartition, "the topic was deleted"),
                MoveState.Cancelled => (ErrorCode.NoReassignmentInProgress, "the move was cancelled"),
                MoveState.Moving when hasWaited => (ErrorCode.ReassignmentInProgress, "the move goes on"),
                MoveState.Waiting when hasWaited => (ErrorCode.NoReassignmentInProgress, "the move was not started"),
                _ => (ErrorCode.None, null),
            };
            report.Add($"{partition}", error, message);
        }
    }

    private static List<int> ReadIds(string text) =>
        [
            .. text.Split(',', StringSplitOptions.TrimEntries)
                .Select(static part =>
                    int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out int id)
                        ? id
                        : throw new UsageException($"--replicas: '{part}' is not a broker id")
                ),
        ];
}
