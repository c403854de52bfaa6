using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Schemas.Avro;

namespace Moldau.Tables.Iceberg;

/// <summary>Provides the Avro schemas of manifests and their lists, with the field ids of Iceberg's specification.</summary>
internal static class ManifestSchemas
{
    private const string Int = "\"int\"",
        Long = "\"long\"",
        Bytes = "\"bytes\"",
        Text = "\"string\"",
        Flag = "\"boolean\"";

    public static string ListText { get; } =
        Record(
            "manifest_file",
            Field(500, "manifest_path", Text),
            Field(501, "manifest_length", Long),
            Field(502, "partition_spec_id", Int),
            Field(517, "content", Int),
            Field(515, "sequence_number", Long),
            Field(516, "min_sequence_number", Long),
            Field(503, "added_snapshot_id", Long),
            Field(504, "added_files_count", Int),
            Field(505, "existing_files_count", Int),
            Field(506, "deleted_files_count", Int),
            Field(512, "added_rows_count", Long),
            Field(513, "existing_rows_count", Long),
            Field(514, "deleted_rows_count", Long),
            Optional(507, "partitions", List(508, SummaryText)),
            Optional(519, "key_metadata", Bytes)
        );

    public static AvroRecordSchema ListItem { get; } = (AvroRecordSchema)AvroSchema.Parse(ListText);

    public static AvroRecordSchema Summary { get; } = (AvroRecordSchema)AvroSchema.Parse(SummaryText);

    /// <summary>Gets the schema of a file without partitioning.</summary>
    public static AvroRecordSchema File { get; } = (AvroRecordSchema)AvroSchema.Parse(FileText(null));

    private static string SummaryText =>
        Record(
            "r508",
            Field(509, "contains_null", Flag),
            Optional(518, "contains_nan", Flag),
            Optional(510, "lower_bound", Bytes),
            Optional(511, "upper_bound", Bytes)
        );

    public static string EntryText(PartitionField? partition) =>
        Record(
            "manifest_entry",
            Field(0, "status", Int),
            Optional(1, "snapshot_id", Long),
            Optional(3, "sequence_number", Long),
            Optional(4, "file_sequence_number", Long),
            Field(2, "data_file", FileText(partition))
        );

    /// <summary>Returns a field of a record that any writer may have written; null if it has none.</summary>
    public static object? Find(this AvroRecord record, string name) =>
        record.Schema.Find(name) is { } field ? record[field.Position] : null;

    public static long? FindInteger(this AvroRecord record, string name) => PartitionValue.FromAvro(record.Find(name)).Number;

    /// <exception cref="InvalidDataException">The record has no such number.</exception>
    public static long Integer(this AvroRecord record, string name) => record.FindInteger(name) ?? throw Missing(name);

    public static InvalidDataException Missing(string name) => new($"a manifest or its list lacks '{name}'");

    private static string FileText(PartitionField? partition) =>
        Record(
            "r2",
            Field(134, "content", Int),
            Field(100, "file_path", Text),
            Field(101, "file_format", Text),
            Field(102, "partition", partition is null ? Record("r102") : Record("r102", PartitionText(partition))),
            Field(103, "record_count", Long),
            Field(104, "file_size_in_bytes", Long),
            Map(108, "column_sizes", 117, Long),
            Map(109, "value_counts", 119, Long),
            Map(110, "null_value_counts", 121, Long),
            Map(137, "nan_value_counts", 138, Long),
            Map(125, "lower_bounds", 126, Bytes),
            Map(128, "upper_bounds", 129, Bytes),
            Optional(131, "key_metadata", Bytes),
            Optional(132, "split_offsets", List(133, Long)),
            Optional(135, "equality_ids", List(136, Int)),
            Optional(140, "sort_order_id", Int),
            Optional(143, "referenced_data_file", Text)
        );

    private static string PartitionText(PartitionField field)
    {
        string name = string.Concat(field.Name.Select(static letter => char.IsAsciiLetterOrDigit(letter) ? letter : '_'));
        string type = field.Type == TypeKind.Date ? """{"type":"int","logicalType":"date"}""" : $"\"{IcebergType.NameOf(field.Type)}\"";
        return Optional(field.Id, name is [] or [>= '0' and <= '9', ..] ? "_" + name : name, type);
    }

    private static string Record(string name, params string[] fields) =>
        $$"""{"type":"record","name":"{{name}}","fields":[{{string.Join(',', fields)}}]}""";

    private static string Field(int id, string name, string type) => $$"""{"name":"{{name}}","type":{{type}},"field-id":{{id}}}""";

    private static string Optional(int id, string name, string type) =>
        $$"""{"name":"{{name}}","type":["null",{{type}}],"default":null,"field-id":{{id}}}""";

    private static string List(int id, string type) => $$"""{"type":"array","items":{{type}},"element-id":{{id}}}""";

    private static string Map(int id, string name, int keyId, string type)
    {
        string pair = Record($"k{keyId}_v{keyId + 1}", Field(keyId, "key", Int), Field(keyId + 1, "value", type));
        return Optional(id, name, $$"""{"type":"array","items":{{pair}},"logicalType":"map"}""");
    }
}
