using Moldau.Client.Groups;
using Moldau.Protocol;
using Moldau.Streams.Contract;

namespace Moldau.Streams.Assignment;

/// <summary>Computes the assignment of a group, from nothing but what its members have sent.</summary>
/// <remarks>
/// A task goes to a member only when no other one owns any of its partitions (KIP-429), and when that member has its state, if any has.
/// Until then the member follows the changelogs, and the task runs on where it is.
/// </remarks>
internal sealed class GroupAssignment
{
    private readonly GroupPlan plan;
    private readonly List<Seat> seats = [];
    private readonly List<Site> sites = [];
    private readonly ILookup<TopicPartition, string> owners;
    private readonly Dictionary<TaskId, long> bestOffsets;
    private readonly bool isOtherTopologyRunning;

    private GroupAssignment(GroupPlan plan, List<(GroupMember Member, MemberReport Report)> members)
    {
        this.plan = plan;
        foreach (var instance in members.Where(each => Runs(each.Report, plan)).GroupBy(static each => each.Report.Instance))
        {
            sites.Add(new Site(instance.Key, instance.SelectMany(static each => each.Report.State)));
            seats.AddRange(instance.Select(each => new Seat(each.Member.Id, each.Report, sites[^1])));
        }

        owners = members
            .SelectMany(static each => each.Member.Owned.Select(partition => (partition, each.Member.Id)))
            .ToLookup(static each => each.partition, static each => each.Id);
        bestOffsets = plan.Tasks.ToDictionary(static task => task, task => sites.Max(site => site.ProgressOf(task).Offsets));
        isOtherTopologyRunning = members.Any(each => !Runs(each.Report, plan) && each.Report.Tasks.Length > 0);
    }

    /// <summary>Returns the assignment of each member.</summary>
    /// <param name="partitions">The partitions of each topic, as the leader knows them.</param>
    /// <param name="group">The members.</param>
    public static Dictionary<string, MemberAssignment> Compute(
        IReadOnlyDictionary<string, int> partitions,
        IReadOnlyList<GroupMember> group
    )
    {
        List<(GroupMember Member, MemberReport Report)> members =
        [
            .. group
                .OrderBy(static member => member.InstanceId ?? member.Id, StringComparer.Ordinal)
                .Select(static member => (member, MemberReport.Read(member.UserData))),
        ];
        GroupPlan plan = ChoosePlan(members.Select(static each => each.Report));
        bool isOutdated = plan.Sources.Any(source => partitions.GetValueOrDefault(source.Topic) > source.Partitions);
        Dictionary<string, MemberShare> shares = isOutdated ? [] : new GroupAssignment(plan, members).Assign();
        return members.ToDictionary(
            static each => each.Member.Id,
            each =>
            {
                Verdict refusal = each.Report.Plan.Fingerprint == plan.Fingerprint ? Verdict.MorePartitions : Verdict.OtherTopology;
                MemberShare share = shares.GetValueOrDefault(each.Member.Id)
                    ?? new(each.Report.Incarnation, plan.Fingerprint, plan.Size, refusal);
                return new MemberAssignment([.. share.Active.SelectMany(plan.PartitionsOf)], share.ToBytes());
            }
        );
    }

    // The topology that runs goes on until its last member has stopped, so that a rolling deployment changes it once.
    private static GroupPlan ChoosePlan(IEnumerable<MemberReport> reports) =>
        reports
            .GroupBy(static report => report.Plan.Fingerprint)
            .MaxBy(static topology => (topology.Sum(static report => report.Tasks.Length), topology.Count()))!
            .MaxBy(static report => report.Plan.Size)!
            .Plan;

    private static bool Runs(MemberReport report, GroupPlan plan) =>
        (report.Plan.Fingerprint, report.Plan.Size) == (plan.Fingerprint, plan.Size);

    private Dictionary<string, MemberShare> Assign()
    {
        TaskId[] stateful = [.. plan.Tasks.Where(plan.IsStateful)];
        TaskBalance.Distribute(seats, stateful, IsCaughtUp);
        TaskBalance.Distribute(seats, plan.Tasks.Except(stateful), IsCaughtUp);
        foreach (Seat target in seats)
        {
            foreach (TaskId task in target.Target)
                Place(task, target);
        }

        AddStandbys(stateful, seats.Max(static seat => seat.Report.Standbys));
        InstanceTasks[] placement = [.. sites.Select(static site => new InstanceTasks(site.Address, [.. site.Placed]))];
        return seats.ToDictionary(
            static seat => seat.MemberId,
            seat => new MemberShare(seat.Report.Incarnation, plan.Fingerprint, plan.Size, Verdict.Run)
            {
                Active = [.. seat.Active],
                Standbys = [.. seat.Site.Standbys],
                WarmUps = [.. seat.WarmUps],
                Placement = placement,
            }
        );
    }

    private bool IsCaughtUp(Site site, TaskId task) =>
        site.ProgressOf(task) is var progress && (progress.IsCurrent || bestOffsets[task] - progress.Offsets <= TaskProgress.LagMax);

    private void Place(TaskId task, Seat target)
    {
        Seat chosen = target;
        if (!IsCaughtUp(target.Site, task))
        {
            chosen = seats.Where(seat => IsCaughtUp(seat.Site, task)).MinBy(seat => (!seat.Had.Contains(task), seat.Active.Count))!;
            target.WarmUps.Add(task);
            target.Site.Standbys.Add(task);
        }

        chosen.Site.Placed.Add(task);
        bool isHeld =
            plan.PartitionsOf(task).SelectMany(partition => owners[partition]).Any(owner => owner != chosen.MemberId)
            || (isOtherTopologyRunning && !chosen.Had.Contains(task));
        // Members that give up partitions join again, and the task is assigned then.
        if (!isHeld)
            chosen.Active.Add(task);
        else if (plan.IsStateful(task))
            chosen.Site.Standbys.Add(task);
    }

    private void AddStandbys(TaskId[] tasks, int count)
    {
        int fair = ((tasks.Length * Math.Min(count, sites.Count - 1)) + sites.Count - 1) / sites.Count;
        foreach (TaskId task in tasks)
        {
            Site[] others = [.. sites.Where(site => !site.Placed.Contains(task))];
            Site[] chosen =
            [
                .. others
                    .Where(site => !site.Standbys.Contains(task))
                    .OrderBy(site => (site.Standbys.Count >= fair, -site.ProgressOf(task).Offsets, site.Standbys.Count))
                    .Take(count - others.Count(site => site.Standbys.Contains(task))),
            ];
            foreach (Site site in chosen)
                site.Standbys.Add(task);
        }
    }
}
