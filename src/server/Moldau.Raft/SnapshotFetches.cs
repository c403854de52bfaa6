using Moldau.Protocol;
using Moldau.Raft.Roles;

namespace Moldau.Raft;

/// <summary>
/// The follower's side of FetchSnapshot: fetches a snapshot in parts, after which the log continues at the end of the snapshot.
/// </summary>
internal sealed class SnapshotFetches(Quorum quorum, LeaderDiscovery discovery)
{
    public bool HandleAnswer(RaftFetchSnapshotResponse response)
    {
        if (discovery.TryHandle(response) is { } handled)
            return handled;
        if (quorum.Role is not FollowerRole { Snapshot: { } fetching } follower)
            return false;
        bool isGone = response.Error == ErrorCode.SnapshotNotFound;
        if (response.Error != ErrorCode.None && !isGone)
            return false;
        if (isGone || response.SnapshotId != fetching.Id || response.Position != fetching.Position)
        {
            // The leader has replaced the snapshot by a newer one, which the next Fetch returns.
            follower.Snapshot = null;
            if (isGone)
                follower.LeaderAnswered(quorum.NowMs + quorum.Options.FetchTimeoutMs);
            return isGone;
        }

        long end = fetching.Position + response.Bytes.Length;
        if (end > response.Size || (response.Bytes.IsEmpty && end < response.Size))
            return false;
        quorum.Effects.Add(new AppendSnapshotPiece(fetching.Id, fetching.Position, response.Bytes));
        follower.Snapshot = (fetching.Id, end);
        if (end == response.Size)
        {
            follower.Snapshot = null;
            quorum.IsInstalling = true;
            quorum.Effects.Add(new InstallSnapshot(fetching.Id));
        }

        follower.LeaderAnswered(quorum.NowMs + quorum.Options.FetchTimeoutMs);
        return true;
    }

    /// <summary>Called when the complete snapshot has turned out to be damaged. It is fetched again after a pause.</summary>
    public void Refused()
    {
        quorum.IsInstalling = false;
        quorum.FetchPauseEndMs = quorum.NowMs + quorum.Options.FetchTimeoutMs / 2;
    }

    /// <summary>Called when the snapshot is durable and the log was removed.</summary>
    public void Installed(OffsetAndEpoch id, VoterSet? voters, short kraftVersion)
    {
        Invariant.That(id.Offset > quorum.HighWatermark);
        quorum.Log.StartAfter(id);
        quorum.Voters.Reset(id.Offset, voters, kraftVersion);
        quorum.MoveHighWatermark(id.Offset);
        quorum.IsInstalling = false;
        // The leader could not be asked in the meantime.
        if (quorum.Role is FollowerRole follower)
            follower.LeaderAnswered(quorum.NowMs + quorum.Options.FetchTimeoutMs);
    }
}
