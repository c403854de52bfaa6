using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security.Authorization;

namespace Moldau.Metadata.Image;

/// <summary>
/// Replays records on an image and determines the changes and the resulting image. A broker's publisher replays committed records into a
/// delta, applies it, and passes delta and new image to its observers. Not thread-safe.
/// </summary>
/// <remarks>
/// While a metadata transaction is open, the delta must not be applied: the publisher keeps the delta until the transaction is committed or
/// aborted.
/// Changes are determined by comparing images, so an aborted transaction leaves none.
/// </remarks>
public sealed class MetadataDelta
{
    private readonly ImageTip tip;
    private readonly bool fromSnapshot;

    // The topics that may have changed, each with the partitions that may have; null for all.
    private readonly SortedDictionary<Uuid, List<int>?> topics = [];
    private readonly SortedSet<ConfigResource> configs = [];
    private readonly HashSet<(ConfigResource Resource, string Key)> writtenKeys = [];
    private readonly SortedSet<Uuid> acls = [];
    private bool everyElrCleared;

    /// <summary>Initializes a delta for records that follow <paramref name="image"/>.</summary>
    public MetadataDelta(MetadataImage image)
        : this(image, image, false) { }

    private MetadataDelta(MetadataImage image, MetadataImage start, bool fromSnapshot)
    {
        Image = image;
        tip = new ImageTip(start);
        this.fromSnapshot = fromSnapshot;
    }

    /// <summary>Gets the image before the changes.</summary>
    public MetadataImage Image { get; }

    /// <summary>Gets whether a metadata transaction is open, so that the delta must not be applied.</summary>
    public bool InTransaction => tip.InTransaction;

    /// <summary>Gets the configs that records have set or removed, also if their values are the same again; null after a snapshot.</summary>
    public IReadOnlySet<(ConfigResource Resource, string Key)>? WrittenKeys => fromSnapshot ? null : writtenKeys;

    /// <summary>
    /// Returns a delta for the records of a snapshot: everything that is not among them is removed. Call <see cref="FinishSnapshot"/> after
    /// the last record.
    /// </summary>
    public static MetadataDelta ForSnapshot(MetadataImage image) => new(image, MetadataImage.Empty, true);

    /// <summary>Replays the next record.</summary>
    /// <exception cref="MetadataReplayException">The record is unknown or does not fit the state.</exception>
    public void Replay(IMessage message)
    {
        switch (message)
        {
            case TopicRecord r:
                topics[r.TopicId] = null;
                break;
            case PartitionRecord r:
                Add(r.TopicId, r.PartitionId);
                break;
            case PartitionChangeRecord r:
                Add(r.TopicId, r.PartitionId);
                break;
            case RemoveTopicRecord r:
                topics[r.TopicId] = null;
                if (tip.Image.Topics.Find(r.TopicId) is { } removed)
                    configs.Add(ConfigResource.Topic(removed.Name));
                break;
            case ClearElrRecord { TopicName.Length: > 0 } r:
                if (tip.Image.Topics.Find(r.TopicName) is { } cleared)
                    topics[cleared.Id] = null;
                break;
            case ClearElrRecord:
                everyElrCleared = true;
                break;
            case AccessControlEntryRecord r:
                acls.Add(r.Id);
                break;
            case RemoveAccessControlEntryRecord r:
                acls.Add(r.Id);
                break;
            case ConfigRecord r:
                Add(new ConfigResource((ConfigResourceType)r.ResourceType, r.ResourceName), r.Name);
                break;
        }

        tip.Replay(message);
    }

    /// <summary>Completes the replay of a snapshot.</summary>
    /// <exception cref="MetadataReplayException">The snapshot ends within a transaction.</exception>
    public void FinishSnapshot()
    {
        Invariant.That(fromSnapshot);
        if (InTransaction)
            throw new MetadataReplayException("the snapshot ends inside of a metadata transaction");
        AddAll(Image.Topics);
        configs.UnionWith(Image.Configs.Resources.Keys);
        acls.UnionWith(Image.Acls.Entries.Keys);
    }

    /// <summary>Returns the image after the changes. <paramref name="provenance"/> describes the last record.</summary>
    public MetadataImage Apply(MetadataProvenance provenance)
    {
        Invariant.That(!InTransaction);
        return tip.Image with { Provenance = provenance };
    }

    /// <summary>Returns the topics and partitions that were created, changed or deleted.</summary>
    public TopicsDelta Topics()
    {
        TopicsImage after = tip.Image.Topics;
        if (everyElrCleared)
            AddAll(after);
        return ReferenceEquals(Image.Topics, after) ? TopicsDelta.None : TopicsDelta.Between(Image.Topics, after, topics);
    }

    private void Add(Uuid topic, int partition)
    {
        if (!topics.TryGetValue(topic, out List<int>? partitions))
            topics[topic] = [partition];
        else
            partitions?.Add(partition);
    }

    private void Add(ConfigResource resource, string key)
    {
        configs.Add(resource);
        if (!fromSnapshot)
            writtenKeys.Add((resource, key));
    }

    private void AddAll(TopicsImage image)
    {
        foreach (Uuid id in image.Ids.Values)
            topics[id] = null;
    }

    /// <summary>Returns the resources whose configuration has changed, in order.</summary>
    public ImmutableArray<ConfigResource> ChangedConfigs() =>
        [.. configs.Where(resource => !Image.Configs.Of(resource).SequenceEqual(tip.Image.Configs.Of(resource)))];

    /// <summary>Returns the brokers that were registered, changed or unregistered, ordered by id.</summary>
    public ImmutableArray<int> ChangedBrokers() =>
        ReferenceEquals(Image.Cluster, tip.Image.Cluster)
            ? []
            :
            [
                .. Image
                    .Cluster.Brokers.Keys.Union(tip.Image.Cluster.Brokers.Keys)
                    .Where(id => !Equals(Image.Cluster.Broker(id), tip.Image.Cluster.Broker(id)))
                    .Order(),
            ];

    /// <summary>Gets whether a feature level has changed.</summary>
    public bool FeaturesChanged =>
        Image.Features.MetadataVersion != tip.Image.Features.MetadataVersion
        || !Image.Features.Finalized.SequenceEqual(tip.Image.Features.Finalized);

    /// <summary>Gets whether client quotas may have changed.</summary>
    public bool ClientQuotasChanged => !ReferenceEquals(Image.ClientQuotas, tip.Image.ClientQuotas);

    /// <summary>Gets whether access control entries may have changed.</summary>
    public bool AclsChanged => !ReferenceEquals(Image.Acls, tip.Image.Acls);

    /// <summary>Returns the access control entries that were created or deleted.</summary>
    public AclsDelta Acls()
    {
        List<Acl> removed = [],
            added = [];
        foreach (Uuid id in acls)
        {
            Acl? before = Image.Acls.Entries.GetValueOrDefault(id),
                after = tip.Image.Acls.Entries.GetValueOrDefault(id);
            if (before == after)
                continue;
            if (before is not null)
                removed.Add(before);
            if (after is not null)
                added.Add(after);
        }

        return new AclsDelta(removed, added);
    }

    /// <summary>Gets whether SCRAM credentials may have changed.</summary>
    public bool ScramChanged => !ReferenceEquals(Image.Scram, tip.Image.Scram);

    /// <summary>Gets whether delegation tokens may have changed.</summary>
    public bool DelegationTokensChanged => !ReferenceEquals(Image.DelegationTokens, tip.Image.DelegationTokens);
}
