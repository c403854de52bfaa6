using System.Buffers;
using Moldau.DataFiles;
using Moldau.Schemas;
using Moldau.Schemas.Avro;

namespace Moldau.Tables.Iceberg;

/// <summary>Counts the files of a manifest that have one status, and their rows.</summary>
internal readonly record struct FileCount(long Files, long Rows);

/// <summary>Represents a manifest in the list of a snapshot.</summary>
/// <param name="Sequence">The sequence number of its commit; null until it has one.</param>
/// <param name="SequenceMin">The lowest data sequence number of its live files; null if that is the one of its commit.</param>
/// <param name="Partitions">The bounds of its partitions, as Avro values.</param>
internal sealed record ManifestFile(
    string Path,
    long SizeBytes,
    int SpecId,
    bool HasDeletes,
    long? Sequence,
    long? SequenceMin,
    long SnapshotId,
    FileCount Added,
    FileCount Existing,
    FileCount Removed,
    object? Partitions
)
{
    public long LiveFiles => Added.Files + Existing.Files;

    /// <exception cref="InvalidDataException">The list is damaged.</exception>
    public static List<ManifestFile> ReadList(ReadOnlySpan<byte> file)
    {
        List<ManifestFile> manifests = [];
        AvroContainer.Read(file, record => manifests.Add(Parse(record)));
        return manifests;
    }

    public static ReadOnlyMemory<byte> WriteList(IReadOnlyList<ManifestFile> manifests, Snapshot snapshot)
    {
        var records = new ArrayBufferWriter<byte>();
        try
        {
            foreach (ManifestFile manifest in manifests)
                AvroEncoder.Encode(ManifestSchemas.ListItem, manifest.ToRecord(snapshot.Sequence), records);
        }
        catch (SchemaDataException e)
        {
            throw new InvalidDataException($"a list of manifests has an unknown form: {e.Message}");
        }
        Dictionary<string, string> metadata = new()
        {
            ["format-version"] = "2",
            ["snapshot-id"] = snapshot.Id.ToString(),
            ["parent-snapshot-id"] = snapshot.ParentId?.ToString() ?? "null",
            ["sequence-number"] = snapshot.Sequence.ToString(),
        };
        return AvroContainer.Write(ManifestSchemas.ListText, metadata, manifests.Count, records.WrittenSpan);
    }

    private static ManifestFile Parse(AvroRecord record)
    {
        return new ManifestFile(
            record.Find("manifest_path") as string ?? throw ManifestSchemas.Missing("manifest_path"),
            record.Integer("manifest_length"),
            (int)record.Integer("partition_spec_id"),
            record.Integer("content") != 0,
            record.Integer("sequence_number"),
            record.Integer("min_sequence_number"),
            record.Integer("added_snapshot_id"),
            Count("added"),
            Count("existing"),
            Count("deleted"),
            record.Find("partitions")
        );

        // Iceberg for Java had other names before its version 1.5.
        FileCount Count(string status) =>
            new(
                record.FindInteger($"{status}_data_files_count") ?? record.Integer($"{status}_files_count"),
                record.Integer($"{status}_rows_count")
            );
    }

    private AvroRecord ToRecord(long commit) =>
        new(ManifestSchemas.ListItem)
        {
            ["manifest_path"] = Path,
            ["manifest_length"] = SizeBytes,
            ["partition_spec_id"] = SpecId,
            ["content"] = HasDeletes ? 1 : 0,
            ["sequence_number"] = Sequence ?? commit,
            ["min_sequence_number"] = SequenceMin ?? commit,
            ["added_snapshot_id"] = SnapshotId,
            ["added_files_count"] = Added.Files,
            ["existing_files_count"] = Existing.Files,
            ["deleted_files_count"] = Removed.Files,
            ["added_rows_count"] = Added.Rows,
            ["existing_rows_count"] = Existing.Rows,
            ["deleted_rows_count"] = Removed.Rows,
            ["partitions"] = Partitions,
        };
}
