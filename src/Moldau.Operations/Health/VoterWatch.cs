using Moldau.Client;
using Moldau.Client.Admin;

namespace Moldau.Operations.Health;

/// <summary>Finds the voters that follow the leader now. One look cannot tell them from one that has crashed a moment ago.</summary>
internal static class VoterWatch
{
    // Voters fetch at least twice a second.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100),
        Patience = TimeSpan.FromSeconds(2);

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
}
