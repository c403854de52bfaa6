namespace Moldau.Hosting.Services;

/// <summary>
/// Represents a built-in service: code that runs beside nodes, usually as their client. <see cref="ClusterNodes"/> prepares it before the
/// nodes start (<see cref="ServiceDefinition"/>), starts it when they serve clients, and disposes it once: before they stop, after they
/// have failed, or without a start if theirs fails.
/// </summary>
internal interface INodeService : IAsyncDisposable
{
    /// <summary>Gets where the service is reached or writes to, for the banner; null if there is nothing to show.</summary>
    string? Address { get; }

    /// <summary>Begins to work in the background.</summary>
    void Start();
}
