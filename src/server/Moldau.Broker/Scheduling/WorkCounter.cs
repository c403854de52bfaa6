namespace Moldau.Broker.Scheduling;

/// <summary>Counts work in the background, and tells when none is left. Thread-safe.</summary>
internal sealed class WorkCounter
{
    private readonly Lock gate = new();
    private TaskCompletionSource? idle;
    private int running;

    public void Begin()
    {
        lock (gate)
            running++;
    }

    /// <summary>Counts work that has ended. What it has begun must have been counted before.</summary>
    public void End()
    {
        TaskCompletionSource? ended;
        lock (gate)
        {
            if (--running > 0)
                return;
            ended = idle;
            idle = null;
        }

        ended?.SetResult();
    }

    /// <summary>Completes when no work is running.</summary>
    public Task IdleAsync()
    {
        lock (gate)
            return running == 0
                ? Task.CompletedTask
                : (idle ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }
}
