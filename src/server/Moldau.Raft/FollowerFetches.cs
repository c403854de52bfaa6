using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Raft.Roles;

namespace Moldau.Raft;

/// <summary>The follower's side of Fetch: appends the records of the leader and truncates records that the leader does not have.</summary>
internal sealed class FollowerFetches(Quorum quorum, LeaderDiscovery discovery, FollowerVoterChanges changes)
{
    /// <summary>
    /// The time between the elections that the voters start after a crash of their leader. Enough for the others to notice the crash, and
    /// usually for the votes.
    /// </summary>
    private const int SuccessionStepMs = 50;

    private int nextToAsk;

    // The leader's latest high watermark up to which the log has all records. It is void once the log is truncated or discarded.
    private (long Offset, int Generation)? fetchedCommit;

    public bool HandleAnswer(RaftFetchResponse response)
    {
        if (discovery.TryHandle(response) is { } handled)
            return handled;
        if (response.Error != ErrorCode.None || quorum.Role is not FollowerRole follower || follower.LeaderId != response.LeaderId)
            return false;

        quorum.LeaderCommitted(response.HighWatermark);
        follower.IsMatched = response.Check.IsValid;
        if (response.Check.Diverging is { } end)
        {
            if (!TryTruncate(end))
                return false;
        }
        else if (response.Check.Snapshot is { } id)
        {
            if (id.Offset < 0 || id.Epoch < 0 || id.Offset <= quorum.HighWatermark)
                return false;
            if (!MayEndAt(id.Offset))
                return Refuse(id.Offset, mayLackMore: true);
            follower.Snapshot = (id, 0);
            quorum.Effects.Add(new BeginSnapshotFetch(id));
        }
        else
        {
            if (response.Records is { Batches.Length: > 0 } records && !TryAppend(records))
                return false;
            quorum.MoveHighWatermark(Math.Min(response.HighWatermark, quorum.Log.EndOffset));
            if (response.HighWatermark >= 0 && response.HighWatermark <= quorum.Log.EndOffset)
                fetchedCommit = (response.HighWatermark, quorum.Log.Generation);
            Flushed();
        }

        follower.LeaderAnswered(quorum.NowMs + quorum.Options.FetchTimeoutMs);
        quorum.Losses.Fetched(isAtEnd: response is { Check.IsValid: true, HighWatermark: >= 0, Records: null or { Bytes.IsEmpty: true } });
        return true;
    }

    /// <summary>
    /// Marks a new voter as caught up if it has flushed the committed records. This must not wait for another response: the leader may stop
    /// first, and the next election may need this voter.
    /// </summary>
    public void Flushed()
    {
        if (fetchedCommit is var (offset, generation) && generation == quorum.Log.Generation && offset <= quorum.Log.FlushedOffset)
            quorum.CaughtUp();
    }

    /// <summary>Called when the host of another replica has refused a connection.</summary>
    public void Refused(int nodeId)
    {
        // Not before the first fetch: the address may be wrong, or the whole cluster may be starting.
        if (!quorum.IsVoter || quorum.Role is not FollowerRole { HasFetched: true } follower || follower.LeaderId != nodeId)
            return;
        int position = quorum.Voters.Current.Nodes.Count(voter => voter.Id != nodeId && voter.Id <= quorum.Local.Id);
        follower.SuspectLeader(quorum.NowMs + position * SuccessionStepMs);
    }

    /// <summary>Gets whether the replica seeks records, and has no leader that sends them.</summary>
    public bool NeedsHealing =>
        quorum.Losses.SeeksRecords && quorum.Role is UnattachedRole or ResignedRole or FollowerRole { HasFetched: false };

    /// <summary>
    /// Appends records that do not come from the leader. The log remains a prefix of the log of some leader, which is all that elections
    /// rely on; nothing is committed this way.
    /// </summary>
    public bool TryHeal(OffsetAndEpoch after, FetchedRecords records)
    {
        if (!NeedsHealing || after != quorum.Log.End || records.Batches.IsEmpty || !TryAppend(records))
            return false;
        // The response to a pending fetch would be about a shorter log.
        quorum.Requests.Reset();
        return true;
    }

    /// <summary>
    /// Drops committed records that the leader lacks, and that change neither the metadata nor the voters. Returns false if this run has
    /// passed them to its listeners, which cannot go back.
    /// </summary>
    public bool TryDropTail(long from)
    {
        if (from < quorum.HighWatermark || quorum.Role is LeaderRole or CandidateRole || quorum.IsInstalling)
            return false;
        if (quorum.Log.LatestSnapshot?.Offset > from)
        {
            // The history of the voters may begin with that snapshot.
            (VoterSet? voters, short kraftVersion) = quorum.Voters.At(quorum.Log.EndOffset);
            quorum.Voters.Reset(from, voters, kraftVersion);
            quorum.Log.RemoveSnapshotsAfter(from);
            quorum.Effects.Add(new DeleteSnapshotsAfter(from));
        }

        Truncate(from);
        quorum.ForgetCommitted(from);
        quorum.Requests.Reset();
        return true;
    }

    public void Poll(Schedule schedule)
    {
        switch (quorum.Role)
        {
            case FollowerRole or UnattachedRole when quorum.Role.DeadlineMs <= quorum.NowMs && quorum.MayStartElection:
                quorum.BecomeProspective();
                break;
            case FollowerRole follower when follower.DeadlineMs <= quorum.NowMs && !quorum.IsElectable && !quorum.IsInstalling:
                LeaveSilentLeader(follower);
                break;
            case FollowerRole or UnattachedRole:
                Fetch(quorum.Role as FollowerRole, schedule);
                break;
        }
    }

    // The leader is asked last: a paused one would take the whole request timeout again.
    private void LeaveSilentLeader(FollowerRole follower)
    {
        if (follower.HasFetched)
        {
            nextToAsk = quorum.Voters.Current.Nodes.Count(voter => voter.Id != quorum.Local.Id && voter.Id <= follower.LeaderId);
            quorum.LeaderMissed();
        }

        quorum.BecomeUnattached(quorum.Epoch);
    }

    // A fetch acknowledges everything below its offset, so it must wait until that is durable. There is one at a time: a late response must
    // not change a log that has moved on.
    private void Fetch(FollowerRole? follower, Schedule schedule)
    {
        if (quorum.Log.FlushedOffset < quorum.Log.EndOffset || quorum.IsInstalling)
            return;
        if (quorum.FetchPauseEndMs > quorum.NowMs)
            schedule.NoLaterThan(quorum.FetchPauseEndMs);
        else if (follower is not null && quorum.Requests.CanSend(follower.LeaderId, quorum.NowMs))
            Send(follower.Leader, (quorum.Losses.Any ? null : changes.Next(follower)) ?? NextFetch(follower), schedule);
        else
        {
            // While the leader cannot be reached, another replica may know of a new one.
            if (quorum.Requests.AwaitsUntil(quorum.NowMs) is { } until)
                schedule.NoLaterThan(until);
            else
                AskAnybody(schedule);
            if (follower is not null)
                schedule.NoLaterThan(quorum.Requests.ReadyAt(follower.LeaderId));
        }
    }

    private RaftRequest NextFetch(FollowerRole follower) =>
        follower.Snapshot is { } snapshot
            ? new RaftFetchSnapshotRequest(
                quorum.Losses.Fetcher,
                quorum.Epoch,
                snapshot.Id,
                snapshot.Position,
                quorum.Options.FetchSnapshotMaxBytes
            )
            : FetchRequest();

    /// <summary>Asks the voters and the bootstrap servers one after the other for the leader, which every response contains.</summary>
    private void AskAnybody(Schedule schedule)
    {
        VoterNode[] others = [.. quorum.Voters.Current.Nodes.Where(voter => voter.Id != quorum.Local.Id), .. quorum.Options.BootstrapNodes];
        for (int i = 0; i < others.Length; i++)
        {
            VoterNode other = others[(nextToAsk + i) % others.Length];
            if (quorum.Requests.CanSend(other.Id, quorum.NowMs))
            {
                nextToAsk = (nextToAsk + i + 1) % others.Length;
                Send(other, FetchRequest(), schedule);
                return;
            }

            schedule.NoLaterThan(quorum.Requests.ReadyAt(other.Id));
        }
    }

    private void Send(VoterNode to, RaftRequest request, Schedule schedule)
    {
        quorum.Requests.Abandon();
        quorum.Send(to, request);
        schedule.NoLaterThan(quorum.Requests.ReadyAt(to.Id));
    }

    private RaftFetchRequest FetchRequest() =>
        new(
            quorum.Losses.Fetcher,
            quorum.Epoch,
            quorum.Log.EndOffset,
            quorum.Log.LastEpoch,
            quorum.Options.FetchMaxWaitMs,
            quorum.HighWatermark
        )
        {
            MaxBytes = quorum.Options.FetchMaxBytes,
        };

    private bool TryTruncate(OffsetAndEpoch leaderEnd)
    {
        OffsetAndEpoch localEnd = quorum.Log.EndOfEpoch(leaderEnd.Epoch);
        long endOffset = localEnd.Epoch == leaderEnd.Epoch ? Math.Min(localEnd.Offset, leaderEnd.Offset) : localEnd.Offset;
        endOffset = Math.Min(endOffset, quorum.Log.EndOffset);
        // This replica's snapshot has records that the leader lacks.
        if (endOffset < quorum.Log.StartOffset || (endOffset > 0 && localEnd.Epoch > leaderEnd.Epoch))
            return Refuse(Math.Min(endOffset, leaderEnd.Offset), mayLackMore: true);
        if (!MayEndAt(endOffset))
            return Refuse(endOffset, mayLackMore: false);
        Truncate(endOffset);
        return true;
    }

    private void Truncate(long endOffset)
    {
        quorum.Log.TruncateTo(endOffset);
        quorum.Voters.TruncateTo(endOffset);
        quorum.Effects.Add(new TruncateLog(endOffset));
        if (quorum.Log.FlushedOffset < endOffset)
            quorum.Effects.Add(new FlushLog(quorum.Log.Generation));
    }

    // Committed records are in the log of every leader, unless most voters have gone back in time. While records are lost, the log may be
    // an older one, whose end was never committed.
    private bool MayEndAt(long offset) =>
        offset >= Math.Max(quorum.HighWatermark, quorum.Log.LatestSnapshot?.Offset ?? 0)
        && (offset >= quorum.Committed || quorum.Losses.Current.LogEnd is not null);

    private bool Refuse(long offset, bool mayLackMore)
    {
        quorum.Effects.Add(new RefuseLeader(quorum.Role.LeaderId, offset) { MayLackMore = mayLackMore });
        return false;
    }

    private bool TryAppend(FetchedRecords records)
    {
        if (!Continues(records.Batches))
            return false;
        foreach (BatchOutline batch in records.Batches)
        {
            quorum.Log.Append(batch.BaseOffset, batch.LastOffset, batch.Epoch);
            if (batch.KRaftVersion is { } level)
                quorum.Voters.Add(batch.BaseOffset, level);
            if (batch.Voters is { } voters)
                quorum.Voters.Add(batch.LastOffset, voters);
        }

        quorum.Effects.Add(new AppendFetched(records));
        quorum.Effects.Add(new FlushLog(quorum.Log.Generation));
        return true;
    }

    private bool Continues(ImmutableArray<BatchOutline> batches)
    {
        (long next, int epoch) = (quorum.Log.EndOffset, quorum.Log.LastEpoch);
        foreach (BatchOutline batch in batches)
        {
            if (batch.BaseOffset != next || batch.LastOffset < batch.BaseOffset || batch.Epoch < epoch || batch.Epoch > quorum.Epoch)
                return false;
            (next, epoch) = (batch.LastOffset + 1, batch.Epoch);
        }

        return true;
    }
}
