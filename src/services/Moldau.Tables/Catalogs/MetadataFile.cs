using System.Text.Json.Nodes;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Catalogs;

/// <summary>Writes the next metadata of a table, as a REST catalog would. What other writers have put there is kept.</summary>
internal static class MetadataFile
{
    public static JsonObject Create(
        Guid uuid,
        string location,
        IcebergType schema,
        IReadOnlyDictionary<string, string> properties,
        long nowMs
    ) =>
        new()
        {
            ["format-version"] = 2,
            ["table-uuid"] = uuid.ToString(),
            ["location"] = location,
            ["last-sequence-number"] = 0,
            ["last-updated-ms"] = nowMs,
            ["last-column-id"] = schema.Descendants().Max(static field => field.Id),
            ["current-schema-id"] = 0,
            ["schemas"] = new JsonArray(MetadataChange.SchemaToJson(schema, 0)),
            ["default-spec-id"] = 0,
            ["partition-specs"] = new JsonArray(new PartitionSpec(0, null).ToJson()),
            ["last-partition-id"] = 999,
            ["default-sort-order-id"] = 0,
            ["sort-orders"] = new JsonArray(new JsonObject { ["order-id"] = 0, ["fields"] = new JsonArray() }),
            ["properties"] = MetadataChange.TextsToJson(properties),
            ["current-snapshot-id"] = -1,
            ["snapshots"] = new JsonArray(),
        };

    /// <summary>Returns how many files of earlier metadata a table keeps.</summary>
    public static int VersionsKept(TableMetadata table) =>
        (int)Math.Clamp(table.Property("write.metadata.previous-versions-max", 100), 1, 100_000);

    /// <param name="previous">The path of the file of the planned metadata.</param>
    public static JsonObject Apply(TableMetadata planned, MetadataChange change, string previous, long nowMs)
    {
        JsonObject json = planned.CopyJson();
        // Readers refuse logs whose times go back, as they would with the clocks of several writers.
        long before = json.Number("last-updated-ms");
        json["last-updated-ms"] = nowMs = Math.Max(nowMs, before);
        JsonArray log = Append(json, "metadata-log", new JsonObject { ["timestamp-ms"] = before, ["metadata-file"] = previous });
        log.RemoveRange(0, Math.Max(0, log.Count - VersionsKept(planned)));
        if (change.Schema is var (schema, lastColumnId))
        {
            Append(json, "schemas", MetadataChange.SchemaToJson(schema, planned.LastSchemaId + 1));
            (json["current-schema-id"], json["last-column-id"]) = (planned.LastSchemaId + 1, lastColumnId);
        }
        if (change.Spec is { } spec)
            Append(json, "partition-specs", spec.ToJson());
        if (change.Spec is { Field: { } field })
            (json["default-spec-id"], json["last-partition-id"]) = (change.Spec.Id, field.Id);
        if (change.Snapshot is { } snapshot)
            AddSnapshot(json, snapshot, change.SchemaIdAfter(planned), nowMs);
        foreach (SnapshotReference reference in change.ExpiredReferences)
            Object(json, "refs").Remove(reference.Name);
        if (change.Expired.Count > 0)
            Expire(json, [.. change.Expired]);
        foreach ((string name, string value) in change.Properties)
            Object(json, "properties")[name] = value;
        return json;
    }

    private static void AddSnapshot(JsonObject json, Snapshot snapshot, int schemaId, long nowMs)
    {
        Append(json, "snapshots", MetadataChange.SnapshotToJson(snapshot, schemaId));
        Append(json, "snapshot-log", new JsonObject { ["timestamp-ms"] = nowMs, ["snapshot-id"] = snapshot.Id });
        (json["current-snapshot-id"], json["last-sequence-number"]) = (snapshot.Id, snapshot.Sequence);
        JsonObject main = Object(Object(json, "refs"), "main");
        (main["snapshot-id"], main["type"]) = (snapshot.Id, "branch");
    }

    private static void Expire(JsonObject json, HashSet<long?> expired)
    {
        foreach (string name in (string[])["snapshots", "statistics", "partition-statistics"])
            (json[name] as JsonArray)?.RemoveAll(item => expired.Contains(item.FindNumber("snapshot-id")));
        // JSON that gets one field after the other leaves many schemas.
        HashSet<long?> unused = [.. TableMetadata.FindUnusedSchemas(json)];
        (json["schemas"] as JsonArray)?.RemoveAll(schema => unused.Contains(schema.FindNumber("schema-id")));
        // A log with a hole would give a query for a time the wrong snapshot.
        if (json["snapshot-log"] is JsonArray log)
            log.RemoveRange(0, log.ToList().FindLastIndex(item => expired.Contains(item.FindNumber("snapshot-id"))) + 1);
    }

    private static JsonObject Object(JsonObject json, string name) =>
        json[name] as JsonObject ?? (JsonObject)(json[name] = new JsonObject());

    private static JsonArray Append(JsonObject json, string name, JsonNode item)
    {
        JsonArray items = json[name] as JsonArray ?? (JsonArray)(json[name] = new JsonArray());
        items.Add(item);
        return items;
    }
}
