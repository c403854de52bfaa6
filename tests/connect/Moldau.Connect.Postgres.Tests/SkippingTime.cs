namespace Moldau.Connect.Postgres.Tests;

/// <summary>The clock of the system, which a test can put forward so that it need not wait a minute. Timers are not affected.</summary>
internal sealed class SkippingTime : TimeProvider
{
    private long skippedTicks;

    public void Skip(TimeSpan time) => Interlocked.Add(ref skippedTicks, time.Ticks);

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddTicks(Interlocked.Read(ref skippedTicks));

    public override long GetTimestamp() =>
        base.GetTimestamp() + (Interlocked.Read(ref skippedTicks) / TimeSpan.TicksPerSecond * TimestampFrequency);
}
