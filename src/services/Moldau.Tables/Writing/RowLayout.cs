using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Upserts;

namespace Moldau.Tables.Writing;

/// <summary>Says which columns a table has: the fields of values, and the worker's own.</summary>
/// <param name="holdsErrors">Whether each row has a reason.</param>
internal sealed class RowLayout(TableDefinition definition, bool holdsErrors = false)
{
    public const string PartitionColumn = SchemaEvolution.OwnPrefix + "partition",
        OffsetColumn = SchemaEvolution.OwnPrefix + "offset",
        TimeColumn = SchemaEvolution.OwnPrefix + "timestamp",
        KeyColumn = SchemaEvolution.OwnPrefix + "key",
        KeyBytesColumn = KeyColumn + "_bytes",
        KeyIdColumn = KeyColumn + "_id",
        HeadersColumn = SchemaEvolution.OwnPrefix + "headers",
        RescueColumn = SchemaEvolution.OwnPrefix + "rescued",
        UnchangedColumn = SchemaEvolution.OwnPrefix + "unchanged",
        SourceTimeColumn = SchemaEvolution.OwnPrefix + "source_timestamp",
        SourcePositionColumn = SchemaEvolution.OwnPrefix + "source_position",
        SourceStepColumn = SchemaEvolution.OwnPrefix + "source_step",
        SourceTableColumn = SchemaEvolution.OwnPrefix + "source_table",
        SourceLogColumn = SchemaEvolution.OwnPrefix + "source_log";

    /// <summary>The property of each table whose columns follow the types of Kafka Connect, and widen. Tables of the first release lack it.</summary>
    public const string VersionKey = "moldau.column-version";

    private const int KafkaOrderColumns = 3;

    /// <summary>Gets the columns of a <see cref="ChangeOrder"/>. All tables have the first three.</summary>
    public static string[] OrderColumnNames { get; } =
    [
        PartitionColumn,
        OffsetColumn,
        TimeColumn,
        SourceTimeColumn,
        SourcePositionColumn,
        SourceStepColumn,
        SourceTableColumn,
        SourceLogColumn,
    ];

    public TableDefinition Definition => definition;

    /// <summary>Gets whether the first release has created the table, whose columns keep their types and encodings.</summary>
    public bool IsLegacy { get; private init; }

    /// <summary>Gets a shape for each of the <see cref="OrderColumnNames"/>.</summary>
    public Shape[] Order { get; } =
    [
        new(TypeKind.Int),
        new(TypeKind.Long),
        new(TypeKind.TimestampTz),
        new(TypeKind.TimestampTz),
        new(TypeKind.Long),
        new(TypeKind.Long),
        new(TypeKind.String),
        new(TypeKind.String),
    ];

    public Shape Headers { get; } =
        new(
            TypeKind.List,
            new Shape(TypeKind.Struct, new Shape(TypeKind.String) { Name = "key" }, new Shape(TypeKind.Binary) { Name = "value" })
        );

    /// <summary>Gets the column with the key as it is.</summary>
    public Shape RawKey { get; } = new(definition.KeyFormat == ColumnFormat.Text ? TypeKind.String : TypeKind.Binary) { IsRaw = true };

    /// <summary>Gets the column by which an upsert finds a row. Where it is null, the identity follows from <see cref="RawKey"/>.</summary>
    public Shape KeyId { get; } = new(TypeKind.Binary);

    public Shape Rescued { get; } = new(TypeKind.String) { IsJson = true };

    /// <summary>Gets the column that names the unchanged values, which another partition may still correct; see <see cref="UnavailableValues"/>.</summary>
    public Shape Unchanged { get; } = new(TypeKind.String) { IsJson = true };

    public Shape Reason { get; } = new(TypeKind.String);

    public bool DecodesKeys => definition.KeyFormat is not (ColumnFormat.Bytes or ColumnFormat.Text);

    public bool IsUpsert => definition.Mode != TableMode.Append;

    public bool IsDebezium => definition.Mode == TableMode.Debezium;

    public string RawKeyColumn => DecodesKeys ? KeyBytesColumn : KeyColumn;

    /// <summary>Returns the layout for a table; for a new one if that is null.</summary>
    public static RowLayout For(TableDefinition definition, TableMetadata? table)
    {
        // An existing table has decided how its keys are compared.
        if (
            definition is { KeyFormat: ColumnFormat.Auto, Mode: not TableMode.Append }
            && table?.Schema.FindSource(KeyColumn) is { } key
            && table.Schema.FindSource(KeyBytesColumn) is null
        )
            definition = definition with { KeyFormat = key.Type.Kind == TypeKind.String ? ColumnFormat.Text : ColumnFormat.Bytes };
        return new RowLayout(definition) { IsLegacy = table is not null && table.Property(VersionKey) is null };
    }

    /// <summary>Returns the form of a value, and the positions that lead to the part with the fields of the row.</summary>
    /// <exception cref="Schemas.SchemaDataException">The value is no event of Debezium.</exception>
    public (EventForm Form, int[] Path) Locate(RecordDecoder value) =>
        IsDebezium ? EnvelopeTest.Locate(value.Shape, value.Form) : (EventForm.Row, []);

    /// <summary>Adds the columns that a table must have kept since its creation.</summary>
    /// <exception cref="Schemas.SchemaDataException">They do not fit the table.</exception>
    public void AddRequired(SchemaEvolution evolution)
    {
        for (int i = 0; i < KafkaOrderColumns; i++)
            evolution.AddOwn(OrderColumnNames[i], Order[i]);
        if (!DecodesKeys || IsUpsert)
            evolution.AddOwn(RawKeyColumn, RawKey);
        evolution.AddOwn(HeadersColumn, Headers);
        if (holdsErrors)
            evolution.AddOwn(SchemaEvolution.OwnPrefix + "error", Reason);
    }

    /// <summary>Adds the worker's columns, and those of keys and values that are given.</summary>
    /// <exception cref="Schemas.SchemaDataException">They do not fit the table.</exception>
    public void AddTo(SchemaEvolution evolution, RecordDecoder? key, RecordDecoder? value)
    {
        AddRequired(evolution);
        if (definition is not { KeyFormat: ColumnFormat.Bytes, ValueFormat: ColumnFormat.Bytes or ColumnFormat.Text })
            evolution.AddOwn(RescueColumn, Rescued);
        if (IsUpsert)
            evolution.AddOwn(KeyIdColumn, KeyId);
        for (int i = KafkaOrderColumns; IsDebezium && i < Order.Length; i++)
            evolution.AddOwn(OrderColumnNames[i], Order[i]);
        if (IsDebezium)
            evolution.AddOwn(UnchangedColumn, Unchanged);
        if (key is not null && DecodesKeys)
            evolution.AddOwn(KeyColumn, key.Shape);
        if (value is null)
            return;
        int[] path = Locate(value).Path;
        Shape row = value.Shape.At(path);
        evolution.AddFields(row.IsRecord ? row.Children.Select(static field => (field.Name, field)) : [("value", row)]);
        foreach (Shape added in path is [.. var around, _] ? EnvelopeTest.OthersOf(value.Shape.At(around)) : [])
            evolution.AddOwn($"{SchemaEvolution.OwnPrefix}event_{added.Name}", added);
    }
}
