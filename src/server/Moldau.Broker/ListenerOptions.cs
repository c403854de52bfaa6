using System.Collections.Immutable;
using System.Globalization;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker;

/// <summary>Represents the configuration of a listener.</summary>
/// <param name="Name">The name in upper case.</param>
/// <param name="SecurityProtocol">The security protocol from <c>listener.security.protocol.map</c>.</param>
/// <param name="Host">The address to bind; empty for all addresses.</param>
/// <param name="Port">The port; 0 for any free port.</param>
/// <param name="AdvertisedHost">The host that clients connect to.</param>
/// <param name="AdvertisedPort">The port that clients connect to; 0 for the port that was bound.</param>
/// <param name="ServesBroker">Whether the listener serves the APIs of a broker.</param>
/// <param name="ServesController">Whether the listener serves the APIs of a controller.</param>
public sealed record ListenerOptions(
    string Name,
    string SecurityProtocol,
    string Host,
    int Port,
    string AdvertisedHost,
    int AdvertisedPort,
    bool ServesBroker,
    bool ServesController
)
{
    /// <summary>
    /// Gets whether the listener is in <c>advertised.listeners</c>, or that key is not set. Clients that connect to another listener get
    /// LISTENER_NOT_FOUND for every partition.
    /// </summary>
    public bool IsAdvertised { get; init; } = true;

    /// <summary>Reads <c>listeners</c> and <c>advertised.listeners</c>, in the order of <c>listeners</c>.</summary>
    /// <exception cref="ConfigException">A listener is malformed or duplicate, or an advertised listener is not in
    /// <c>listeners</c>.</exception>
    public static ImmutableArray<ListenerOptions> From(ConfigValues values)
    {
        List<Address> bound = Addresses(ListenerKeys.Listeners, values),
            advertised = Addresses(ListenerKeys.AdvertisedListeners, values);
        if (advertised.Find(address => !bound.Exists(one => one.Name == address.Name)) is { } unbound)
        {
            throw new ConfigException(
                "advertised.listeners",
                values.Text(ListenerKeys.AdvertisedListeners),
                $"listener {unbound.Name} is not in listeners"
            );
        }

        ImmutableArray<string> controllers = ControllerNames(values);
        Dictionary<string, string> protocols = ProtocolsOf(values, controllers);
        return
        [
            .. bound.Select(address =>
                From(address, Advertise(address, advertised, controllers, values), controllers, protocols) with
                {
                    IsAdvertised = advertised.Count == 0 || advertised.Exists(one => one.Name == address.Name),
                }
            ),
        ];
    }

    /// <summary>Returns the security protocol of a listener, which need not be one of this node.</summary>
    /// <exception cref="ConfigException">None is configured.</exception>
    internal static string ProtocolOf(ConfigValues values, string listener)
    {
        ImmutableArray<string> controllers = ControllerNames(values);
        string name = listener.ToUpperInvariant();
        return ProtocolsOf(values, controllers).GetValueOrDefault(name) ?? throw WithoutProtocol(name);
    }

    private static ConfigException WithoutProtocol(string listener) =>
        new("listener.security.protocol.map", null, $"no security protocol for listener {listener}");

    private static List<Address> Addresses(ConfigKey<IReadOnlyList<string>?> key, ConfigValues values)
    {
        List<Address> addresses = [.. (values.Get(key) ?? []).Select(text => Address.Parse(key.Name, text))];
        return addresses.GroupBy(address => address.Name).FirstOrDefault(group => group.Count() > 1) is { } twice
            ? throw new ConfigException(key.Name, string.Join(',', addresses), $"duplicate listener {twice.Key}")
            : addresses;
    }

    private static ImmutableArray<string> ControllerNames(ConfigValues values) =>
        [.. (values.Get(ListenerKeys.ControllerListenerNames) ?? []).Select(name => name.ToUpperInvariant())];

    private static Address Advertise(Address bound, List<Address> advertised, ImmutableArray<string> controllers, ConfigValues values)
    {
        Address? given = advertised.Find(one => one.Name == bound.Name);
        Address address = given ?? bound;
        if (!OwnAddress.IsAnyHost(address.Host))
            return address;
        // As in Kafka, the list of voters tells where the first controller listener is reached.
        return given is null && controllers is [var first, ..] && first == bound.Name && OwnAddress.AsVoter(values) is { } voter
            ? address with
            {
                Host = voter.Host,
                Port = voter.Port,
            }
            : address with
            {
                Host = given is { Host: "" } ? OwnAddress.MachineName : OwnAddress.HostOf(values),
            };
    }

    private static ListenerOptions From(
        Address address,
        Address advertised,
        ImmutableArray<string> controllers,
        Dictionary<string, string> protocols
    ) =>
        new(
            address.Name,
            protocols.GetValueOrDefault(address.Name) ?? throw WithoutProtocol(address.Name),
            address.Host,
            address.Port,
            advertised.Host,
            advertised.Port,
            ServesBroker: !controllers.Contains(address.Name),
            ServesController: controllers.IsEmpty || controllers.Contains(address.Name)
        );

    private static Dictionary<string, string> ProtocolsOf(ConfigValues values, ImmutableArray<string> controllers)
    {
        var protocols = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (
            string pair in (values.Get(ListenerKeys.ListenerSecurityProtocolMap) ?? "").Split(
                ',',
                StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
            )
        )
        {
            int colon = pair.LastIndexOf(':');
            if (colon > 0)
                protocols[pair[..colon].Trim().ToUpperInvariant()] = pair[(colon + 1)..].Trim().ToUpperInvariant();
        }

        // As in Kafka, controller listeners without a mapping use PLAINTEXT if listener.security.protocol.map is not set and no listener is
        // secured.
        if (
            values.Has(ListenerKeys.ListenerSecurityProtocolMap)
            || controllers.Concat(Addresses(ListenerKeys.Listeners, values).Select(static address => address.Name)).Any(IsSecured)
        )
            return protocols;
        foreach (string controller in controllers.Append("CONTROLLER"))
            protocols.TryAdd(controller, "PLAINTEXT");
        return protocols;
    }

    private static bool IsSecured(string listener) => listener is "SSL" or "SASL_PLAINTEXT" or "SASL_SSL";

    /// <summary>Returns the first listener that advertises 0.0.0.0, to which clients cannot connect; null if there is none.</summary>
    internal static string? FindAdvertisedWildcard(ConfigValues values)
    {
        ImmutableArray<string> controllers = ControllerNames(values);
        IEnumerable<Address> advertised = values.Get(ListenerKeys.AdvertisedListeners) is null
            // Nodes find the controllers through the quorum's configuration, not through advertised listeners.
            ? Addresses(ListenerKeys.Listeners, values).Where(address => !controllers.Contains(address.Name))
            : Addresses(ListenerKeys.AdvertisedListeners, values);
        return advertised.FirstOrDefault(address => address.Host == "0.0.0.0")?.Name;
    }

    private sealed record Address(string Name, string Host, int Port)
    {
        public static Address Parse(string key, string text)
        {
            int scheme = text.IndexOf("://", StringComparison.Ordinal),
                colon = text.LastIndexOf(':');
            if (
                scheme <= 0
                || colon < scheme + 3
                || !int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int port)
                || port is < 0 or > 65535
            )
            {
                throw new ConfigException(key, text, "expected NAME://host:port");
            }

            string host = text[(scheme + 3)..colon];
            if (host.StartsWith('[') && host.EndsWith(']'))
                host = host[1..^1];
            return HostNames.IsValid(host)
                ? new Address(text[..scheme].ToUpperInvariant(), host, port)
                : throw new ConfigException(key, text, $"'{host}' is not a valid host name; letters, digits, '-', '.' and '_' are allowed");
        }

        public override string ToString() => $"{Name}://{Host}:{Port}";
    }
}
