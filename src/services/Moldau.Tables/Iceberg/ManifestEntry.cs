using Moldau.DataFiles.Parquet;
using Moldau.Schemas.Avro;

namespace Moldau.Tables.Iceberg;

/// <summary>Specifies what the snapshot that wrote a manifest did with a file.</summary>
internal enum EntryStatus
{
    Existing,
    Added,
    Removed,
}

/// <summary>Specifies what a file of a table holds.</summary>
internal enum FileContent
{
    Data,
    PositionDeletes,
    EqualityDeletes,
}

/// <summary>Represents a file in a manifest.</summary>
/// <param name="Sequence">The data sequence number: deletes with a higher one apply to the file. Null takes that of the commit.</param>
/// <param name="File">The <c>data_file</c> as its writer made it, which a merge of manifests copies.</param>
internal sealed record ManifestEntry(
    EntryStatus Status,
    long? SnapshotId,
    long? Sequence,
    long? FileSequence,
    AvroRecord File,
    PartitionValue Partition
)
{
    public bool IsLive => Status != EntryStatus.Removed;

    public string Path => File.Find("file_path") as string ?? throw ManifestSchemas.Missing("file_path");

    public FileContent Content => (FileContent)(File.FindInteger("content") ?? 0);

    public long Rows => File.Integer("record_count");

    public long SizeBytes => File.Integer("file_size_in_bytes");

    /// <summary>Gets the only field by which the file deletes rows; null for other files.</summary>
    public int? EqualityId => Content == FileContent.EqualityDeletes && File.Find("equality_ids") is List<object?> and [int id] ? id : null;

    public bool IsParquet => "parquet".Equals(File.Find("file_format") as string, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the entry of a new file.</summary>
    /// <param name="keyId">The field by which a file of equality deletes finds rows.</param>
    public static ManifestEntry Of(
        string path,
        ParquetSummary file,
        PartitionValue partition,
        FileContent content = FileContent.Data,
        int? keyId = null
    )
    {
        LeafBounds[] flat = [.. file.Bounds.Where(static each => each.Mode.HasCounts)];
        var record = new AvroRecord(ManifestSchemas.File)
        {
            ["content"] = (int)content,
            ["file_path"] = path,
            ["file_format"] = "PARQUET",
            ["record_count"] = file.Rows,
            ["file_size_in_bytes"] = file.SizeBytes,
            ["split_offsets"] = file.Splits.Cast<object?>().ToList(),
            ["equality_ids"] = keyId is null ? null : new List<object?> { keyId },
        };
        SetMap(record, "column_sizes", flat, static each => each.SizeBytes);
        SetMap(record, "value_counts", flat, static each => each.Count);
        SetMap(record, "null_value_counts", flat, static each => each.Nulls);
        SetMap(record, "nan_value_counts", flat, static each => each.IsReal ? each.NaNs : null);
        SetMap(record, "lower_bounds", flat, static each => each.ForIceberg(isUpper: false));
        SetMap(record, "upper_bounds", flat, static each => each.ForIceberg(isUpper: true));
        return new ManifestEntry(EntryStatus.Added, null, null, null, record, partition);
    }

    /// <summary>Reads an entry, with what it inherits from its manifest.</summary>
    public static ManifestEntry Parse(AvroRecord entry, ManifestFile manifest)
    {
        AvroRecord file = entry.Find("data_file") as AvroRecord ?? throw ManifestSchemas.Missing("data_file");
        return new ManifestEntry(
            (EntryStatus)entry.Integer("status"),
            entry.FindInteger("snapshot_id") ?? manifest.SnapshotId,
            entry.FindInteger("sequence_number") ?? manifest.Sequence,
            entry.FindInteger("file_sequence_number") ?? manifest.Sequence,
            file,
            file.Find("partition") is AvroRecord { Schema.Fields.Count: 1 } partition ? PartitionValue.FromAvro(partition[0]) : default
        );
    }

    /// <summary>Returns the bounds of a column that has no null in the file; null if they are unknown.</summary>
    public (byte[] Lower, byte[] Upper)? BoundsWithoutNulls(int id) =>
        FindMetric("null_value_counts", id) is 0L
        && FindMetric("lower_bounds", id) is byte[] lower
        && FindMetric("upper_bounds", id) is byte[] upper
            ? (lower, upper)
            : null;

    private object? FindMetric(string name, int id) =>
        (File.Find(name) as List<object?>)?.OfType<AvroRecord>().FirstOrDefault(pair => pair.FindInteger("key") == id)?.Find("value");

    private static void SetMap(AvroRecord file, string name, LeafBounds[] leaves, Func<LeafBounds, object?> valueOf)
    {
        var pair = (AvroRecordSchema)((AvroArraySchema)((AvroUnionSchema)file.Schema.Find(name)!.Schema).Branches[1]).Items;
        file[name] = leaves
            .Select(each => new AvroRecord(pair) { [0] = each.Leaf.Id, [1] = valueOf(each) })
            .Where(static p => p[1] is not null)
            .ToList<object?>();
    }
}
