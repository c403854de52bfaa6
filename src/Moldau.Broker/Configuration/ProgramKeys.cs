using Moldau.Metadata.Configuration;
using Moldau.Metadata.Control;

namespace Moldau.Broker.Configuration;

/// <summary>Checks the keys that the program <c>moldau</c> carries out beside its nodes, for nodes that run inside another program.</summary>
internal static class ProgramKeys
{
    private const string NoBalancing =
        "only the nodes of 'moldau start' and 'moldau dev' balance by themselves, and this one runs inside another program; use 'moldau cluster rebalance'";

    private static readonly ConfigKey[] Services = [MoldauKeys.ConsoleListener, MoldauKeys.RegistryListener, TableKeys.Places];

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

    /// <summary>Returns a sentence for each key that is not served. Released versions start with them, so they are no errors.</summary>
    public static IEnumerable<string> Warnings(ConfigValues values) =>
        from key in Services
        where values.Text(key) is { Length: > 0 }
        select $"{key.Name} has no effect: only 'moldau start' serves it, and this node runs inside another program";

    private static ConfigException Refusal() => new(MoldauKeys.AutoBalanceEnable.Name, "true", NoBalancing);
}
