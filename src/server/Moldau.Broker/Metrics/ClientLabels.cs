namespace Moldau.Broker.Metrics;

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
