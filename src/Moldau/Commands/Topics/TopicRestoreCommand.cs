using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Recovery.Refills;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Metadata;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Tiering.Backups;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic restore</c>.</summary>
internal static class TopicRestoreCommand
{
    private static readonly Argument<string> Name = new("NAME") { Description = "The deleted topic, or with --at the topic at that time." };

    private static readonly Option<string?> Id = new("--id")
    {
        Description = "The id of the topic, if several of this name were deleted; the plan lists them. Default: the last one.",
        HelpName = "ID",
    };

    private static readonly Option<string?> As = new("--as")
    {
        Description = "The name of the new topic. Default: NAME, which must not exist then.",
        HelpName = "NAME",
    };

    private static readonly Option<bool> NoWait = new("--no-wait")
    {
        Description = "Exit when the topic exists. Otherwise wait for its records, and exit with 1 if some are missing.",
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command(
                    "restore",
                    "Restore a deleted topic from the backup, or a topic as it was at a time, with its records and configs."
                )
                {
                    Name,
                    RestoreTime.At,
                    As,
                    RestoreTime.Inconsistent,
                    Id,
                    Confirmation.Consent,
                    NoWait,
                    DryRun.Option,
                },
                RunAsync
            )
            .WithExamples(
                "moldau topic restore lines",
                "moldau topic restore orders --at 09:55+01:00 --as orders-before",
                "moldau topic restore lines --dry-run"
            );

    private static async Task<int> RunAsync(Session session)
    {
        ParseResult parsed = session.Parsed;
        var wish = Wish.Of(parsed, RestoreTime.Of(parsed, session.Time));
        DescribeClusterResponse answer = await AskAsync(session, wish);
        RestorePlan? plan = PlanTag.PlanOf(answer);
        RestorePlanOutput? output = plan is null
            ? null
            : new(plan, $"at {string.Join(',', session.Options.BootstrapServers)}", wish.Asked, wish.Time);
        if (!session.Json)
            output?.Write(session.Time);
        (ErrorCode error, string? message) =
            answer.ErrorCode != 0 ? ((ErrorCode)answer.ErrorCode, answer.ErrorMessage)
            : FindObjection(session, wish, plan) is { } objection ? (ErrorCode.InvalidRequest, objection)
            : await CreateAsync(session, wish, plan);
        var report = new ResultReport(session.Json, DryRun.Verb(session, "restored", "restore"));
        report.Add(wish.Target, error, message);
        return report.Complete(output is null ? null : KeyValuePair.Create("plan", (JsonNode?)output.ToJson()));
    }

    private static string? FindObjection(Session session, Wish wish, RestorePlan? plan) =>
        plan is not null
            ? plan.FindObjection(session.Parsed.GetValue(Confirmation.Consent))
            : PointRules.ExplainFuture(wish.Time?.Ms ?? 0, session.Time.GetUtcNow().ToUnixTimeMilliseconds());

    // Returns the first answer with a plan or a refusal. Brokers without a backup give neither.
    private static async Task<DescribeClusterResponse> AskAsync(Session session, Wish wish)
    {
        (DescribeClusterResponse? answer, KafkaException? failure) = (null, null);
        foreach (int broker in (await session.Admin.Cluster.DescribeAsync(session.Cancellation)).Brokers.Select(static each => each.Id))
        {
            try
            {
                KafkaConnection connection = await session.Client.Cluster.BrokerAsync(broker, LinkPurpose.Reports, session.Cancellation);
                answer = await connection.SendAsync(
                    PlanTag.Ask(wish.Target, wish.Value),
                    session.Timeout + TopicChooser.FinalTime,
                    cancellation: session.Cancellation
                );
                if (answer.ErrorCode != 0 || PlanTag.PlanOf(answer) is not null)
                    return answer;
            }
            catch (KafkaException e)
            {
                failure = e;
            }
        }

        return answer ?? throw failure ?? new KafkaException(ErrorCode.BrokerNotAvailable, "the cluster has no running broker");
    }

    // The broker plans again, and refuses a shortfall that is not the accepted one.
    private static async Task<(ErrorCode, string?)> CreateAsync(Session session, Wish wish, RestorePlan? plan)
    {
        Dictionary<string, string> configs = new() { [RestoredTopicId.Key] = (plan is null ? wish : wish.PinnedTo(plan)).Value };
        if (plan?.FindObjection(acceptedId: null) is not null)
            configs[RestoredTopicId.AcceptedPlanKey] = plan.Id;
        var topic = new NewTopic(wish.Target, -1, -1) { Configs = configs };
        TopicCreation result = (await session.Admin.Topics.CreateAsync([topic], DryRun.IsRequested(session), session.Cancellation))[0];
        if (result.Error != ErrorCode.None)
            return (result.Error, result.Message);
        string? origin =
            result.Id != Uuid.Zero && wish.Time is not null
                ? $"It gets the records of the restore point {PointName.Format(TopicAtTime.PointMsOf(result.Id))}, and has no retention."
                : null;
        if (plan is null)
            Terminal.Warning(
                $"the brokers are of an earlier release, which makes no plan: records may be missing unnoticed. {origin}".Trim()
            );
        return (DryRun.IsRequested(session) || session.Parsed.GetValue(NoWait) ? [] : await RestoreWait.RunAsync(session, result)) switch
        {
            null => (ErrorCode.UnknownTopicOrPartition, "The topic was deleted before its records were restored."),
            [] => (ErrorCode.None, origin ?? result.Message),
            var gaps => (ErrorCode.CorruptMessage, $"The topic was created, but is incomplete. {string.Join(' ', gaps)}"),
        };
    }

    private sealed record Wish(string Source, string Target, string TopicId, AskedTime? Time, bool AllowsInconsistent)
    {
        public string Value =>
            Time is { } time
                ? new TopicAtTime(Source, time.Ms, AllowsInconsistent).ToString()
                : new DeletedTopicName(Source, TopicId).ToString(Target);

        public string Asked =>
            Time is not null ? $"the topic '{Source}'"
            : TopicId.Length > 0 ? $"the deleted topic '{Source}' with the id {TopicId}"
            : $"the last deleted topic '{Source}'";

        public static Wish Of(ParseResult parsed, AskedTime? time)
        {
            (string name, string? id, bool allowsInconsistent) = (
                parsed.GetValue(Name)!,
                parsed.GetValue(Id),
                parsed.GetValue(RestoreTime.Inconsistent)
            );
            string? mistake =
                id is not null && time is not null ? "--id and --at cannot be used together: the time tells which topic had the name"
                : allowsInconsistent && time is null ? "--inconsistent needs --at"
                : id is not null && !Uuid.TryParse(id, out _) ? $"--id {id}: expected the id of a topic, 22 characters"
                : null;
            return mistake is null
                ? new Wish(name, parsed.GetValue(As) ?? name, id ?? "", time, allowsInconsistent)
                : throw new UsageException(mistake);
        }

        // A topic that is deleted, or a point that is taken, after the plan was made must not take the place of the planned one. The id of
        // a plan with shortfalls names its point.
        public Wish PinnedTo(RestorePlan plan) =>
            this with
            {
                TopicId = plan.TopicId.ToString(),
                Time = Time is { } time && plan.Shortfalls.Count == 0 ? time with { Ms = plan.PointMs } : Time,
            };
    }
}
