using Moldau.Schemas;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Writing;

/// <summary>Says which columns a table has: the fields of values, and the worker's own.</summary>
/// <param name="holdsErrors">Whether each row has a reason.</param>
internal sealed class RowLayout(TableDefinition definition, bool holdsErrors = false)
{
    public const string TimeColumn = SchemaEvolution.OwnPrefix + "timestamp";

    private const string KeyColumn = SchemaEvolution.OwnPrefix + "key";

    public TableDefinition Definition => definition;

    public Shape Partition { get; } = new(TypeKind.Int);

    public Shape Offset { get; } = new(TypeKind.Long);

    public Shape Time { get; } = new(TypeKind.TimestampTz);

    public Shape Headers { get; } =
        new(
            TypeKind.List,
            new Shape(TypeKind.Struct, new Shape(TypeKind.String) { Name = "key" }, new Shape(TypeKind.Binary) { Name = "value" })
        );

    /// <summary>Gets the column with the key as it is, by which a latest-row table deletes rows.</summary>
    public Shape RawKey { get; } = new(definition.KeyFormat == ColumnFormat.Text ? TypeKind.String : TypeKind.Binary);

    public Shape Reason { get; } = new(TypeKind.String);

    public bool DecodesKeys => definition.KeyFormat is ColumnFormat.Json or ColumnFormat.Registry;

    /// <summary>Returns the positions that lead from a value to the part with the fields of the row.</summary>
    /// <exception cref="SchemaDataException">The value is no event of Debezium.</exception>
    public int[] PathToRow(Shape value)
    {
        if (definition.Mode != TableMode.Debezium)
            return [];
        if (Find(value, "after") is >= 0 and var after)
            return [after];
        // Kafka Connect's JSON with schemas.enable=true.
        return Find(value, "payload") is >= 0 and var payload && Find(value.Children[payload], "after") is >= 0 and var inner
            ? [payload, inner]
            : throw new SchemaDataException("an event of Debezium needs the field 'after' with the fields of the row");

        static int Find(Shape shape, string name) => Array.FindIndex(shape.Children, child => child.Name == name && child.IsRecord);
    }

    /// <summary>Adds the worker's columns, and those of keys and values that are given.</summary>
    /// <exception cref="SchemaDataException">They do not fit the table.</exception>
    public void AddTo(SchemaEvolution evolution, RecordDecoder? key, RecordDecoder? value)
    {
        evolution.AddOwn(SchemaEvolution.OwnPrefix + "partition", Partition);
        evolution.AddOwn(SchemaEvolution.OwnPrefix + "offset", Offset);
        evolution.AddOwn(TimeColumn, Time);
        if (!DecodesKeys || definition.Mode != TableMode.Append)
            evolution.AddOwn(DecodesKeys ? KeyColumn + "_bytes" : KeyColumn, RawKey);
        evolution.AddOwn(SchemaEvolution.OwnPrefix + "headers", Headers);
        if (holdsErrors)
            evolution.AddOwn(SchemaEvolution.OwnPrefix + "error", Reason);
        if (key is not null && DecodesKeys)
            evolution.AddOwn(KeyColumn, key.Shape);
        if (value is null)
            return;
        Shape row = PathToRow(value.Shape).Aggregate(value.Shape, static (shape, position) => shape.Children[position]);
        evolution.AddFields(row.IsRecord ? row.Children.Select(static field => (field.Name, field)) : [("value", row)]);
    }
}
