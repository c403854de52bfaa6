using Moldau.Streams.Contract;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Tasks;

/// <summary>
/// The time that an operator may reach without making a record late that is still on its way: in a call, a cache or an open window of its
/// task, or before one of its repartition topics.
/// </summary>
internal sealed class Watermark(TaskContext task, WatermarkPlan plan)
{
    private (SourceQueue Source, PromiseQueue Promises)[]? sources;
    private Func<long>[]? holds;
    private UpstreamProgress? upstream;
    private long promisedMs = plan.Sources.Count == 0 ? long.MaxValue : -1;

    /// <summary>Gets what returns the earliest time of the records that wait within the operator itself.</summary>
    public List<Func<long>> OwnHolds { get; } = [];

    /// <summary>Gets the time up to which the other tasks have confirmed the sources.</summary>
    public long PromisedMs => promisedMs;

    public long TimeMs
    {
        get
        {
            long timeMs = promisedMs;
            foreach (Func<long> hold in holds ??= [.. task.HoldsOf(plan.Holders), .. OwnHolds])
                timeMs = Math.Min(timeMs, hold());
            return timeMs;
        }
    }

    /// <summary>Gets what bounds the time; null if nothing does.</summary>
    public string? HeldBy
    {
        get
        {
            var holding = task.Holds.Where(hold => plan.Holders.Contains(hold.Step) && hold.EarliestMs() < promisedMs).ToList();
            if (holding.Count > 0)
                return $"pending results of '{holding.MinBy(static hold => hold.EarliestMs()).Step.Name}'";
            if (Sources.Length == 0)
                return null;
            (SourceQueue source, PromiseQueue promises) = Sources.MinBy(static each => each.Promises.TimeAt(each.Source.NextOffset ?? -1));
            return promises.Last.TimeMs > promisedMs ? $"unread records of {source.Partition}"
                : upstream?.SlowestBefore(plan, source.Partition.Topic) is { } slowest ? $"the time of {slowest}"
                : $"the next commit to {source.Partition}";
        }
    }

    private (SourceQueue Source, PromiseQueue Promises)[] Sources =>
        sources ??= [
            .. task.Sources.Where(each => plan.Sources.Contains(each.Partition.Topic)).Select(static each => (each, new PromiseQueue())),
        ];

    public void Follow(UpstreamProgress progress)
    {
        upstream = progress;
        foreach ((SourceQueue source, PromiseQueue promises) in Sources)
            promises.Add(progress.PromiseFor(plan, source.Partition));
    }

    /// <summary>Applies the promises whose offsets the sources have reached. Called between records only.</summary>
    public void Review()
    {
        promisedMs = long.MaxValue;
        foreach ((SourceQueue source, PromiseQueue promises) in Sources)
            promisedMs = Math.Min(promisedMs, promises.TimeAt(source.NextOffset ?? -1));
    }
}
