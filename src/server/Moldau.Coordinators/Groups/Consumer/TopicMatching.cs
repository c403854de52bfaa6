using Moldau.Coordinators.Patterns;
using Moldau.Coordinators.Runtime;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>
/// Matches the regular expressions of a group with all topics, on another thread than the shard. A member gets only topics that it may
/// describe.
/// </summary>
internal sealed class TopicMatching
{
    /// <summary>Shortest time until topics are matched again because of an expression that no topic was matched with yet.</summary>
    private const long NewExpressionPauseMs = 1_000;

    /// <summary>Shortest time until topics are matched again for another reason, as in Kafka.</summary>
    private const long PauseMs = 10_000;

    private readonly List<(string Regex, IClientPermissions Client, MatchedTopics? Former)> expressions = [];
    private readonly IClusterView cluster;

    public TopicMatching(ConsumerGroup group, GroupActivity activity, IClusterView cluster)
    {
        this.cluster = cluster;
        var known = new HashSet<string>(StringComparer.Ordinal);
        foreach ((string memberId, IClientPermissions client) in activity.Clients.ToList())
        {
            // A static member may have returned with another id.
            if (group.Find(memberId)?.Regex is not { } regex)
                activity.Clients.Remove(memberId);
            else if (known.Add(regex))
                expressions.Add((regex, client, group.Regexes.GetValueOrDefault(regex)));
        }
    }

    /// <summary>Returns whether topics have to be matched now.</summary>
    public static bool IsDue(ConsumerGroup group, GroupActivity activity, long nowMs, long intervalMs)
    {
        // After a load, nothing is known of the permissions of a member until its first heartbeat.
        if (!group.HasRegexes || activity.Clients.Count == 0)
            return false;
        if (activity.MatchingFailedMs is { } failedMs && !HasPassed(PauseMs, failedMs, nowMs))
            return false;
        long lastMs = group.Regexes.Count == 0 ? long.MinValue / 2 : group.Regexes.Values.Max(static matched => matched.TimestampMs);
        long pauseMs =
            HasNewExpression(group, activity) ? NewExpressionPauseMs
            : activity.TopicChanges != activity.MatchedChanges ? PauseMs
            : intervalMs;
        return HasPassed(pauseMs, lastMs, nowMs);
    }

    /// <summary>Returns the topics of each expression, except those whose members have not sent a heartbeat since the load.</summary>
    public IReadOnlyDictionary<string, IReadOnlyCollection<string>> Compute()
    {
        var matched = new Dictionary<string, IReadOnlyCollection<string>>(StringComparer.Ordinal);
        foreach ((string regex, IClientPermissions client, MatchedTopics? former) in expressions)
        {
            // An expression that Apache Kafka has accepted and this library does not keeps its topics.
            matched[regex] = RegularExpression.Parse(regex, out _) is { } expression
                ? [.. cluster.TopicNames.Where(name => expression.IsMatch(name) && client.MayDescribe(name))]
                : [.. former?.Names ?? Enumerable.Empty<string>()];
        }

        return matched;
    }

    private static bool HasNewExpression(ConsumerGroup group, GroupActivity activity) =>
        group.SubscribedRegexes.Any(regex =>
            !group.Regexes.ContainsKey(regex) && activity.Clients.Keys.Any(memberId => group.Find(memberId)?.Regex == regex)
        );

    // The clock may have been set back.
    private static bool HasPassed(long pauseMs, long sinceMs, long nowMs) => nowMs - sinceMs >= pauseMs || nowMs < sinceMs;
}
