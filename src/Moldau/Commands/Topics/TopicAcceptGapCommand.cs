using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Commands.Clusters.Moving;
using Moldau.Insight;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Insight;
using Moldau.Operations.Integrity;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic accept-gap</c>.</summary>
internal static class TopicAcceptGapCommand
{
    private static readonly Argument<string> Topic = new("TOPIC")
    {
        Description = $"The topic or its partitions, as {PartitionArguments.Syntax}.",
    };
    private static readonly Option<string?> Offsets = new("--offsets")
    {
        Description = "Only the damaged records from the first to the last of these offsets.",
        HelpName = "FIRST-LAST",
    };
    private static readonly Option<bool> Force = new("--force")
    {
        Description = "Also while a replica or the object store, which may have an intact copy, does not answer, or has one without proof.",
    };

    private static readonly Option<bool> Backup = new("--backup")
    {
        Description = "Instead, give up the records that only the backup has since an empty replica became the leader.",
    };

    // A broker asks all sources once more before it answers, and waits for those that hang.
    private static readonly TimeSpan UsualDeadline = TimeSpan.FromMinutes(5);

    public static Command Create() =>
        Session
            .SetAction(
                new Command("accept-gap", "Give up corrupt records that have no intact copy, so that consumers can read past them.")
                {
                    Topic,
                    Offsets,
                    Force,
                    Backup,
                    DryRun.Option,
                    Confirmation.Yes,
                },
                RunAsync
            )
            .WithExamples("moldau topic accept-gap lines --dry-run", "moldau topic accept-gap lines:2 --offsets 1200-1299");

    private static async Task<int> RunAsync(Session session)
    {
        (long from, long to) = OffsetsOf(session.Parsed.GetValue(Offsets));
        PlanExecution.ThrowIfCannotAsk(session);
        Dictionary<TopicPartition, IReadOnlyList<int>> replicas = await ReplicasAsync(session);
        ClusterDescription cluster = await session.Admin.Cluster.DescribeAsync(session.Cancellation);
        if (session.Parsed.GetValue(Backup))
        {
            return session.Parsed.GetValue(Offsets) is null && !session.Parsed.GetValue(Force)
                ? await HeldBackupRelease.RunAsync(session, cluster, replicas.Keys)
                : throw new UsageException("--backup gives up all saved records of a partition, and takes neither --offsets nor --force");
        }

        int[] brokers = [.. replicas.Values.SelectMany(static each => each).Distinct()];
        ClusterIntegrity integrity = await ClusterIntegrity.AskAsync(session, cluster, brokers, null, session.Timeout);
        GapPlan[] plans =
        [
            .. replicas.Select(each => GapPlan.Of(integrity, each.Key, each.Value, from, to)).Where(static plan => plan.Damage.Count > 0),
        ];
        if (plans.Length == 0)
            return Complete(session, plans, false, WithoutGaps(integrity));
        if (!session.Json)
            IntegrityTables.Damage(plans.SelectMany(static plan => plan.Damage)).WriteNames();
        if (Refusals(session, plans) is [_, ..] refusals)
            return Complete(session, plans, false, refusals);
        if (DryRun.IsRequested(session))
            return Complete(session, plans, false, []);
        if (!await Confirmation.AskAsync(session.Parsed, $"Give up {Describe(plans)} for good?", session.Cancellation))
            return ExitCode.Failure;

        List<string> failures = [];
        foreach (GapPlan plan in plans)
        {
            // Each replica, because one may have found its damage only since the look.
            foreach (int broker in replicas[plan.Partition].Where(integrity.Reports.ContainsKey))
            {
                if (await AcceptAsync(session, cluster, plan, broker) is { } failure)
                    failures.Add($"{plan.Partition}: {failure}");
            }
        }

        return Complete(session, plans, failures.Count == 0, failures);
    }

    private static (long From, long To) OffsetsOf(string? text)
    {
        if (text is null)
            return (0, long.MaxValue);
        long[] ends =
        [
            .. text.Split('-')
                .Select(static each => long.TryParse(each, NumberStyles.None, CultureInfo.InvariantCulture, out long offset) ? offset : -1),
        ];
        return ends is [>= 0 and var first, < long.MaxValue and var last] && first <= last
            ? (first, last + 1)
            : throw new UsageException($"--offsets {text}: expected FIRST-LAST, for example 1200-1299");
    }

    // The leader comes first: only it may take records without proof, which the others then copy.
    private static async Task<Dictionary<TopicPartition, IReadOnlyList<int>>> ReplicasAsync(Session session)
    {
        List<TopicPartition> partitions = await PartitionArguments.ResolveAsync(session, [session.Parsed.GetValue(Topic)!]);
        TopicMetadata topic = (await session.Admin.Topics.DescribeAsync([partitions[0].Topic], session.Cancellation))[0];
        return partitions
            .Distinct()
            .ToDictionary(
                static id => id,
                id =>
                    topic.Partitions.FirstOrDefault(each => each.Number == id.Partition) is { } partition
                        ? (IReadOnlyList<int>)[.. partition.Replicas.OrderBy(replica => replica != partition.LeaderId)]
                        : throw new Client.KafkaException(ErrorCode.UnknownTopicOrPartition, $"there is no partition {id}")
            );
    }

    // Without the report of each replica, it is unknown whether there are gaps.
    private static List<string> WithoutGaps(ClusterIntegrity integrity)
    {
        List<string> failures = [.. integrity.Silent.Select(static each => ClusterIntegrity.Explain(each, "Describe"))];
        if (integrity.Reports.Values.Any(static report => report.OmittedRanges > 0))
            failures.Add("the brokers have more damaged ranges than they list: deal with those of 'moldau cluster scrub --status' first");
        if (failures.Count == 0)
            Console.Error.WriteLine(
                "No damaged records are known there. Nothing was changed. Damage in tiered storage is known only after a consumer has met it."
            );
        return failures;
    }

    private static List<string> Refusals(Session session, GapPlan[] plans)
    {
        List<string> doubts = [.. plans.SelectMany(static plan => plan.Doubts.Select(doubt => $"{plan.Partition}: {doubt}"))];
        if (doubts.Count > 0 && !session.Parsed.GetValue(Force))
            return [.. doubts, "an intact copy may still exist, so nothing was changed: let the repair end, or add --force"];
        doubts.ForEach(Terminal.Warning);
        foreach (
            SilentNode other in plans
                .SelectMany(static plan => plan.Silent)
                .Where(static each => each.Cause == SilenceCause.Unsupported)
                .Distinct()
        )
            Terminal.Warning($"{ClusterIntegrity.Explain(other, "Describe")}. Its replica stays as it is");
        return [];
    }

    private static string Describe(IEnumerable<GapPlan> plans) =>
        string.Join(
            "; ",
            plans.Select(static plan =>
                $"{string.Join(", ", plan.Gaps.Select(static gap => BrokerDamage.Offsets(gap.From, gap.To)))} of {plan.Partition}"
            )
        );

    // Returns why the broker still has a gap; null if it has none.
    private static async Task<string?> AcceptAsync(Session session, ClusterDescription cluster, GapPlan plan, int broker)
    {
        TimeSpan deadline = session.IsTimeoutGiven ? session.Timeout : UsualDeadline;
        // One attempt of the broker copies a bounded number of bytes, so that it is repeated while the damage shrinks.
        for (long left = long.MaxValue; left > 0; )
        {
            // An object in the tier is replaced only when all its gaps are accepted, so the last answer counts.
            BrokerDamage[] rest = [];
            foreach ((long from, long to) in plan.Gaps)
            {
                var gap = new GapOrder(plan.Partition.Topic, plan.Partition.Partition, from, to, session.Parsed.GetValue(Force));
                ClusterIntegrity after = await ClusterIntegrity.AskAsync(session, cluster, [broker], new() { Gap = gap }, deadline);
                if (after.Silent is [var silent, ..])
                    return ClusterIntegrity.Explain(silent, "Alter");
                rest = [.. plan.Gaps.SelectMany(each => GapPlan.Of(after, plan.Partition, [broker], each.From, each.To).Damage)];
            }

            (long before, left) = (left, rest.Sum(static each => each.Entry.To - each.Entry.From));
            if (left >= before)
                return $"broker {broker} still has damage in {rest[0].Place}: {IntegrityTables.DetailsOf(rest[0].Entry)}";
        }

        return null;
    }

    private static int Complete(Session session, GapPlan[] plans, bool isAccepted, List<string> failures)
    {
        if (session.Json)
            JsonText.Write(
                new JsonObject
                {
                    ["accepted"] = isAccepted,
                    ["damage"] = IntegrityTables.Damage(plans.SelectMany(static plan => plan.Damage)).ToJson(),
                    ["errors"] = JsonArrays.Of(failures),
                }
            );
        else if (failures.Count == 0 && plans.Length > 0)
            Console.Error.WriteLine(
                isAccepted
                    ? $"Gave up {Describe(plans)}, except records of which a copy was still found."
                    : $"Would give up {Describe(plans)}."
            );
        failures.ForEach(Terminal.Error);
        return failures.Count == 0 ? ExitCode.Success : ExitCode.Failure;
    }
}
