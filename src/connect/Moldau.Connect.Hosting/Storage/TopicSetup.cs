using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Connect.Hosting.Storage;

/// <summary>Creates the topics of a worker and of its connectors.</summary>
internal static class TopicSetup
{
    private const short Replicas = 3;

    /// <summary>
    /// Creates a topic unless it exists. With the replication factor 0 it gets three replicas, and in a smaller cluster the brokers'
    /// default.
    /// </summary>
    /// <exception cref="KafkaException">The topic cannot be created.</exception>
    public static async Task CreateAsync(AdminClient admin, NewTopic topic, CancellationToken cancellation)
    {
        // A user without the permission to create topics would be refused also for one that exists.
        if ((await admin.Topics.DescribeAsync([topic.Name], cancellation))[0].Error == ErrorCode.None)
            return;
        if (topic.ReplicationFactor == 0)
        {
            ClusterDescription cluster = await admin.Cluster.DescribeAsync(cancellation);
            topic = topic with { ReplicationFactor = cluster.Brokers.Count + cluster.Fenced.Count >= Replicas ? Replicas : (short)-1 };
        }

        TopicCreation created = (await admin.Topics.CreateAsync([topic], cancellation: cancellation))[0];
        if (created.Error is not (ErrorCode.None or ErrorCode.TopicAlreadyExists))
            throw new KafkaException(
                created.Error,
                $"the topic '{topic.Name}' cannot be created: {created.Message ?? created.Error.KafkaName()}"
            );
    }

    /// <summary>Returns the <c>cleanup.policy</c> of a topic, or null if the client may not read it.</summary>
    public static async Task<string?> FindPolicyAsync(AdminClient admin, string topic, CancellationToken cancellation)
    {
        try
        {
            return (await admin.Configs.DescribeAsync(new ConfigResource(ConfigResourceType.Topic, topic), cancellation: cancellation))
                .FirstOrDefault(static setting => setting.Name == "cleanup.policy")
                ?.Value;
        }
        catch (KafkaException e) when (e.Code == ErrorCode.TopicAuthorizationFailed)
        {
            // A worker needs no DescribeConfigs, as in Kafka.
            return null;
        }
    }
}
