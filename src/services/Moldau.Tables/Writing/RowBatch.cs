using System.Text;
using System.Text.Unicode;
using Moldau.Client.Consuming;
using Moldau.DataFiles.Columns;
using Moldau.Protocol.Batches;
using Moldau.Schemas;
using Moldau.Tables.Columns;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Upserts;

namespace Moldau.Tables.Writing;

/// <summary>
/// Holds rows in the columns of one schema until they are written. All partitions share the columns, so that their number costs no memory. In an
/// upsert table it writes one row for each key.
/// </summary>
internal sealed class RowBatch
{
    private readonly RowLayout layout;
    private readonly ColumnBudget budget = new();
    private readonly Dictionary<int, Column> columns;
    private readonly RowPartitions partitions;
    private readonly List<RescuedValue> rescued = [];
    private readonly (Binding Headers, Binding Reason, Binding Rescued) own;
    private readonly (Binding Raw, Binding Id) keys;

    /// <param name="table">The table, which has the worker's columns and the partitioning.</param>
    /// <param name="seed">A random number for the hashes of keys.</param>
    public RowBatch(TableMetadata table, RowLayout layout, long seed)
    {
        (Table, this.layout, Plan) = (table, layout, PartitionPlan.Of(table, layout.Definition.Partitioning));
        Root = new Column(new IcebergField(0, "", table.Schema), budget);
        columns = Root.Descendants().ToDictionary(static column => column.Field.Id);
        partitions = new RowPartitions(Plan, [.. Plan.Source.Select(field => columns[field.Id])]);
        SchemaEvolution ids = Evolve(table, layout, null, null);
        (own, keys) = ((Of(layout.Headers), Of(layout.Reason), Of(layout.Rescued)), (Of(layout.RawKey), Of(layout.KeyId)));
        Orders = new OrderColumns([.. layout.Order.Select(shape => Of(shape).Column)]);
        if (layout.IsUpsert)
            Changes = new KeyChanges(IcebergType.StructOf([keys.Id.Column!.Field, keys.Raw.Column!.Field]), Orders, LeaveOut, budget, seed);

        Binding Of(Shape shape) => Bind(shape, ids, []);
    }

    public TableMetadata Table { get; }

    public PartitionPlan Plan { get; }

    public Column Root { get; }

    public OrderColumns Orders { get; }

    /// <summary>Gets the keys of the batch; null in a table that appends.</summary>
    public KeyChanges? Changes { get; }

    /// <summary>Gets the values of the latest record that are in the rescue column.</summary>
    public List<RescuedValue> Rescued => rescued;

    /// <summary>Gets or sets what the table and the batch have learned from Debezium's events.</summary>
    public ChangeHistory Events { get; set; } = ChangeHistory.None;

    /// <summary>Gets the keys whose rows in the table are out of date; null if nobody tracks them.</summary>
    public FailedKeys? Failed { get; init; }

    /// <summary>Returns the changes of a table's schema that a key and a value need.</summary>
    /// <exception cref="SchemaDataException">They do not fit.</exception>
    public static SchemaEvolution Evolve(TableMetadata table, RowLayout layout, RecordDecoder? key, RecordDecoder? value)
    {
        var evolution = new SchemaEvolution(table.Schema, table.LastColumnId, table.PartitionNames)
        {
            AllowsAnyChange = layout.IsDebezium,
            KeepsTextAsBytes = layout.IsLegacy,
        };
        layout.AddTo(evolution, key, value);
        return evolution;
    }

    /// <summary>Returns the old key as JSON. Debezium writes a change of the primary key as a delete, and a create with this header.</summary>
    public static NullableBytes OldKeyOf(in ConsumedRecord record) => HeaderOf(record, "__debezium.oldkey"u8);

    public bool IsFull(int bytesMax) => budget.Bytes >= bytesMax || partitions.IsFull || Changes?.Truncation is not null;

    /// <summary>Connects a decoder with the columns. Returns null if the table needs other columns first.</summary>
    /// <exception cref="SchemaDataException">The schema does not fit the table.</exception>
    public BoundDecoder? TryBind(RecordDecoder decoder, bool isKey)
    {
        SchemaEvolution evolution = Evolve(Table, layout, isKey ? decoder : null, isKey ? null : decoder);
        if (evolution.IsChanged)
            return null;
        (EventForm form, int[] path) = isKey ? (EventForm.Row, []) : layout.Locate(decoder);
        Binding target = Bind(
            decoder.Shape,
            evolution,
            path is [.. var outer, _] ? [.. ChangeEvent.ReadPartsOf(decoder.Shape.At(outer))] : []
        );
        Binding around = path.SkipLast(1).Aggregate(target, static (part, position) => part.Children[position]);
        Binding row = path is [.., var last] ? around.Children[last] : target;
        row.Keep(rescued, isKey ? "key" : "");
        return new BoundDecoder(
            decoder,
            this,
            target,
            layout.IsDebezium && !isKey ? new ChangeEvent(form, row == target ? null : around, row) : null
        );
    }

    /// <summary>Adds a record, or nothing of it if something else must happen first.</summary>
    /// <param name="identity">The bytes by which an upsert table compares the key.</param>
    /// <param name="reason">Why the record is in the table of errors.</param>
    /// <exception cref="SchemaDataException">The record does not fit.</exception>
    public Obstacle Add(
        in ConsumedRecord record,
        RecordPart key,
        RecordPart value,
        ReadOnlySpan<byte> identity = default,
        string? reason = null
    )
    {
        // The table of errors takes every record.
        int row = reason is null ? Begin(record) : Begin();
        try
        {
            (ChangeKind kind, ChangeOrder order) = Read(record, value, row);
            if (value.Bound?.Event is { } change)
                Events = Events.With(change.Form, order.Source);
            if (Changes is not null && (kind != ChangeKind.Upsert || Events.IsTruncated(order)))
                return Remove(record, identity, order, kind == ChangeKind.Truncate);
            if (value.HasWish)
                return Obstacle.ValueColumns;
            if (!ReadKey(record, key, row))
                return Obstacle.KeyColumns;
            if (value.Bound?.Decoder.Form == EventForm.LikelyEnvelope)
                EnvelopeTest.RescueOthers(value.Data, rescued);
            if (reason is not null)
                own.Reason.SetText(row, reason);
            Complete(record, order, identity, row);
            return Obstacle.None;
        }
        catch (FormatException e) when (e is not SchemaDataException)
        {
            throw new SchemaDataException(e.Message);
        }
        finally
        {
            End();
        }
    }

    /// <summary>Returns what a value would do, and adds nothing.</summary>
    /// <exception cref="FormatException">The value does not fit.</exception>
    public (ChangeKind Kind, ChangeOrder Order) Peek(in ConsumedRecord record, RecordPart value)
    {
        try
        {
            return Read(record, value, Begin(record));
        }
        finally
        {
            End();
        }
    }

    /// <summary>Adds a row whose columns a function sets, with the rescued values that it returns.</summary>
    public void AddCopy(Func<int, List<RescuedValue>> fill)
    {
        int row = Begin();
        if (fill(row) is { Count: > 0 } values)
            own.Rescued.SetBytes(row, RescuedValue.ToColumn(values));
        partitions.Add(row);
    }

    public bool IsWritten(int row) => partitions.Has(row);

    public void LeaveOut(int row) => partitions.Remove(row);

    public void Restore(int row) => partitions.Restore(row);

    /// <inheritdoc cref="RowPartitions.Split"/>
    public List<(PartitionValue Partition, ReadOnlyMemory<int> Rows)> Split() => partitions.Split();

    public void Clear()
    {
        Root.Clear();
        Changes?.Clear();
        partitions.Clear();
        budget.Bytes = 0;
    }

    private static (ChangeKind, ChangeOrder) Read(in ConsumedRecord record, RecordPart value, int row) =>
        (value.Read(row), value.Bound?.Event?.Source.AddTo(ChangeOrder.Of(record), row) ?? ChangeOrder.Of(record));

    private Binding Bind(Shape shape, SchemaEvolution ids, HashSet<Shape> scratch)
    {
        Column? column =
            ids.IdOf(shape) is { } id ? columns[id]
            : scratch.Contains(shape) ? new Column(new IcebergField(0, shape.Name, new IcebergType(shape.Kind, [])), new ColumnBudget())
            : null;
        return new Binding(column, shape, [.. shape.Children.Select(child => Bind(child, ids, scratch))]);
    }

    // Begins a row whose size the record limits.
    private int Begin(in ConsumedRecord record)
    {
        budget.BeginRow((long)record.Key.Length + record.Value.Length);
        return Begin();
    }

    private int Begin()
    {
        rescued.Clear();
        return Root.Open(Root.Count);
    }

    // Removes a row that has not got its partition.
    private void End()
    {
        if (Root.Count > partitions.Count)
        {
            Root.Truncate(partitions.Count);
            rescued.Clear();
        }
        budget.EndRow();
    }

    private Obstacle Remove(in ConsumedRecord record, ReadOnlySpan<byte> identity, in ChangeOrder order, bool isTruncation)
    {
        budget.EndRow();
        if (!isTruncation)
        {
            UInt128 key = Change(RequireKey(record), identity, KeyChanges.NoRow, order);
            if (HeaderOf(record, "__debezium.newkey"u8).HasValue)
                Changes!.OpenKeyChanges.Add(key);
        }
        else if (Changes!.IsEmpty)
            Changes.Truncation = order;
        else
            return Obstacle.RowsFull;
        return Obstacle.None;
    }

    // A key never rejects its record: one that does not fit its format is kept as bytes. Returns false if it needs other columns.
    private bool ReadKey(in ConsumedRecord record, RecordPart key, int row)
    {
        if (!record.Key.HasValue)
            return true;
        bool isRaw = keys.Raw.Column is not null && FitsRawColumn(record.Key.Span);
        if (isRaw)
            keys.Raw.SetBytes(row, record.Key.Span);
        int before = rescued.Count;
        try
        {
            if (key.Read(row) == ChangeKind.Upsert)
                return !key.HasWish;
        }
        catch (FormatException)
        {
            key.Bound!.Target.SetNull(row);
            rescued.RemoveRange(before, rescued.Count - before);
        }
        if (!isRaw)
            rescued.Add(RescuedValue.Missed("key:base64", RescuedValue.Base64(record.Key.Span)));
        return true;
    }

    private bool FitsRawColumn(ReadOnlySpan<byte> key) => layout.RawKey.Kind != TypeKind.String || Utf8.IsValid(key);

    private void Complete(in ConsumedRecord record, in ChangeOrder order, ReadOnlySpan<byte> identity, int row)
    {
        Orders.Write(row, order);
        own.Headers.Open(row);
        if (record.Headers.Count > 0)
            AddHeaders(record.Headers);
        if (rescued.Count > 0)
            own.Rescued.SetBytes(row, RescuedValue.ToColumn(rescued));
        if (Changes is not null && NeedsId(RequireKey(record)))
            keys.Id.SetBytes(row, identity);
        IncompleteRow? incomplete = layout.IsDebezium ? FindUnavailable(record, identity, row) : null;
        partitions.Add(row);
        budget.EndRow();
        if (Changes is null)
            return;
        UInt128 key = Change(record.Key.Span, identity, row, order);
        if (incomplete is null)
            Failed?.Remove(key);
        else
            Changes.Incomplete[row] = incomplete;
    }

    private void AddHeaders(RecordHeaders headers)
    {
        Binding pair = own.Headers.Children[0];
        foreach (RecordHeader header in headers)
        {
            int slot = pair.Open(own.Headers.AddElement());
            pair.Children[0].SetBytes(slot, Utf8.IsValid(header.Key.Span) ? header.Key.Span : Encoding.UTF8.GetBytes(header.KeyText));
            if (header.Value.HasValue)
                pair.Children[1].SetBytes(slot, header.Value.Span);
        }
    }

    private static ReadOnlySpan<byte> RequireKey(scoped in ConsumedRecord record) =>
        record.Key.HasValue ? record.Key.Span : throw new SchemaDataException("the record has no key, which an upsert table needs");

    private bool NeedsId(ReadOnlySpan<byte> key) => layout.DecodesKeys || !FitsRawColumn(key);

    private UInt128 Change(ReadOnlySpan<byte> raw, ReadOnlySpan<byte> identity, int row, in ChangeOrder order)
    {
        UInt128 key = Changes!.Include(identity);
        if (!Changes.Add(key, row, order))
            return key;
        int slot = Changes.Keys.Open(Changes.Keys.Count);
        if (NeedsId(raw))
            Changes.Keys.Children[0].Set(slot, identity);
        if (FitsRawColumn(raw))
            Changes.Keys.Children[1].Set(slot, raw);
        return key;
    }

    private IncompleteRow? FindUnavailable(in ConsumedRecord record, ReadOnlySpan<byte> identity, int row)
    {
        UInt128? old = OldKeyOf(record) is { HasValue: true } header
            ? Changes!.Include(layout.DecodesKeys ? KeyIdentity.OfDatabaseKey(header.Span) : header.Span)
            : null;
        if (old is not null)
            Changes!.OpenKeyChanges.Remove(old.Value);
        if (Placeholder.Find(Root, row, rescued) is not { } sources)
            return null;
        UInt128 key = Changes!.Include(identity);
        return Failed?.Contains(old ?? key) == true
            ? throw new SchemaDataException(
                $"the event leaves '{sources[0]}' unchanged, and an earlier event of its key is in the table of errors"
            )
            : new IncompleteRow(key, old, sources);
    }

    private static NullableBytes HeaderOf(in ConsumedRecord record, ReadOnlySpan<byte> name)
    {
        foreach (RecordHeader header in record.Headers)
        {
            if (header.Key.Span.SequenceEqual(name))
                return header.Value;
        }
        return default;
    }
}
