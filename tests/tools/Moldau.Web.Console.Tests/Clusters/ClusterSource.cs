using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Processes;
using Moldau.Runtime;
using Moldau.Web.Schemas;

namespace Moldau.Web.Tests.Clusters;

/// <summary>
/// Gives a test an empty cluster of one broker with an authorizer, and a console that acts as a super user. It is the parameter of the
/// tests that run against both Moldau and Apache Kafka.
/// </summary>
public abstract class ClusterSource
{
    /// <summary>Gets the configuration that both kinds of brokers have.</summary>
    protected static IReadOnlyDictionary<string, string> Authorization { get; } =
        new Dictionary<string, string>
        {
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["super.users"] = "User:ANONYMOUS",
        };

    /// <summary>Starts a console.</summary>
    internal async Task<ConsoleCluster> StartAsync(ConsoleOptions? options = null)
    {
        (ClientOptions client, IAsyncDisposable[] owned) = await OpenAsync();
        return new ConsoleCluster(client, options ?? new ConsoleOptions(), owned);
    }

    /// <summary>Starts a console with Moldau's schema registry, which keeps its topic in the cluster.</summary>
    internal async Task<ConsoleCluster> StartWithRegistryAsync(ConsoleOptions? options = null)
    {
        (ClientOptions client, IAsyncDisposable[] owned) = await OpenAsync();
        var address = new WebAddress(new SocketTransport().Listen("127.0.0.1", 0));
        var registry = new RegistryServer(address, client, TimeProvider.System, NullLogger.Instance);
        var route = RegistryRoute.To(new SchemaRegistryOptions { Addresses = [new Uri(registry.Url)] });
        return new ConsoleCluster(client, (options ?? new ConsoleOptions()) with { Registry = route }, [registry, .. owned])
        {
            RegistryUrl = registry.Url,
        };
    }

    /// <summary>Returns the Connect worker that belongs to these brokers. Skips the test if it is missing.</summary>
    internal abstract NodeProgram RequireWorker();

    /// <summary>Returns how to connect to an empty cluster, and what ends with the test.</summary>
    private protected abstract Task<(ClientOptions Client, IAsyncDisposable[] Owned)> OpenAsync();
}
