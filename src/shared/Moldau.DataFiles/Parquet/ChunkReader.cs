using System.Buffers.Binary;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using Moldau.DataFiles.Columns;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using static Moldau.DataFiles.Parquet.ThriftFields;

namespace Moldau.DataFiles.Parquet;

/// <summary>Reads pages of Parquet's version 1, plain or with a dictionary. Anything else is an <see cref="InvalidDataException"/>.</summary>
internal sealed class ChunkReader
{
    private readonly List<long> dictionary = [];

    /// <summary>Appends the entries of a chunk.</summary>
    public void Read(StoredChunk chunk, ReadOnlySpan<byte> bytes, LeafValues target)
    {
        dictionary.Clear();
        var input = new ByteInput(bytes);
        using var page = new PooledBuffer();
        for ((long entries, long plainBytes) = (chunk.Entries, chunk.PlainBytes); entries > 0; plainBytes -= page.Length)
        {
            ThriftStruct header = ThriftStruct.Read(ref input);
            var kind = (PageKind)header.Number(PageHeader.Type);
            ThriftStruct details = Enum.IsDefined(kind)
                ? header.Struct(kind == PageKind.Data ? PageHeader.DataPageHeader : PageHeader.DictionaryPageHeader)
                : throw Unsupported("pages of version 2");
            ReadOnlySpan<byte> stored = input.Take(header.Number(PageHeader.CompressedPageSize));
            if (header.FindNumber(PageHeader.Crc) is { } crc && (uint)crc != Crc32.HashToUInt32(stored))
                throw Unsupported("a page with a wrong checksum");
            Decompress(chunk.Codec, stored, (int)plainBytes, page);
            long count = details.Number(DataPageHeader.NumValues);
            if (count < 0 || count > (kind == PageKind.Data ? entries : page.Length))
                throw Unsupported("a page with too many values");
            if (kind == PageKind.Dictionary)
                ReadPlain(chunk.Leaf, page.Span, LeafValues.Extend(dictionary, (int)count), target);
            else
                ReadData(chunk.Leaf, details, page.Span, (int)count, target);
            entries -= kind == PageKind.Data ? count : 0;
        }
    }

    private static InvalidDataException Unsupported(string what) => new($"it has {what}");

    private static void Decompress(CompressionType codec, ReadOnlySpan<byte> bytes, int bytesMax, PooledBuffer page)
    {
        page.Clear();
        try
        {
            RecordCompression.Decompress(codec, bytes, bytesMax, page);
        }
        catch (RecordFormatException e)
        {
            throw Unsupported($"a damaged page: {e.Message}");
        }
    }

    private static void ReadLevels(ref ByteInput input, long encoding, int max, Span<byte> levels)
    {
        if (max == 0)
            levels.Clear();
        else if (encoding == (int)PageEncoding.Rle)
            HybridRle.Read(input.Take(BinaryPrimitives.ReadInt32LittleEndian(input.Take(sizeof(int)))), HybridRle.WidthOf(max), levels);
        else
            throw Unsupported($"levels with the encoding {encoding}");
        if (levels.ContainsAnyExceptInRange((byte)0, (byte)max))
            throw Unsupported("damaged levels");
    }

    private static void ReadPlain(Leaf leaf, ReadOnlySpan<byte> bytes, Span<long> values, LeafValues target)
    {
        var input = new ByteInput(bytes);
        if (leaf.Physical == PhysicalType.Boolean)
        {
            HybridRle.Unpack(input.Take((values.Length + 7) / 8), 1, values);
            return;
        }
        int end = leaf.HasBytes ? target.Keep(bytes) + bytes.Length : 0;
        for (int i = 0; i < values.Length; i++)
        {
            long number = leaf.Physical switch
            {
                PhysicalType.Int32 or PhysicalType.Float or PhysicalType.Bytes => BinaryPrimitives.ReadInt32LittleEndian(input.Take(4)),
                PhysicalType.Int64 or PhysicalType.Double => BinaryPrimitives.ReadInt64LittleEndian(input.Take(8)),
                PhysicalType.FixedBytes => leaf.Length,
                _ => throw Unsupported($"values of the type {leaf.Physical}"),
            };
            values[i] = leaf.HasBytes ? Column.RangeOf(end - input.Rest.Length, input.Take(number).Length) : number;
        }
    }

    private void ReadData(Leaf leaf, ThriftStruct header, ReadOnlySpan<byte> page, int count, LeafValues target)
    {
        var input = new ByteInput(page);
        ReadLevels(
            ref input,
            header.Number(DataPageHeader.RepetitionLevelEncoding),
            leaf.RepetitionMax,
            LeafValues.Extend(target.Repetitions, count)
        );
        Span<byte> definitions = LeafValues.Extend(target.Definitions, count);
        ReadLevels(ref input, header.Number(DataPageHeader.DefinitionLevelEncoding), leaf.DefinitionMax, definitions);
        Span<long> values = LeafValues.Extend(target.Values, definitions.Count((byte)leaf.DefinitionMax));
        var encoding = (PageEncoding)header.Number(DataPageHeader.Encoding);
        if (encoding == PageEncoding.Plain || values.IsEmpty)
        {
            ReadPlain(leaf, input.Rest, values, target);
            return;
        }
        int width = encoding is PageEncoding.PlainDictionary or PageEncoding.RleDictionary
            ? input.Take(1)[0]
            : throw Unsupported($"values with the encoding {encoding}");
        HybridRle.Read(input.Rest, width, values);
        ReadOnlySpan<long> entries = CollectionsMarshal.AsSpan(dictionary);
        foreach (ref long value in values)
            value = value < entries.Length ? entries[(int)value] : throw Unsupported("an index beyond its dictionary");
    }
}
