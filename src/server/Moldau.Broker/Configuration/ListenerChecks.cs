using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Configuration;

/// <summary>Checks the listeners against each other and against the roles of the node, as Kafka does at the start.</summary>
internal static class ListenerChecks
{
    private const string Listeners = "listeners",
        Advertised = "advertised.listeners",
        Controllers = "controller.listener.names",
        InterBroker = "inter.broker.listener.name";

    public static void Run(ConfigValues values, NodeRoles roles, ICollection<string> warnings, Complaints complaints)
    {
        ImmutableArray<ListenerOptions> all = ListenerOptions.From(values);
        if (all.IsEmpty)
            throw values.Invalid(ListenerKeys.Listeners, "at least one listener is required");
        complaints.Check(() => CheckPorts(all));
        complaints.Check(() => CheckControllers(values, roles, all, warnings));
        complaints.Check(() => CheckAdvertised(values));
        if (roles.IsBroker)
            complaints.Check(() => CheckBroker(values, all));
        complaints.Check(() => NodeSecurity.ToControllers(values));
        if (roles.IsBroker)
            complaints.Check(() => NodeSecurity.ToBrokers(values));
        foreach (ListenerOptions listener in all.Where(static each => each.SecurityProtocol.StartsWith("SASL_", StringComparison.Ordinal)))
            complaints.Check(() => SaslListenerOptions.From(values, listener.Name));
        foreach (ListenerOptions listener in all)
        {
            if (listener.SecurityProtocol is "PLAINTEXT" or "SSL" or "SASL_PLAINTEXT" or "SASL_SSL")
                continue;
            complaints.Add(
                new ConfigException(
                    Listeners,
                    listener.Name,
                    $"security protocol {listener.SecurityProtocol} is unknown; expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"
                )
            );
        }
    }

    private static void CheckAdvertised(ConfigValues values)
    {
        if (ListenerOptions.FindAdvertisedWildcard(values) is { } wildcard)
        {
            throw new ConfigException(
                Advertised,
                wildcard,
                "clients cannot connect to 0.0.0.0; set the address at which they reach the node"
            );
        }
    }

    // An IPv4 and an IPv6 address may share a port, as in Kafka. Port 0 is a different free port for each listener.
    private static void CheckPorts(ImmutableArray<ListenerOptions> all)
    {
        foreach (IGrouping<int, ListenerOptions> port in all.Where(listener => listener.Port != 0).GroupBy(listener => listener.Port))
        {
            AddressFamily?[] families =
            [
                .. port.Select(listener =>
                    IPAddress.TryParse(listener.Host, out IPAddress? address) ? address.AddressFamily : (AddressFamily?)null
                ),
            ];
            bool isPair = families.Length == 2 && families[0] is not null && families[1] is not null && families[0] != families[1];
            if (families.Length > 1 && !isPair)
                throw new ConfigException(
                    Listeners,
                    string.Join(',', port.Select(listener => listener.Name)),
                    $"each listener needs its own port, but {port.Key} is used twice"
                );
        }
    }

    private static void CheckControllers(
        ConfigValues values,
        NodeRoles roles,
        ImmutableArray<ListenerOptions> all,
        ICollection<string> warnings
    )
    {
        ImmutableArray<string> names =
        [
            .. (values.Get(ListenerKeys.ControllerListenerNames) ?? []).Select(name => name.ToUpperInvariant()),
        ];
        string text = string.Join(',', names);
        string[] bound = [.. all.Select(listener => listener.Name)];
        if (roles.IsBrokerAlone)
        {
            if (names.IsEmpty)
                throw ConfigException.Missing(Controllers, "a broker connects to the controllers through the first of these listeners");
            if (names.FirstOrDefault(bound.Contains) is { } own)
                throw new ConfigException(Controllers, text, $"the node is only a broker, so {own} must not be among its listeners");
            if (names.Length > 1)
                warnings.Add($"{Controllers} has more than one entry; a broker uses only the first: {names[0]}");
            return;
        }

        // If the key is not set, every listener serves both clients and the quorum.
        if (names.FirstOrDefault(name => !bound.Contains(name)) is { } missing)
            throw new ConfigException(Controllers, text, $"the node is a controller, so {missing} must be among its listeners");
        if (roles.IsControllerAlone && all.FirstOrDefault(listener => !listener.ServesController) is { } foreign)
        {
            throw new ConfigException(
                Listeners,
                foreign.Name,
                $"the node is only a controller, so all its listeners must be in {Controllers}"
            );
        }
    }

    private static void CheckBroker(ConfigValues values, ImmutableArray<ListenerOptions> all)
    {
        ImmutableArray<ListenerOptions> serving = [.. all.Where(listener => listener.ServesBroker)];
        if (serving.IsEmpty)
            throw values.Invalid(ListenerKeys.Listeners, $"a broker needs a listener for clients, but all listeners are in {Controllers}");
        serving = [.. serving.Where(listener => listener.IsAdvertised)];
        if (serving.IsEmpty)
            throw values.Invalid(ListenerKeys.AdvertisedListeners, "a broker needs an advertised listener for clients");
        string? interBroker = values.Get(ListenerKeys.InterBrokerListenerName);
        if (interBroker is not null && values.Has(ListenerKeys.SecurityInterBrokerProtocol))
        {
            throw new ConfigException(
                InterBroker,
                interBroker,
                "only one of inter.broker.listener.name and security.inter.broker.protocol can be set"
            );
        }

        string valid = string.Join(',', serving.Select(listener => listener.Name));
        if (interBroker is not null && serving.All(listener => !listener.Name.Equals(interBroker, StringComparison.OrdinalIgnoreCase)))
        {
            throw new ConfigException(InterBroker, interBroker, $"it must be an advertised listener for clients: {valid}");
        }

        string protocol = values.Get(ListenerKeys.SecurityInterBrokerProtocol) ?? "PLAINTEXT";
        if (interBroker is null && serving.All(listener => !listener.Name.Equals(protocol, StringComparison.OrdinalIgnoreCase)))
        {
            throw new ConfigException(
                InterBroker,
                null,
                $"brokers connect to each other through listener {protocol}, which is not advertised; use one of {valid}"
            );
        }
    }
}
