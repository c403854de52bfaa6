using System.IO.Compression;
using Moldau.DataFiles.Parquet;
using Moldau.ObjectStores;
using Moldau.Schemas;
using Moldau.Schemas.Avro;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Counts the records of files that any writer has made.</summary>
internal static class RecordCounts
{
    private const int ReadBytes = 4 << 20;
    private const int AvroMagicBytes = 4;
    private const int AvroSyncBytes = 16;
    private const int AvroLongBytesMax = 10;

    /// <summary>
    /// Returns the number of records in a file, or that of its separators if it has the sink's format and that format has them. Returns 0 if
    /// the file is archived or damaged, or has another format without a count.
    /// </summary>
    public static async Task<long> OfAsync(IObjectStore store, ObjectInfo file, FileFormat format, CancellationToken cancellation)
    {
        await using BufferedStream content = new(new StoredFileStream(store, file), ReadBytes);
        bool isCompressed = file.Key.EndsWith(".gz", StringComparison.Ordinal);
        await using Stream plain = isCompressed ? new GZipStream(content, CompressionMode.Decompress, leaveOpen: true) : content;
        try
        {
            if (format is LineFormat lines && lines.Names(file.Key))
                return await SumAsync(plain, lines.CountSeparators, cancellation);
            return Path.GetExtension(isCompressed ? file.Key[..^".gz".Length] : file.Key) switch
            {
                ".json" => await SumAsync(plain, static bytes => bytes.Count((byte)'\n'), cancellation),
                ".avro" when !isCompressed => await OfAvroAsync(content, cancellation),
                ".parquet" when !isCompressed => await OfParquetAsync(content, cancellation),
                _ => 0,
            };
        }
        catch (Exception failure)
            when (failure is InvalidDataException or SchemaDataException or ObjectStoreException { Failure: ObjectStoreFailure.Archived })
        {
            return 0;
        }
    }

    private static async Task<long> SumAsync(Stream file, Func<ReadOnlySpan<byte>, int> count, CancellationToken cancellation)
    {
        byte[] buffer = new byte[64 << 10];
        long sum = 0;
        int length;
        do
        {
            length = await file.ReadAsync(buffer, cancellation);
            sum += count(buffer.AsSpan(0, length));
        } while (length > 0);
        return sum;
    }

    private static async Task<long> OfParquetAsync(Stream file, CancellationToken cancellation)
    {
        int footerBytes = ParquetLayout.FooterBytesOf(await ReadEndAsync(file, ParquetLayout.TrailerBytes, cancellation));
        ByteInput footer = new(await ReadEndAsync(file, footerBytes + ParquetLayout.TrailerBytes, cancellation));
        return ThriftStruct.Read(ref footer).Number(ThriftFields.FileMetaData.NumRows);
    }

    private static async Task<byte[]> ReadEndAsync(Stream file, int length, CancellationToken cancellation)
    {
        if (length > file.Length)
            throw new InvalidDataException("the file is too short");
        byte[] end = new byte[length];
        file.Seek(-length, SeekOrigin.End);
        await file.ReadExactlyAsync(end, cancellation);
        return end;
    }

    // Each block has the number of its records and their length, and ends with the marker.
    private static async Task<long> OfAvroAsync(Stream file, CancellationToken cancellation)
    {
        await SkipAvroHeaderAsync(file, cancellation);
        long records = 0;
        while (file.Position < file.Length)
        {
            records += await ReadAvroLongAsync(file, cancellation);
            await SkipAvroBytesAsync(file, cancellation);
            file.Position += AvroSyncBytes;
        }
        return records;
    }

    // The metadata is a map in blocks. A block with a negative count has its length, and any other has the length of each key and value.
    private static async Task SkipAvroHeaderAsync(Stream file, CancellationToken cancellation)
    {
        file.Position = AvroMagicBytes;
        long entries;
        do
        {
            entries = await ReadAvroLongAsync(file, cancellation);
            for (long parts = entries < 0 ? 1 : 2 * entries; parts > 0; parts--)
                await SkipAvroBytesAsync(file, cancellation);
        } while (entries != 0);
        file.Position += AvroSyncBytes;
    }

    private static async Task SkipAvroBytesAsync(Stream file, CancellationToken cancellation)
    {
        long length = await ReadAvroLongAsync(file, cancellation);
        if (length < 0 || length > file.Length - file.Position)
            throw new InvalidDataException("a length does not fit the file");
        file.Position += length;
    }

    private static async Task<long> ReadAvroLongAsync(Stream file, CancellationToken cancellation)
    {
        byte[] bytes = new byte[AvroLongBytesMax];
        int length = await file.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellation);
        AvroInput input = new(bytes.AsSpan(0, length));
        long number = input.ReadLong();
        file.Position -= input.Remaining;
        return number;
    }
}
