using Moldau.Runtime;

namespace Moldau.Broker.Quorum;

/// <summary>
/// Represents the clocks of a replica. Its timeouts run on the monotonic one: if the wall clock is set back, a follower would otherwise not
/// miss its leader until the old time has come again.
/// </summary>
internal sealed class QuorumClock(TimeProvider time)
{
    /// <summary>Gets the monotonic time in milliseconds, for the raft core.</summary>
    public long NowMs => time.MonotonicMs;

    /// <summary>Gets the wall-clock time in milliseconds since 1970, for records.</summary>
    public long UtcMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Returns the wall-clock time of a time of the core, which is negative if there is none.</summary>
    public long ToUtcMs(long timeMs) => timeMs < 0 ? timeMs : UtcMs - (NowMs - timeMs);
}
