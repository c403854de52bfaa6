using System.Buffers;
using System.IO.Compression;
using System.IO.Hashing;
using System.Text;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Schemas.Avro;
using Snappier;

namespace Moldau.DataFiles;

/// <summary>Writes and reads Avro's object container files, which manifests and their lists are.</summary>
internal static class AvroContainer
{
    private const int BlockBytesMax = 64 * 1024 * 1024,
        SyncBytes = 16;

    private static readonly AvroSchema HeaderSchema = AvroSchema.Parse("""{"type":"map","values":"bytes"}""");

    // Most files of a table have the schema of the one before.
    private static volatile Tuple<byte[], AvroReadStep>? latest;

    private static ReadOnlySpan<byte> Magic => "Obj\x01"u8;

    /// <summary>Returns a file with one block of encoded records.</summary>
    public static ReadOnlyMemory<byte> Write(string schema, Dictionary<string, string> metadata, int count, ReadOnlySpan<byte> records)
    {
        // Readers that split a file search for the marker. Manifests are read whole.
        ReadOnlySpan<byte> sync = "moldau manifest\n"u8;
        var file = new ArrayBufferWriter<byte>();
        WriteHeader(schema, "deflate", metadata, sync, file);
        if (count > 0)
            WriteBlock("deflate", count, records, sync, file);
        return file.WrittenMemory;
    }

    /// <param name="codec"><c>null</c>, <c>deflate</c> or <c>snappy</c>.</param>
    /// <param name="sync">The 16 bytes that end the header and each block.</param>
    public static void WriteHeader(
        string schema,
        string codec,
        Dictionary<string, string> metadata,
        ReadOnlySpan<byte> sync,
        IBufferWriter<byte> file
    )
    {
        (metadata["avro.schema"], metadata["avro.codec"]) = (schema, codec);
        file.Write(Magic);
        AvroEncoder.Encode(
            HeaderSchema,
            metadata.ToDictionary(static p => p.Key, static p => (object?)Encoding.UTF8.GetBytes(p.Value)),
            file
        );
        file.Write(sync);
    }

    public static void WriteBlock(string codec, int count, ReadOnlySpan<byte> records, ReadOnlySpan<byte> sync, IBufferWriter<byte> file)
    {
        ReadOnlySpan<byte> block = codec switch
        {
            "deflate" => Deflate(records),
            "snappy" => [.. Snappy.CompressToArray(records), .. Crc32.Hash(records).AsEnumerable().Reverse()],
            _ => records,
        };
        AvroEncoder.WriteLong(file, count);
        AvroEncoder.WriteLong(file, block.Length);
        file.Write(block);
        file.Write(sync);
    }

    private static byte[] Deflate(ReadOnlySpan<byte> records)
    {
        using var block = new MemoryStream();
        using (var deflate = new DeflateStream(block, CompressionLevel.Optimal, leaveOpen: true))
            deflate.Write(records);
        return block.ToArray();
    }

    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public static void Read(ReadOnlySpan<byte> file, Action<AvroRecord> read)
    {
        try
        {
            var input = new AvroInput(
                file.StartsWith(Magic) ? file[Magic.Length..] : throw new InvalidDataException("expected an Avro file")
            );
            var header = (Dictionary<string, object?>)new AvroResolver().Resolve(HeaderSchema, HeaderSchema).Read(ref input)!;
            AvroReadStep step = StepOf(header.GetValueOrDefault("avro.schema") as byte[] ?? []);
            string codec = Encoding.UTF8.GetString(header.GetValueOrDefault("avro.codec") as byte[] ?? []);
            ReadOnlySpan<byte> sync = input.Take(SyncBytes);
            using var block = new PooledBuffer();
            while (input.Remaining > 0)
            {
                long count = input.ReadLong();
                Decompress(codec, input.ReadBytes(), block);
                if (!input.Take(SyncBytes).SequenceEqual(sync) || count > block.Length)
                    throw new InvalidDataException("a block of an Avro file is damaged");
                for (var records = new AvroInput(block.Span); count > 0; count--)
                    read(step.Read(ref records) as AvroRecord ?? throw new InvalidDataException("expected records in an Avro file"));
            }
        }
        catch (Exception e) when (e is FormatException or RecordFormatException)
        {
            throw new InvalidDataException($"an Avro file is damaged: {e.Message}");
        }
    }

    private static AvroReadStep StepOf(byte[] text)
    {
        if (latest is { } known && known.Item1.AsSpan().SequenceEqual(text))
            return known.Item2;
        AvroSchema schema = new AvroParser(strict: false).Parse(Encoding.UTF8.GetString(text));
        AvroReadStep step = new AvroResolver().Resolve(schema, schema);
        latest = Tuple.Create(text, step);
        return step;
    }

    private static void Decompress(string codec, ReadOnlySpan<byte> bytes, PooledBuffer block)
    {
        block.Clear();
        if (codec == "deflate")
        {
            using var deflate = new DeflateStream(new MemoryStream(bytes.ToArray()), CompressionMode.Decompress);
            for (int count; (count = deflate.Read(block.GetSpan(16 * 1024))) > 0; )
                block.Advance(
                    block.Length <= BlockBytesMax ? count : throw new InvalidDataException("a block of an Avro file is too large")
                );
            return;
        }
        CompressionType type = codec switch
        {
            "" or "null" => CompressionType.None,
            "snappy" when bytes.Length > sizeof(int) => CompressionType.Snappy,
            "zstandard" => CompressionType.Zstd,
            _ => throw new InvalidDataException($"an Avro file has the unknown codec '{codec}'"),
        };
        // A checksum follows a block of Snappy.
        RecordCompression.Decompress(type, type == CompressionType.Snappy ? bytes[..^sizeof(int)] : bytes, BlockBytesMax, block);
    }
}
