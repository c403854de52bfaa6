using Moldau.Protocol;

namespace Moldau.Replication;

/// <summary>
/// Represents the time in which a leader that is about to give up its partition lets the followers fetch what it has acknowledged with
/// <c>acks=1</c> (docs/design/replication.md#hand-over). It ends by itself unless it is continued, so that a change that is called off
/// needs no message.
/// </summary>
internal sealed class HandOver(long beganMs)
{
    /// <summary>The longest wait for the followers.</summary>
    private const long LimitMs = 10_000;

    /// <summary>The longest wait without progress, if the leader may be unable to read its log.</summary>
    private const long UnreadableMs = 500;

    /// <summary>How long a hand-over lasts after its last step. Enough for the leader to learn of its successor.</summary>
    private const long LeaseMs = 3_000;

    private (Offset Offset, long SinceMs)? progress;
    private long untilMs;

    public bool Lasts(long nowMs) => nowMs < untilMs;

    /// <summary>Continues the hand-over, given what all followers have. Returns whether the time for them is up.</summary>
    public bool Continue(Offset replicated, bool mayBeUnreadable, long nowMs)
    {
        untilMs = nowMs + LeaseMs;
        if (progress is not { } last || replicated > last.Offset)
            progress = last = (replicated, nowMs);
        return nowMs - beganMs >= LimitMs || (mayBeUnreadable && nowMs - last.SinceMs >= UnreadableMs);
    }
}
