using Microsoft.Extensions.Logging;

namespace Moldau.Connect.Sinks.Jdbc;

internal enum RowAction
{
    Write,
    Delete,

    /// <summary>Gives a row another key. The fields are those of the old key, and then those of the new one.</summary>
    Move,
    Truncate,
}

/// <summary>Represents a column that records fill, and how its value is taken from a record and its row.</summary>
internal sealed record RowField(string Name, Schema Schema, bool IsKey, Func<SinkRecord, Struct?, object?> ValueOf);

/// <summary>Represents what records with the same table, action and schemas have in common. The fields of the key come first.</summary>
/// <param name="Table">The name of the table in statements.</param>
/// <param name="ShortName">The name without its schema, and without quotes.</param>
internal sealed record RowShape(string Table, string ShortName, RowField[] Fields, RowAction Action);

/// <summary>Represents what a record does to a table.</summary>
/// <param name="Content">The row, or the new key of a move. A deletion and a truncation have none.</param>
/// <param name="Source">The field <c>source</c> of a change event.</param>
internal readonly record struct RowChange(RowShape Shape, Struct? Content, Struct? Source);

/// <summary>
/// Decides from the configuration which table and columns a record goes to. It knows nothing of the database but its name.
/// </summary>
internal sealed class RowMapping(JdbcSettings settings, string database, ILogger logger)
{
    private const int CachedShapesMax = 1000;

    private static readonly string[] Coordinates = ["__connect_topic", "__connect_partition", "__connect_offset"];

    private readonly Dictionary<ShapeKey, RowShape> shapes = [];

    /// <summary>
    /// Returns the change of a record, or null if it stands for none. Records of the same shape get the same instance of it.
    /// </summary>
    /// <exception cref="DataException">The record cannot be a row.</exception>
    /// <exception cref="MismatchException">No record with its schemas can be a row.</exception>
    public RowChange? ChangeOf(SinkRecord record)
    {
        if (record.Value is null)
            return DeletionOf(record, source: null);
        if (record.Value is not Struct value)
            throw new MismatchException(record, "the value must be a struct with a schema, as JSON with schemas and Avro give");
        if (!settings.ReadsEnvelopes || value.Schema.Field("source") is not { Schema.Type: DataType.Struct } sourceField)
            return Change(record, RowAction.Write, value, source: null);
        var source = (Struct?)value.Values[sourceField.Index];
        return ValueOf(value, "op") switch
        {
            "c" or "r" or "u" => Change(record, RowAction.Write, RowOf(value), source),
            "d" => DeletionOf(record, source),
            "t" when settings.Truncates => Change(record, RowAction.Truncate, null, source),
            "t" => throw new MismatchException(record, "it truncates its table: set truncate.enabled=true to empty the copy too"),
            // A logical message, and an entry of the topic of schema changes.
            "m" => null,
            null when value.Schema.Name?.EndsWith(".SchemaChangeValue", StringComparison.Ordinal) == true => null,
            _ => Change(record, RowAction.Write, value, source: null),
        };
    }

    /// <summary>Returns the change that gives the row of a delete another key.</summary>
    public RowChange MoveOf(SinkRecord deletion, Struct newKey, Struct? source) =>
        Change(deletion, RowAction.Move, null, source) with
        {
            Content = newKey,
        };

    private static object? ValueOf(Struct content, string name) =>
        content.Schema.Field(name) is { } field ? content.Values[field.Index] : null;

    private static Struct RowOf(Struct envelope) =>
        ValueOf(envelope, "after") as Struct ?? throw new DataException("the change event has no row in its field 'after'");

    private RowChange? DeletionOf(SinkRecord record, Struct? source) =>
        settings.Deletes switch
        {
            DeleteMode.Ignore => null,
            DeleteMode.BadRecord => throw new DataException(
                "the record is a tombstone: set delete.enabled=true, or drop tombstones with the transformation Filter"
            ),
            DeleteMode.Wait => throw new MismatchException(
                record,
                "it deletes a row: set delete.enabled to true, or to false to keep deleted rows in the copy"
            ),
            // Only the delete event before a tombstone names its table, and that event has deleted the row.
            _ when source is null && settings.Table.UsesSource => null,
            _ => Change(record, RowAction.Delete, null, source),
        };

    private RowChange Change(SinkRecord record, RowAction action, Struct? content, Struct? source)
    {
        bool needsKey = settings.KeyMode == KeyMode.RecordKey && action != RowAction.Truncate;
        if (needsKey && record.Key is null)
            throw new DataException($"the record has no key, which {settings.Keys.KeyMode}=record_key needs");
        ShapeKey key = new(
            record.Topic,
            settings.Table.UsesSource ? TableOf(record, source) : null,
            action,
            needsKey ? record.KeySchema : null,
            content?.Schema
        );
        if (shapes.TryGetValue(key, out RowShape? shape))
            return new(shape, content, source);
        if (shapes.Count >= CachedShapesMax)
            shapes.Clear();
        shape = ShapeOf(record, key, TableOf(record, source));
        shapes[key] = shape;
        return new(shape, content, source);
    }

    private string TableOf(SinkRecord record, Struct? source) =>
        settings.Table.NameOf(record.Topic, source)
        ?? throw new MismatchException(record, $"{settings.Keys.Table} names a field of 'source' that the record lacks");

    private RowShape ShapeOf(SinkRecord record, ShapeKey key, string table)
    {
        string[] parts = [.. table.Split('.').Select(part => Checked(record, part))];
        if (parts.Length > 3 || (parts.Length == 3 && parts[0] != database))
        {
            throw new ConfigException(
                settings.Keys.Table,
                $"'{table}' is no table of the database {database}, because dots separate database, schema and table. "
                    + "Set this key, or shorten the topic with the transformation RegexRouter"
            );
        }
        RefuseSharedName(record, table);
        string quoted = string.Join('.', parts.TakeLast(2).Select(PostgresText.Identifier));
        if (key.Action == RowAction.Truncate)
            return new(quoted, parts[^1], [], key.Action);
        RowField[] keys = KeyFields(record, key);
        IEnumerable<RowField> others = key.Value is null ? [] : ValueFields(record, key.Value, quoted);
        RowField[] fields =
        [
            .. keys.UnionBy(others, static field => field.Name).Select(field => field with { Name = Checked(record, field.Name) }),
        ];
        if (fields.Length == 0 || fields.DistinctBy(static field => field.Name).Count() < fields.Length)
            throw new MismatchException(record, "its schema has no field to write, or two for one column");
        if (key.Action == RowAction.Move)
            fields =
            [
                .. fields,
                .. fields.Select(static old =>
                    old with
                    {
                        ValueOf = (deletion, newKey) => old.ValueOf(deletion with { Key = newKey }, null),
                    }
                ),
            ];
        return new(quoted, parts[^1], fields, key.Action);
    }

    // Names lose their dots and their case, so topics that are meant to have a table each can get the same one.
    private void RefuseSharedName(SinkRecord record, string table)
    {
        if (settings.Table.IsConstant || settings.Table.UsesSource)
            return;
        StringComparison comparison = settings.LowersNames ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        IEnumerable<string> known = shapes.Keys.Select(static key => key.Topic);
        // A topic that a transformation has renamed cannot be compared with the listed ones.
        if (record.Topic == record.Origin.Topic)
            known = known.Concat(settings.Topics);
        if (
            known.FirstOrDefault(topic => topic != record.Topic && table.Equals(settings.Table.NameOf(topic, null), comparison)) is
            { } other
        )
        {
            throw new MismatchException(
                record,
                $"the topics {record.Topic} and {other} would share the table {table}. Rename one with the transformation RegexRouter, "
                    + "or give both the same name if that is meant"
            );
        }
    }

    private IEnumerable<RowField> ValueFields(SinkRecord record, Schema value, string table)
    {
        string[] included = settings.Fields.IncludedIn(record.Topic);
        string[] excluded = settings.Fields.ExcludedIn(record.Topic);
        foreach (string name in included.Concat(excluded).Where(name => value.Field(name) is null))
        {
            if (value.Fields.FirstOrDefault(field => field.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) is { } meant)
                throw new MismatchException(record, $"the list of fields has '{name}', but the field is spelled '{meant.Name}'");
            // The list may be meant for another topic, or for a later schema.
            if (included.Contains(name))
                logger.FieldAbsent(table, name, settings.Keys.Fields);
        }
        return FieldsOf(value, isKey: false, static (_, content) => content)
            .Where(field => (included.Length == 0 || included.Contains(field.Name)) && !excluded.Contains(field.Name));
    }

    private RowField[] KeyFields(SinkRecord record, ShapeKey key)
    {
        IReadOnlyList<string> names = settings.KeyFields.Count > 0 ? settings.KeyFields : Coordinates;
        return (settings.KeyMode, key.Key) switch
        {
            (KeyMode.None, _) => [],
            (KeyMode.Kafka, _) =>
            [
                new(names[0], Schema.String, true, static (record, _) => record.Origin.Topic),
                new(names[1], Schema.Int32, true, static (record, _) => record.Origin.Partition),
                new(names[2], Schema.Int64, true, static (record, _) => record.Offset),
            ],
            (KeyMode.RecordValue, _) => Chosen(record, FieldsOf(key.Value!, isKey: true, static (_, content) => content), "value"),
            (_, null) => throw new MismatchException(record, $"{settings.Keys.KeyMode}=record_key needs a key with a schema"),
            (_, { Type: DataType.Struct }) => Chosen(record, FieldsOf(key.Key, isKey: true, static (record, _) => record.Key), "key"),
            _ when settings.KeyFields is [var name] => [new(name, key.Key, true, static (record, _) => record.Key)],
            _ => throw new MismatchException(
                record,
                $"its key is no struct, so {settings.Keys.KeyFields} needs one name, that of its column"
            ),
        };
    }

    private RowField[] Chosen(SinkRecord record, RowField[] fields, string part)
    {
        if (settings.KeyFields.Count == 0)
            return fields;
        return
        [
            .. settings.KeyFields.Select(name =>
                Array.Find(fields, field => field.Name == name)
                ?? throw new MismatchException(
                    record,
                    $"{settings.Keys.KeyFields} names '{name}', but the fields of the {part} are "
                        + $"{string.Join(", ", fields.Select(static field => field.Name))}"
                )
            ),
        ];
    }

    private RowField[] FieldsOf(Schema schema, bool isKey, Func<SinkRecord, Struct?, object?> partOf) =>
        [
            .. from field in schema.Fields
            let substitute = settings.ReplacesNull || !field.Schema.IsOptional ? field.Schema.DefaultValue : null
            select new RowField(field.Name, field.Schema, isKey, (record, content) =>
                partOf(record, content) is Struct part ? part.Values[field.Index] ?? substitute : null
            ),
        ];

    private string Checked(SinkRecord record, string name)
    {
        if (!PostgresText.IsName(name))
            throw new MismatchException(
                record,
                $"'{name}' cannot be a name in PostgreSQL, which allows 1 to {PostgresText.NameBytesMax} bytes"
            );
        return settings.LowersNames ? name.ToLowerInvariant() : name;
    }

    /// <param name="Table">The table, unless it follows from the topic.</param>
    private readonly record struct ShapeKey(string Topic, string? Table, RowAction Action, Schema? Key, Schema? Value);
}
