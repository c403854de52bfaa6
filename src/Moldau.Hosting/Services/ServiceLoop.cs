namespace Moldau.Hosting.Services;

/// <summary>Provides a base class for services that are one loop on the scheduler of their node.</summary>
/// <param name="name">The name of the loop.</param>
/// <param name="context">The context of the service.</param>
internal abstract class ServiceLoop(string name, ServiceContext context) : INodeService
{
    private readonly CancellationTokenSource stopping = new();
    private Task loop = Task.CompletedTask;

    /// <inheritdoc/>
    public virtual string? Address => null;

    /// <summary>Gets the context of the service.</summary>
    protected ServiceContext Context => context;

    /// <inheritdoc/>
    public void Start() => loop = context.Node.Memory.StartLoop(context.Node.Scheduler, name, RunUntilStoppedAsync);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        stopping.Cancel();
        // The scheduler has reported a loop that failed.
        await Task.WhenAny(loop);
        stopping.Dispose();
    }

    /// <summary>Works until the token is cancelled. Called again if it runs out of memory.</summary>
    protected abstract Task RunAsync(CancellationToken stopped);

    private async Task RunUntilStoppedAsync()
    {
        try
        {
            await RunAsync(stopping.Token);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The service has been stopped.
        }
    }
}
