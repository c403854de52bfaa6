using Moldau.Protocol;

namespace Moldau.Client.Telemetry;

/// <summary>Defines attribute names from OpenTelemetry's semantic conventions for messaging.</summary>
internal static class MessagingTags
{
    public const string System = "messaging.system";
    public const string Kafka = "kafka";
    public const string Operation = "messaging.operation.name";
    public const string OperationType = "messaging.operation.type";
    public const string Destination = "messaging.destination.name";
    public const string Partition = "messaging.destination.partition.id";
    public const string Offset = "messaging.kafka.offset";
    public const string Group = "messaging.consumer.group.name";
    public const string Tombstone = "messaging.kafka.message.tombstone";
    public const string ClientId = "messaging.client.id";
    public const string ServerAddress = "server.address";
    public const string ServerPort = "server.port";
    public const string BatchCount = "messaging.batch.message_count";
    public const string Error = "error.type";

    /// <summary>Returns the value of <see cref="Error"/> for a failed request: Kafka's name of the error, or else the exception's type.</summary>
    public static string TypeOf(Exception failure) =>
        failure is KafkaException known ? known.Code.KafkaName() : failure.GetType().FullName!;
}
