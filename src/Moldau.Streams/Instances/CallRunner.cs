using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Moldau.Streams.Contract;

namespace Moldau.Streams.Instances;

/// <summary>Runs the asynchronous calls of the tasks of a thread beside it, and brings their outcomes back to it.</summary>
internal sealed class CallRunner(InstanceContext context, Action wake)
{
    private readonly IServiceScopeFactory? scopes = context.Services?.GetService<IServiceScopeFactory>();
    private readonly ConcurrentQueue<(ActiveTask Task, AsyncCall Call)> ended = new();
    private readonly HashSet<AsyncCall> running = [];

    /// <summary>Gets the names of the operators whose calls have not ended.</summary>
    public IEnumerable<string> Operators => running.Select(static call => call.Operator).Distinct();

    public void Start(ActiveTask task, AsyncCall call, CancellationToken cancellation)
    {
        running.Add(call);
        _ = context.Scheduler.Start("streams call", async () =>
        {
            await RunAsync(call, cancellation);
            ended.Enqueue((task, call));
            wake();
        });
    }

    /// <summary>Passes the calls that have ended to their tasks. Returns whether there were any.</summary>
    public bool CompleteEnded()
    {
        // Bounded, because completions start further calls.
        int count = ended.Count;
        for (int left = count; left > 0 && ended.TryDequeue(out (ActiveTask Task, AsyncCall Call) each); left--)
        {
            running.Remove(each.Call);
            each.Task.Core?.Complete(each.Call);
        }

        return count > 0;
    }

    private async Task RunAsync(AsyncCall call, CancellationToken cancellation)
    {
        if (scopes is null)
        {
            await call.RunAsync(context.Services, cancellation);
            return;
        }

        try
        {
            await using var scope = new LazyScope(scopes);
            await call.RunAsync(scope, cancellation);
        }
        catch (Exception e)
        {
            context.Logger.StepFailed(context.ApplicationId, $"the disposal of the services of '{call.Operator}'", e.Message);
        }
    }

    /// <summary>Creates the scope within the call, which keeps a failure for its task. A call that did not run would give a tombstone.</summary>
    private sealed class LazyScope(IServiceScopeFactory scopes) : IServiceProvider, IAsyncDisposable
    {
        private AsyncServiceScope? scope;

        public object? GetService(Type serviceType) => (scope ??= scopes.CreateAsyncScope()).ServiceProvider.GetService(serviceType);

        public ValueTask DisposeAsync() => scope?.DisposeAsync() ?? default;
    }
}
