using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Ledgers;
using Moldau.Simulation.Tests.Tiers;
using Moldau.Simulation.Tests.Transactions;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>Checks the records that consumers get against those that were written, and those that were read before.</summary>
internal sealed class RecordChecks(CorruptionPlan plan, ClusterLedger produced)
{
    private readonly Dictionary<(Partition, long), FetchedRecord> known = [];

    public TransactionLedger Transactions { get; } = new();

    public KeyLedger Table { get; } = new(CorruptionPlan.Table, plan.KeepsTombstones);

    /// <summary>Gets the offsets that the operator has given up.</summary>
    public List<(string Topic, long From, long To)> Accepted { get; } = [];

    /// <summary>Gets or sets the writes to the last life of <see cref="CorruptionPlan.Passing"/>.</summary>
    public KeyLedger? Passing { get; set; }

    /// <summary>Checks a record; <paramref name="isAborted"/> is null for <c>read_uncommitted</c>.</summary>
    public void Read(Partition partition, FetchedRecord record, bool? isAborted)
    {
        // The cleaner changes the sizes of batches.
        record = record with { Bytes = 0 };
        if (!known.TryAdd((partition, record.Offset), record) && known[(partition, record.Offset)] is var before && before != record)
            throw new BrokenPromiseException($"{partition}: {record} is read at offset {record.Offset}, where {before} was before");
        if (KeysOf(partition) is { } keys)
            keys.Read(record);
        else if (partition != CorruptionPlan.Payments)
            produced.Of(partition).Read(record.Offset, record.Value!);
        else if (isAborted is not null && record.Value is { } value)
            Transactions.Seen(value, !isAborted.Value);
    }

    /// <summary>Checks offsets that a consumer has passed without getting a record.</summary>
    public void Skipped(Partition partition, long from, long to)
    {
        foreach (var gap in Accepted.Where(gap => gap.Topic == partition.Topic).OrderBy(static gap => gap.From))
            from = gap.From <= from ? Math.Max(from, gap.To) : from;
        if (from >= to)
            return;
        if (partition != CorruptionPlan.Table)
            throw new BrokenPromiseException($"{partition}: a consumer skips the offsets from {from} to before {to}");
        Table.Skipped(from, to);
    }

    /// <summary>Checks all that a replica shows to <c>read_committed</c> in the end.</summary>
    public void Compare(Partition partition, string node, IReadOnlyList<FetchedRecord> content)
    {
        if (KeysOf(partition) is { } keys)
            keys.Compare(node, content);
        else if (partition == CorruptionPlan.Payments)
            Transactions.Compare([
                [.. content.Select(static each => each.Value).OfType<string>()],
            ]);
        else if (Accepted.Exists(gap => gap.Topic == partition.Topic))
            produced.Of(partition).CompareWithGaps([.. content.Select(static each => each.Offset)]);
        else
            produced.Of(partition).Compare([.. content.Select(static each => (each.Offset, each.Value!))]);
    }

    private KeyLedger? KeysOf(Partition partition) =>
        partition == CorruptionPlan.Table ? Table
        : partition == CorruptionPlan.Passing ? Passing
        : null;
}
