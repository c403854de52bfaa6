using Moldau.Broker.Peers;
using Moldau.Client.Security;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Configuration;

/// <summary>
/// Provides how this node connects to others, with the dynamic configuration. If a change makes it invalid, the last one stays.
/// Thread-safe.
/// </summary>
internal sealed class PeerSecurity
{
    private readonly DynamicConfig config;
    private readonly Cached brokers,
        controllers;

    /// <summary>Initializes the provider.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="introduction">The introduction that the connections present.</param>
    /// <param name="accepted">Returns the contents of a file as the listeners for nodes have accepted them, or null. Preferred to the
    /// file, because presenting a certificate that a listener refuses would lock this node out.</param>
    public PeerSecurity(DynamicConfig config, NodeIntroduction introduction, Func<string, byte[]?>? accepted = null)
    {
        this.config = config;
        brokers = new Cached(values => Complete(NodeSecurity.ToBrokers(values)), config);
        controllers = new Cached(values => Complete(NodeSecurity.ToControllers(values)), config);

        ClientSecurity Complete(ClientSecurity security) =>
            NodeIntroduction.AddTo(
                security with
                {
                    Tls = security.Tls with { ReadFile = ReadStore },
                    ExpectedCluster = () => ClusterId,
                },
                () => introduction
            );

        byte[] ReadStore(string path) => accepted?.Invoke(path) ?? File.ReadAllBytes(path);
    }

    /// <summary>Gets or sets the id of this node's cluster. Until it is known, connections do not check which node answers.</summary>
    public string? ClusterId { get; set; }

    /// <summary>Gets the security of connections to brokers.</summary>
    public ClientSecurity ToBrokers => brokers.Get(config.Current.Values);

    /// <summary>Gets the security of connections to controllers.</summary>
    public ClientSecurity ToControllers => controllers.Get(config.Current.Values);

    // The same object is returned until the configuration changes, because clients keep parsed certificates for it.
    private sealed class Cached(Func<ConfigValues, ClientSecurity> read, DynamicConfig config)
    {
        private volatile Tuple<ConfigValues, ClientSecurity>? last;

        public ClientSecurity Get(ConfigValues values)
        {
            Tuple<ConfigValues, ClientSecurity>? known = last;
            if (known is not null && ReferenceEquals(known.Item1, values))
                return known.Item2;
            try
            {
                return (last = Tuple.Create(values, read(values))).Item2;
            }
            catch (ConfigException) when (!ReferenceEquals(values, config.AtStart.Values))
            {
                return (last = Tuple.Create(values, known?.Item2 ?? read(config.AtStart.Values))).Item2;
            }
        }
    }
}
