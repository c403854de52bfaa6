using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Configuration;

/// <summary>Represents the roles of a node (<c>process.roles</c>).</summary>
/// <param name="IsBroker">Whether the node hosts partitions and serves clients.</param>
/// <param name="IsController">Whether the node is a member of the metadata quorum.</param>
internal readonly record struct NodeRoles(bool IsBroker, bool IsController)
{
    /// <summary>Gets whether the node is a broker but not a controller.</summary>
    public bool IsBrokerAlone => IsBroker && !IsController;

    /// <summary>Gets whether the node is a controller but not a broker.</summary>
    public bool IsControllerAlone => IsController && !IsBroker;

    /// <summary>Returns the configured roles.</summary>
    /// <exception cref="ConfigException"><c>process.roles</c> is not set.</exception>
    public static NodeRoles Of(ConfigValues values) =>
        values.Get(NodeKeys.ProcessRoles) is { Count: > 0 } roles
            ? new NodeRoles(roles.Contains("broker"), roles.Contains("controller"))
            : throw ConfigException.Missing(NodeKeys.ProcessRoles.Name, "it must be broker, controller, or both");

    /// <summary>Returns the configured roles, or both if <c>process.roles</c> is not set.</summary>
    public static NodeRoles OrBoth(ConfigValues values) =>
        values.Get(NodeKeys.ProcessRoles) is { Count: > 0 } ? Of(values) : new NodeRoles(true, true);
}
