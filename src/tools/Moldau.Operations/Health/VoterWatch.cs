using Moldau.Client;
using Moldau.Client.Admin;

namespace Moldau.Operations.Health;

/// <summary>Finds the voters that follow the leader now. One look cannot tell them from one that has crashed a moment ago.</summary>
internal static class VoterWatch
{
    // A leader derives the time of a fetch from two clocks for each answer, so the same fetch can seem to be a little later.
    private const int JitterMs = 50;

    // Voters fetch at least twice a second.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100),
        Patience = TimeSpan.FromSeconds(2);

    /// <summary>Returns whether a voter or an observer leads the quorum, or fetches again.</summary>
    /// <exception cref="KafkaException">The quorum does not answer.</exception>
    public static async Task<bool> IsRunningAsync(IClusterAccess cluster, QuorumDescription first, int node)
    {
        long begun = cluster.Time.GetTimestamp();
        for (QuorumDescription now = first; !ShowsLife(first, now, node); )
        {
            if (LastFetchMs(first, node) < 0 || cluster.Time.GetElapsedTime(begun) >= Patience)
                return false;
            await Task.Delay(Pause, cluster.Time, cluster.Cancellation);
            now = await cluster.Admin.Quorum.DescribeAsync(cluster.Cancellation);
        }

        return true;
    }

    /// <summary>Returns whether a node leads the quorum now, or has fetched since an earlier description.</summary>
    public static bool ShowsLife(QuorumDescription first, QuorumDescription now, int node) =>
        now.LeaderId == node || LastFetchMs(now, node) > LastFetchMs(first, node) + JitterMs;

    /// <summary>Returns the quorum without the last fetches of the voters that do not fetch again, so that they count as silent.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="first">The quorum as it was just described.</param>
    /// <param name="leaving">The voter that is not waited for.</param>
    /// <exception cref="KafkaException">The quorum does not answer.</exception>
    public static async Task<QuorumDescription> ConfirmAsync(IClusterAccess cluster, QuorumDescription first, int leaving)
    {
        long begun = cluster.Time.GetTimestamp();
        // By the clock of the leader, which reports the current time for itself.
        long sinceMs = first.Voters.Max(static voter => Math.Max(voter.LastFetchTimestampMs, voter.LastCaughtUpTimestampMs));
        QuorumDescription now = first;
        while (now.Voters.Any(IsSilent) && cluster.Time.GetElapsedTime(begun) < Patience)
        {
            await Task.Delay(Pause, cluster.Time, cluster.Cancellation);
            now = await cluster.Admin.Quorum.DescribeAsync(cluster.Cancellation);
        }

        return now with
        {
            Voters = [.. now.Voters.Select(voter => IsSilent(voter) ? voter with { LastFetchTimestampMs = -1 } : voter)],
        };

        // A new leader has another clock, and knows only later fetches.
        bool IsSilent(QuorumReplica voter) =>
            voter.Id != leaving
            && voter.Id != now.LeaderId
            && voter.LastFetchTimestampMs <= (now.LeaderEpoch == first.LeaderEpoch ? sinceMs : -1);
    }

    private static long LastFetchMs(QuorumDescription quorum, int node) =>
        quorum.Voters.Concat(quorum.Observers).Where(each => each.Id == node).Max(static each => (long?)each.LastFetchTimestampMs) ?? -1;
}
