using Moldau.Streams.Topologies;

namespace Moldau.Streams.Tasks;

/// <summary>Passes the output of an operator to the operators after it, in the order in which they were added, and catches their failures.</summary>
/// <param name="task">The task.</param>
/// <param name="from">The step; null for a preview, which is no part of the topology.</param>
internal sealed class Outlet<T>(TaskContext task, Step? from = null)
{
    private (Action<T> Receive, Step? To)[] receivers = [];

    public bool IsUsed => receivers.Length > 0;

    /// <summary>Gets whether an operator has to keep its results for a record until it has succeeded for that record.</summary>
    public bool NeedsWholeResults { get; } = task.Undoes(from);

    public void Add(Action<T> receive, Step? to = null) => receivers = [.. receivers, (receive, to)];

    public void Send(T item)
    {
        foreach ((Action<T> receive, Step? to) in receivers)
        {
            if (task.Fill is { } fill && to is not null && !fill.Passes(from!, to))
                continue;
            try
            {
                receive(item);
            }
            catch (Exception e) when (task.IsFailureOfOperator(e))
            {
                task.Fail(to?.Name ?? "preview", e);
            }
        }
    }
}
