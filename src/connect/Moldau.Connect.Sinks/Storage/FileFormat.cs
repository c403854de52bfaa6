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

/// <summary>Holds the settings of the formats in which a separator follows each value.</summary>
internal sealed record LineOptions(bool IsCompressed = false, string BytesExtension = ".bin", string BytesSeparator = "\n");

/// <summary>
/// Represents a format of files. A record is encoded when it arrives, which finds its faults and leaves only bytes to keep. The file is made
/// from these bytes when it is due, and the same records always give the same file.
/// </summary>
internal abstract class FileFormat
{
    public abstract string Extension { get; }

    /// <summary>Gets whether a record may contain what separates records, so that a file does not tell their number.</summary>
    public bool SeparatesAmbiguously => this is LineFormat and not JsonFormat;

    /// <param name="key">The key that names the format.</param>
    /// <param name="lines">How formats without a container are written.</param>
    /// <exception cref="ConfigException">There is no such format.</exception>
    public static FileFormat Of(ConnectConfig config, string key, LineOptions lines)
    {
        bool replacesNull = config.GetBoolean("replace.null.with.default");
        AvroOptions avro = new(config) { KeepsNull = !replacesNull };
        bool hasNumericDecimals = config.GetString("json.decimal.format") == "NUMERIC";
        return config.GetString(key).Split('.')[^1] switch
        {
            "JsonFormat" => new JsonFormat(lines.IsCompressed, Json(hasNumericDecimals, replacesNull)),
            "StringFormat" => new LineFormat(".txt", lines.IsCompressed, "\n", static (_, value, target) =>
                Encoding.UTF8.GetBytes(JavaText.Of(value), target)
            ),
            "ByteArrayFormat" => new ByteArrayFormat(lines),
            "AvroFormat" => new AvroFormat(config.GetString("avro.codec"), avro),
            "ParquetFormat" => new ParquetFormat(config.GetString("parquet.codec"), avro.KeepsNull),
            var other => throw new ConfigException(
                key,
                $"{other} is not one of JsonFormat, AvroFormat, ParquetFormat, ByteArrayFormat and StringFormat"
            ),
        };
    }

    /// <exception cref="DataException">The format can hold no value of this schema.</exception>
    public virtual void Check(Schema? schema) { }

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
internal class LineFormat(string extension, bool isCompressed, string separator, Action<Schema?, object, IBufferWriter<byte>> write)
    : FileFormat
{
    private readonly byte[] separatorBytes = Encoding.UTF8.GetBytes(separator);

    public override string Extension => isCompressed ? extension + ".gz" : extension;

    /// <summary>Returns whether a key has the extension of this format, with or without compression.</summary>
    public bool Names(string key) =>
        key.EndsWith(extension, StringComparison.Ordinal) || key.EndsWith(extension + ".gz", StringComparison.Ordinal);

    /// <summary>Counts the separator's last byte, so that the sum does not depend on where pieces end. Without one, each byte counts.</summary>
    public int CountSeparators(ReadOnlySpan<byte> bytes) => separatorBytes is [.., var last] ? bytes.Count(last) : bytes.Length;

    public override void Encode(Schema? schema, object value, ArrayBufferWriter<byte> target)
    {
        write(schema, value, target);
        target.Write(separatorBytes);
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

/// <summary>A line of JSON for each value.</summary>
internal sealed class JsonFormat(bool isCompressed, Action<Schema?, object, IBufferWriter<byte>> write)
    : LineFormat(".json", isCompressed, "\n", write);

/// <summary>The bytes of each value, with a separator.</summary>
internal sealed class ByteArrayFormat(LineOptions options)
    : LineFormat(options.BytesExtension, options.IsCompressed, options.BytesSeparator, Write)
{
    private const string Need = "ByteArrayFormat needs bytes: use ByteArrayConverter";

    public override void Check(Schema? schema)
    {
        if (schema is not (null or { Type: DataType.Bytes, Logical: LogicalType.None }))
            throw new DataException(Need);
    }

    private static void Write(Schema? schema, object value, IBufferWriter<byte> target) =>
        target.Write(value as byte[] ?? throw new DataException(Need));
}

/// <summary>Avro's object container files, with the schemas of the Avro converter.</summary>
internal sealed class AvroFormat(string codec, AvroOptions options) : FileFormat
{
    private readonly AvroValues values = new(options);
    private readonly SchemaCache<ParsedAvroSchema> schemas = new(schema => AvroSchemaWriter.Translate(schema, options));

    public override string Extension => ".avro";

    public override void Check(Schema? schema) => schemas.Get(Required(schema));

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
        byte[] sync = MarkerOf(runs);
        ArrayBufferWriter<byte> piece = new();
        AvroContainer.WriteHeader(schemas.Get(schema!).Text, codec, [], sync, piece);
        foreach (RecordRun run in runs)
        {
            AvroContainer.WriteBlock(codec, run.Count, run.Bytes.Span, sync, piece);
            yield return piece.WrittenMemory;
            piece.ResetWrittenCount();
        }
    }

    // Readers that split a file search for this marker, so a record must not be able to contain it. A random one would differ in a replay.
    private static byte[] MarkerOf(IEnumerable<RecordRun> runs)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (RecordRun run in runs)
            hash.AppendData(run.Bytes.Span);
        return hash.GetHashAndReset()[..16];
    }
}
