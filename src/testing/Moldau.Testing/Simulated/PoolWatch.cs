using System.Reflection;

namespace Moldau.Testing.Simulated;

/// <summary>
/// Notices when code of a simulated test runs on the thread pool. The execution context follows that code everywhere, and the runtime tells
/// when another thread takes it over. Created and disposed on the thread of the simulation.
/// </summary>
internal sealed class PoolWatch : IDisposable
{
    private static readonly AsyncLocal<PoolWatch?> Current = new(Changed);
    private static readonly FieldInfo? RunningTask = typeof(Task).GetField("t_currentTask", BindingFlags.Static | BindingFlags.NonPublic),
        Action = typeof(Task).GetField("m_action", BindingFlags.Instance | BindingFlags.NonPublic);

    private volatile Action<string?>? found;

    /// <summary>Begins to watch.</summary>
    /// <param name="found">Called on a thread of the pool, with the method that runs there if it is known.</param>
    public PoolWatch(Action<string?> found)
    {
        this.found = found;
        Current.Value = this;
    }

    /// <summary>Ends the watch. What still runs on the thread pool is not reported any more.</summary>
    public void Dispose()
    {
        found = null;
        Current.Value = null;
    }

    // An exception would end the process.
    private static void Changed(AsyncLocalValueChangedArgs<PoolWatch?> change)
    {
        if (change is { ThreadContextChanged: true, CurrentValue.found: { } report } && Thread.CurrentThread.IsThreadPoolThread)
            report(MethodOfThread());
    }

    // Null for an async method that continues here: AsyncCalls finds it by what it has waited for.
    private static string? MethodOfThread() =>
        RunningTask?.GetValue(null) is Task task
        && Action?.GetValue(task) is Delegate started
        && started.Method.Module != typeof(Task).Module
            ? AsyncCalls.NameOf(started.Method)
            : null;
}
