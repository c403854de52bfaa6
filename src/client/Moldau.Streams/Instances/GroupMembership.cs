using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Protocol;
using Moldau.Streams.Assignment;
using Moldau.Streams.Contract;

namespace Moldau.Streams.Instances;

/// <summary>Takes part in the rebalances of the group for one thread: reports its tasks and state, and learns its share.</summary>
/// <param name="session">The session.</param>
/// <param name="thread">The number of the thread.</param>
/// <param name="tasks">Returns the tasks that the thread has.</param>
internal sealed class GroupMembership(Session session, int thread, Func<IEnumerable<TaskId>> tasks) : IStatefulAssignor
{
    // Bounds the rebalances that warm-ups cause.
    private static readonly TimeSpan WarmUpMin = TimeSpan.FromSeconds(5);

    private readonly InstanceContext context = session.Context;
    private readonly long incarnation = session.Disk.NextId();
    private TaskId[] warmUps = [];
    private string? rebalanceReason;
    private long assignedAt;
    private volatile TaskId[]? active;

    /// <summary>Gets the name. Kafka Streams has another one, so that the coordinator never lets both into one group.</summary>
    public string Name => "moldau-streams";

    public bool IsCooperative => true;

    /// <summary>Gets the tasks of the last assignment; null while the thread takes no part. Thread-safe.</summary>
    public TaskId[]? Active => active;

    public ReadOnlyMemory<byte> GetUserData() =>
        new MemberReport(
            session.Address,
            incarnation,
            session.Plan,
            context.Options.Standbys,
            [.. tasks()],
            session.State.Progress()
        ).ToBytes();

    public ValueTask<IReadOnlyDictionary<string, MemberAssignment>> AssignAsync(
        IReadOnlyDictionary<string, int> partitions,
        IReadOnlyList<GroupMember> members,
        CancellationToken cancellation
    ) => new(GroupAssignment.Compute(partitions, members));

    public void OnAssigned(MemberAssignment assignment)
    {
        MemberShare? share = assignment.UserData.IsEmpty ? null : MemberShare.Read(assignment.UserData);
        bool isOwn = share?.Incarnation == incarnation;
        // The coordinator gives a restarted member the assignment of its predecessor, without asking the leader. It is good for a start.
        rebalanceReason = isOwn ? null : "an instance has restarted";
        context.Problems.Clear(this);
        if (share is { Verdict: Verdict.Run } && (share.Fingerprint, share.PlanSize) == (session.Plan.Fingerprint, session.Plan.Size))
        {
            Accept(share);
            return;
        }

        Lose();
        if (isOwn && share!.Verdict == Verdict.MorePartitions)
            session.Renew("a topic has more partitions");
        else if (isOwn)
            context.Problems.Raise(this, "waiting until the instances with another topology have stopped: they have the tasks");
    }

    /// <summary>Notes that the thread has no assignment any more.</summary>
    public void Lose()
    {
        (active, warmUps) = (null, []);
        session.Keeper.SetStandbys(null);
    }

    /// <summary>Notes that the group has refused the member. Returns false for other failures.</summary>
    public bool TryWaitFor(KafkaException failure)
    {
        if (failure.Code is not (ErrorCode.InconsistentGroupProtocol or ErrorCode.GroupIdNotFound))
            return false;
        context.Problems.Raise(
            this,
            $"waiting until the group '{context.ApplicationId}' is empty: its members are Kafka Streams in Java or other consumers, with which no tasks can be shared. Stop them; the group forgets Java instances after their session timeout"
        );
        return true;
    }

    /// <summary>Requests a rebalance if something has changed that the group leader needs for its assignment.</summary>
    public void Review(Consumer consumer)
    {
        if (
            warmUps.Length > 0
            && context.Time.GetElapsedTime(assignedAt) >= WarmUpMin
            && warmUps.All(task => session.State.Tasks[task].IsCurrent)
        )
            (rebalanceReason, warmUps) = ("an instance has the state of the tasks that move to it", []);
        if (rebalanceReason is not null)
            consumer.RequestRebalance(rebalanceReason);
        rebalanceReason = null;
    }

    /// <summary>Leaves the group, which a static member does not do by itself, unless the application has named it to stay.</summary>
    public async Task LeaveAsync(ConsumerOptions member)
    {
        context.Problems.Clear(this, isSolved: false);
        if (context.Clients.Consumer.GroupInstanceId is not null)
            return;
        using var over = new CancellationTokenSource(member.CloseTimeout, context.Time);
        try
        {
            await context.Client.Admin.Groups.RemoveMembersAsync(
                context.ApplicationId,
                [member.GroupInstanceId!],
                "the instance has stopped",
                over.Token
            );
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            context.Logger.StepFailed(context.ApplicationId, "leaving the group, which then waits for the session timeout,", e.Message);
        }
    }

    private void Accept(MemberShare share)
    {
        (warmUps, assignedAt) = (share.WarmUps, context.Time.GetTimestamp());
        session.Placement = share
            .Placement.SelectMany(static each => each.Tasks, static (each, task) => (task, each.Instance))
            .ToDictionary();
        context.Logger.TasksAssigned(context.ApplicationId, thread, string.Join(", ", share.Active), string.Join(", ", share.Standbys));
        session.Keeper.SetStandbys(share.Standbys);
        active = share.Active;
    }
}
