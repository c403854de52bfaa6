using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Security;
using Moldau.Security.Authorization;
using Moldau.Storage;
using ConfigResource = Moldau.Metadata.ConfigResource;

namespace Moldau.Mirroring.Service;

/// <summary>Represents a topic that a mirror writes, as the metadata have it.</summary>
internal sealed record MirrorTopic(TopicImage Image, MirrorSource Source, WriteMode Mode)
{
    public string Name => Image.Name;

    public Uuid Id => Image.Id;

    public IEnumerable<TopicPartition> Partitions => Image.Partitions.Keys.Select(number => new TopicPartition(Name, number));
}

/// <summary>Gives the mirror service what it needs of its broker. Thread-safe.</summary>
/// <param name="node">The started node.</param>
/// <param name="asNode">The options of a client with the node's identity.</param>
/// <param name="memory">The share for the responses of sources.</param>
internal sealed class MirrorHost(BrokerNode node, ClientOptions asNode, MemoryShare memory) : IAsyncDisposable
{
    private (TopicsImage, ConfigurationsImage, IReadOnlyList<MirrorTopic> All)? topics;

    public BrokerNode Node => node;

    public int NodeId => node.Options.NodeId;

    public IScheduler Scheduler => node.Scheduler;

    public TimeProvider Time => node.Scheduler.Time;

    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    public MemoryShare Memory => memory;

    /// <summary>Gets the published metadata. The partitions of the node have applied them already.</summary>
    public MetadataImage Image => node.Context.Metadata.Image;

    /// <summary>Gets the mirror's share of the threads of the disks.</summary>
    public DirectoryThreads Threads { get; } = new(node.Scheduler);

    /// <summary>Gets a client of this cluster, with the identity of the node.</summary>
    public KafkaClient Here { get; } = new(WithLimits(asNode), node.Transport, node.Scheduler);

    /// <summary>Gets the partition whose leader is the coordinator; null before the first mirror.</summary>
    public PartitionRegistration? StatePartition => Image.Topics.Find(ServiceTopics.Mirrors)?.Partition(0);

    /// <summary>Returns the mirror topics in an image, by name.</summary>
    public IReadOnlyList<MirrorTopic> TopicsIn(MetadataImage image)
    {
        lock (Threads)
        {
            if (topics is not var (known, configs, _) || known != image.Topics || !ReferenceEquals(configs, image.Configs))
                topics = (image.Topics, image.Configs, [.. image.Topics.All.Select(each => AsMirrored(image, each)).OfType<MirrorTopic>()]);
            return topics.Value.All;
        }
    }

    /// <summary>Returns the read-only topics of a mirror, by name.</summary>
    public List<MirrorTopic> TopicsOf(string mirror) => [.. TopicsIn(Image).Where(each => each.Source.Mirror == mirror)];

    /// <summary>Returns the configs that are set for a topic of this cluster.</summary>
    public IReadOnlyDictionary<string, string> ConfigsOf(string topic) => Image.Configs.Of(ConfigResource.Topic(topic));

    /// <summary>Returns the replica of a partition on this node; null if it has none.</summary>
    public IPartition? Find(Uuid topicId, int partition) =>
        node.Part<StoragePart>().Partitions.TryGet(topicId, partition, out HostedPartition? found) ? found : null;

    /// <summary>Returns whether a request of an absent user would be allowed (docs/design/services.md#permissions).</summary>
    public bool Allows(string principal, AclOperation operation, ResourceType type, string name) =>
        node.Context.Authorizer is not AclAuthorizer acls || acls.WouldAllow(Principal.Parse(principal), operation, type, name);

    /// <summary>Waits until the records below an offset are committed, for a limited time. Returns why they are not.</summary>
    public ValueTask<ErrorCode> CommitAsync(IPartition partition, long offset, LeaderEpoch epoch, CancellationToken cancellation)
    {
        Purgatory purgatory = node.Context.Purgatory;
        return partition.WaitForCommitAsync(offset, epoch, purgatory, purgatory.DeadlineAfter(Limits.RequestTime), cancellation);
    }

    /// <summary>Changes the configs of a topic in this cluster.</summary>
    public Task AlterTopicAsync(string topic, IReadOnlyCollection<Client.Admin.ConfigChange> changes, CancellationToken cancellation) =>
        Here.Admin.Configs.AlterAsync(new(Client.Admin.ConfigResourceType.Topic, topic), changes, cancellation: cancellation);

    /// <summary>Returns a client of a source, which the caller disposes.</summary>
    /// <exception cref="MirrorException">The properties are invalid, or refer to what this node does not allow or have.</exception>
    public KafkaClient Connect(MirrorDefinition definition)
    {
        if (definition.From.Length == 0)
            throw MirrorException.Invalid("the definition of the mirror is lost; fail its topics over, or delete them");
        ClientOptions plain = WithLimits(ClientOptions.For(definition.From)) with
        {
            ClientId = $"moldau-mirror-{definition.Name}",
            LoggerFactory = asNode.LoggerFactory,
        };
        return new KafkaClient(Sources.SourceLogin.Of(definition, node).ApplyTo(plain), node.Transport, node.Scheduler);
    }

    /// <summary>Logs an event, and keeps it for the tools.</summary>
    public void Report(Occurrence occurrence) => node.Context.Events.Add(occurrence);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => Here.DisposeAsync();

    private static ClientOptions WithLimits(ClientOptions options) =>
        options with
        {
            RequestTimeout = Limits.RequestTime,
            ConnectTimeout = Limits.RequestTime / 2,
            OperationTimeout = Limits.RequestTime,
            MetricsPush = false,
        };

    private static MirrorTopic? AsMirrored(MetadataImage image, TopicImage topic) =>
        TopicSettings.ModeOf(image, topic.Name) is not WriteMode.Clients and var mode
        && MirrorSource.Parse(image.Configs.Of(ConfigResource.Topic(topic.Name)).GetValueOrDefault(TopicKeys.MirrorSource.Name))
            is { } source
            ? new MirrorTopic(topic, source, mode)
            : null;
}
