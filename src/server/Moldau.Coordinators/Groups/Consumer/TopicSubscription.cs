using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>Represents what a member subscribes to: topics by name, and those that its regular expression has matched. Immutable.</summary>
internal sealed class TopicSubscription(IReadOnlyCollection<string> names, MatchedTopics? matched)
{
    private HashSet<string>? lookup;

    /// <summary>Gets a key that is equal for members that subscribe to the same.</summary>
    public (string Names, MatchedTopics? Matched) Key => (string.Join(',', names), matched);

    /// <summary>Gets the names of all topics, also of those that do not exist.</summary>
    public IEnumerable<string> Topics => matched is null ? names : names.Concat(matched.Names);

    /// <summary>Returns whether a topic is among them. A deleted one is not.</summary>
    public bool Contains(Uuid topicId, IClusterView cluster) =>
        cluster.Find(topicId) is { } topic
        && (matched?.Names.Contains(topic.Name) == true || (lookup ??= names.ToHashSet(StringComparer.Ordinal)).Contains(topic.Name));
}
