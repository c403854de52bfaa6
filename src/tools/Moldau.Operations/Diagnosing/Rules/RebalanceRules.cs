using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds groups that rebalance again and again, and the member that causes it.</summary>
internal static class RebalanceRules
{
    public const string PollInterval = "max.poll.interval.ms";

    // A cycle is over when the next turn is overdue: after twice its period, but not before this time.
    private const long OverdueMs = 60_000;

    // Without events, a rebalance that lasts for a whole watch is reported if that was at least this long.
    private const double LongRebalanceSeconds = 10;

    public static IEnumerable<Finding> Apply(Evidence evidence)
    {
        ILookup<string, ClusterEvent> events = evidence
            .RecentEvents.Where(static each => each.SubjectType == SubjectTypes.Group)
            .ToLookup(static each => each.Subject);
        return evidence
            .Groups.Where(group => !ConnectorRules.ExplainsRebalances(evidence, group.Id))
            .Select(group => OfEvents(evidence, group, [.. events[group.Id]]) ?? OfLooks(evidence, group))
            .OfType<Finding>();
    }

    /// <summary>Returns the end of a sentence about a departure: <c>member reader (10.0.3.17) has left 3 min ago: reason.</c></summary>
    public static string Describe(Evidence evidence, ClusterEvent departure) =>
        $"{MemberOf(departure)} {Deed(departure)} {evidence.Ago(departure.LastMs)}{ReasonOf(departure)}{LimitOf(departure)}.";

    private static Finding? OfEvents(Evidence evidence, WatchedGroup group, ClusterEvent[] events)
    {
        long lastArrivalMs = events
            .Where(static each => each.Is(EventCatalog.MemberJoined))
            .Select(static each => each.LastMs)
            .DefaultIfEmpty()
            .Max();
        ClusterEvent[]? cycle = events
            .Where(IsDisturbance)
            .GroupBy(static each => (each.Kind, each.Text(EventField.Reason), each.Text(EventField.Setting)))
            .Select(static same => same.ToArray())
            .Where(same => IsCycle(same, group.Latest.Members, lastArrivalMs, evidence.Insight.NowMs))
            .OrderByDescending(static same => (same[0].Text(EventField.Setting) is not null, same.Sum(static each => each.Count)))
            .FirstOrDefault();
        if (cycle is null)
            return null;
        ClusterEvent worst = cycle.MaxBy(static each => (each.Count, each.LastMs))!;
        string? setting = worst.Text(EventField.Setting);
        bool isLate = worst.Is(EventCatalog.MemberLeft) && worst.Text(EventField.Reason) is null && HasKeptRunning(evidence, worst);
        string text =
            $"Group {group.Id} rebalances again and again: {MemberOf(worst)}"
            + (cycle.Length > 1 ? $", like {Numbers.Of(cycle.Length - 1, "other")}," : "")
            + $" {Deed(worst)} {cycle.Sum(static each => each.Count)} times in {Phrases.Time(evidence.Insight.NowMs - cycle.Min(static each => each.FirstMs))}"
            + ReasonOf(worst)
            + (isLate ? $" while its process went on running, as librdkafka does when it exceeds {PollInterval}" : "")
            + $"{LimitOf(worst)}.";
        return Found(
            group,
            text,
            [
                new Remedy(Advice(isLate ? PollInterval : setting)),
                new Remedy("The events have the whole story.", ShellCommand.Of("event list", group.Id)),
            ]
        );
    }

    // Librdkafka gives no reason when it leaves. A consumer that is closed or restarted closes its connections too.
    private static bool HasKeptRunning(Evidence evidence, ClusterEvent left) =>
        evidence
            .Insight.Reports.Where(report => report.Node == left.Node)
            .SelectMany(static report => report.Clients)
            .Any(client =>
                (client.Identity.ClientId, client.Identity.Address) == (left.Text(EventField.Client), left.Text(EventField.Address))
                && client.Requests.Connects - client.Connections < left.Count
            );

    // A rebalance for an arrival or a departure repeats that event. An arrival has a setting if the member had left while it ran.
    private static bool IsDisturbance(ClusterEvent each) =>
        each.Is(EventCatalog.MemberLeft)
        || each.Is(EventCatalog.MemberRemoved)
        || (each.Is(EventCatalog.MemberJoined) && each.Text(EventField.Setting) is not null)
        || (
            each.Is(EventCatalog.RebalanceStarted)
            && each.Text(EventField.Client) is not null
            && !RepeatsEvent(each.Text(EventField.Reason) ?? "")
        );

    private static bool RepeatsEvent(string reason) =>
        ((string[])["it has joined", "it has left", "it was removed"]).Any(start => reason.StartsWith(start, StringComparison.Ordinal));

    // A deployment makes each member leave once, and a shutdown makes all of them leave for good. An exceeded limit is never planned.
    private static bool IsCycle(ClusterEvent[] same, IReadOnlyList<MemberDescription> members, long lastArrivalMs, long nowMs)
    {
        long count = same.Sum(static each => each.Count),
            firstMs = same.Min(static each => each.FirstMs),
            lastMs = same.Max(static each => each.LastMs);
        int alike = members.Count(each =>
            each.ClientId == same[0].Text(EventField.Client) && each.Host.TrimStart('/') == same[0].Text(EventField.Address)
        );
        long least =
            same[0].Text(EventField.Setting) is not null ? Math.Min(3, same.Length + 1)
            : same is [var only] && members.Count > 0 && !only.Is(EventCatalog.RebalanceStarted) ? Math.Max(3, (2 * alike) + 1)
            : Math.Max(5, (2 * members.Count) + 3);
        return count >= least
            && (lastArrivalMs > firstMs || same[0].Is(EventCatalog.RebalanceStarted))
            && nowMs - lastMs <= Math.Max(OverdueMs, 2 * (lastMs - firstMs) / (count - 1));
    }

    // All that Apache Kafka tells.
    private static Finding? OfLooks(Evidence evidence, WatchedGroup group)
    {
        Remedy advice = new(
            $"Read the logs of the members. The usual causes are restarts, and more time between two polls than {PollInterval} allows.",
            ShellCommand.Of("group members", group.Id)
        );
        if (group.Seconds >= LongRebalanceSeconds && group.Looks.All(WatchedGroup.IsRebalancing))
            return Found(
                group,
                $"Group {group.Id} has been rebalancing for all {group.Seconds:0} s of the examination: it waits for a member that does not poll, "
                    + $"for up to {PollInterval}. Its members are {Phrases.List(group.Latest.Members.Select(Phrases.Member))}.",
                [advice]
            );
        if (evidence.Insight.Reports.Any(report => report.Node == group.Latest.Coordinator))
            return null;
        HashSet<string> old = [.. group.Looks[0].Members.Select(static each => each.Id)];
        MemberDescription? flapping = group.Departed.FirstOrDefault(gone =>
            !old.Contains(gone.Id) && group.Departed.Count(each => (each.ClientId, each.Host) == (gone.ClientId, gone.Host)) > 1
        );
        return flapping is null
            ? null
            : Found(
                group,
                $"Group {group.Id} rebalances again and again: member {Phrases.Member(flapping)} keeps leaving and joining.",
                [advice]
            );
    }

    private static Finding Found(WatchedGroup group, string text, Remedy[] remedies) =>
        new(RuleNames.GroupRebalancing, Severity.Warning, Subject.Group(group.Id), text, remedies);

    private static string MemberOf(ClusterEvent each) =>
        $"member {each.Text(EventField.Instance) ?? each.Text(EventField.Client)} ({each.Text(EventField.Address)})";

    private static string ReasonOf(ClusterEvent each) => each.Text(EventField.Reason) is { } reason ? $": {reason.TrimEnd('.')}" : "";

    private static string LimitOf(ClusterEvent each) =>
        each.Text(EventField.Setting) is { } setting ? $" ({setting}={each.Text(EventField.Limit)})" : "";

    private static string Deed(ClusterEvent each) =>
        each.Is(EventCatalog.MemberLeft) ? "has left"
        : each.Is(EventCatalog.MemberRemoved) ? "was removed"
        : each.Is(EventCatalog.MemberJoined) ? "has come back"
        : "has begun a rebalance";

    private static string Advice(string? setting) =>
        setting switch
        {
            PollInterval =>
                $"It takes too long for the records of one poll. In that consumer, raise {PollInterval}, or take fewer at a time (max.poll.records in Java).",
            null => "Read the log of that application: it restarts, creates a new consumer, or changes its subscription. "
                + "With group.instance.id, a restart causes no rebalance.",
            _ => $"That process dies, pauses or loses its network. Read its log, or raise {setting}.",
        };
}
