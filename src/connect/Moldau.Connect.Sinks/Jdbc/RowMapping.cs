using System.Text;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Represents a column that records fill, and how its value is taken from a record.</summary>
internal sealed record RowField(string Name, Schema Schema, bool IsKey, Func<SinkRecord, object?> ValueOf);

/// <summary>Represents what records with the same topic and schemas have in common. A tombstone has only the fields of the key.</summary>
/// <param name="Table">The name, after those of its database and schema if it has them.</param>
internal sealed record RowShape(string[] Table, RowField[] Fields, bool IsDeletion);

/// <summary>Decides from the configuration which table and columns a record goes to. It knows nothing of the database.</summary>
internal sealed class RowMapping
{
    // PostgreSQL cuts longer names without an error, and two fields could then share a column.
    private const int NameBytesMax = 63;
    private const int CachedShapesMax = 1000;

    private static readonly string[] Coordinates = ["__connect_topic", "__connect_partition", "__connect_offset"];

    private readonly Dictionary<(string Topic, Schema? Key, Schema? Value), RowShape> shapes = [];
    private readonly string keyMode,
        tableFormat;
    private readonly IReadOnlyList<string> keyNames,
        whitelist;
    private readonly bool deletes,
        lowersNames,
        replacesNull;

    /// <exception cref="ConfigException">The keys contradict each other.</exception>
    public RowMapping(ConnectConfig config)
    {
        (keyMode, keyNames, whitelist) = (config.GetString("pk.mode"), config.GetList("pk.fields"), config.GetList("fields.whitelist"));
        (tableFormat, deletes) = (config.GetString("table.name.format"), config.GetBoolean("delete.enabled"));
        (lowersNames, replacesNull) = (
            config.GetString("quote.sql.identifiers") == "never",
            config.GetBoolean("replace.null.with.default")
        );
        if (deletes && keyMode != "record_key")
            throw new ConfigException("delete.enabled", "needs pk.mode=record_key, because a tombstone has only a key");
        if (keyMode == "none" && config.GetString("insert.mode") is not "insert" and var mode)
            throw new ConfigException("pk.mode", $"insert.mode={mode} needs a primary key: choose kafka, record_key or record_value");
        if (keyMode == "kafka" && keyNames.Count is not (0 or 3))
            throw new ConfigException("pk.fields", "pk.mode=kafka needs three names, for the topic, the partition and the offset");
    }

    /// <summary>Returns the same instance for records that have the same shape.</summary>
    /// <exception cref="DataException">The record cannot be a row.</exception>
    public RowShape ShapeOf(SinkRecord record)
    {
        if (record.Value is null && !deletes)
            throw new DataException(
                "the record is a tombstone: set delete.enabled=true, or drop tombstones with the transformation Filter"
            );
        if (record.Value is not (null or Struct))
            throw new DataException("the value must be a struct with a schema, as JSON with schemas and Avro give");
        (string, Schema? Key, Schema? Value) kind = (
            record.Topic,
            keyMode == "record_key" ? record.KeySchema : null,
            (record.Value as Struct)?.Schema
        );
        if (shapes.TryGetValue(kind, out RowShape? shape))
            return shape;
        if (shapes.Count >= CachedShapesMax)
            shapes.Clear();
        RowField[] keys = [.. KeyFields(kind.Key, kind.Value)];
        IEnumerable<RowField> others = FieldsOf(kind.Value, isKey: false, static record => record.Value)
            .Where(field => (whitelist.Count == 0 || whitelist.Contains(field.Name)) && !Array.Exists(keys, key => key.Name == field.Name));
        RowField[] fields = [.. keys.Concat(others).Select(field => field with { Name = Checked(field.Name) })];
        if (fields.Length == 0 || fields.DistinctBy(static field => field.Name).Count() < fields.Length)
            throw new DataException("the record has no field to write, or two for one column");
        string[] table = [.. tableFormat.Replace("${topic}", record.Topic, StringComparison.Ordinal).Split('.').Select(Checked)];
        return shapes[kind] = new(table, fields, IsDeletion: record.Value is null);
    }

    private IEnumerable<RowField> KeyFields(Schema? key, Schema? value)
    {
        IReadOnlyList<string> names = keyNames.Count > 0 ? keyNames : Coordinates;
        return (keyMode, key) switch
        {
            ("none", _) => [],
            ("kafka", _) =>
            [
                new(names[0], Schema.String, true, static record => record.Origin.Topic),
                new(names[1], Schema.Int32, true, static record => record.Origin.Partition),
                new(names[2], Schema.Int64, true, static record => record.Offset),
            ],
            ("record_value", _) => Chosen([.. FieldsOf(value, isKey: true, static record => record.Value)], "value"),
            (_, null) => throw new DataException("pk.mode=record_key needs a key with a schema"),
            (_, { Type: DataType.Struct }) => Chosen([.. FieldsOf(key, isKey: true, static record => record.Key)], "key"),
            _ when keyNames is [var name] => [new(name, key, true, static record => record.Key)],
            _ => throw new ConfigException("pk.fields", "a key that is no struct needs exactly one name here, that of its column"),
        };
    }

    private IEnumerable<RowField> Chosen(RowField[] fields, string part) =>
        keyNames.Count == 0
            ? fields
            : keyNames.Select(name =>
                Array.Find(fields, field => field.Name == name)
                ?? throw new DataException($"the {part} has no field '{name}', which pk.fields names")
            );

    private IEnumerable<RowField> FieldsOf(Schema? schema, bool isKey, Func<SinkRecord, object?> partOf) =>
        from field in schema?.Fields ?? []
        let substitute = replacesNull || !field.Schema.IsOptional ? field.Schema.DefaultValue : null
        select new RowField(field.Name, field.Schema, isKey, record =>
            partOf(record) is Struct content ? content.Values[field.Index] ?? substitute : null
        );

    private string Checked(string name) =>
        Encoding.UTF8.GetByteCount(name) is 0 or > NameBytesMax || name.Contains('\0')
            ? throw new DataException($"'{name}' cannot be a name in PostgreSQL, which allows 1 to {NameBytesMax} bytes")
        : lowersNames ? name.ToLowerInvariant()
        : name;
}
