using Moldau.Client.Admin;
using Moldau.Operations.Diagnosing.Observing;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>
/// Finds consumers that want a topic which does not exist. With other topics beside it, they show no lag and look healthy.
/// </summary>
internal static class SubscriptionRules
{
    // Each is compared with the names of all topics.
    private const int ComparedMax = 50;

    /// <summary>Returns the topics that consumers want, and that the examination has not seen.</summary>
    public static IEnumerable<string> ToLookUp(Evidence evidence) =>
        evidence
            .Groups.SelectMany(SubscriptionOf)
            .Union(Inquiries(evidence).Select(static each => each.Topic))
            .Where(topic => !evidence.HasTopic(topic));

    public static IEnumerable<Finding> Apply(Evidence evidence)
    {
        if (evidence.MissingTopics.Count == 0)
            return [];
        // A group without any partition has a finding of its own.
        IEnumerable<Want> subscribed =
            from watched in evidence.Groups
            where watched.Latest.Members.Any(static each => each.Assignment.Count > 0)
            from topic in MissingOf(evidence, watched)
            let members = watched.Latest.Members.Where(each => each.Subscription.Contains(topic)).Select(Phrases.Member)
            select new Want(
                Subject.Group(watched.Id),
                $"Group {watched.Id}, with {Phrases.List(members.Distinct())}, subscribes to",
                topic,
                [watched]
            );
        IEnumerable<Want> asked = Inquiries(evidence)
            .Where(each => evidence.MissingTopics.Contains(each.Topic) && !each.Groups.SelectMany(SubscriptionOf).Contains(each.Topic));
        return subscribed.Concat(asked).Select((want, index) => Found(want, index < ComparedMax ? MeantBy(evidence, want) : null));
    }

    /// <summary>Returns the topics to which a group subscribes, and which do not exist.</summary>
    public static string[] MissingOf(Evidence evidence, WatchedGroup watched) =>
        [.. SubscriptionOf(watched).Where(evidence.MissingTopics.Contains).Order(StringComparer.Ordinal)];

    private static IEnumerable<string> SubscriptionOf(WatchedGroup watched) =>
        watched.Latest.Members.SelectMany(static each => each.Subscription).Distinct();

    // In a classic group, librdkafka subscribes only to the topics that exist, and asks for the others at each refresh of its metadata.
    // That request names no group, and processes with the same client id and address are one client.
    private static IEnumerable<Want> Inquiries(Evidence evidence)
    {
        ILookup<(string, string), WatchedGroup> groups = (
            from watched in evidence.Groups
            where watched.Latest is { Type: "classic", ProtocolType: "consumer" }
            from member in watched.Latest.Members.Select(static each => (each.ClientId, each.Host.TrimStart('/'))).Distinct()
            select (member, watched)
        ).ToLookup(static each => each.member, static each => each.watched);
        return from client in evidence.Applications
            let own = groups[(client.Identity.ClientId, client.Identity.Address)].ToArray()
            where own.Length > 0 && client.Connections > 0
            from error in client.Errors
            where error is { Api: "Metadata", Error: "UNKNOWN_TOPIC_OR_PARTITION" } && evidence.SeverityAt(error.LastMs) is not null
            let topic = ErrorRules.TopicOf(error)
            // Moldau's commands ask for the topic of a service, such as tables, to find out whether that service is in use.
            where topic is not null && !ServiceTopics.Contains(topic)
            select new Want(
                own is [var only] ? Subject.Group(only.Id) : Subject.Client(client.Identity.ClientId),
                $"Client {Phrases.Client(client.Identity)}, a member of group {Phrases.List(own.Select(static each => each.Id))}, "
                    + $"has asked {evidence.Ago(error.LastMs)} for",
                topic,
                own
            );
    }

    private static string? MeantBy(Evidence evidence, Want want) =>
        evidence
            .View.Topics.Select(static each => each.Name)
            .FirstOrDefault(other =>
                CreationRules.IsMisspelling(want.Topic, other) && !want.Groups.All(each => SubscriptionOf(each).Contains(other))
            );

    // Without a similar name it is a notice: applications also wait for topics that others create later, such as those for retries.
    private static Finding Found(Want want, string? meant) =>
        new(
            RuleNames.TopicMissing,
            meant is null ? Severity.Notice : Severity.Warning,
            want.Subject,
            $"{want.Opening} topic {want.Topic}, which does not exist."
                + (meant is null ? "" : $" It may have meant {meant}, which it does not read."),
            [new Remedy("Correct the name in that application, or create the topic.", ShellCommand.Of("topic list"))]
        );

    private sealed record Want(Subject Subject, string Opening, string Topic, WatchedGroup[] Groups);
}
