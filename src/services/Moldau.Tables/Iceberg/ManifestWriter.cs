using System.Buffers;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Schemas;
using Moldau.Schemas.Avro;

namespace Moldau.Tables.Iceberg;

/// <summary>Collects the entries of one manifest, encoded.</summary>
internal sealed class ManifestWriter
{
    /// <summary>The size before compression at which a manifest is full.</summary>
    public const int BytesMax = 2 * 1024 * 1024;

    private readonly PartitionSpec spec;
    private readonly bool hasDeletes;
    private readonly long snapshotId;
    private readonly string schemaText;
    private readonly AvroRecordSchema schema;
    private readonly ArrayBufferWriter<byte> records = new();
    private readonly FileCount[] counts = new FileCount[3];
    private readonly HashSet<PartitionValue> partitions = [];
    private long? sequenceMin;

    public ManifestWriter(PartitionSpec spec, bool hasDeletes, long snapshotId)
    {
        (this.spec, this.hasDeletes, this.snapshotId, schemaText) = (spec, hasDeletes, snapshotId, ManifestSchemas.EntryText(spec.Field));
        schema = (AvroRecordSchema)AvroSchema.Parse(schemaText);
    }

    public bool IsFull => records.WrittenCount >= BytesMax;

    /// <exception cref="InvalidDataException">Another writer's entry has an unknown form.</exception>
    public void Add(ManifestEntry entry)
    {
        var file = new AvroRecord((AvroRecordSchema)schema.Find("data_file")!.Schema);
        foreach (AvroField field in file.Schema.Fields)
            file[field.Position] = entry.File.Find(field.Name);
        var partition = new AvroRecord((AvroRecordSchema)file.Schema.Find("partition")!.Schema);
        if (spec.Field is not null)
            partition[0] = entry.Partition.ToAvro(spec.Field.Type);
        file["partition"] = partition;
        var record = new AvroRecord(schema)
        {
            ["status"] = (int)entry.Status,
            ["snapshot_id"] = entry.Status == EntryStatus.Existing ? entry.SnapshotId : snapshotId,
            ["sequence_number"] = entry.Sequence,
            ["file_sequence_number"] = entry.FileSequence,
            ["data_file"] = file,
        };
        try
        {
            AvroEncoder.Encode(schema, record, records);
        }
        catch (SchemaDataException e)
        {
            throw new InvalidDataException($"a manifest has an unknown form: {e.Message}");
        }
        ref FileCount count = ref counts[(int)entry.Status];
        count = new FileCount(count.Files + 1, count.Rows + entry.Rows);
        partitions.Add(entry.Partition);
        if (entry is { IsLive: true, Sequence: { } sequence })
            sequenceMin = Math.Min(sequenceMin ?? sequence, sequence);
    }

    public (ManifestFile Manifest, ReadOnlyMemory<byte> Content) Finish(string path, TableMetadata table)
    {
        Dictionary<string, string> metadata = new()
        {
            ["format-version"] = "2",
            ["content"] = hasDeletes ? "deletes" : "data",
            ["schema"] = System.Text.Encoding.UTF8.GetString(MetadataChange.SchemaToJson(table.Schema, table.SchemaId).ToUtf8()),
            ["schema-id"] = table.SchemaId.ToString(),
            ["partition-spec"] = spec.FieldsToJson().ToJsonString(),
            ["partition-spec-id"] = spec.Id.ToString(),
        };
        ReadOnlyMemory<byte> content = AvroContainer.Write(
            schemaText,
            metadata,
            (int)counts.Sum(static each => each.Files),
            records.WrittenSpan
        );
        (FileCount existing, FileCount added, FileCount removed) = (counts[0], counts[1], counts[2]);
        List<object?> bounds = spec.Field is null ? [] : [Summarize(spec.Field.Type)];
        return (
            new ManifestFile(path, content.Length, spec.Id, hasDeletes, null, sequenceMin, snapshotId, added, existing, removed, bounds),
            content
        );
    }

    private AvroRecord Summarize(TypeKind type)
    {
        // Texts are ordered by their bytes.
        byte[][] ordered =
        [
            .. partitions
                .Where(static value => value != default)
                .Select(value => (value.Number, Bound: value.ToBound(type)))
                .OrderBy(static value => value.Number)
                .ThenBy(static value => value.Bound, Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b)))
                .Select(static value => value.Bound),
        ];
        return new AvroRecord(ManifestSchemas.Summary)
        {
            ["contains_null"] = partitions.Contains(default),
            ["contains_nan"] = false,
            ["lower_bound"] = ordered.FirstOrDefault(),
            ["upper_bound"] = ordered.LastOrDefault(),
        };
    }
}
