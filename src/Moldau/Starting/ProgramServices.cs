using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Hosting.Services;
using Moldau.Metadata.Configuration;
using Moldau.Starting.Tables;
using Moldau.Web;
using Moldau.Web.Schemas;

namespace Moldau.Starting;

/// <summary>
/// Lists the built-in services of <c>moldau start</c> and <c>moldau dev</c>. The code of a service is named only inside a lambda, so that
/// its assemblies are loaded when it is on, and not before.
/// </summary>
internal static class ProgramServices
{
    /// <summary>The name of the schema registry.</summary>
    public const string Registry = "schemas";

    /// <summary>Gets the services in the order in which they start.</summary>
    public static IReadOnlyList<ServiceDefinition> All { get; } =
    [
        new(
            Registry,
            static node => node.Values.Get(MoldauKeys.RegistryListener) is { Length: > 0 },
            static context => RegistryService.PrepareAsync(context, WebOptions.ForRegistry(context.Options.Values)!)
        )
        {
            IsShared = true,
        },
        new(
            "console",
            static node => node.Values.Get(MoldauKeys.ConsoleListener) is { Length: > 0 },
            static context => Task.FromResult<INodeService>(new ConsoleService(context, WebOptions.ForConsole(context.Options.Values)!))
        )
        {
            IsShared = true,
        },
        new(
            "tables",
            static node => IsBroker(node) && TableOptions.Find(node.Values) is not null,
            static context => NodeTables.PrepareAsync(context)
        ),
        new("mirrors", IsBroker, static context => Task.FromResult<INodeService>(new NodeMirrors(context))),
        // Its key can be set while the node runs.
        new("balancer", IsBroker, static context => Task.FromResult<INodeService>(new NodeBalancing(context))),
    ];

    private static bool IsBroker(NodeOptions node) => NodeRoles.OrBoth(node.Values).IsBroker;
}
