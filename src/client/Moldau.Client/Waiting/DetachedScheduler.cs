using Moldau.Runtime;

namespace Moldau.Client.Waiting;

/// <summary>
/// Starts loops, timers and blocking work without the <see cref="ExecutionContext"/> of the caller. They begin on first use and serve all
/// later callers: the activity, logging scopes and other <see cref="AsyncLocal{T}"/> values of the first one must neither show in them nor be
/// kept alive. Thread-safe.
/// </summary>
internal sealed class DetachedScheduler : IScheduler
{
    private readonly IScheduler inner;

    private DetachedScheduler(IScheduler inner)
    {
        this.inner = inner;
        Time = new DetachedTime(inner.Time);
    }

    public TimeProvider Time { get; }

    /// <summary>Returns a scheduler that runs its work on another one.</summary>
    public static IScheduler Of(IScheduler scheduler) => scheduler as DetachedScheduler ?? new DetachedScheduler(scheduler);

    public Task Start(string name, Func<Task> loop)
    {
        using (Detach())
            return inner.Start(name, loop);
    }

    public Task RunBlocking(Action work)
    {
        using (Detach())
            return inner.RunBlocking(work);
    }

    public Task Delay(TimeSpan delay, CancellationToken cancellation = default) => inner.Delay(delay, cancellation);

    public void FillRandom(Span<byte> target) => inner.FillRandom(target);

    private static AsyncFlowControl? Detach() => ExecutionContext.IsFlowSuppressed() ? null : ExecutionContext.SuppressFlow();

    private sealed class DetachedTime(TimeProvider inner) : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone => inner.LocalTimeZone;

        public override long TimestampFrequency => inner.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => inner.GetUtcNow();

        public override long GetTimestamp() => inner.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            using (Detach())
                return inner.CreateTimer(callback, state, dueTime, period);
        }
    }
}
