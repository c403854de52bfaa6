namespace Moldau.Client.Failures;

/// <summary>
/// Opens when more than half of the last records have failed. Each record counts once, with its first attempt, so that the retries of a single
/// bad record do not open it. Not thread-safe.
/// </summary>
/// <param name="records">The number of records.</param>
internal sealed class FailureBreaker(int records)
{
    private readonly Queue<bool> last = new();
    private int failures;

    public bool IsOpen => failures > records / 2;

    /// <summary>Counts the first attempt of a record. An open breaker stays open until <see cref="Close"/>.</summary>
    public void Count(bool hasFailed)
    {
        if (IsOpen)
            return;
        if (last.Count == records && last.Dequeue())
            failures--;
        last.Enqueue(hasFailed);
        if (hasFailed)
            failures++;
    }

    /// <summary>Closes the breaker if it is open, and forgets the records that have opened it.</summary>
    public void Close()
    {
        if (!IsOpen)
            return;
        last.Clear();
        failures = 0;
    }
}
