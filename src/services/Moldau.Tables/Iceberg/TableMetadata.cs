using System.Text.Json.Nodes;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;

namespace Moldau.Tables.Iceberg;

/// <summary>Represents a snapshot of a table.</summary>
internal sealed record Snapshot(
    long Id,
    long? ParentId,
    long Sequence,
    long TimeMs,
    string ManifestList,
    Dictionary<string, string> Summary
);

/// <summary>Represents a branch or a tag, with the retention that it has of its own.</summary>
internal sealed record SnapshotReference(string Name, long Head, bool IsBranch, long? AgeMs, long? SnapshotAgeMs, long? SnapshotsMin);

/// <summary>Represents a version of a table's metadata. Immutable. Members throw an <see cref="InvalidDataException"/> if it is damaged.</summary>
internal sealed class TableMetadata
{
    private readonly JsonObject json;
    private readonly Dictionary<string, string> properties;

    /// <param name="json">The metadata, which nobody may change afterwards.</param>
    /// <param name="version">The number of its file in a folder; 0 in a REST catalog.</param>
    public TableMetadata(JsonObject json, long version = 0)
    {
        if (json.Number("format-version") is not 2 and var format)
            throw new TableException(
                TableFailure.Table,
                $"the table has version {format} of Iceberg's format, and the worker writes only version 2"
            );
        (this.json, Version, properties) = (json, version, TextsOf(json["properties"]));
        (Uuid, Location, LastSequence) = (json.Text("table-uuid"), json.Text("location"), json.FindNumber("last-sequence-number") ?? 0);
        (SchemaId, LastColumnId) = ((int)json.Number("current-schema-id"), (int)json.Number("last-column-id"));
        Schema = ColumnOrigin.AddTo(
            IcebergType.Parse(json.Objects("schemas").FirstOrDefault(schema => schema.FindNumber("schema-id") == SchemaId)),
            Property(ColumnOrigin.Key),
            json.Objects("schemas").OrderBy(static schema => schema.Number("schema-id")).Select(IcebergType.Parse)
        );
        LastSchemaId = (int)json.Objects("schemas").Max(static schema => schema.Number("schema-id"));
        JsonObject[] specs = [.. json.Objects("partition-specs")];
        Specs = [.. specs.Select(spec => PartitionSpec.Find(spec, Schema)).OfType<PartitionSpec>()];
        PartitionNames = [.. specs.SelectMany(static spec => spec.Objects("fields")).Select(static field => field.Text("name"))];
        LastSpecId = (int)specs.Select(static spec => spec.Number("spec-id")).DefaultIfEmpty(-1).Max();
        LastPartitionId = (int)(json.FindNumber("last-partition-id") ?? 999);
        Snapshots = json.Objects("snapshots").Select(ParseSnapshot).DistinctBy(static each => each.Id).ToDictionary(static each => each.Id);
        References = [.. (json["refs"] as JsonObject ?? []).Select(static head => ParseReference(head.Key, head.Value))];
        if (json.FindNumber("current-snapshot-id") is not (null or -1) and long current)
            Current = Snapshots.GetValueOrDefault(current) ?? throw new InvalidDataException("the current snapshot is missing");
    }

    public long Version { get; }

    /// <summary>Gets the size in which a REST catalog has sent the metadata.</summary>
    public long SizeBytes { get; init; }

    public string Uuid { get; }

    public string Location { get; }

    public long LastSequence { get; }

    public IcebergType Schema { get; }

    public int SchemaId { get; }

    public int LastSchemaId { get; }

    public int LastColumnId { get; }

    /// <summary>Gets the partitionings that the worker can write.</summary>
    public IReadOnlyList<PartitionSpec> Specs { get; }

    /// <summary>Gets the names of the fields of all partitionings.</summary>
    public IReadOnlyList<string> PartitionNames { get; }

    public int LastSpecId { get; }

    public int LastPartitionId { get; }

    public IReadOnlyDictionary<long, Snapshot> Snapshots { get; }

    public IReadOnlyList<SnapshotReference> References { get; }

    public Snapshot? Current { get; }

    /// <summary>Gets whether the table lets its files be deleted. Another table may share them otherwise.</summary>
    /// <remarks>Nessie shows one snapshot, and none of those that its other commits and branches have, whatever the property says.</remarks>
    public bool OwnsFiles =>
        !string.Equals(Property("gc.enabled"), "false", StringComparison.OrdinalIgnoreCase) && Property("nessie.commit.id") is null;

    public JsonObject CopyJson() => json.DeepClone().AsObject();

    /// <summary>Returns the reference of the main branch; an empty one without a snapshot.</summary>
    public JsonObject CopyMainBranch() => json["refs"].Member("main")?.DeepClone() as JsonObject ?? [];

    /// <summary>Returns whether a partitioning, a sort order or the identifier of rows refers to a column.</summary>
    public bool DependsOn(int id) =>
        json.Objects("partition-specs")
            .Concat(json.Objects("sort-orders"))
            .SelectMany(static each => each.Objects("fields"))
            .Any(field => field.FindNumber("source-id") == id)
        || json.Objects("schemas").Any(schema => schema["identifier-field-ids"] is JsonArray ids && ids.Any(each => each.AsNumber() == id));

    /// <summary>Returns the ids of the earlier schemas that neither a snapshot nor the origin of a column needs.</summary>
    public long[] FindUnusedSchemas() => FindUnusedSchemas(json);

    /// <inheritdoc cref="FindUnusedSchemas()"/>
    public static long[] FindUnusedSchemas(JsonObject json)
    {
        HashSet<long?> used = [.. json.Objects("snapshots").Select(static each => each.FindNumber("schema-id"))];
        if (json["properties"].FindText(ColumnOrigin.Key) is null || used.Contains(null))
            return [];
        long current = json.Number("current-schema-id");
        return [.. json.Objects("schemas").Select(static each => each.Number("schema-id")).Where(id => id < current && !used.Contains(id))];
    }

    public string? Property(string name) => properties.GetValueOrDefault(name);

    public long Property(string name, long fallback) => long.TryParse(Property(name), out long value) && value >= 0 ? value : fallback;

    /// <summary>Returns a snapshot and those before it, as far as they have not expired.</summary>
    public IEnumerable<Snapshot> Ancestry(long? id)
    {
        for (int left = Snapshots.Count; left > 0 && id is not null && Snapshots.TryGetValue(id.Value, out Snapshot? snapshot); left--)
        {
            yield return snapshot;
            id = snapshot.ParentId;
        }
    }

    private static SnapshotReference ParseReference(string name, JsonNode? json) =>
        new(
            name,
            json.Number("snapshot-id"),
            json.FindText("type") == "branch",
            json.FindNumber("max-ref-age-ms"),
            json.FindNumber("max-snapshot-age-ms"),
            json.FindNumber("min-snapshots-to-keep")
        );

    private static Snapshot ParseSnapshot(JsonObject json) =>
        new(
            json.Number("snapshot-id"),
            json.FindNumber("parent-snapshot-id"),
            json.FindNumber("sequence-number") ?? 0,
            json.Number("timestamp-ms"),
            json.Text("manifest-list"),
            TextsOf(json["summary"])
        );

    private static Dictionary<string, string> TextsOf(JsonNode? json) =>
        (json as JsonObject ?? []).ToDictionary(static pair => pair.Key, pair => json.FindText(pair.Key) ?? "");
}
