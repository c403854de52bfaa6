using Moldau.Metadata.Configuration;
using Moldau.Metadata.Control;

namespace Moldau.Broker.Configuration;

/// <summary>Checks the keys of built-in services for nodes that run inside another program, whose package does not contain them.</summary>
internal static class ProgramKeys
{
    /// <summary>The prefix of the keys of the schema registry.</summary>
    public const string RegistryPrefix = "moldau.registry.";

    private const string NoBalancing =
        "only the nodes of 'moldau start' and 'moldau dev' balance by themselves, and this one runs inside another program; use 'moldau cluster rebalance'";

    private static readonly (string Prefix, string Name, string Instead)[] Services =
    [
        ("moldau.console.", "the web console", "'moldau console'"),
        (RegistryPrefix, "the schema registry", "'moldau registry'"),
        (TableKeys.Prefix, "the worker for tables", "'moldau table worker'"),
    ];

    /// <summary>Returns a warning for each key of a service that the host lacks. Released programs start with such keys.</summary>
    /// <param name="values">The configuration.</param>
    /// <param name="contained">The prefixes of the keys of the services that the host contains.</param>
    public static IEnumerable<string> Warnings(ConfigValues values, IReadOnlyCollection<string> contained) =>
        from service in Services
        where !contained.Contains(service.Prefix)
        from pair in values.Given.Concat(values.Others).OrderBy(static pair => pair.Key, StringComparer.Ordinal)
        where pair.Value.Length > 0 && pair.Key.StartsWith(service.Prefix, StringComparison.Ordinal)
        select $"{pair.Key} starts nothing: this node runs inside another program, whose package does not contain {service.Name}. "
            + $"Run {service.Instead} against the node, or run the node with 'moldau start'";

    /// <summary>Returns the error for values that turn on automatic balancing; null for others.</summary>
    public static ConfigException? Objection(ConfigValues values) => values.Get(MoldauKeys.AutoBalanceEnable) ? Refusal() : null;

    /// <summary>Returns the error for changes that turn on automatic balancing; null for others.</summary>
    public static ConfigException? Objection(IEnumerable<ConfigChange> changes) =>
        changes.Any(static change =>
            change.Name == MoldauKeys.AutoBalanceEnable.Name
            && change.Operation == ConfigOperation.Set
            && bool.TryParse(change.Value, out bool isOn)
            && isOn
        )
            ? Refusal()
            : null;

    private static ConfigException Refusal() => new(MoldauKeys.AutoBalanceEnable.Name, "true", NoBalancing);
}
