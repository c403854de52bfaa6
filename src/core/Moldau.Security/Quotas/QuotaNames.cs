namespace Moldau.Security.Quotas;

/// <summary>Kafka's names for the quotas of clients and the entities that they apply to (KIP-546).</summary>
public static class QuotaNames
{
    /// <summary>The entity type of users.</summary>
    public const string User = "user";

    /// <summary>The entity type of client ids.</summary>
    public const string ClientId = "client-id";

    /// <summary>The entity type of IP addresses.</summary>
    public const string Ip = "ip";

    /// <summary>Bytes per second that a client may produce.</summary>
    public const string ProducerByteRate = "producer_byte_rate";

    /// <summary>Bytes per second that a client may fetch.</summary>
    public const string ConsumerByteRate = "consumer_byte_rate";

    /// <summary>Percentage of one network thread that the requests of a client may take.</summary>
    public const string RequestPercentage = "request_percentage";

    /// <summary>Partitions per second that a client may create or delete (KIP-599).</summary>
    public const string ControllerMutationRate = "controller_mutation_rate";

    /// <summary>Connections per second that an IP address may open (KIP-612).</summary>
    public const string ConnectionCreationRate = "connection_creation_rate";
}
