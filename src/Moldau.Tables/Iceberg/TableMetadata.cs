using System.Text.Json.Nodes;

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
        Schema = IcebergType.Parse(json.Objects("schemas").FirstOrDefault(schema => schema.FindNumber("schema-id") == SchemaId));
        LastSchemaId = (int)json.Objects("schemas").Max(static schema => schema.Number("schema-id"));
        JsonObject[] specs = [.. json.Objects("partition-specs")];
        Specs = [.. specs.Select(spec => PartitionSpec.Find(spec, Schema)).OfType<PartitionSpec>()];
        PartitionNames = [.. specs.SelectMany(static spec => spec.Objects("fields")).Select(static field => field.Text("name"))];
        LastSpecId = (int)specs.Select(static spec => spec.Number("spec-id")).DefaultIfEmpty(-1).Max();
        LastPartitionId = (int)(json.FindNumber("last-partition-id") ?? 999);
        Snapshots = json.Objects("snapshots").Select(ParseSnapshot).DistinctBy(static each => each.Id).ToDictionary(static each => each.Id);
        Heads = [.. (json["refs"] as JsonObject ?? []).Select(static head => head.Value.Number("snapshot-id"))];
        if (json.FindNumber("current-snapshot-id") is not (null or -1) and long current)
            Current = Snapshots.GetValueOrDefault(current) ?? throw new InvalidDataException("the current snapshot is missing");
    }

    public long Version { get; }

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

    /// <summary>Gets the snapshots of all branches and tags.</summary>
    public IReadOnlyList<long> Heads { get; }

    public Snapshot? Current { get; }

    /// <summary>Gets whether the table lets its files be deleted. Another table may share them otherwise.</summary>
    public bool OwnsFiles => !string.Equals(Property("gc.enabled"), "false", StringComparison.OrdinalIgnoreCase);

    public JsonObject CopyJson() => json.DeepClone().AsObject();

    /// <summary>Returns how long a branch keeps its snapshots and how many at least, if it says so.</summary>
    public IEnumerable<(long Head, long? AgeMs, long? Count)> Branches() =>
        (json["refs"] as JsonObject ?? [])
            .Select(static head => head.Value)
            .Where(static head => head.FindText("type") == "branch")
            .Select(static head =>
                (head.Number("snapshot-id"), head.FindNumber("max-snapshot-age-ms"), head.FindNumber("min-snapshots-to-keep"))
            );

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
