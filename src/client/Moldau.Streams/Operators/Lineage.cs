using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>
/// Describes how the records of a stream follow from input topics within their task, key by key and without side effects. A table that is made of
/// such a stream can be rebuilt after compaction.
/// </summary>
/// <param name="Topics">The input topics.</param>
/// <param name="Preview">
/// Wires a copy of the steps to a receiver. Returns what sends the upcoming record of a key through them: see <see cref="ITableRepair{TKey}"/>.
/// </param>
internal sealed record Lineage<TKey, TValue>(
    IReadOnlyList<string> Topics,
    Func<TaskContext, Action<Message<TKey, TValue>>, Action<TKey>> Preview
)
{
    /// <summary>Gets what puts a store under the repair of its topic; null if the records have passed a table, whose repair serves it too.</summary>
    public Action<TaskContext, RepairedStore<TKey>>? Attach { get; init; }

    /// <summary>Gets whether each record of the topic gives one record, and a tombstone a tombstone.</summary>
    public bool IsOneToOne { get; init; }

    public static Lineage<TKey, TValue> OfTopic(string topic) =>
        new([topic], (task, receive) =>
        {
            var repair = task.SourceOf(topic)?.Repair as TableRepair<TKey, TValue>;
            return key =>
            {
                if (repair?.Upcoming(key) is { HasValue: true } value)
                    receive(new(new(key), value, task.LookupTimeMs));
            };
        })
        {
            IsOneToOne = true,
            Attach = (task, store) =>
            {
                if (task.SourceOf(topic) is SourceQueue<TKey, TValue> source)
                    (source.TypedRepair ??= new TableRepair<TKey, TValue>(task, source, store)).Add(store);
            },
        };

    /// <summary>Returns the lineage behind a step.</summary>
    public Lineage<TKey, TResult> Then<TResult>(
        Func<Outlet<Message<TKey, TResult>>, Action<Message<TKey, TValue>>> create,
        bool isOneToOne = false
    ) => new(Topics, (task, receive) =>
        {
            var output = new Outlet<Message<TKey, TResult>>(task);
            output.Add(receive);
            Action<Message<TKey, TValue>> step = create(output);
            return Preview(task, message =>
            {
                try
                {
                    step(message);
                }
                catch (Exception e) when (task.IsFailureOfOperator(e) && e is not OutOfMemoryException)
                {
                    // The record reports its failure when it is processed.
                }
            });
        }) { Attach = Attach, IsOneToOne = IsOneToOne && isOneToOne };
}
