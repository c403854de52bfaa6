using Microsoft.Extensions.Logging;
using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Broker.Requests.Connections;
using Moldau.Client;
using Moldau.Metadata.Configuration;
using Moldau.Web;
using Moldau.Web.Schemas;

namespace Moldau.Starting;

/// <summary>Serves the web console and the schema registry beside a node, as far as its configuration wants them.</summary>
internal sealed class NodePages : IAsyncDisposable
{
    private readonly NodeOptions node;
    private readonly Place? forConsole,
        forRegistry;

    private WebConsole? console;
    private RegistryServer? registry;

    /// <summary>Listens before the node starts, so that a wrong setting is found at once.</summary>
    /// <exception cref="ConfigException">A setting is wrong, or the node has no listener for clients of these servers.</exception>
    /// <exception cref="IOException">An address is in use.</exception>
    public NodePages(NodeOptions options, TimeProvider time, ILogger logger)
    {
        node = options;
        forConsole = Listen(options.Values, MoldauKeys.ConsoleListener, WebOptions.ForConsole(options.Values), time, logger);
        try
        {
            forRegistry = Listen(options.Values, MoldauKeys.RegistryListener, WebOptions.ForRegistry(options.Values), time, logger);
        }
        catch (Exception)
        {
            forConsole?.Address.Listener.Dispose();
            throw;
        }
    }

    /// <summary>Gets the address of the console; null if there is none.</summary>
    public string? ConsoleUrl => console?.Url;

    /// <summary>Gets the address of the schema registry; null if there is none.</summary>
    public string? RegistryUrl => registry?.Url;

    /// <summary>Begins to serve when the node has started.</summary>
    public void Serve(BrokerNode started, TimeProvider time, ILogger logger)
    {
        if (forRegistry is not null)
        {
            ClientOptions users = ForUsers(forRegistry.Options, started);
            registry = forRegistry.Options.HasLogins
                ? new RegistryServer(forRegistry.Address, NodeClients.AsNode(started, node.Values), time, logger, users)
                : new RegistryServer(forRegistry.Address, users, time, logger);
            logger.ServingSchemas(registry.Url);
        }

        if (forConsole is not null)
        {
            console = new WebConsole(forConsole.Address, ForUsers(forConsole.Options, started), time, logger, ConsoleOptionsOf(started));
            logger.ServingConsole(console.Url);
        }
    }

    /// <summary>Stops serving. To be called before the node stops, and harmless when repeated.</summary>
    public async ValueTask DisposeAsync()
    {
        (WebConsole? servedConsole, RegistryServer? servedRegistry) = (console, registry);
        (console, registry) = (null, null);
        if (servedConsole is not null)
            await servedConsole.DisposeAsync();
        if (servedRegistry is not null)
            await servedRegistry.DisposeAsync();
        forConsole?.Address.Listener.Dispose();
        forRegistry?.Address.Listener.Dispose();
    }

    private ConsoleOptions ConsoleOptionsOf(BrokerNode started) =>
        new()
        {
            Name = node.Values.Get(MoldauKeys.ConsoleName) is { Length: > 0 } name ? name : started.ClusterId,
            Color = node.Values.Get(MoldauKeys.ConsoleColor)!,
            Wait = TimeSpan.FromMilliseconds(node.Values.Get(MoldauKeys.ConsoleWaitMs)),
            Registry = registry is null ? null : RegistryRoute.Beside(registry),
        };

    private static ClientOptions ForUsers(WebOptions options, BrokerNode started) =>
        NodeClients.At(started, options.Listener.Name) with
        {
            Security = options.Security,
        };

    private static Place? Listen(ConfigValues values, ConfigKey<string?> key, WebOptions? options, TimeProvider time, ILogger logger)
    {
        if (options is null)
            return null;
        ListenerTls? tls = options.IsEncrypted ? WebCertificate.Read(values, options.Listener.Name, key.Name, time, logger) : null;
        try
        {
            return new Place(
                options,
                new WebAddress(WebAddress.Listen(options.Address.Host, options.Address.Port))
                {
                    Tls = tls,
                    Logins = options.HasLogins ? new WebLogins(options.TakesPasswords, options.OpenId) : null,
                }
            );
        }
        catch (IOException e)
        {
            throw new IOException($"{key.Name}: {e.Message}", e);
        }
    }

    private sealed record Place(WebOptions Options, WebAddress Address);
}
