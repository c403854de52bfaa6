using System.Buffers;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Moldau.Connect.Avro;
using Moldau.Connect.Converters;
using Moldau.Connect.Java;
using Moldau.DataFiles;
using Moldau.Schemas;
using Moldau.Schemas.Avro;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Represents encoded records that follow each other.</summary>
internal readonly record struct RecordRun(ReadOnlyMemory<byte> Bytes, int Count);

/// <summary>
/// Represents a format of files. A record is encoded when it arrives, which finds its faults and leaves only bytes to keep. The file is made
/// from these bytes when it is due.
/// </summary>
internal abstract class FileFormat
{
    public abstract string Extension { get; }

    /// <exception cref="ConfigException">There is no such format.</exception>
    public static FileFormat Of(ConnectConfig config)
    {
        bool replacesNull = config.GetBoolean("replace.null.with.default");
        AvroOptions avro = replacesNull ? new(config) : new(config) { KeepsNull = true };
        return config.GetString("format.class").Split('.')[^1] switch
        {
            "JsonFormat" => new LineFormat(
                ".json",
                IsCompressed(config),
                "\n",
                Json(config.GetString("json.decimal.format") == "NUMERIC", replacesNull)
            ),
            "StringFormat" => new LineFormat(".txt", IsCompressed(config), "\n", static (_, value, target) =>
                Encoding.UTF8.GetBytes(JavaText.Of(value), target)
            ),
            "ByteArrayFormat" => new LineFormat(
                config.Originals.GetValueOrDefault("format.bytearray.extension")?.Trim() ?? ".bin",
                IsCompressed(config),
                config.Originals.GetValueOrDefault("format.bytearray.separator") ?? "\n",
                static (_, value, target) =>
                    target.Write(
                        value as byte[] ?? throw new DataException("ByteArrayFormat needs bytes: use ByteArrayConverter for values")
                    )
            ),
            "AvroFormat" => new AvroFormat(config.GetString("avro.codec"), avro),
            "ParquetFormat" => new ParquetFormat(config.GetString("parquet.codec"), avro.KeepsNull),
            var other => throw new ConfigException(
                "format.class",
                $"{other} is not one of JsonFormat, AvroFormat, ParquetFormat, ByteArrayFormat and StringFormat"
            ),
        };
    }

    public static bool IsCompressed(ConnectConfig config) =>
        "gzip".Equals(config.Originals.GetValueOrDefault("s3.compression.type")?.Trim(), StringComparison.OrdinalIgnoreCase);

    /// <summary>Appends a record. After an exception, the caller discards what was appended.</summary>
    /// <exception cref="DataException">The format cannot hold the value.</exception>
    public abstract void Encode(Schema? schema, object value, ArrayBufferWriter<byte> target);

    /// <summary>Returns the pieces of a file. A piece, like a run, is only valid until the next is asked for.</summary>
    public abstract IEnumerable<ReadOnlyMemory<byte>> Assemble(Schema? schema, IEnumerable<RecordRun> runs);

    protected static Schema Required(Schema? schema) =>
        schema ?? throw new DataException("this format needs a schema, and the record has none");

    private static Action<Schema?, object, IBufferWriter<byte>> Json(bool hasNumericDecimals, bool replacesNull)
    {
        JsonOutput json = new();
        JsonValueWriter writer = new(json, hasNumericDecimals, replacesNull);
        return (schema, value, target) =>
        {
            json.Clear();
            writer.WriteValue(schema, value);
            target.Write(json.Written);
        };
    }
}

/// <summary>A format in which a separator follows each value.</summary>
internal sealed class LineFormat(string extension, bool isCompressed, string separator, Action<Schema?, object, IBufferWriter<byte>> write)
    : FileFormat
{
    public override string Extension => isCompressed ? extension + ".gz" : extension;

    public override void Encode(Schema? schema, object value, ArrayBufferWriter<byte> target)
    {
        write(schema, value, target);
        Encoding.UTF8.GetBytes(separator, target);
    }

    // A gzip file may have several members.
    public override IEnumerable<ReadOnlyMemory<byte>> Assemble(Schema? schema, IEnumerable<RecordRun> runs) =>
        runs.Select(run => isCompressed ? Compress(run.Bytes.Span) : run.Bytes);

    private static ReadOnlyMemory<byte> Compress(ReadOnlySpan<byte> plain)
    {
        using MemoryStream member = new();
        using (GZipStream gzip = new(member, CompressionLevel.Optimal, leaveOpen: true))
            gzip.Write(plain);
        return member.ToArray();
    }
}

/// <summary>Avro's object container files, with the schemas of the Avro converter.</summary>
internal sealed class AvroFormat(string codec, AvroOptions options) : FileFormat
{
    private readonly AvroValues values = new(options);
    private readonly SchemaCache<ParsedAvroSchema> schemas = new(schema => AvroSchemaWriter.Translate(schema, options));

    public override string Extension => ".avro";

    public override void Encode(Schema? schema, object value, ArrayBufferWriter<byte> target)
    {
        AvroSchema avro = schemas.Get(Required(schema)).Schema;
        try
        {
            AvroEncoder.Encode(avro, values.ToAvro(schema!, avro, value), target);
        }
        catch (SchemaDataException invalid)
        {
            throw new DataException(invalid.Message, invalid);
        }
    }

    public override IEnumerable<ReadOnlyMemory<byte>> Assemble(Schema? schema, IEnumerable<RecordRun> runs)
    {
        // Readers that split a file search for this marker, so a record must not be able to contain it.
        byte[] sync = RandomNumberGenerator.GetBytes(16);
        ArrayBufferWriter<byte> piece = new();
        AvroContainer.WriteHeader(schemas.Get(schema!).Text, codec, [], sync, piece);
        foreach (RecordRun run in runs)
        {
            AvroContainer.WriteBlock(codec, run.Count, run.Bytes.Span, sync, piece);
            yield return piece.WrittenMemory;
            piece.ResetWrittenCount();
        }
    }
}
