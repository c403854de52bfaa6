using Moldau.Streams.Formats;
using Moldau.Streams.Operators;

namespace Moldau.Streams;

/// <summary>Represents the results of an aggregate for each key and window. A session that grows is deleted, and added with its new bounds.</summary>
/// <typeparam name="TKey">The type of the keys, without their windows.</typeparam>
/// <typeparam name="TValue">The type of the results.</typeparam>
public sealed class WindowedTable<TKey, TValue> : Table<Windowed<TKey>, TValue>
{
    private readonly WindowStep<TKey, TValue> step;

    internal WindowedTable(WindowStep<TKey, TValue> step)
        : base(step.Stored.Table) => this.step = step;

    /// <summary>Returns one final result for each window, when its end and its grace have passed.</summary>
    /// <param name="idle">
    /// By default only records move the time of a partition, so its last windows stay open until the next record comes. With an idle time, a
    /// partition that has had no record for so long, and has no lag, lets its time run on with the wall clock.
    /// </param>
    public RecordStream<Windowed<TKey>, TValue> WhenClosed(TimeSpan? idle = null)
    {
        Definition.Graph.CheckOpen();
        long? idleMs = EpochTime.ToIdleMs(idle);
        if (step.Store.Definition.HasFinalResults && idleMs != step.IdleMs)
            throw new TopologyException($"'{Definition.Step.Name}' has one clock, so all calls of WhenClosed need the same idle time");
        (step.Store.Definition.HasFinalResults, step.IdleMs) = (true, idleMs);
        return new(step.Closed, Definition.Keys, Definition.Values);
    }
}
