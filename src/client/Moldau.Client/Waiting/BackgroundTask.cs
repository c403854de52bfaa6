using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Waiting;

/// <summary>Represents background work of a loop, one run at a time. The loop is woken when a run has ended.</summary>
internal sealed class BackgroundTask(IScheduler scheduler, Signal wake)
{
    private volatile bool isRunning;

    public bool IsRunning => isRunning;

    /// <summary>Starts a run. No other run may be in progress.</summary>
    /// <param name="name">The name of the task on the scheduler.</param>
    /// <param name="work">The work, which handles its own failures.</param>
    public Task Start(string name, Func<Task> work)
    {
        Invariant.That(!isRunning);
        isRunning = true;
        return scheduler.Start(name, () => RunAsync(work));
    }

    private async Task RunAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        finally
        {
            // In this order: a loop that is woken first could still see the run in progress, and would then wait for a signal that does not
            // come.
            isRunning = false;
            wake.Set();
        }
    }
}
