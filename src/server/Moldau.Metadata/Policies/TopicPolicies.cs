using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;

namespace Moldau.Metadata.Policies;

/// <summary>Represents all topic policies of a cluster. Immutable.</summary>
public sealed class TopicPolicies
{
    // The longest first. Among equal ones, the policy's own prefix comes before one for dead letters.
    private readonly (string Prefix, TopicPolicy Policy)[] byPrefix;

    /// <summary>Initializes a set of policies with different prefixes.</summary>
    public TopicPolicies(IEnumerable<TopicPolicy> policies)
    {
        All = [.. policies.OrderBy(static each => each.Prefix, StringComparer.Ordinal)];
        byPrefix =
        [
            .. from policy in All
            from prefix in policy.Prefixes
            orderby prefix.Length descending, policy.Prefix.Length descending
            select (prefix, policy),
        ];
    }

    /// <summary>Gets the policies in ordinal order of their prefixes.</summary>
    public IReadOnlyList<TopicPolicy> All { get; }

    /// <summary>Returns the policies in the metadata.</summary>
    public static TopicPolicies Of(MetadataImage image) => Of(image.Configs.Of(ConfigResource.ClusterDefault));

    /// <summary>Returns the policies among the dynamic configs for all brokers.</summary>
    public static TopicPolicies Of(IEnumerable<KeyValuePair<string, string>> cluster) =>
        new(from each in cluster let name = PolicyKeys.PolicyIn(each.Key) where name is not null select Read(name, each.Value));

    /// <summary>Returns a stored policy. One that a later release or Apache Kafka has stored may be <see cref="TopicPolicy.Unreadable"/>.</summary>
    /// <param name="name">The prefix, or <c>*</c> for all topics.</param>
    /// <param name="text">The entries.</param>
    public static TopicPolicy Read(string name, string text)
    {
        try
        {
            return PolicyText.Parse(name, text);
        }
        catch (FormatException invalid)
        {
            return new TopicPolicy(name == PolicyKeys.AllTopics ? "" : name) { Unreadable = invalid.Message };
        }
    }

    /// <summary>Returns the policy with the longest prefix of a topic; null if there is none. The cluster's own topics have none.</summary>
    public TopicPolicy? For(string topic)
    {
        if (TopicNames.IsOfCluster(topic))
            return null;
        foreach ((string prefix, TopicPolicy policy) in byPrefix)
        {
            if (topic.StartsWith(prefix, StringComparison.Ordinal))
                return policy;
        }

        return null;
    }

    /// <summary>Returns those of some topics to which a policy of this set applies.</summary>
    public IEnumerable<string> Among(IEnumerable<string> topics, TopicPolicy policy)
    {
        IReadOnlyList<string> prefixes = policy.Prefixes;
        return from name in topics
            where name.StartsWith(prefixes[0], StringComparison.Ordinal) || name.StartsWith(prefixes[^1], StringComparison.Ordinal)
            where ReferenceEquals(For(name), policy)
            select name;
    }

    /// <summary>Returns the team whose prefix a topic has, also if a longer prefix has a policy without a team; null if there is none.</summary>
    public string? TeamOf(string topic) =>
        Array.Find(byPrefix, each => each.Policy.Team is not null && topic.StartsWith(each.Prefix, StringComparison.Ordinal)).Policy?.Team;

    /// <summary>Returns why the prefix of a team would give it topics of another team, or the reverse; null if it would not.</summary>
    public string? OverlapOf(TopicPolicy policy) =>
        (
            from other in byPrefix
            where policy.Team is not null && other.Policy.Team is not null && other.Policy.Team != policy.Team
            from own in policy.Prefixes
            where own.StartsWith(other.Prefix, StringComparison.Ordinal) || other.Prefix.StartsWith(own, StringComparison.Ordinal)
            orderby own.Length
            select $"the prefix '{own}' of the team {policy.Team} overlaps with '{other.Prefix}' of the team {other.Policy.Team}, so that "
                + "one team would own topics of the other. End each prefix with a separator, such as '.'"
        ).FirstOrDefault();
}
