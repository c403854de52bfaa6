// The namespace of Aspire's own resources, so that an AppHost needs no further using directive.
namespace Aspire.Hosting.ApplicationModel;

/// <summary>Represents a Moldau node, a Kafka broker in a process of its own.</summary>
/// <param name="name">The name of the resource, and of its connection string.</param>
/// <param name="command">The program.</param>
/// <param name="workingDirectory">The directory in which it runs.</param>
public sealed class MoldauResource(string name, string command, string workingDirectory)
    : ExecutableResource(name, command, workingDirectory),
        IResourceWithConnectionString
{
    internal const string BrokerEndpoint = "tcp",
        MonitoringEndpoint = "monitoring",
        ConsoleEndpoint = "console",
        RegistryEndpoint = "registry";

    /// <summary>Gets the endpoint for clients of Kafka.</summary>
    public EndpointReference PrimaryEndpoint => field ??= new EndpointReference(this, BrokerEndpoint);

    /// <summary>Gets the address for clients (<c>bootstrap.servers</c>).</summary>
    public ReferenceExpression ConnectionStringExpression =>
        ReferenceExpression.Create($"{PrimaryEndpoint.Property(EndpointProperty.HostAndPort)}");

    /// <summary>Gets or sets the data directory as the application has named it, from that of the AppHost; null if it has named none.</summary>
    internal string? DataDirectory { get; set; }

    /// <summary>Gets the directory for the data otherwise, which lasts as long as the AppHost runs.</summary>
    internal string TemporaryDirectory { get; } = Path.Join(Path.GetTempPath(), $"moldau-{Path.GetRandomFileName()}");
}
