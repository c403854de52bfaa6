using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Groups;

/// <summary>Follows which member of a group reads each partition, and how long partitions have no reader. Thread-safe.</summary>
internal sealed class GroupWatch(int partitions, TimeProvider time)
{
    private readonly Lock gate = new();
    private readonly Dictionary<int, HashSet<int>> members = [];
    private readonly long?[] unreadSince = new long?[partitions];
    private List<TimeSpan> gaps = [];
    private string? failure;

    /// <summary>Notes a member that is about to join.</summary>
    public void Starting(int member)
    {
        lock (gate)
            members.Add(member, []);
    }

    public void Assigned(int member, IEnumerable<int> assigned)
    {
        lock (gate)
        {
            foreach (int partition in assigned)
            {
                if (members.Values.Any(read => read.Contains(partition)))
                    failure ??= $"member {member} got partition {partition} while it had a reader";
                members[member].Add(partition);
                if (unreadSince[partition] is { } since)
                    gaps.Add(time.GetElapsedTime(since));
            }
        }
    }

    public void Revoked(int member, IEnumerable<int> revoked)
    {
        lock (gate)
        {
            foreach (int partition in revoked.Where(members[member].Remove))
                unreadSince[partition] = time.GetTimestamp();
        }
    }

    /// <summary>Notes that a member has left. Its client has revoked its partitions before.</summary>
    public void Stopped(int member)
    {
        lock (gate)
            members.Remove(member);
    }

    /// <summary>Notes why the measurement cannot go on.</summary>
    public void Failed(string reason)
    {
        lock (gate)
            failure ??= reason;
    }

    /// <summary>Returns whether a member has been started and has not left yet.</summary>
    /// <exception cref="ReplayException">A client has failed, or a partition had two readers.</exception>
    public bool IsRunning(int member)
    {
        lock (gate)
            return failure is null ? members.ContainsKey(member) : throw new ReplayException(failure);
    }

    /// <summary>Returns whether all partitions have a reader, and no member has two more than another.</summary>
    /// <exception cref="ReplayException">A client has failed, or a partition had two readers.</exception>
    public bool IsSettled()
    {
        lock (gate)
        {
            int[] counts = failure is null ? [.. members.Values.Select(static read => read.Count)] : throw new ReplayException(failure);
            return counts.Sum() == partitions && counts.Max() - counts.Min() <= 1;
        }
    }

    /// <summary>Returns the time without a reader for each move of a partition that has ended since the last call.</summary>
    public IReadOnlyList<TimeSpan> TakeGaps()
    {
        lock (gate)
        {
            List<TimeSpan> taken = gaps;
            gaps = [];
            return taken;
        }
    }
}
