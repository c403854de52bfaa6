using Moldau.Runtime;

namespace Moldau.Client.Tests.Simulated;

/// <summary>Calls a test at certain moments of the code that runs on another scheduler.</summary>
internal sealed class HookedScheduler(IScheduler inner) : TimeProvider, IScheduler
{
    /// <summary>Gets or sets what is called with the name of each loop before it starts.</summary>
    public Action<string> Starting { get; set; } = static _ => { };

    /// <summary>Gets or sets what is called before the next timer is created.</summary>
    public Action? CreatingTimer { get; set; }

    public TimeProvider Time => this;

    public override long TimestampFrequency => inner.Time.TimestampFrequency;

    public override TimeZoneInfo LocalTimeZone => inner.Time.LocalTimeZone;

    public override DateTimeOffset GetUtcNow() => inner.Time.GetUtcNow();

    public override long GetTimestamp() => inner.Time.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Action? hook = CreatingTimer;
        CreatingTimer = null;
        hook?.Invoke();
        return inner.Time.CreateTimer(callback, state, dueTime, period);
    }

    public void FillRandom(Span<byte> target) => inner.FillRandom(target);

    public Task Start(string name, Func<Task> loop)
    {
        Starting(name);
        return inner.Start(name, loop);
    }

    public Task RunBlocking(Action work) => inner.RunBlocking(work);

    public Task Delay(TimeSpan delay, CancellationToken cancellation = default) => inner.Delay(delay, cancellation);
}
