using Moldau.Runtime;

namespace Moldau.Hosting.Services;

/// <summary>Provides a base class for services that are one loop on the scheduler of their node.</summary>
/// <param name="name">The name of the loop.</param>
/// <param name="context">The context of the service.</param>
internal abstract class ServiceLoop(string name, ServiceContext context) : INodeService
{
    private BackgroundLoop? loop;

    /// <inheritdoc/>
    public virtual string? Address => null;

    /// <summary>Gets the context of the service.</summary>
    protected ServiceContext Context => context;

    /// <inheritdoc/>
    public void Start() => loop = BackgroundLoop.Run(context.Node.Scheduler, name, RunAsync, context.Node.Memory);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => new(loop?.StopAsync() ?? Task.CompletedTask);

    /// <summary>Works until the token is cancelled. Called again if it runs out of memory.</summary>
    protected abstract Task RunAsync(CancellationToken stopped);
}
