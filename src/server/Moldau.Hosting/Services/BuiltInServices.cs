using Moldau.Broker.Configuration;
using Moldau.Hosting.Services.Tables;
using Moldau.Hosting.Services.Web;
using Moldau.Insight;
using Moldau.Metadata.Configuration;

namespace Moldau.Hosting.Services;

/// <summary>
/// Defines the built-in services, without their code. Every host knows all of them, so that it checks and describes their keys, and warns
/// of those that it lacks.
/// </summary>
internal static class BuiltInServices
{
    /// <summary>Gets the schema registry. Its key is one of the node, which lets only the registry write to <c>_schemas</c>.</summary>
    public static ServiceDefinition Registry { get; } =
        new("schemas", HasRegistry)
        {
            Prefix = "moldau.registry.",
            Check = static (values, _) => WebOptions.ForRegistry(values),
            Compare = static (values, found) =>
            {
                if (HasRegistry(values))
                    found[MoldauKeys.RegistryListener.Name] = SettingsReport.Present;
            },
            WarnsIfLacking = ("the schema registry", "moldau registry"),
            IsShared = true,
            RunsInDrill = true,
        };

    /// <summary>Gets what checks records against their schemas. Each broker has it, since a topic can ask for that at any time.</summary>
    public static ServiceDefinition Validation { get; } = new("validation", IsBroker) { RunsInDrill = true };

    /// <summary>Gets the web console.</summary>
    public static ServiceDefinition Console { get; } =
        new("console", static values => values.Get(ConsoleKeys.Listener) is { Length: > 0 })
        {
            Prefix = "moldau.console.",
            Keys = ConsoleKeys.Section,
            Check = static (values, _) => WebOptions.ForConsole(values),
            WarnsIfLacking = ("the web console", "moldau console"),
            IsShared = true,
            RunsInDrill = true,
        };

    /// <summary>Gets the worker for tables. In a drill it would take the tables that the original has not claimed yet.</summary>
    public static ServiceDefinition Tables { get; } =
        new("tables", static values => IsBroker(values) && values.Get(TableKeys.Places) is { Count: > 0 })
        {
            Prefix = TableKeys.Prefix,
            Keys = TableKeys.Section,
            Check = TableOptions.Check,
            Compare = TableOptions.Compare,
            AreKeysCarried = true,
            Memory = (7, TableKeys.MemoryBytes),
            WarnsIfLacking = ("the worker for tables", "moldau table worker"),
            RunsInCopy = true,
        };

    /// <summary>Gets mirroring. Each broker has it, since a mirror can be created at any time.</summary>
    public static ServiceDefinition Mirrors { get; } =
        new("mirrors", IsBroker)
        {
            Prefix = "moldau.mirror.",
            Keys = MirrorKeys.Section,
            Check = MirrorKeys.Check,
            Inherited = new("mirrors", MirrorKeys.Secrets, []),
            Compare = MirrorKeys.Compare,
            AreKeysCarried = true,
            Memory = (4, null),
            WarnsIfLacking = ("mirroring", null),
        };

    /// <summary>Gets automatic balancing. Each broker has it, since its keys, which are those of the node, are dynamic.</summary>
    public static ServiceDefinition Balancer { get; } =
        new("balancer", IsBroker)
        {
            Prefix = "moldau.auto.balance.",
            AreKeysCarried = true,
            RefusedIfLacking = (
                MoldauKeys.AutoBalanceEnable,
                "only the nodes of 'moldau start' and 'moldau dev' balance by themselves, and this one runs inside another program; "
                    + "use 'moldau cluster rebalance'"
            ),
            RunsInDrill = true,
        };

    /// <summary>Gets the services of a host that contains only the copy guard, in the order in which they start.</summary>
    public static IReadOnlyList<ServiceDefinition> All { get; } =
    [CopyGuard.Definition, Registry, Validation, Console, Tables, Mirrors, Balancer];

    /// <summary>Gets the keys of a node and of all services.</summary>
    public static ConfigCatalog Keys => field ??= ServiceSettings.CatalogOf(All);

    /// <summary>Returns the services of a host.</summary>
    /// <param name="contained">The definitions to which it has added their code.</param>
    public static IReadOnlyList<ServiceDefinition> With(params IReadOnlyList<ServiceDefinition> contained) =>
        [.. All.Select(each => contained.FirstOrDefault(own => own.Name == each.Name) ?? each)];

    private static bool HasRegistry(ConfigValues values) => values.Get(MoldauKeys.RegistryListener) is { Length: > 0 };

    private static bool IsBroker(ConfigValues values) => NodeRoles.OrBoth(values).IsBroker;
}
