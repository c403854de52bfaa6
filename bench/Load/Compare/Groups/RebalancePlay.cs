using System.Diagnostics;
using Moldau.Load.Compare.Cells;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Groups;

/// <summary>Has the members of one group join, leave and restart, each when the group has settled after the one before.</summary>
/// <param name="clients">The consumers.</param>
/// <param name="watch">What they report to.</param>
/// <param name="size">The members of the complete group.</param>
/// <param name="partitions">The partitions of its topic.</param>
internal sealed class RebalancePlay(IStockMembers clients, GroupWatch watch, int size, int partitions)
{
    private const int Joins = 2;

    /// <summary>
    /// Apache Kafka's heartbeat interval, over which the first members are started. Members that start together send their heartbeats together,
    /// and all figures would depend on when in that interval the next one joins.
    /// </summary>
    private static readonly TimeSpan Spread = TimeSpan.FromSeconds(5);

    /// <summary>How long a member is away when it restarts.</summary>
    private static readonly TimeSpan Downtime = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(5);

    private readonly Queue<int> members = new();
    private int lastMember;

    /// <summary>Returns the number of partitions with which a member that completes the group gets one from each of the others.</summary>
    public static int PartitionsFor(int size) => size * (size - 1);

    /// <summary>Returns the figures of <see cref="RunAsync"/>.</summary>
    public static IEnumerable<Figure> FiguresOf(string client) =>
        [
            new($"{client}, a member joins: ms that a moving partition has no reader"),
            new($"{client}, a member joins: ms until settled"),
            new($"{client}, a member leaves: ms that a moving partition has no reader"),
            new($"{client}, rolling restart: ms that a partition has no reader, in all"),
            new($"{client}, rolling restart: s until settled"),
        ];

    public async Task<double[]> RunAsync()
    {
        await FormAsync();
        List<TimeSpan> joinGaps = [],
            joins = [],
            leaveGaps = [];
        for (int i = 0; i < Joins; i++)
        {
            await LeaveAsync();
            await UntilAsync(watch.IsSettled);
            leaveGaps.AddRange(watch.TakeGaps());
            Join();
            joins.Add(await UntilAsync(watch.IsSettled));
            joinGaps.AddRange(watch.TakeGaps());
        }

        TimeSpan restart = await RestartAllAsync();
        // A sum, because a broker that reacts sooner moves more partitions: to the others, and back.
        double unreadMs = watch.TakeGaps().Sum(static gap => gap.TotalMilliseconds) / partitions;
        return [MeanMs(joinGaps), MeanMs(joins), MeanMs(leaveGaps), unreadMs, restart.TotalSeconds];
    }

    private async Task FormAsync()
    {
        // The first member waits for the coordinator, and for the start of its client.
        Join();
        await UntilAsync(watch.IsSettled);
        while (members.Count < size)
        {
            await Task.Delay(Spread / size);
            Join();
        }

        await UntilAsync(watch.IsSettled);
        watch.TakeGaps();
    }

    private async Task<TimeSpan> RestartAllAsync()
    {
        long began = Stopwatch.GetTimestamp();
        for (int i = 0; i < size; i++)
        {
            await LeaveAsync();
            await Task.Delay(Downtime);
            Join();
            await UntilAsync(watch.IsSettled);
        }

        return Stopwatch.GetElapsedTime(began);
    }

    private void Join()
    {
        members.Enqueue(++lastMember);
        watch.Starting(lastMember);
        clients.Start(lastMember);
    }

    private async Task LeaveAsync()
    {
        int oldest = members.Dequeue();
        clients.Stop(oldest);
        await UntilAsync(() => !watch.IsRunning(oldest));
    }

    private static async Task<TimeSpan> UntilAsync(Func<bool> condition)
    {
        long began = Stopwatch.GetTimestamp();
        while (!condition())
        {
            if (Stopwatch.GetElapsedTime(began) > Limits.Settling)
                throw new ReplayException($"the group did not settle within {Limits.Settling}");
            await Task.Delay(Step);
        }

        return Stopwatch.GetElapsedTime(began);
    }

    private static double MeanMs(List<TimeSpan> times) => times.Average(static time => time.TotalMilliseconds);
}
