using Moldau.Client.Failures;

namespace Moldau.Streams.Tasks;

/// <summary>Decides whether the calls of an operator pause, because a dependency has failed and not their records.</summary>
internal sealed class CallPause(string name, FailurePolicy policy)
{
    private const int WatchedRecords = 20;

    // Without PauseWhenMostFail it only reports.
    private readonly FailureBreaker breaker = new(policy.BreakerRecords ?? WatchedRecords);
    private string? cause;

    public bool IsActive { get; private set; }

    /// <summary>Gets what judges the failures that no rule and no breaker takes for an outage.</summary>
    public OutageCheck Outage { get; } = new();

    /// <summary>Gets whether the breaker has paused the calls. The records themselves may be bad then, so each probe takes another one.</summary>
    public bool TriesOthers => policy.BreakerRecords is not null && breaker.IsOpen;

    /// <summary>Gets the number of probes that have failed in this pause.</summary>
    public int FailedProbes { get; private set; }

    public string? Problem =>
        IsActive || Outage.IsProbing ? $"the calls of '{name}' are paused: {cause}"
        : breaker.IsOpen
            ? $"most of the last calls of '{name}' have failed, the last one with {cause}. PauseOn or PauseWhenMostFail would wait for its service"
        : null;

    /// <summary>Notes a call that has succeeded.</summary>
    public void Succeed(bool isFirstAttempt, bool isProbe)
    {
        // A call that had started before the pause says nothing new.
        if (IsActive && !isProbe)
            return;
        (IsActive, FailedProbes) = (false, 0);
        breaker.Close();
        if (isFirstAttempt)
            breaker.Count(hasFailed: false);
    }

    /// <summary>Notes a call that has failed, and returns what that means for its record.</summary>
    public FailureKind Fail(Exception failure, bool isFirstAttempt, bool isProbe)
    {
        cause = $"{failure.GetType()}: {failure.Message}";
        FailureKind kind = policy.Rules.KindOf(failure);
        if (kind != FailureKind.Outage && isFirstAttempt)
            breaker.Count(hasFailed: true);
        if (kind == FailureKind.Outage || TriesOthers)
        {
            (IsActive, FailedProbes) = (true, FailedProbes + (isProbe ? 1 : 0));
            return FailureKind.Outage;
        }

        if (isProbe)
            (IsActive, FailedProbes) = (false, 0);
        return kind;
    }
}
