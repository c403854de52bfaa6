using Moldau.Runtime;

namespace Moldau.Broker.Tests.Scheduling;

/// <summary>A scheduler whose time moves when a test says so. Loops run on the caller's stack until they wait.</summary>
internal sealed class ManualScheduler : IScheduler
{
    private readonly ManualTime time = new();
    private readonly List<TaskCompletionSource> delays = [];

    public TimeProvider Time => time;

    public void Advance(long milliseconds) => time.Milliseconds += milliseconds;

    /// <summary>Lets every delay end.</summary>
    public void EndDelays()
    {
        foreach (TaskCompletionSource delay in delays.ToArray())
            delay.TrySetResult();
    }

    public void FillRandom(Span<byte> target) => target.Fill(7);

    public Task Start(string name, Func<Task> loop) => loop();

    public Task RunBlocking(Action work)
    {
        work();
        return Task.CompletedTask;
    }

    public Task Delay(TimeSpan delay, CancellationToken cancellation = default)
    {
        var done = new TaskCompletionSource();
        delays.Add(done);
        return done.Task;
    }

    private sealed class ManualTime : TimeProvider
    {
        public long Milliseconds { get; set; } = 1_000_000;

        public override long TimestampFrequency => 1_000;

        public override long GetTimestamp() => Milliseconds;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(Milliseconds);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) => new NoTimer();
    }

    private sealed class NoTimer : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => true;

        public void Dispose() { }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
