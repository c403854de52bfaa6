using Moldau.Runtime;

namespace Moldau.Fuzz.Inputs;

/// <summary>Runs all work on the caller's stack. Its time does not advance.</summary>
internal sealed class InlineScheduler : IScheduler
{
    private static readonly StoppedClock Clock = new();

    public TimeProvider Time => Clock;

    public void FillRandom(Span<byte> target) => target.Fill(0x5a);

    public Task Start(string name, Func<Task> loop) => loop();

    public Task RunBlocking(Action work)
    {
        work();
        return Task.CompletedTask;
    }

    /// <summary>Never completes, since the time does not advance.</summary>
    public Task Delay(TimeSpan delay, CancellationToken cancellation = default) => Task.Delay(Timeout.Infinite, cancellation);

    private sealed class StoppedClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(SampleBatches.TimeMs + 1_000_000);
    }
}
