using Moldau.Client.Failures;
using Moldau.Runtime;

namespace Moldau.Streams.Tasks;

/// <summary>
/// Tells a bad record from a service that is down, when no rule names the exception. A record is bad if a call that began after its first
/// failure has succeeded. Without such a call, the operator probes the service for a time that grows with the number of records at stake.
/// </summary>
internal sealed class OutageCheck
{
    // With intervals of up to 4 s, that is 12 s for each record and 10 minutes in all.
    private const int ProbesPerRecord = 3;
    private const int ProbesMax = 150;

    // Sparse traffic has few records at stake. This is 115 s, and over 90 s with any jitter.
    private const int ProbesMin = 30;
    private const int DoublingsMax = 2;
    private const int LooksAheadMax = 10;

    // Attempts are numbered in the order in which they begin.
    private long lastAttempt;
    private long lastSucceeded;
    private long lastBeforeSuccess;
    private int failedRecords;
    private int looksAhead;
    private bool hasTriedOther;

    /// <summary>Gets the number of probes since the last success.</summary>
    public int Probes { get; private set; }

    /// <summary>Gets whether the operator waits for a probe or for further records, so that its task has to read on.</summary>
    public bool IsWaiting { get; private set; }

    public bool IsProbing => IsWaiting && Probes > 0;

    /// <summary>Returns the number of an attempt that begins.</summary>
    public long Begin() => ++lastAttempt;

    /// <summary>Notes the first failure of a record, and returns the number of the last attempt that has begun before it.</summary>
    public long Fail(long attempt, FailureKind kind)
    {
        if (attempt > lastBeforeSuccess && kind != FailureKind.Permanent)
            failedRecords++;
        return lastAttempt;
    }

    /// <summary>Notes a success. Returns whether the failures before it may have been an outage.</summary>
    public bool Succeed(long attempt)
    {
        bool wasDown = failedRecords > 1 || Probes > 0;
        (lastSucceeded, lastBeforeSuccess) = (Math.Max(lastSucceeded, attempt), lastAttempt);
        (failedRecords, Probes) = (0, 0);
        return wasDown;
    }

    public bool HasSucceededAfter(long attempt) => lastSucceeded > attempt;

    /// <summary>Returns whether the service gets another chance. A single record does not hold up its thread.</summary>
    /// <param name="untried">The records that wait for their first attempt.</param>
    public bool IsPatient(int untried) =>
        failedRecords + untried is > 1 and int records && Probes < Math.Clamp((long)ProbesPerRecord * records, ProbesMin, ProbesMax);

    /// <summary>Returns whether another record may be tried now: one directly after each failure of a suspect.</summary>
    public bool TryOther()
    {
        bool isDue = !hasTriedOther;
        hasTriedOther = true;
        return isDue;
    }

    /// <summary>Notes a probe, and returns its delay.</summary>
    public Func<IScheduler, TimeSpan> BeginProbe()
    {
        int doublings = Math.Min(Probes++, DoublingsMax);
        (IsWaiting, hasTriedOther) = (true, false);
        return scheduler => FailurePolicy.ProbeIntervals(scheduler).After(doublings);
    }

    /// <summary>Returns whether a single record may wait for those that its task has not read yet.</summary>
    public bool TryLookAhead()
    {
        IsWaiting = Probes == 0 && looksAhead++ < LooksAheadMax;
        return IsWaiting;
    }

    /// <summary>Notes that no record waits for a verdict.</summary>
    public void End() => (IsWaiting, hasTriedOther, looksAhead) = (false, false, 0);
}
