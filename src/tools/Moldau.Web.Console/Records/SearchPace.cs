using Moldau.Operations;

namespace Moldau.Web.Records;

/// <summary>Pauses a search for three quarters of the time, so that most requests of producers find the processors free.</summary>
internal sealed class SearchPace(IClusterAccess cluster)
{
    private const int PauseToWork = 3;

    // Timers are not exact enough for shorter turns. A longer turn has mostly waited for a broker or for the browser.
    private static readonly TimeSpan ShortestTurn = TimeSpan.FromMilliseconds(2),
        LongestTurn = TimeSpan.FromMilliseconds(10);

    private long? resumedAt;

    /// <summary>Pauses if the search has had its turn.</summary>
    public async ValueTask PauseIfDueAsync()
    {
        TimeSpan worked = cluster.Time.GetElapsedTime(resumedAt ??= cluster.Time.GetTimestamp());
        if (worked < ShortestTurn)
            return;
        await cluster.Client.Scheduler.Delay((worked < LongestTurn ? worked : LongestTurn) * PauseToWork, cluster.Cancellation);
        resumedAt = cluster.Time.GetTimestamp();
    }
}
