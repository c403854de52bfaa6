using Moldau.Streams.Contract;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Operators;

/// <summary>
/// Reports a record that replaces a newer row of a table behind a repartition. After its topic has gained partitions, a key has records in two of
/// them, and their tasks write them in any order.
/// </summary>
internal sealed class RowOrder<TKey>(Node node, LoggedStore rows)
{
    private readonly MissedRows<TKey> deleted = new();

    /// <summary>Returns the check of a table whose records have been repartitioned by the keys that they had; otherwise null.</summary>
    public static RowOrder<TKey>? IfNeeded(Node node, LoggedStore rows) =>
        node.Step.Upstream().Any(static source => source.Writer is { } sink && !sink.Upstream().Any(MakesKeys)) ? new(node, rows) : null;

    public void Check<TValue>(in Message<TKey, TValue> record, ReadOnlySpan<byte> key)
    {
        if (rows.TryGet(key, out StoredValue row) ? row.TimeMs > record.TimeMs : deleted.Remove(record.Key.Value, record.TimeMs))
            node.Report(IncidentKind.ReplacedNewerRow);
        if (!record.Value.HasValue)
            deleted.Add(record.Key.Value, record.TimeMs);
    }

    private static bool MakesKeys(Step step) => step.Kind is "key-by" or "process";
}
