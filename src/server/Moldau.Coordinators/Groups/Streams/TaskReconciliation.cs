namespace Moldau.Coordinators.Groups.Streams;

/// <summary>
/// Moves a member towards its target assignment. It first gives up what it is not to have, and enters the next epoch when it has: only then can
/// it get tasks, and only those that are free.
/// </summary>
/// <remarks>
/// A task that changes its role within a member keeps its state there. A replica becomes active, or the other kind of replica, without being
/// given up. An active task that becomes a replica has to be given up as the active one, so that another member can get it.
/// </remarks>
internal static class TaskReconciliation
{
    private static readonly TaskRole[] Roles = Enum.GetValues<TaskRole>();

    /// <summary>Returns the next tasks of a member, or the same ones if it cannot proceed.</summary>
    /// <param name="group">The group.</param>
    /// <param name="member">The member.</param>
    /// <param name="owned">The tasks that the member says it has; null if it does not say.</param>
    public static TaskHoldings Next(StreamsGroup group, StreamsMember member, IReadOnlySet<TaskInRole>? owned)
    {
        TaskHoldings current = member.Tasks;
        bool isRevoking = current.Progress == TaskProgress.UnrevokedTasks && StillOwns(current.Revoking.Keys, current.Assigned, owned);
        return isRevoking || current.IsReconciledTo(group.AssignmentEpoch) ? current : Advance(group, member, owned);
    }

    private static TaskHoldings Advance(StreamsGroup group, StreamsMember member, IReadOnlySet<TaskInRole>? owned)
    {
        TaskHoldings current = member.Tasks;
        var assigned = new Dictionary<TaskInRole, int>();
        var missing = new List<TaskInRole>();
        foreach (TaskInRole task in group.TargetOf(member.Id).All())
        {
            if (current.Assigned.TryGetValue(task, out int epoch))
                assigned[task] = epoch;
            else
                missing.Add(task);
        }

        Dictionary<TaskInRole, int> revoking = current.Assigned.Where(pair => !assigned.ContainsKey(pair.Key)).ToDictionary();
        ChangeRoles(current, assigned, missing, revoking);
        if (StillOwns(revoking.Keys, assigned, owned))
        {
            return new TaskHoldings
            {
                // A member that has given up tasks for one target, and has to for the next one too, has come an epoch further.
                Epoch = current.Progress == TaskProgress.UnrevokedTasks ? current.Epoch + 1 : current.Epoch,
                PreviousEpoch = current.Epoch,
                Progress = TaskProgress.UnrevokedTasks,
                Assigned = assigned,
                Revoking = revoking,
            };
        }

        bool isWaiting = !TryAssign(group, member, assigned, missing);
        return new TaskHoldings
        {
            Epoch = group.AssignmentEpoch,
            PreviousEpoch = current.Epoch,
            Progress = isWaiting ? TaskProgress.UnreleasedTasks : TaskProgress.Stable,
            Assigned = assigned,
        };
    }

    /// <summary>Keeps the tasks that the member has in another role than it is to have them.</summary>
    private static void ChangeRoles(
        TaskHoldings current,
        Dictionary<TaskInRole, int> assigned,
        List<TaskInRole> missing,
        Dictionary<TaskInRole, int> revoking
    )
    {
        foreach (TaskInRole task in missing.ToList())
        {
            if (current.RoleOf(task.Task) is not { } role)
                continue;
            var former = task with { Role = role };
            if (role != TaskRole.Active)
                revoking.Remove(former);
            if (task.Role == TaskRole.Active)
            {
                // Until the active task is free.
                assigned[former] = 0;
                continue;
            }

            assigned[task] = 0;
            missing.Remove(task);
        }
    }

    /// <summary>Gives the member the tasks that are free. Returns whether all are.</summary>
    private static bool TryAssign(StreamsGroup group, StreamsMember member, Dictionary<TaskInRole, int> assigned, List<TaskInRole> missing)
    {
        bool areFree = true;
        foreach (TaskInRole task in missing)
        {
            if (!group.IsFree(task, member))
            {
                areFree = false;
                continue;
            }

            assigned.Remove(task with { Role = TaskRole.Standby });
            assigned.Remove(task with { Role = TaskRole.WarmUp });
            assigned[task] = task.Role == TaskRole.Active ? group.AssignmentEpoch : 0;
        }

        return areFree;
    }

    /// <summary>Returns whether the member may still run one of the tasks. If it does not say what it has, that is assumed.</summary>
    private static bool StillOwns(
        IEnumerable<TaskInRole> tasks,
        IReadOnlyDictionary<TaskInRole, int> kept,
        IReadOnlySet<TaskInRole>? owned
    ) =>
        // A member that has missed a response reports a task in its former role.
        tasks.Any(task =>
            owned is null || Roles.Any(role => task with { Role = role } is var held && owned.Contains(held) && !kept.ContainsKey(held))
        );
}
