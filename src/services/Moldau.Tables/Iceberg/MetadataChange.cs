using System.Text.Json.Nodes;
using Moldau.DataFiles.Columns;

namespace Moldau.Tables.Iceberg;

/// <summary>Describes one commit to a table. Each catalog makes it conditional on the metadata for which it was planned.</summary>
internal sealed record MetadataChange
{
    /// <summary>Gets a new current schema, and the highest id of a field.</summary>
    public (IcebergType Type, int LastColumnId)? Schema { get; init; }

    /// <summary>Gets a new partitioning. One with a field becomes the default.</summary>
    public PartitionSpec? Spec { get; init; }

    /// <summary>Gets a new snapshot of the main branch.</summary>
    public Snapshot? Snapshot { get; init; }

    public IReadOnlyCollection<long> Expired { get; init; } = [];

    public IReadOnlyCollection<SnapshotReference> ExpiredReferences { get; init; } = [];

    /// <summary>Gets schemas that a REST catalog is to remove. A table in a folder loses them with their snapshots.</summary>
    public IReadOnlyCollection<long> UnusedSchemas { get; init; } = [];

    public IReadOnlyDictionary<string, string> Properties { get; init; } = new Dictionary<string, string>();

    /// <summary>Returns the change that gives a table a schema and the origins of its columns; null if it has both.</summary>
    public static MetadataChange? Of(TableMetadata table, IcebergType schema, int lastColumnId)
    {
        (string origins, bool isSame) = (ColumnOrigin.ToProperty(schema), JsonNode.DeepEquals(schema.ToJson(), table.Schema.ToJson()));
        return isSame && origins == table.Property(ColumnOrigin.Key)
            ? null
            : new MetadataChange
            {
                Schema = isSame ? null : (schema, lastColumnId),
                Properties = new Dictionary<string, string> { [ColumnOrigin.Key] = origins },
            };
    }

    /// <summary>Returns the id of the current schema after the change.</summary>
    public int SchemaIdAfter(TableMetadata planned) => Schema is null ? planned.SchemaId : planned.LastSchemaId + 1;

    public static JsonObject SchemaToJson(IcebergType schema, int id)
    {
        JsonObject json = schema.ToJson().AsObject();
        json["schema-id"] = id;
        return json;
    }

    public static JsonObject TextsToJson(IEnumerable<KeyValuePair<string, string>> texts) =>
        new(texts.Select(static pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));

    public static JsonObject SnapshotToJson(Snapshot snapshot, int schemaId)
    {
        var json = new JsonObject
        {
            ["snapshot-id"] = snapshot.Id,
            ["sequence-number"] = snapshot.Sequence,
            ["timestamp-ms"] = snapshot.TimeMs,
            ["manifest-list"] = snapshot.ManifestList,
            ["summary"] = TextsToJson(snapshot.Summary),
            ["schema-id"] = schemaId,
        };
        if (snapshot.ParentId is { } parent)
            json["parent-snapshot-id"] = parent;
        return json;
    }
}
