using Moldau.Runtime;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>
/// Measures the age of the backup. A clock that is or was ahead leaves times in the future, with which the backup would stay fresh during
/// an outage. So each time counts at the latest from when this node has first seen it, by the monotonic clock. One loop measures; the
/// properties are thread-safe.
/// </summary>
internal sealed class BackupAge(TimeProvider time)
{
    private readonly long startedMs = time.MonotonicMs;
    private Dictionary<long, long> firstSeenMs = [];
    private volatile Measurement? last;

    /// <summary>Gets how far the backup reached at the last measurement; null if it had nothing.</summary>
    public Coverage? Coverage => last?.Coverage;

    /// <summary>Gets the time since the start of the node.</summary>
    public long UptimeMs => time.MonotonicMs - startedMs;

    /// <summary>Gets the age of the newest complete state; the time since the start while there is none.</summary>
    public long Ms => last is { } known ? Math.Max(NowMs - known.Coverage.CompleteAtMs, time.MonotonicMs - known.MonotonicMs) : UptimeMs;

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Measures a state.</summary>
    public void Measure(BackupState state)
    {
        (long nowMs, long monotonicMs, Dictionary<long, long> before) = (NowMs, time.MonotonicMs, firstSeenMs);
        firstSeenMs = [];
        long Corrected(long timeMs) =>
            Math.Min(timeMs, nowMs - monotonicMs + (firstSeenMs[timeMs] = before.GetValueOrDefault(timeMs, monotonicMs)));
        last = state.Cover(Corrected) is { } coverage ? new Measurement(coverage, monotonicMs - nowMs + coverage.CompleteAtMs) : null;
    }

    private sealed record Measurement(Coverage Coverage, long MonotonicMs);
}
