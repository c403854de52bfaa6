using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Configuration;

/// <summary>Checks that the keys for single listeners have valid names, and that the node has these listeners.</summary>
internal static class ListenerKeyChecks
{
    /// <summary>Runs the check.</summary>
    /// <param name="values">The configuration.</param>
    /// <param name="warnings">Receives a sentence for each key of a listener that only other nodes have.</param>
    /// <param name="complaints">Receives the errors.</param>
    public static void Run(ConfigValues values, ICollection<string> warnings, Complaints complaints)
    {
        HashSet<string> own = [.. OwnListeners(values)],
            known = [.. own, .. MappedListeners(values)];
        foreach (string name in values.Others.Keys.Where(ListenerPrefix.IsOfListener).Order(StringComparer.Ordinal))
        {
            string listener = ListenerPrefix.ListenerOf(name)!;
            // Without this key the clients of a listener only have fewer rights, so that a file may serve nodes with different listeners.
            bool isHarmless = name == $"{ListenerPrefix.Start}{listener}.{MoldauKeys.AnonymousPrincipal.Name}";
            if (!isHarmless && ListenerKeyNames.Correct(name, known) is { } nearest)
                complaints.Add(ConfigException.Unknown(name, nearest));
            else if (!own.Contains(listener.ToLowerInvariant()))
                warnings.Add($"{name} has no effect: this node has no listener {listener.ToUpperInvariant()}");
        }
    }

    // Those that the node binds, and those through which it connects to others.
    private static IEnumerable<string> OwnListeners(ConfigValues values) =>
        ListenerOptions
            .From(values)
            .Select(static listener => listener.Name)
            .Concat(values.Get(ListenerKeys.ControllerListenerNames) ?? [])
            .Append(NodeSecurity.ListenerOfBrokers(values))
            .Select(static name => name.ToLowerInvariant());

    // As in Kafka, the default of the map has a listener for each security protocol.
    private static IEnumerable<string> MappedListeners(ConfigValues values) =>
        (values.Get(ListenerKeys.ListenerSecurityProtocolMap) ?? "")
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(static pair => pair.Split(':')[0].Trim().ToLowerInvariant());
}
