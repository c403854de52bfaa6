using Moldau.Client.Admin;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Controllers;

/// <summary>Describes a topic that a node creates for itself when it is first needed, such as that of a coordinator.</summary>
internal sealed record InternalTopic(string Name, int Partitions, short ReplicationFactor)
{
    /// <summary>Gets the configuration of the topic. Without a cleanup policy, a coordinator would lose its state to the retention.</summary>
    public required IReadOnlyList<(string Key, string Value)> Config { get; init; }

    /// <summary>Returns the topic of a built-in service, as <see cref="ServiceTopics"/> defines it; null for other names.</summary>
    public static InternalTopic? OfService(string name, ConfigValues values, ClusterImage cluster) =>
        ServiceTopics.Find(name, values.Get(MoldauKeys.AuditTopic)) is { } topic
            ? new InternalTopic(
                name,
                topic.Partitions,
                ServiceTopics.ReplicationFactor(cluster.Brokers.Count, key =>
                    values.Catalog.TryGet(key, out ConfigKey? known) ? values.Text(known) : null
                )
            )
            {
                Config = [.. topic.Configs.Select(static pair => (pair.Key, pair.Value))],
            }
            : null;

    /// <summary>Writes the description into a request.</summary>
    public void WriteTo(CreateTopicsRequest.CreatableTopic topic)
    {
        (topic.Name, topic.NumPartitions, topic.ReplicationFactor) = (Name, Partitions, ReplicationFactor);
        foreach ((string key, string value) in Config)
            topic.Configs.Add(new() { Name = key, Value = value });
    }
}
