using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups;

/// <summary>
/// Runs the long computations of a protocol's groups, one for each group at a time. The request that has started one waits for it; others are
/// not delayed. A timer may start one too.
/// </summary>
internal sealed class ComputationRunner<TGroup, TActivity, TRequest>(GroupRegistry<TGroup, TActivity> groups)
    where TGroup : class, IAssignedGroup
    where TActivity : GroupWork<TRequest>, new()
    where TRequest : WaitingRequest
{
    private readonly List<GroupComputation<TRequest>> running = [];

    /// <summary>Starts a computation when the records of the draft have been appended.</summary>
    /// <param name="draft">The operation.</param>
    /// <param name="groupId">The group.</param>
    /// <param name="request">The request that waits; null if a timer starts the computation.</param>
    /// <param name="compute">The computation.</param>
    /// <param name="apply">Writes the result, if the group still exists.</param>
    /// <param name="answer">Answers the request when that is committed, or has failed: the group then goes on with what it has.</param>
    public void Start<T>(
        RecordDraft draft,
        string groupId,
        TRequest? request,
        Func<T> compute,
        Action<RecordDraft, TGroup, T> apply,
        Action<RecordDraft, TGroup, TRequest> answer
    )
    {
        var computation = new GroupComputation<TRequest>(groupId, groups.ActivityOf(groupId));
        computation.Work.Computation = computation;
        running.Add(computation);
        draft.Result.Compute(compute, (nowMs, outcome) => End(nowMs, computation, outcome, apply, answer));

        // If the write has failed, nothing is computed. If only the commit has, the result is ignored: the next heartbeat begins again.
        draft.Result.WhenCompleted(
            (error, next) =>
            {
                if (error == ErrorCode.None || !running.Remove(computation))
                    return;
                computation.Work.Computation = null;
                if (computation.TakeRequest() is { } waiting)
                    next.Answer(waiting.Token, waiting.Refuse(error));
            }
        );
        if (request is not null)
            Wait(computation, request, draft.Result);
    }

    /// <summary>
    /// Lets a request wait instead of a former one of its member, which the client has given up. Otherwise the assignment would be returned to
    /// nobody. Returns false if there is none.
    /// </summary>
    public bool TryReplace(TRequest request, CoordinatorResult result)
    {
        if (
            groups.ActivityOf(request.GroupId).Computation is not { Waiting: { } former } computation
            || former.MemberId != request.MemberId
        )
            return false;
        result.Answer(former.Token, former.Refuse(ErrorCode.CoordinatorNotAvailable));
        Wait(computation, request, result);
        return true;
    }

    /// <summary>
    /// Answers the request of a member that leaves for a while. The member would otherwise get an assignment, and its instance id would be in use
    /// until its session ends.
    /// </summary>
    public void Withdraw(string groupId, string memberId, CoordinatorResult result)
    {
        if (groups.ActivityOf(groupId).Computation is not { Waiting: { } request } computation || request.MemberId != memberId)
            return;
        computation.Waiting = null;
        result.Answer(request.Token, request.Refuse(ErrorCode.FencedMemberEpoch));
    }

    /// <summary>Answers all requests that wait.</summary>
    public void Refuse(ErrorCode error, CoordinatorResult result)
    {
        foreach (GroupComputation<TRequest> computation in running)
        {
            if (computation.TakeRequest() is { } request)
                result.Answer(request.Token, request.Refuse(error));
        }

        running.Clear();
    }

    private static void Wait(GroupComputation<TRequest> computation, TRequest request, CoordinatorResult result)
    {
        computation.Waiting = request;
        result.WhenCompleted(
            (error, next) =>
            {
                if (error == ErrorCode.None || computation.Waiting != request)
                    return;
                computation.Waiting = null;
                next.Answer(request.Token, request.Refuse(error));
            }
        );
    }

    private CoordinatorResult End<T>(
        long nowMs,
        GroupComputation<TRequest> computation,
        Outcome<T> outcome,
        Action<RecordDraft, TGroup, T> apply,
        Action<RecordDraft, TGroup, TRequest> answer
    )
    {
        var result = new CoordinatorResult(nowMs);
        if (!running.Contains(computation))
            return result;
        result.WhenCompleted((error, next) => Answer(computation, error, next, answer));
        if (outcome.Error != ErrorCode.None || GroupOf(computation) is not { } group)
            return result;
        try
        {
            using RecordDraft draft = groups.Draft(result);
            apply(draft, group, outcome.Value!);
            draft.Keep();
        }
        catch
        {
            // The request is answered at the latest when the shard is unloaded.
            computation.Work.Computation = null;
            throw;
        }

        return result;
    }

    private void Answer(
        GroupComputation<TRequest> computation,
        ErrorCode error,
        CoordinatorResult result,
        Action<RecordDraft, TGroup, TRequest> answer
    )
    {
        if (!running.Contains(computation))
            return;
        computation.Work.Computation = null;
        if (computation.Waiting is { } request)
        {
            TGroup? group = GroupOf(computation);
            if (error == ErrorCode.NotCoordinator)
                result.Answer(request.Token, request.Refuse(error));
            else if (group is null)
                // The group has another protocol by now. The member may still be in it, and asks again with its id.
                result.Answer(request.Token, request.Refuse(ErrorCode.CoordinatorNotAvailable));
            else if (!group.HasMember(request.MemberId))
                result.Answer(request.Token, request.Refuse(ErrorCode.UnknownMemberId));
            else
            {
                using RecordDraft draft = groups.Draft(result);
                answer(draft, group, request);
                draft.Keep();
            }
        }

        computation.Waiting = null;
        running.Remove(computation);
    }

    /// <summary>Returns the group of a computation. There may be another one with the same id by now.</summary>
    private TGroup? GroupOf(GroupComputation<TRequest> computation) =>
        groups.HasActivity(computation.GroupId, computation.Work) ? groups.Find(computation.GroupId) : null;
}

/// <summary>Represents a running computation, with the request that waits for it.</summary>
internal sealed class GroupComputation<TRequest>(string groupId, GroupWork<TRequest> work)
    where TRequest : WaitingRequest
{
    public string GroupId { get; } = groupId;

    public GroupWork<TRequest> Work { get; } = work;

    public TRequest? Waiting { get; set; }

    /// <summary>Returns the request, which does not wait any more.</summary>
    public TRequest? TakeRequest()
    {
        TRequest? request = Waiting;
        Waiting = null;
        return request;
    }
}

/// <summary>Represents what a shard does for a group beside its records. Not durable.</summary>
internal abstract class GroupWork<TRequest>
    where TRequest : WaitingRequest
{
    /// <summary>Gets or sets the computation that is running; null for none.</summary>
    public GroupComputation<TRequest>? Computation { get; set; }

    /// <summary>Gets or sets the cost of the last assignment that was computed since the load.</summary>
    public AssignmentCost LastAssignment { get; set; }

    /// <summary>Gets what reports the events of the group.</summary>
    public GroupReporter Reporter { get; } = new();
}

/// <summary>Represents a request of a member that can wait for a computation.</summary>
internal abstract class WaitingRequest
{
    public required string GroupId { get; init; }

    public required string MemberId { get; init; }

    public required ReplyToken Token { get; init; }

    /// <summary>Gets what creates the answer for an error.</summary>
    public required Func<ErrorCode, object> Refuse { get; init; }
}
