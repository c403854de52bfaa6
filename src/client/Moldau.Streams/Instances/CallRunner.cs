using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Moldau.Runtime;
using Moldau.Streams.Contract;

namespace Moldau.Streams.Instances;

/// <summary>Runs the asynchronous calls of the tasks of a thread beside it, and brings their outcomes back to it.</summary>
internal sealed class CallRunner(InstanceContext context, Action wake)
{
    private readonly IServiceScopeFactory? scopes = context.Services?.GetService<IServiceScopeFactory>();
    private readonly ConcurrentQueue<(ActiveTask Task, AsyncCall Call)> ended = new();
    private readonly Dictionary<AsyncCall, (long Since, TimeSpan Delay)> running = [];

    /// <summary>Gets which calls take longer than they should; null if none does.</summary>
    public string? Problem =>
        running.FirstOrDefault(each => context.Time.GetElapsedTime(each.Value.Since) - each.Value.Delay >= each.Key.WarnAfter).Key
            is { } slow
            ? $"a commit waits for calls of {slow.Operator} for more than {slow.WarnAfter.TotalSeconds} s. TimeLimit cancels those that heed their token"
            : null;

    public void Start(ActiveTask task, AsyncCall call, CancellationToken cancellation)
    {
        TimeSpan delay = call.Delay(context.Scheduler);
        running[call] = (context.Time.GetTimestamp(), delay);
        _ = context.Scheduler.Start("streams call", async () =>
        {
            if (delay == TimeSpan.Zero || await context.Scheduler.PauseAsync(delay, cancellation))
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
            await call.RunAsync(context.Services, context.Time, cancellation);
            return;
        }

        try
        {
            await using var scope = new LazyScope(scopes);
            await call.RunAsync(scope, context.Time, cancellation);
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
