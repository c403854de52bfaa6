using Moldau.Streams.Contract;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Tasks;

/// <summary>One step of the topology in one task: what its operator needs to connect itself and to report.</summary>
internal sealed class Node(TaskContext task, Step step)
{
    public TaskContext Task => task;

    public Step Step => step;

    public string Name => step.Name;

    /// <summary>Gets what holds back the clock of the operator; null if its records come straight from its input topics.</summary>
    public WatermarkPlan? Watermark =>
        task.Time.Of(step) is var plan && (plan.Sources.Count > 0 || task.HoldsOf(plan.Holders).Any()) ? plan : null;

    public Outlet<T> Outlet<T>(Port<T> port) => task.Outlet(port);

    public void Listen<T>(Port<T> port, Action<T> receive) => Outlet(port).Add(receive, step);

    public void Report(IncidentKind kind) => task.Report(kind, Name);

    /// <summary>Holds back the clocks after this step.</summary>
    /// <param name="earliestMs">Returns a time that no result in flight is before; <see cref="long.MaxValue"/> if there is none.</param>
    public void Hold(Func<long> earliestMs) => task.Holds.Add((step, earliestMs));

    /// <summary>
    /// Applies a delegate to a row of a table. A row for which it fails counts as missing: in the change that brings it, which becomes a dead
    /// letter, and later as an old value or in a lookup. So the operators after it never see a row leave that has not entered.
    /// </summary>
    public Maybe<TResult> MapRow<TRow, TResult>(TRow row, Func<TRow, Maybe<TResult>> map, bool isNew) =>
        task.MapRow(row, map, isNew ? Name : null);
}
