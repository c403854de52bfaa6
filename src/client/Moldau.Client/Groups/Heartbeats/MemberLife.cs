using Moldau.Runtime;

namespace Moldau.Client.Groups.Heartbeats;

/// <summary>Represents the time of a consumer in its group, from the first heartbeat until it leaves or is removed.</summary>
internal sealed class MemberLife(TimeProvider time)
{
    private readonly long begun = time.GetTimestamp();
    private TaskCompletionSource answered = NewAnswer();

    /// <summary>Gets the signal for the next heartbeat.</summary>
    public Signal Wake { get; } = new(time);

    /// <summary>Gets what cancels the heartbeat in progress at the end.</summary>
    public CancellationTokenSource Stop { get; } = new();

    /// <summary>Gets the member epoch; 0 until the coordinator has accepted the member.</summary>
    public int Epoch { get; private set; }

    /// <summary>Gets or sets the last heartbeat; null if it was not answered.</summary>
    public MemberReport? Reported { get; set; }

    /// <summary>Gets the time since the first heartbeat.</summary>
    public TimeSpan Age => time.GetElapsedTime(begun);

    /// <summary>Gets a task that ends with the next response, or at the end.</summary>
    public Task Answered => answered.Task;

    /// <summary>Gets when the last answered heartbeat was sent, as a timestamp of the clock.</summary>
    public long SentAt { get; private set; } = long.MinValue;

    /// <summary>Notes a response.</summary>
    public void Answer(int epoch, long sentAt)
    {
        (Epoch, SentAt) = (epoch, sentAt);
        TaskCompletionSource waiting = answered;
        answered = NewAnswer();
        waiting.SetResult();
    }

    /// <summary>Ends the heartbeats.</summary>
    public void End()
    {
        Stop.Cancel();
        Wake.Set();
        answered.TrySetResult();
    }

    private static TaskCompletionSource NewAnswer() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
