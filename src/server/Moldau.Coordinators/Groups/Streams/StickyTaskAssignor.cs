namespace Moldau.Coordinators.Groups.Streams;

/// <summary>
/// Distributes the tasks of Kafka Streams (KIP-1071), as the assignor <c>sticky</c> does. Tasks stay where they are or where their state is, as
/// far as all members can have the same number of tasks. A process never has two replicas of a task. Pure and deterministic: the result does not
/// depend on the order of the members.
/// </summary>
internal sealed class StickyTaskAssignor
{
    private readonly StreamsGroupTasks group;
    private readonly ProcessLoad[] processes;
    private readonly MemberLoad[] members;
    private readonly Dictionary<TaskId, MemberLoad> formerOwners = [];
    private readonly Dictionary<TaskId, MemberLoad[]> membersWithState;
    private readonly Dictionary<TaskId, List<ProcessLoad>> replicas = [];
    private readonly TaskQuota activeTasks;
    private readonly TaskQuota allTasks;

    private StickyTaskAssignor(StreamsGroupTasks group)
    {
        this.group = group;
        TaskReceiver[] ordered = [.. group.Members.OrderBy(member => member.Id, StringComparer.Ordinal)];
        var byId = new SortedDictionary<string, ProcessLoad>(StringComparer.Ordinal);
        members = new MemberLoad[ordered.Length];
        for (int index = 0; index < ordered.Length; index++)
        {
            TaskReceiver member = ordered[index];
            if (!byId.TryGetValue(member.ProcessId, out ProcessLoad? process))
                byId.Add(member.ProcessId, process = new ProcessLoad(member.ClientTags));
            members[index] = new MemberLoad(member.Id, process);
            process.Members.Add(members[index]);
            foreach (TaskId task in Flatten(member.Current.Active))
                formerOwners[task] = members[index];
        }

        processes = [.. byId.Values];
        membersWithState = FindState(ordered);
        int active = group.Subtopologies.Sum(subtopology => subtopology.Tasks);
        int standby =
            group.Subtopologies.Where(subtopology => subtopology.IsStateful).Sum(subtopology => subtopology.Tasks) * group.StandbyReplicas;
        activeTasks = new TaskQuota(active, members.Length);
        allTasks = new TaskQuota(active + standby, members.Length);
    }

    /// <summary>
    /// Returns the tasks of each member. Each task is active once. It has fewer standby replicas than configured if there are too few processes.
    /// </summary>
    public static IReadOnlyDictionary<string, MemberTasks> Assign(StreamsGroupTasks group)
    {
        var assignor = new StickyTaskAssignor(group);
        if (group.Members.Count > 0)
        {
            assignor.AssignActive();
            assignor.AssignStandby();
        }

        return assignor.members.ToDictionary(member => member.Id, member => member.ToTasks());
    }

    private void AssignActive()
    {
        // Tasks of the same partition stay together: assignments are ranges of each subtopology at first.
        List<TaskId> tasks =
        [
            .. Tasks(group.Subtopologies).OrderBy(task => task.Partition).ThenBy(task => task.Subtopology, StringComparer.Ordinal),
        ];
        tasks.RemoveAll(task => TryGive(FormerOwner(task, activeTasks), task, isActive: true));
        tasks.RemoveAll(task => TryGive(MemberWithState(task, activeTasks), task, isActive: true));

        // Processes with the same load take turns, and so do their members, as in Kafka.
        int turn = 0;
        foreach (TaskId task in tasks.OrderBy(task => task.Subtopology, StringComparer.Ordinal).ThenBy(task => task.Partition))
        {
            ProcessLoad process = processes.MinBy(static next => (next.Load, next.LastTurn))!;
            MemberLoad member = process.Members.MinBy(static next => (next.Count, next.LastTurn))!;
            process.LastTurn = member.LastTurn = ++turn;
            TryGive(member, task, isActive: true);
        }
    }

    private void AssignStandby()
    {
        List<TaskId> moved = [];
        IEnumerable<TaskId> tasks = Tasks(group.Subtopologies.Where(subtopology => subtopology.IsStateful));
        foreach (
            TaskId task in tasks
                .OrderByDescending(task => task.Partition)
                .ThenByDescending(task => task.Subtopology, StringComparer.Ordinal)
        )
        {
            for (int replica = 0; replica < group.StandbyReplicas; replica++)
            {
                if (!TryGive(FormerOwner(task, allTasks) ?? MemberWithState(task, allTasks), task, isActive: false))
                    moved.Add(task);
            }
        }

        foreach (
            TaskId task in moved
                .OrderByDescending(task => task.Subtopology, StringComparer.Ordinal)
                .ThenByDescending(task => task.Partition)
        )
            TryGive(LeastLoaded(task), task, isActive: false);
    }

    private bool TryGive(MemberLoad? member, TaskId task, bool isActive)
    {
        if (member is null)
            return false;
        member.Add(task, isActive);
        allTasks.Count(member.Count);
        if (isActive)
            activeTasks.Count(member.Count);
        if (!replicas.TryGetValue(task, out List<ProcessLoad>? owners))
            replicas.Add(task, owners = []);
        owners.Add(member.Process);
        return true;
    }

    private MemberLoad? FormerOwner(TaskId task, TaskQuota quota) =>
        formerOwners.TryGetValue(task, out MemberLoad? member) && CanTake(member, task, quota) ? member : null;

    /// <summary>Returns the member whose state has come farthest, unless another one and its process have less to do.</summary>
    private MemberLoad? MemberWithState(TaskId task, TaskQuota quota)
    {
        MemberLoad? best = null;
        foreach (MemberLoad member in membersWithState.GetValueOrDefault(task, []))
        {
            if (CanTake(member, task, quota) && (best is null || (member.Process.Load < best.Process.Load && member.Count < best.Count)))
                best = member;
        }

        return best;
    }

    private bool CanTake(MemberLoad member, TaskId task, TaskQuota quota) =>
        member.Count < quota.PerMember
        && !member.Process.Has(task)
        && (group.RackAwareTags.Count == 0 || CommonTags(member.Process, task) <= FewestCommonTags(task));

    private MemberLoad? LeastLoaded(TaskId task)
    {
        ProcessLoad? best = null;
        int commonTags = 0;
        foreach (ProcessLoad process in processes)
        {
            int common = CommonTags(process, task);
            if (best is not null && (common > commonTags || (common == commonTags && process.Load >= best.Load)))
                continue;
            if (!process.Has(task))
                (best, commonTags) = (process, common);
        }

        return best?.Members.MinBy(member => member.Count);
    }

    private int FewestCommonTags(TaskId task) =>
        processes.Where(process => !process.Has(task)).Select(process => CommonTags(process, task)).Min();

    /// <summary>Returns the number of tags, such as the zone, that a process has in common with one that has the task.</summary>
    private int CommonTags(ProcessLoad process, TaskId task)
    {
        if (group.RackAwareTags.Count == 0 || !replicas.TryGetValue(task, out List<ProcessLoad>? owners))
            return 0;
        return group.RackAwareTags.Count(tag =>
            process.Tags.TryGetValue(tag, out string? value) && owners.Any(owner => owner.Tags.GetValueOrDefault(tag) == value)
        );
    }

    /// <summary>
    /// Finds the members that have state of each task: first those with a standby task, then those that have reported offsets, as after a restart
    /// with a new member id. Of each kind, those whose state has come farthest are first.
    /// </summary>
    private Dictionary<TaskId, MemberLoad[]> FindState(TaskReceiver[] ordered)
    {
        var candidates = new Dictionary<TaskId, List<(MemberLoad Member, bool IsStandby, long Offset)>>();
        foreach ((TaskReceiver member, MemberLoad load) in ordered.Zip(members))
        {
            HashSet<TaskId> standby = [.. Flatten(member.Current.Standby)];
            foreach (TaskId task in standby.Concat(Flatten(member.Current.WarmUp)).Union(member.Offsets.Keys))
            {
                if (!candidates.TryGetValue(task, out var found))
                    candidates.Add(task, found = []);
                found.Add((load, standby.Contains(task), member.Offsets.GetValueOrDefault(task)));
            }
        }

        return candidates.ToDictionary(
            entry => entry.Key,
            entry =>
                entry
                    .Value.OrderByDescending(found => found.IsStandby)
                    .ThenByDescending(found => found.Offset)
                    .Select(found => found.Member)
                    .ToArray()
        );
    }

    private static IEnumerable<TaskId> Tasks(IEnumerable<SubtopologyTasks> subtopologies) =>
        subtopologies.SelectMany(subtopology =>
            Enumerable.Range(0, subtopology.Tasks).Select(partition => new TaskId(subtopology.Id, partition))
        );

    private static IEnumerable<TaskId> Flatten(IReadOnlyDictionary<string, int[]> tasks) =>
        tasks.SelectMany(entry => entry.Value.Select(partition => new TaskId(entry.Key, partition)));
}
