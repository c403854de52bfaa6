using Microsoft.Extensions.Logging;
using Moldau.Runtime;

namespace Moldau.Broker.Quorum.Membership;

/// <summary>
/// Runs on a new voter until it has caught up with the metadata log. Finds out whether the other voters belong to another cluster than the
/// one that this node has proposed, and tells the replica which of them do not know this node: it may vote for those.
/// </summary>
internal sealed class MembershipWatch(RaftNode raft, int nodeId, ClusterInquiry inquiry, IScheduler scheduler, ILogger logger)
    : BackgroundLoop(scheduler, "cluster membership")
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>How long to wait for a leader before the log says why there may be none.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private readonly long begun = scheduler.Time.GetTimestamp();
    private bool isReported;

    /// <summary>Gets what is called with the cluster that this node has to join instead of its own.</summary>
    public required Action<FoundCluster> Found { get; init; }

    /// <summary>Gets what runs when the replica has all metadata that was committed when it found the leader.</summary>
    public required Func<Task> CaughtUp { get; init; }

    /// <summary>Does not wait for the last turn, whose disk may hang.</summary>
    public override Task StopAsync()
    {
        _ = base.StopAsync();
        return inquiry.CloseAsync();
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        if (raft.Status is { HighWatermark: > 0 } status && status.HighWatermark >= status.CommittedAtStart)
        {
            await CaughtUp();
            return NextTurn.WhenWoken;
        }

        IReadOnlyList<ClusterAnswer> answers = await inquiry.AskAsync();
        if (raft.ProposesCluster && await FindAsync(answers) is { } found && found.Id != raft.ClusterId)
        {
            Found(found);
            return NextTurn.WhenWoken;
        }

        foreach (ClusterAnswer answer in answers)
            if (!answer.IsProposal && answer.ClusterId == raft.ClusterId && (answer.IsInformed || answer.Controllers.Contains(nodeId)))
                raft.Introduced(answer.VoterId, answer.Controllers.Contains(nodeId));
        // A refusal has been logged, and is the reason why there is no leader.
        if (!isReported && raft is { Status.LeaderId: < 0, Refusal: null } && Scheduler.Time.GetElapsedTime(begun) >= Patience)
        {
            isReported = true;
            logger.EmptyVoterWithoutLeader(nodeId, raft.ClusterId ?? "");
        }

        return NextTurn.After(Pause);
    }

    private Task<FoundCluster?> FindAsync(IReadOnlyList<ClusterAnswer> answers)
    {
        IEnumerable<ClusterAnswer> named = raft
            .NamedClusters.Where(candidate => inquiry.IsMute(candidate.Key))
            .Select(static candidate => new ClusterAnswer(candidate.Key, candidate.Value, -1, new HashSet<int>()));
        return inquiry.ChooseAsync([.. answers, .. named], raft.ClusterId, hasLog: raft.LogEndOffset > 0);
    }
}
