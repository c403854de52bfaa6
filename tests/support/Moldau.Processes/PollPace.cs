using System.Diagnostics;

namespace Moldau.Processes;

/// <summary>
/// Pauses between the checks of a condition. A check that starts a program costs CPU time that the nodes and other tests need, so that
/// the pause grows to twice the duration of a check during a long wait.
/// </summary>
/// <param name="shortest">The pause after a cheap check.</param>
public sealed class PollPace(TimeSpan shortest)
{
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(1.5);

    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private long _checkStartedAt = Stopwatch.GetTimestamp();

    /// <summary>Waits until the next check is due.</summary>
    public async Task PauseAsync(CancellationToken token)
    {
        TimeSpan[] limits = [2 * Stopwatch.GetElapsedTime(_checkStartedAt), Stopwatch.GetElapsedTime(_startedAt) / 2, Longest];
        TimeSpan pause = limits.Min();
        await Task.Delay(pause > shortest ? pause : shortest, token);
        _checkStartedAt = Stopwatch.GetTimestamp();
    }
}
