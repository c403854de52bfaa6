using Microsoft.Extensions.Logging;
using Moldau.Broker;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Configuration;
using Moldau.Broker.Peers;
using Moldau.Client;
using Moldau.Client.Security;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Runtime;

namespace Moldau.Hosting.Services;

/// <summary>Gives a service its nodes, and the ways to connect to the cluster. Addresses are known once the nodes have started.</summary>
/// <param name="catalog">The services of the host.</param>
/// <param name="definition">The definition of the service.</param>
/// <param name="nodes">Returns the node of the service, or the running nodes that share it; at least one.</param>
/// <param name="earlier">The services of the same nodes that were prepared before this one.</param>
internal sealed class ServiceContext(
    ServiceCatalog catalog,
    ServiceDefinition definition,
    Func<IEnumerable<BrokerNode>> nodes,
    IReadOnlyList<INodeService> earlier
)
{
    /// <summary>Gets the definition of the service.</summary>
    public ServiceDefinition Definition => definition;

    /// <summary>Gets the node; for a shared service, one of the running nodes.</summary>
    public BrokerNode Node => nodes().First();

    /// <summary>Gets the configuration that the node starts with.</summary>
    public NodeOptions Options => Node.Options;

    /// <summary>Gets the share of the node's memory budget that the definition declares.</summary>
    public MemoryShare Memory => Node.Memory.Named(definition.Name);

    /// <summary>Gets the clock.</summary>
    public TimeProvider Time => catalog.Time;

    /// <summary>Gets the factory of loggers.</summary>
    public ILoggerFactory Loggers => catalog.Loggers;

    /// <summary>Gets the logger of services that have no category of their own.</summary>
    public ILogger Logger => field ??= Loggers.CreateLogger("Moldau");

    /// <summary>Returns an earlier service of the catalog; null if it is off.</summary>
    public TService? Find<TService>()
        where TService : class, INodeService => earlier.OfType<TService>().FirstOrDefault();

    /// <summary>Returns what a restore or <c>moldau storage detach</c> has left in the directory of the node; null if nothing.</summary>
    /// <exception cref="IOException">The file is there, and cannot be read. It may require security, or forbid a service.</exception>
    public RestoredSettings? ReadRestored()
    {
        try
        {
            if (!Node.Files.FileExists(Path.Join(Options.MetadataLogDir, RestoredSettings.FileName)))
                return null;
        }
        catch (IOException)
        {
            // The start reports a directory that cannot be read.
            return null;
        }

        return RestoredSettings.Read(Node.Files, Options.MetadataLogDir);
    }

    /// <summary>Checks that <see cref="AsNode"/> can connect. A node that is alone starts without a listener or login for brokers.</summary>
    /// <param name="service">The service, for the message.</param>
    /// <exception cref="ConfigException">The listener or the login is missing.</exception>
    public void CheckNodeLogin(string service)
    {
        string listener = NodeSecurity.ListenerOfBrokers(Options.Values);
        if (!Options.Listeners.Any(each => IsNamed(each, listener)))
            throw ConfigException.Missing(
                ListenerKeys.InterBrokerListenerName.Name,
                $"{service} connects as a broker, and this node has no listener {listener}"
            );
        NodeSecurity.ToBrokers(Options.Values);
    }

    /// <summary>Returns the options of a client that logs in as the nodes do, with their identity: it needs no ACLs and has no quotas.</summary>
    /// <param name="name">The end of the client id.</param>
    public ClientOptions AsNode(string name) =>
        AsNodeAt(NodeSecurity.ListenerOfBrokers(Options.Values), Node.Context.PeerSecurity.ToBrokers) with
        {
            ClientId = $"broker-{Options.NodeId}-{name}",
        };

    /// <summary>
    /// Returns the options of a client that introduces itself as the node at a listener (docs/design/services.md#node-identity).
    /// </summary>
    public ClientOptions AsNodeAt(string listener, ClientSecurity security) =>
        AsUserAt(listener, NodeIntroduction.AddTo(security, () => Node.Context.Introduction));

    /// <summary>Returns the options of a client that acts for a user, whose ACLs and quotas apply.</summary>
    public ClientOptions AsUserAt(string listener, ClientSecurity security) =>
        catalog.Clients with
        {
            BootstrapServers = [.. nodes().Select(node => ClientAddress.Of(node.Listeners.First(each => IsNamed(each, listener))))],
            Security = security,
        };

    private static bool IsNamed(ListenerOptions listener, string name) => listener.Name.Equals(name, StringComparison.OrdinalIgnoreCase);
}
