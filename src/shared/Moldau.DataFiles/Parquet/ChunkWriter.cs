using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using Moldau.Protocol.Compression;
using Snappier;
using static Moldau.DataFiles.Parquet.ThriftFields;

namespace Moldau.DataFiles.Parquet;

/// <summary>Describes one leaf of a row group in a file.</summary>
/// <param name="Start">The position of its first page, which is the dictionary if it has one.</param>
/// <param name="DataStart">The position of its first page of data.</param>
/// <param name="PlainBytes">Its size without compression.</param>
internal sealed record Chunk(long Start, long DataStart, long PlainBytes, LeafBounds Bounds, int Codec);

/// <summary>
/// Writes leaves as pages of Parquet's version 1, with a dictionary or plain: what every reader of Iceberg reads. Its
/// buffers serve one leaf after the other.
/// </summary>
/// <param name="codec">One of <see cref="Codec"/>.</param>
internal sealed class ChunkWriter(int codec)
{
    private const int PageBytes = 1024 * 1024,
        PageEntries = 128 * 1024,
        GzipLevel = 6,
        ZstdLevel = 3;

    private readonly ValueDictionary dictionary = new();
    private readonly ArrayBufferWriter<byte> page = new();
    private long savedBytes;

    /// <summary>Returns the bytes that a value takes in the plain encoding; one for a boolean.</summary>
    public static int SizeOf(Leaf leaf, long value) =>
        leaf.Physical switch
        {
            PhysicalType.Boolean => 1,
            PhysicalType.Int32 or PhysicalType.Float => 4,
            PhysicalType.Bytes => 4 + (int)value,
            PhysicalType.FixedBytes => leaf.Length,
            _ => 8,
        };

    /// <summary>Appends a leaf to an output whose first byte is at a position of the file.</summary>
    public Chunk Write(LeafBounds bounds, LeafValues source, ArrayBufferWriter<byte> output, long position)
    {
        TableLeaf leaf = bounds.Leaf;
        long start = position + output.WrittenCount;
        bool hasDictionary = dictionary.TryBuild(leaf, source);
        bounds.Add(source, CollectionsMarshal.AsSpan(hasDictionary ? dictionary.Entries : source.Values));
        savedBytes = 0;
        if (hasDictionary)
        {
            WritePlain(leaf, source, CollectionsMarshal.AsSpan(dictionary.Entries));
            EndPage(PageKind.Dictionary, dictionary.Entries.Count, PageEncoding.PlainDictionary, output);
        }
        long dataStart = position + output.WrittenCount;
        for ((int entry, int value) = (0, 0); entry < source.Definitions.Count; )
        {
            (int entryEnd, int valueEnd) = FindPageEnd(leaf, source, entry, value, hasDictionary);
            WriteLevels(CollectionsMarshal.AsSpan(source.Repetitions)[entry..entryEnd], leaf.RepetitionMax);
            WriteLevels(CollectionsMarshal.AsSpan(source.Definitions)[entry..entryEnd], leaf.DefinitionMax);
            if (hasDictionary)
                WriteIndexes(CollectionsMarshal.AsSpan(dictionary.Indexes)[value..valueEnd]);
            else
                WritePlain(leaf, source, CollectionsMarshal.AsSpan(source.Values)[value..valueEnd]);
            EndPage(PageKind.Data, entryEnd - entry, hasDictionary ? PageEncoding.PlainDictionary : PageEncoding.Plain, output);
            (entry, value) = (entryEnd, valueEnd);
        }
        bounds.SizeBytes = position + output.WrittenCount - start;
        return new Chunk(start, dataStart, bounds.SizeBytes + savedBytes, bounds, codec);
    }

    // A page ends with a row.
    private static (int Entry, int Value) FindPageEnd(Leaf leaf, LeafValues source, int entry, int value, bool hasDictionary)
    {
        ReadOnlySpan<byte> definitions = CollectionsMarshal.AsSpan(source.Definitions);
        ReadOnlySpan<byte> repetitions = CollectionsMarshal.AsSpan(source.Repetitions);
        (int end, byte max) = (Math.Min(entry + PageEntries, definitions.Length), (byte)leaf.DefinitionMax);
        if (leaf.HasBytes && !hasDictionary)
            end = entry + CountWithinPage(definitions[entry..end], max, CollectionsMarshal.AsSpan(source.Values)[value..]);
        while (end < definitions.Length && repetitions[end] != 0)
            end++;
        return (end, value + definitions[entry..end].Count(max));
    }

    // Returns the number of entries up to the value with which the page has its size.
    private static int CountWithinPage(ReadOnlySpan<byte> definitions, byte max, ReadOnlySpan<long> ranges)
    {
        int count = 0;
        for ((long bytes, int next) = (0, 0); count < definitions.Length && bytes < PageBytes; count++)
            bytes += definitions[count] == max ? (int)ranges[next++] : 0;
        return count;
    }

    private void WriteLevels(ReadOnlySpan<byte> levels, int max)
    {
        if (max == 0)
            return;
        int start = page.WrittenCount;
        page.Write(stackalloc byte[sizeof(int)]);
        HybridRle.Write(levels, HybridRle.WidthOf(max), page);
        BinaryPrimitives.WriteInt32LittleEndian(
            MemoryMarshal.AsMemory(page.WrittenMemory).Span[start..],
            page.WrittenCount - start - sizeof(int)
        );
    }

    private void WriteIndexes(ReadOnlySpan<int> indexes)
    {
        int width = Math.Max(1, HybridRle.WidthOf(dictionary.Entries.Count - 1));
        page.Write([(byte)width]);
        HybridRle.Write(indexes, width, page);
    }

    private void WritePlain(Leaf leaf, LeafValues source, ReadOnlySpan<long> values)
    {
        if (leaf.Physical == PhysicalType.Boolean)
        {
            HybridRle.PackBits(values, 1, page);
            return;
        }
        if (leaf.Physical is PhysicalType.Int64 or PhysicalType.Double && BitConverter.IsLittleEndian)
        {
            page.Write(MemoryMarshal.AsBytes(values));
            return;
        }
        int bytes = values.Length * SizeOf(leaf, 0);
        foreach (long range in leaf.Physical == PhysicalType.Bytes ? values : [])
            bytes += (int)range;
        Span<byte> target = page.GetSpan(bytes + sizeof(long));
        foreach (long value in values)
        {
            // The low bytes of the eight are a smaller number, or the length of a range.
            int size = SizeOf(leaf, value);
            BinaryPrimitives.WriteInt64LittleEndian(target, value);
            if (leaf.HasBytes)
                source.BytesOf(value).CopyTo(target[(size - (int)value)..]);
            target = target[size..];
        }
        page.Advance(bytes);
    }

    // Parquet has Snappy's plain blocks, without the framing that Kafka adds.
    private void Compress(ReadOnlySpan<byte> plain, PooledBuffer target)
    {
        if (codec == Codec.Snappy)
            target.Advance(Snappy.Compress(plain, target.GetSpan(Snappy.GetMaxCompressedLength(plain.Length))));
        else if (codec == Codec.Uncompressed)
            target.Write(plain);
        else if (codec == Codec.Gzip)
            RecordCompression.Compress(CompressionType.Gzip, GzipLevel, plain, target);
        else
            RecordCompression.Compress(CompressionType.Zstd, ZstdLevel, plain, target);
    }

    private void EndPage(PageKind kind, int count, PageEncoding encoding, ArrayBufferWriter<byte> output)
    {
        using var compressed = new PooledBuffer();
        Compress(page.WrittenSpan, compressed);
        ThriftWriter header = new ThriftWriter(output)
            .Int(PageHeader.Type, (int)kind)
            .Int(PageHeader.UncompressedPageSize, page.WrittenCount);
        header.Int(PageHeader.CompressedPageSize, compressed.Length).Int(PageHeader.Crc, (int)Crc32.HashToUInt32(compressed.Span));
        header.Begin(kind == PageKind.Data ? PageHeader.DataPageHeader : PageHeader.DictionaryPageHeader);
        header.Int(DataPageHeader.NumValues, count).Int(DataPageHeader.Encoding, (int)encoding);
        if (kind == PageKind.Data)
            header
                .Int(DataPageHeader.DefinitionLevelEncoding, (int)PageEncoding.Rle)
                .Int(DataPageHeader.RepetitionLevelEncoding, (int)PageEncoding.Rle);
        header.End().End();
        output.Write(compressed.Span);
        savedBytes += page.WrittenCount - compressed.Length;
        page.ResetWrittenCount();
    }
}
