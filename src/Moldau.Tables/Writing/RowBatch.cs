using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;
using Moldau.Client.Consuming;
using Moldau.Protocol.Batches;
using Moldau.Schemas;
using Moldau.Tables.Columns;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Writing;

/// <summary>
/// Holds rows in the columns of one schema until they are written. All partitions share the columns, so that their number costs no memory. In a
/// latest-row table it keeps one row for each key, and the keys whose earlier rows are to be deleted.
/// </summary>
internal sealed class RowBatch
{
    private const int PartitionsMax = 4096,
        KeyBytes = 48,
        Replaced = -1;

    private readonly RowLayout layout;
    private readonly ColumnBudget budget = new();
    private readonly Dictionary<int, Column> columns;
    private readonly Column[] partitionPath;
    private readonly Dictionary<PartitionValue, int> partitions = [];
    private readonly List<int> partitionOfRow = [];
    private readonly Dictionary<UInt128, int> rowOfKey = [];
    private readonly long seed;
    private readonly (Binding Partition, Binding Offset, Binding Time, Binding Key, Binding Headers, Binding Reason) own;
    private (PartitionValue Value, int Number)? latest;

    /// <param name="table">The table, which has the worker's columns and the partitioning.</param>
    /// <param name="seed">A random number for the hashes of keys.</param>
    public RowBatch(TableMetadata table, RowLayout layout, long seed)
    {
        (Table, this.layout, this.seed, Plan) = (table, layout, seed, PartitionPlan.Of(table, layout.Definition.Partitioning));
        Root = new Column(new IcebergField(0, "", table.Schema), budget);
        columns = Root.Descendants().ToDictionary(static column => column.Field.Id);
        partitionPath = [.. Plan.Source.Select(field => columns[field.Id])];
        SchemaEvolution ids = Evolve(table, layout, null, null);
        own = (Of(layout.Partition), Of(layout.Offset), Of(layout.Time), Of(layout.RawKey), Of(layout.Headers), Of(layout.Reason));
        if (layout.Definition.Mode != TableMode.Append)
            Keys = new Column(new IcebergField(0, "", IcebergType.StructOf([columns[ids.IdOf(layout.RawKey)!.Value].Field])), budget);

        Binding Of(Shape shape) => Bind(shape, ids);
    }

    public TableMetadata Table { get; }

    public PartitionPlan Plan { get; }

    public Column Root { get; }

    /// <summary>Gets a row with the key column for each distinct key; null in a table that appends.</summary>
    public Column? Keys { get; }

    /// <summary>Returns the changes of a table's schema that a key and a value need.</summary>
    /// <exception cref="SchemaDataException">They do not fit.</exception>
    public static SchemaEvolution Evolve(TableMetadata table, RowLayout layout, RecordDecoder? key, RecordDecoder? value)
    {
        var evolution = new SchemaEvolution(table.Schema, table.LastColumnId, table.PartitionNames);
        layout.AddTo(evolution, key, value);
        return evolution;
    }

    public bool IsFull(int bytesMax) => budget.Bytes >= bytesMax || partitions.Count >= PartitionsMax;

    /// <summary>Connects a decoder with the columns. Returns null if the table needs other columns first.</summary>
    /// <exception cref="SchemaDataException">The schema does not fit the table.</exception>
    public BoundDecoder? TryBind(RecordDecoder decoder, bool isKey)
    {
        SchemaEvolution evolution = Evolve(Table, layout, isKey ? decoder : null, isKey ? null : decoder);
        if (evolution.IsChanged)
            return null;
        Binding target = Bind(decoder.Shape, evolution);
        int[] path = isKey ? [] : layout.PathToRow(decoder.Shape);
        return new BoundDecoder(decoder, this, target, path.Aggregate(target, static (part, position) => part.Children[position]));
    }

    /// <summary>Adds a record, or nothing of it.</summary>
    /// <param name="reason">Why the record is in the table of errors.</param>
    /// <exception cref="SchemaDataException">The record does not fit.</exception>
    public void Add(in ConsumedRecord record, RecordPart key, RecordPart value, string? reason = null)
    {
        budget.BeginRow((long)record.Key.Length + record.Value.Length);
        int row = Root.Open(Root.Count);
        try
        {
            SetKey(record.Key, row);
            bool hasValue = value.Read(row);
            if (hasValue || Keys is null)
                Complete(record, key, reason, row);
            else
                Root.Truncate(row);
            budget.EndRow();
            if (Keys is not null)
                Replace(record.Key.Span, hasValue ? row : Replaced);
        }
        catch (FormatException e)
        {
            Root.Truncate(row);
            budget.EndRow();
            throw e as SchemaDataException ?? new SchemaDataException(e.Message);
        }
    }

    /// <summary>Returns the rows of each partition, in their order.</summary>
    public List<(PartitionValue Partition, ReadOnlyMemory<int> Rows)> Split()
    {
        int[] ends = new int[partitions.Count];
        foreach (int partition in partitionOfRow.Where(static number => number != Replaced))
            ends[partition]++;
        int[] rows = new int[ends.Sum()];
        List<(PartitionValue, ReadOnlyMemory<int>)> groups = [];
        int start = 0;
        foreach ((PartitionValue value, int number) in partitions)
        {
            if (ends[number] > 0)
                groups.Add((value, rows.AsMemory(start, ends[number])));
            (ends[number], start) = (start, start + ends[number]);
        }
        for (int row = 0; row < partitionOfRow.Count; row++)
        {
            if (partitionOfRow[row] != Replaced)
                rows[ends[partitionOfRow[row]]++] = row;
        }
        return groups;
    }

    public void Clear()
    {
        Root.Clear();
        Keys?.Clear();
        partitions.Clear();
        partitionOfRow.Clear();
        rowOfKey.Clear();
        (budget.Bytes, latest) = (0, null);
    }

    private Binding Bind(Shape shape, SchemaEvolution ids) =>
        new(ids.IdOf(shape) is { } id ? columns[id] : null, [.. shape.Children.Select(child => Bind(child, ids))]);

    private void SetKey(NullableBytes key, int row)
    {
        if (!key.HasValue && Keys is not null)
            throw new SchemaDataException("the record has no key, which a table with the latest row of each key needs");
        if (key.HasValue && layout.RawKey.Kind == TypeKind.String)
            own.Key.SetText(row, key.Span);
        else if (key.HasValue)
            own.Key.SetBytes(row, key.Span);
    }

    private void Complete(in ConsumedRecord record, RecordPart key, string? reason, int row)
    {
        key.Read(row);
        own.Partition.SetInteger(row, record.Partition.Partition);
        own.Offset.SetInteger(row, record.Offset);
        // The limit is beyond the year 200,000, and keeps the hour within 32 bits.
        if (record.TimestampMs is >= 0 and < int.MaxValue * 3_600_000L)
            own.Time.SetInteger(row, record.TimestampMs * 1000);
        if (reason is not null)
        {
            // The table of errors takes every record.
            budget.EndRow();
            own.Reason.SetText(row, reason);
        }
        SetHeaders(record.Headers, row);
        PartitionValue value = Plan.ValueOf(partitionPath, row);
        if (latest?.Value != value)
            latest = (value, partitions.TryGetValue(value, out int number) ? number : partitions[value] = partitions.Count);
        partitionOfRow.Add(latest!.Value.Number);
    }

    private void SetHeaders(RecordHeaders headers, int row)
    {
        own.Headers.Open(row);
        Binding pair = own.Headers.Children[0];
        foreach (RecordHeader header in headers)
        {
            int slot = pair.Open(own.Headers.AddElement());
            pair.Children[0].SetBytes(slot, Utf8.IsValid(header.Key.Span) ? header.Key.Span : Encoding.UTF8.GetBytes(header.KeyText));
            if (header.Value.HasValue)
                pair.Children[1].SetBytes(slot, header.Value.Span);
        }
    }

    private void Replace(ReadOnlySpan<byte> key, int row)
    {
        ref int known = ref CollectionsMarshal.GetValueRefOrAddDefault(rowOfKey, XxHash128.HashToUInt128(key, seed), out bool exists);
        if (!exists)
        {
            budget.Spend(KeyBytes);
            Keys!.Children[0].Set(Keys.Open(Keys.Count), key);
        }
        else if (known != Replaced)
            partitionOfRow[known] = Replaced;
        known = row;
    }
}
