using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Metadata.Configuration;

/// <summary>Declares the keys for listeners and connections.</summary>
public static class ListenerKeys
{
    internal static readonly KeySection Section = new("Listeners and connections");

    public static readonly ConfigKey<IReadOnlyList<string>?> Listeners = Section.List(
        "listeners",
        ["PLAINTEXT://:9092"],
        ConfigRule.DistinctList,
        High(PerBroker, "Addresses the node listens on, as `NAME://host:port`; an empty host means every interface.")
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> AdvertisedListeners = Section.List(
        "advertised.listeners",
        null,
        ConfigRule.NonEmptyDistinctList,
        High(
            ReadOnly,
            "Addresses at which clients and other nodes connect; unset: those of `listeners`. Clients of a listener that is missing here get LISTENER_NOT_FOUND."
        )
    );

    public static readonly ConfigKey<string?> ListenerSecurityProtocolMap = Section.String(
        "listener.security.protocol.map",
        "SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT",
        null,
        Low(PerBroker, "Security protocol of each listener name, as `NAME:PROTOCOL` pairs.")
    );

    public static readonly ConfigKey<string?> InterBrokerListenerName = Section.String(
        "inter.broker.listener.name",
        null,
        null,
        Medium(ReadOnly, "Listener for connections between brokers.")
    );

    public static readonly ConfigKey<string?> SecurityInterBrokerProtocol = Section.String(
        "security.inter.broker.protocol",
        "PLAINTEXT",
        ConfigRule.OneOf("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"),
        Medium(ReadOnly, "Security protocol between brokers, if `inter.broker.listener.name` is not set.")
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> ControllerListenerNames = Section.List(
        "controller.listener.names",
        null,
        ConfigRule.NonEmptyDistinctList,
        High(ReadOnly, "Listeners of the controller; brokers connect to the first.").Required()
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> EarlyStartListeners = Section.List(
        "early.start.listeners",
        null,
        ConfigRule.DistinctList,
        High(ReadOnly, "Listeners that open before the authorizer is ready. Here these are always those of the controller.").NoEffect()
    );

    public static readonly ConfigKey<int> SocketListenBacklogSize = Section.Int(
        "socket.listen.backlog.size",
        50,
        ConfigRule.AtLeast(1),
        Medium(ReadOnly, "Length of the queue of connections that wait to be accepted. If unset, 1024.")
    );

    public static readonly ConfigKey<int> SocketReceiveBufferBytes = Section.Int(
        "socket.receive.buffer.bytes",
        102400,
        null,
        High(ReadOnly, "Receive buffer of server sockets, in bytes; -1 or unset: the operating system adapts it to each connection.")
    );

    public static readonly ConfigKey<int> SocketSendBufferBytes = Section.Int(
        "socket.send.buffer.bytes",
        102400,
        null,
        High(
            ReadOnly,
            "Send buffer of server sockets, in bytes; -1: the operating system adapts it to each connection. If unset, it does so for peers on other machines."
        )
    );

    public static readonly ConfigKey<int> SocketRequestMaxBytes = Section.Int(
        "socket.request.max.bytes",
        104857600,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "Largest request accepted, in bytes; a larger one closes its connection.")
    );

    public static readonly ConfigKey<long> SocketConnectionSetupTimeoutMs = Section.Long(
        "socket.connection.setup.timeout.ms",
        10000,
        null,
        Medium(ReadOnly, "Timeout for connections that the node opens, in milliseconds. It grows after each failure.").NotYet()
    );

    public static readonly ConfigKey<long> SocketConnectionSetupTimeoutMaxMs = Section.Long(
        "socket.connection.setup.timeout.max.ms",
        30000,
        null,
        Medium(ReadOnly, "Maximum of `socket.connection.setup.timeout.ms` after failures, in milliseconds.").NotYet()
    );

    public static readonly ConfigKey<long> ConnectionsMaxIdleMs = Section.Long(
        "connections.max.idle.ms",
        600000,
        null,
        Medium(
            ReadOnly,
            "Idle time after which a connection is closed, in milliseconds; below 0: never. A connection is idle while no bytes are sent in either direction and no request is in progress."
        )
    );

    public static readonly ConfigKey<long> ConnectionsMaxReauthMs = Section.Long(
        "connections.max.reauth.ms",
        0,
        null,
        Medium(ReadOnly, "How long a SASL session lasts before the client must authenticate again, in milliseconds; 0: no limit.")
    );

    public static readonly ConfigKey<int> ConnectionFailedAuthenticationDelayMs = Section.Int(
        "connection.failed.authentication.delay.ms",
        100,
        ConfigRule.AtLeast(0),
        Low(ReadOnly, "Delay before the response to a failed authentication, in milliseconds.")
    );

    public static readonly ConfigKey<int> MaxConnections = Section.Int(
        "max.connections",
        int.MaxValue,
        ConfigRule.AtLeast(0),
        Medium(
            ClusterWide,
            "Maximum number of connections; new ones wait until others close. If `inter.broker.listener.name` is a listener of its own, brokers can always connect: the connection that has been idle for longest is closed for them. `listener.name.NAME.max.connections` limits one listener."
        )
    );

    public static readonly ConfigKey<int> MaxConnectionsPerIp = Section.Int(
        "max.connections.per.ip",
        int.MaxValue,
        ConfigRule.AtLeast(0),
        Medium(ClusterWide, "Maximum number of connections from one IP address; further ones are closed.")
    );

    public static readonly ConfigKey<string?> MaxConnectionsPerIpOverrides = Section.String(
        "max.connections.per.ip.overrides",
        "",
        null,
        Medium(
            ClusterWide,
            "Exceptions to `max.connections.per.ip`, as `host:count` pairs. A host is a name or an IP address; names are resolved at the start and when the configuration changes."
        )
    );

    public static readonly ConfigKey<int> MaxConnectionCreationRate = Section.Int(
        "max.connection.creation.rate",
        int.MaxValue,
        ConfigRule.AtLeast(0),
        Medium(
            ClusterWide,
            "Maximum number of new connections per second; further ones wait. `listener.name.NAME.max.connection.creation.rate` limits one listener."
        )
    );

    public static readonly ConfigKey<int> RequestTimeoutMs = Section.Int(
        "request.timeout.ms",
        30000,
        null,
        High(ReadOnly, "How long the node waits for the response to a request that it sends, in milliseconds.")
    );
}
