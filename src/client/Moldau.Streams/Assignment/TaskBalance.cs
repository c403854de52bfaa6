using Moldau.Streams.Contract;

namespace Moldau.Streams.Assignment;

/// <summary>
/// Adds tasks to the targets of the members, so that their numbers differ by one at most. Members keep what they have as far as that allows,
/// and the other tasks go where their state is.
/// </summary>
internal sealed class TaskBalance
{
    private const int RankMax = 3;

    private readonly List<Seat> seats;
    private readonly Func<Site, TaskId, bool> isCaughtUp;
    private readonly List<TaskId> open;
    private readonly int share;

    // The number of members that may still get one task more than the share.
    private int spare;

    private TaskBalance(List<Seat> seats, IEnumerable<TaskId> tasks, Func<Site, TaskId, bool> isCaughtUp)
    {
        (this.seats, this.isCaughtUp) = (seats, isCaughtUp);
        // By partition, so that the tasks which a member keeps are of all sub-topologies.
        open = [.. tasks.OrderBy(static task => (task.Partition, task.SubTopology))];
        (share, spare) = Math.DivRem(seats.Sum(static seat => seat.Target.Count) + open.Count, seats.Count);
        spare -= seats.Count(seat => seat.Target.Count > share);
    }

    public static void Distribute(List<Seat> seats, IEnumerable<TaskId> tasks, Func<Site, TaskId, bool> isCaughtUp)
    {
        var balance = new TaskBalance(seats, tasks, isCaughtUp);
        balance.Keep();
        for (int rank = RankMax; rank >= 0; rank--)
            balance.Fill(rank);
    }

    private void Keep()
    {
        // A member gives away the tasks whose state the takers have. So the next rebalance moves those that have warmed up.
        Site[] takers =
        [
            .. seats.Where(seat => seat.Target.Count + open.Count(seat.Had.Contains) < share).Select(static seat => seat.Site),
        ];
        foreach (Seat seat in seats)
        {
            TaskId[] kept = [.. open.Where(seat.Had.Contains).OrderBy(task => takers.Select(site => RankOf(site, task)).Append(0).Max())];
            foreach (TaskId task in kept.TakeWhile(_ => HasRoom(seat)))
                Give(seat, task);
        }
    }

    private void Fill(int rank)
    {
        foreach (TaskId task in open.ToArray())
        {
            Seat? best = seats
                .Where(seat => HasRoom(seat) && RankOf(seat.Site, task) >= rank)
                .MinBy(seat => (seat.Target.Count(each => each.SubTopology == task.SubTopology), seat.Target.Count, seat.Site.Load));
            if (best is not null)
                Give(best, task);
        }
    }

    private int RankOf(Site site, TaskId task) => (isCaughtUp(site, task) ? 2 : 0) + (site.ProgressOf(task).Offsets > 0 ? 1 : 0);

    private bool HasRoom(Seat seat) => seat.Target.Count < share || (seat.Target.Count == share && spare > 0);

    private void Give(Seat seat, TaskId task)
    {
        if (seat.Target.Count == share)
            spare--;
        seat.Target.Add(task);
        seat.Site.Load++;
        open.Remove(task);
    }
}
