using System.Buffers;
using System.Text;
using Moldau.Client.Consuming;
using Moldau.DataFiles.Columns;
using Moldau.DataFiles.Parquet;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Schemas;
using Moldau.Schemas.Avro;
using Moldau.Schemas.Protobuf;
using Moldau.Tables.Catalogs;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Writing;

namespace Moldau.Tables.Tests;

/// <summary>Takes values through decoding, evolution and Parquet, without a cluster or a store. JSON has single quotes here.</summary>
internal sealed class MemoryTable
{
    private readonly RowLayout layout = new(new TableDefinition("t", "t", "/t") { Partitioning = new(PartitionKind.None) });
    private readonly List<byte[]> files = [];
    private TableMetadata table;
    private RowBatch batch;
    private BoundDecoder? bound;

    /// <param name="isLegacy">Whether the table is one of the first release.</param>
    public MemoryTable(bool isLegacy = false)
    {
        var columns = new SchemaEvolution(IcebergType.StructOf([]), 0, []);
        layout.AddTo(columns, null, null);
        Dictionary<string, string> properties = new() { [ColumnOrigin.Key] = ColumnOrigin.ToProperty(columns.Schema) };
        table = new TableMetadata(MetadataFile.Create(Guid.Empty, "/t", columns.Schema, properties, 0));
        layout = RowLayout.For(layout.Definition, isLegacy ? table : null);
        batch = new RowBatch(table, layout, 0);
    }

    public IcebergType Schema => table.Schema;

    public ParquetSummary? Summary { get; private set; }

    public string Columns =>
        string.Join(
            ", ",
            Schema
                .Fields.Where(static f => !f.Name.StartsWith("_kafka_", StringComparison.Ordinal))
                .Select(static f => $"{f.Name}: {f.Type}")
        );

    public static string Quote(string json) => json.Replace('\'', '"');

    public static string Record(string fields, string name = "R") => Quote($"{{'type':'record','name':'{name}','fields':[{fields}]}}");

    public static byte[] EncodeAvro(string schema, string json)
    {
        var bytes = new ArrayBufferWriter<byte>();
        AvroEncoder.EncodeJson(AvroSchema.Parse(schema), Quote(json), bytes);
        return bytes.WrittenSpan.ToArray();
    }

    public static RecordDecoder AvroOf(string schema) => RecordDecoder.Of(ParsedSchema.Parse(SchemaType.Avro, Quote(schema)), null);

    public static RecordDecoder Proto(string schema)
    {
        var parsed = (ParsedProtoSchema)ParsedSchema.Parse(SchemaType.Protobuf, Quote(schema));
        return RecordDecoder.Of(parsed, parsed.Name);
    }

    public MemoryTable AddAvro(string schema, params string[] values) =>
        Add(AvroOf(schema), [.. values.Select(value => EncodeAvro(schema, value))]);

    public MemoryTable AddJson(string schema, params string[] values) =>
        Add(RecordDecoder.Of(ColumnFormat.Json, Quote(schema))!, [.. values.Select(static value => Encoding.UTF8.GetBytes(Quote(value)))]);

    public MemoryTable AddProto(string schema, params string[] hex) =>
        Add(Proto(schema), [.. hex.Select(static each => Convert.FromHexString(each.Replace(" ", "")))]);

    public MemoryTable Add(RecordDecoder decoder, params byte[][] values)
    {
        if (RowBatch.Evolve(table, layout, null, decoder) is { IsChanged: true } evolution)
        {
            Flush();
            table = new TableMetadata(MetadataFile.Apply(table, MetadataChange.Of(table, evolution.Schema, evolution.LastId)!, "", 0));
            batch = new RowBatch(table, layout, 0);
        }
        bound = bound?.Decoder == decoder && bound.Batch == batch ? bound : batch.TryBind(decoder, isKey: false);
        var record = new ConsumedRecord(new TopicPartition("t", 0), 0, NullableBytes.Null, NullableBytes.Null);
        foreach (byte[] value in values)
            batch.Add(record, default, new RecordPart(bound, value));
        return this;
    }

    public List<byte[]> Flush()
    {
        foreach ((_, ReadOnlyMemory<int> rows) in batch.Split())
        {
            var parquet = new ParquetWriter(Schema, MetricsProperties.ModesOf(table, Schema));
            parquet.AddRowGroup(rows.Length, (leaf, values) => values.Shred(batch.Root, leaf, rows.Span));
            Summary = parquet.Finish();
            files.Add(parquet.Take().ToArray());
        }
        batch.Clear();
        return files;
    }

    /// <summary>Returns the rows of all files, read with the latest schema.</summary>
    public string[] Rows() => [.. Flush().SelectMany(file => ParquetRows.Read(file, Schema)).Select(ParquetRows.ValueOf)];

    /// <summary>Returns the rescue column of the only row, with single quotes.</summary>
    public string? Rescued() =>
        ((string?)Flush().SelectMany(file => ParquetRows.Read(file, Schema)).Single()["_kafka_rescued"])?.Replace('"', '\'');

    public LeafBounds BoundsOf(string column)
    {
        Flush();
        return Summary!.Bounds.Single(each => each.Leaf.Path[0].Name == column);
    }
}
