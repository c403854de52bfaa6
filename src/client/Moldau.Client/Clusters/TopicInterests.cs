using Moldau.Protocol;

namespace Moldau.Client.Clusters;

/// <summary>
/// Holds the topics whose metadata a client requests. A consumer's topics stay until the consumer releases them. Other topics, such as
/// those of producers, stay until they have been idle for <see cref="Limits.UnusedTopicAge"/> (<c>metadata.max.idle.ms</c>). Thread-safe.
/// </summary>
internal sealed class TopicInterests(TimeProvider time)
{
    private readonly Lock gate = new();
    private readonly SortedDictionary<string, Interest> topics = new(StringComparer.Ordinal);
    private int version;

    /// <summary>Gets a number that changes when the topics require a new request.</summary>
    public int Version => Volatile.Read(ref version);

    /// <summary>Adds a topic.</summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="mayCreate">Whether the broker may create the topic. For a consumer this ends when the topic exists, so that a deleted
    /// topic is not created again.</param>
    /// <param name="owner">The consumer; 0 if the topic is needed for a single use.</param>
    /// <exception cref="KafkaException">The client uses <see cref="Limits.KnownTopics"/> topics already.</exception>
    public void Add(string topic, bool mayCreate, int owner)
    {
        lock (gate)
        {
            bool isNew = !topics.TryGetValue(topic, out Interest? interest);
            if (isNew && topics.Count >= Limits.KnownTopics)
                throw new KafkaException(ErrorCode.PolicyViolation, $"this client already uses {topics.Count} topics");
            interest ??= topics[topic] = new Interest();
            if (owner == 0)
                interest.UsedAt = time.GetTimestamp();
            else
                isNew |= interest.Owners.Add(owner) && !interest.Exists;
            interest.MayCreate |= mayCreate && (owner == 0 || !interest.HasExisted);
            if (isNew)
                version++;
        }
    }

    /// <summary>Ends the interest of a consumer in its topics, except for <paramref name="kept"/>.</summary>
    public void Release(int owner, IReadOnlySet<string>? kept)
    {
        lock (gate)
        {
            foreach ((string topic, Interest interest) in topics.ToArray())
            {
                if (kept?.Contains(topic) != true && interest.Owners.Remove(owner) && interest.Owners.Count == 0 && interest.UsedAt == 0)
                    topics.Remove(topic);
            }
        }
    }

    /// <summary>Returns the topics to request, and separately those that the broker may create. Removes idle topics.</summary>
    public (List<string> Existing, List<string> ToCreate) TopicsToRequest(ClusterSnapshot known)
    {
        List<string> existing = [],
            toCreate = [];
        lock (gate)
        {
            foreach ((string topic, Interest interest) in topics.ToArray())
            {
                if (known.Topic(topic)?.Use.Take() == true)
                    interest.UsedAt = time.GetTimestamp();
                if (interest.Owners.Count == 0 && time.GetElapsedTime(interest.UsedAt) > Limits.UnusedTopicAge)
                    topics.Remove(topic);
                else if (interest.MayCreate)
                    toCreate.Add(topic);
                else
                    existing.Add(topic);
            }
        }

        return (existing, toCreate);
    }

    /// <summary>Updates the state of the topics from new metadata.</summary>
    /// <returns>The topics of consumers that cannot be read yet.</returns>
    public List<TopicMetadata> Update(ClusterSnapshot now)
    {
        List<TopicMetadata> missing = [];
        lock (gate)
        {
            foreach ((string topic, Interest interest) in topics)
            {
                if (now.Topic(topic) is not { } metadata)
                    continue;
                interest.Exists = metadata.Error == ErrorCode.None;
                interest.HasExisted |= interest.Exists;
                if (interest.Exists)
                    interest.MayCreate = false;
                else if (interest.Owners.Count > 0)
                    missing.Add(metadata);
            }
        }

        return missing;
    }

    /// <summary>Returns the permanent error of a consumer's topic; null if there is none.</summary>
    public KafkaException? PermanentErrorOf(int owner, ClusterSnapshot known)
    {
        lock (gate)
        {
            foreach ((string topic, Interest interest) in topics)
            {
                if (
                    interest.Owners.Contains(owner)
                    && known.Topic(topic) is { } metadata
                    && metadata.Error != ErrorCode.None
                    && !metadata.Error.IsRetriable()
                )
                {
                    return KafkaException.Of(metadata.Error, $"topic '{topic}'", ApiKey.Metadata);
                }
            }
        }

        return null;
    }

    private sealed class Interest
    {
        public HashSet<int> Owners { get; } = [];

        /// <summary>Gets or sets when the topic was last used without an owner, as a timestamp of the clock; 0 for never.</summary>
        public long UsedAt { get; set; }

        public bool MayCreate { get; set; }

        public bool Exists { get; set; }

        public bool HasExisted { get; set; }
    }
}

/// <summary>Records that the metadata of a topic was used. This is a class, so that copies of the metadata share the state.</summary>
internal sealed class TopicUse
{
    private volatile bool used;

    /// <summary>
    /// Records a use. Producers call this for every record: the condition avoids a write to memory that all threads share.
    /// </summary>
    public void Mark()
    {
        if (!used)
            used = true;
    }

    /// <summary>Returns whether the metadata was used since the last call.</summary>
    public bool Take()
    {
        bool was = used;
        used = false;
        return was;
    }
}
