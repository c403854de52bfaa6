using Moldau.Broker;

namespace Moldau.Hosting.Services;

/// <summary>Describes a built-in service without referring to its code, so that one that is off loads no assembly.</summary>
/// <param name="Name">The name in the banner and the log.</param>
/// <param name="IsOn">Returns whether a configuration asks for the service.</param>
/// <param name="PrepareAsync">
/// Checks the settings, binds addresses and returns the service. An exception keeps the nodes from starting.
/// </param>
internal sealed record ServiceDefinition(string Name, Func<NodeOptions, bool> IsOn, Func<ServiceContext, Task<INodeService>> PrepareAsync)
{
    /// <summary>
    /// Gets whether the nodes of a process share one instance, which outlives each of them, as a service with a port needs. Otherwise each
    /// run of a node has its own.
    /// </summary>
    public bool IsShared { get; init; }
}
