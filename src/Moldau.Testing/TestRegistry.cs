using Moldau.Client;
using Moldau.Web;
using Moldau.Web.Schemas;

namespace Moldau.Testing;

/// <summary>
/// Serves the schema registry of a <see cref="TestKafka"/>, as a client of all of its nodes. A class of its own, so that other tests do not
/// load the web server.
/// </summary>
internal sealed class TestRegistry : IAsyncDisposable
{
    // Null once it is disposed.
    private IAsyncDisposable? server;

    /// <summary>Begins to serve on a free port.</summary>
    public TestRegistry(string bootstrapServers, TestKafkaOptions options)
    {
        var registry = new RegistryServer(
            new WebAddress(WebAddress.Listen("127.0.0.1", 0)),
            ClientOptions.For(bootstrapServers) with
            {
                OperationTimeout = options.Timeout,
                RetryBackoff = Poll.Interval,
                ReconnectBackoff = Poll.Interval,
            },
#pragma warning disable RS0030 // Requests in progress must not expire when the test moves its clock.
            TimeProvider.System,
#pragma warning restore RS0030
            options.LoggerFactory.CreateLogger("Moldau.Registry")
        );
        (server, Url) = (registry, registry.Url);
    }

    /// <summary>Gets the address.</summary>
    public string Url { get; }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => Interlocked.Exchange(ref server, null)?.DisposeAsync() ?? default;
}
