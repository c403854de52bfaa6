namespace Moldau.Connect.Hosting.Group;

/// <summary>
/// Assigns jobs to workers. A job stays where it is unless the group is uneven, and never goes from one worker to another in one step: it
/// first gets no worker. Connectors and tasks are balanced separately. Pure.
/// </summary>
internal static class JobPlan
{
    /// <summary>Returns the jobs of each member, and those that have to stop before they get a worker.</summary>
    /// <param name="members">The members. Where two have the same job, the earlier one keeps it.</param>
    /// <param name="jobs">All jobs, in a stable order.</param>
    /// <param name="canRun">Returns whether a member has the plug-in of a job.</param>
    public static (List<JobId>[] Assigned, List<JobId> Moving) Of(
        IReadOnlyList<Member> members,
        IReadOnlyList<JobId> jobs,
        Func<Member, JobId, bool> canRun
    )
    {
        Dictionary<JobId, int> holders = [];
        foreach ((int index, Member member) in members.Index())
        {
            foreach (JobId job in member.Jobs)
                holders.TryAdd(job, index);
        }

        List<JobId>[] assigned = [.. members.Select(static _ => new List<JobId>())];
        List<JobId> moving = [];
        foreach (IGrouping<bool, JobId> kind in jobs.GroupBy(static job => job.IsTask))
        {
            foreach ((JobId job, int target) in Place([.. kind], members.Count, holders, Candidates))
                (holders.GetValueOrDefault(job, target) == target ? assigned[target] : moving).Add(job);
        }

        return (assigned, moving);

        // A job that nobody can run goes to any worker, whose status then says why.
        int[] Candidates(JobId job) =>
            Enumerable.Range(0, members.Count).Where(index => canRun(members[index], job)).ToArray() is { Length: > 0 } able
                ? able
                : [.. Enumerable.Range(0, members.Count)];
    }

    private static Dictionary<JobId, int> Place(JobId[] jobs, int count, Dictionary<JobId, int> holders, Func<JobId, int[]> candidatesOf)
    {
        Dictionary<JobId, int[]> candidates = jobs.ToDictionary(static job => job, candidatesOf);
        Dictionary<JobId, int> places = [];
        Dictionary<(int Member, string Connector), int> siblings = [];
        int[] loads = new int[count];
        foreach (JobId job in jobs.Where(job => holders.TryGetValue(job, out int holder) && candidates[job].Contains(holder)))
            Put(job, holders[job], 1);
        foreach (JobId job in jobs.Where(job => !places.ContainsKey(job)).OrderBy(job => candidates[job].Length).ToArray())
            Put(job, Best(job), 1);
        for (bool hasMoved = true; hasMoved; )
        {
            hasMoved = false;
            // Jobs that nobody runs yet move first, because that costs nothing.
            foreach (JobId job in jobs.OrderBy(holders.ContainsKey).Where(job => loads[places[job]] > loads[Best(job)] + 1))
            {
                Put(job, places[job], -1);
                Put(job, Best(job), 1);
                hasMoved = true;
            }
        }

        return places;

        int Best(JobId job) => candidates[job].MinBy(member => (loads[member], siblings.GetValueOrDefault((member, job.Connector))));

        void Put(JobId job, int member, int change)
        {
            places[job] = member;
            loads[member] += change;
            siblings[(member, job.Connector)] = siblings.GetValueOrDefault((member, job.Connector)) + change;
        }
    }
}
