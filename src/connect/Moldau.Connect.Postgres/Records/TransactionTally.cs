using System.Runtime.InteropServices;
using Moldau.Encodings;

namespace Moldau.Connect.Postgres;

/// <summary>Counts the events of a transaction, for <c>provide.transaction.metadata</c>.</summary>
internal sealed class TransactionTally(string topic)
{
    private readonly Dictionary<string, long> counts = [];
    private long total;
    private long txId;

    public KeyValuePair<string, long>[] Counts => [.. counts];

    public void Begin(RecordBatch batch, Position position, Stamp time)
    {
        counts.Clear();
        total = 0;
        txId = position.TxId;
        Add(batch, position, "BEGIN", position.Lsn, null, null, time);
    }

    /// <summary>Counts an event, and returns its place in the transaction.</summary>
    public Struct Count(string table, long lsn) =>
        new(EventSchemas.Block, [Id(lsn), ++total, ++CollectionsMarshal.GetValueRefOrAddDefault(counts, table, out _)]);

    public void End(RecordBatch batch, Position position, Stamp time)
    {
        object?[] tables =
        [
            .. JavaMapOrder.Of(counts, static count => count.Key).Select(static c => new Struct(EventSchemas.EventCount, [c.Key, c.Value])),
        ];
        Add(batch, position, "END", position.Start, total, tables, time);
    }

    private string Id(long lsn) => Invariant($"{txId}:{lsn}");

    private void Add(RecordBatch batch, Position position, string status, long lsn, long? events, object?[]? tables, Stamp time) =>
        batch.Add(
            topic,
            position,
            new(EventSchemas.TransactionKey, [Id(lsn)]),
            new(EventSchemas.Transaction, [status, Id(lsn), events, tables, time.Ms]),
            []
        );
}
