using Moldau.Coordinators.Groups.Assignment;
using Moldau.Coordinators.Runtime;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>Represents what a shard does for a consumer group beside its records. Not durable.</summary>
internal sealed class GroupActivity : GroupWork<MemberRequest>
{
    private (IReadOnlySet<string> Topics, long Hash)? metadata;

    /// <summary>Gets or sets whether subscribed topics may have changed since the group epoch began.</summary>
    public bool MayHaveChangedTopics { get; private set; } = true;

    /// <summary>
    /// Gets or sets the number of changes after which regular expressions may match other topics than before. The load is one.
    /// </summary>
    public int TopicChanges { get; set; } = 1;

    /// <summary>Gets or sets how many of these changes the topics in the records are from.</summary>
    public int MatchedChanges { get; set; }

    /// <summary>Gets or sets when matched topics could not be written, because there are too many for a batch, for example; null if they could.</summary>
    public long? MatchingFailedMs { get; set; }

    /// <summary>
    /// Gets the members that have sent a regular expression since the load, with what they may see. Ordered, so that the same member decides
    /// each time.
    /// </summary>
    public SortedDictionary<string, IClientPermissions> Clients { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// Gets or sets the number of members with which the group could not become a classic one, because its record was too large; null if that
    /// was not tried.
    /// </summary>
    public int? UnconvertibleSize { get; set; }

    /// <summary>Gets the members with the classic protocol that have been told to join again.</summary>
    public HashSet<string> Rejoining { get; } = new(StringComparer.Ordinal);

    /// <summary>Returns the hash of the subscribed topics, which is expensive for many topics.</summary>
    public long MetadataHashOf(ConsumerGroup group, IClusterView cluster, MetadataHash hashes)
    {
        IReadOnlySet<string> topics = group.SubscribedTopics;
        long hash =
            metadata is { } known && (ReferenceEquals(known.Topics, topics) || known.Topics.SetEquals(topics))
                ? known.Hash
                : hashes.Of(cluster, topics);
        metadata = (topics, hash);
        return hash;
    }

    /// <summary>Called when subscribed topics have changed.</summary>
    public void TopicsChanged()
    {
        metadata = null;
        MayHaveChangedTopics = true;
    }

    /// <summary>Called when the record of the group has the hash of the current topics.</summary>
    public void TopicsAreCurrent() => MayHaveChangedTopics = false;
}
