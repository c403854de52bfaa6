namespace Moldau.Broker.Metrics;

/// <summary>Represents a value that a client has pushed.</summary>
/// <param name="Name">The name that the client uses: <c>org.apache.kafka.producer.connection.creation.total</c>.</param>
/// <param name="Unit">The unit; usually empty.</param>
/// <param name="IsCounter">Whether the value only rises, and begins at 0 with the client.</param>
/// <param name="Value">The value.</param>
/// <param name="Labels">The labels.</param>
internal sealed record ClientSeries(
    string Name,
    string Unit,
    bool IsCounter,
    double Value,
    IReadOnlyList<KeyValuePair<string, string>> Labels
);

/// <summary>The labels of a client, which subscriptions can match. The names are Kafka's.</summary>
internal static class ClientLabels
{
    public const string InstanceId = "client_instance_id",
        ClientId = "client_id",
        SoftwareName = "client_software_name",
        SoftwareVersion = "client_software_version";

    public const string SourceAddress = "client_source_address",
        SourcePort = "client_source_port";
}
