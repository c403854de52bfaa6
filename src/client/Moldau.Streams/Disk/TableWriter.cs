using System.Buffers;

namespace Moldau.Streams.Disk;

/// <summary>Writes the format of <see cref="TableFile"/>.</summary>
internal sealed class TableWriter(IStateFile file, long id, int blockBytes)
{
    private const int BlocksPerSection = 32;

    // Stays out of the large object heap.
    private const int WriteBytes = 56 * 1024;

    private readonly ArrayBufferWriter<byte> unwritten = new();
    private readonly BlockBuilder data = new(),
        section = new(),
        root = new();
    private readonly List<(byte[] LastKey, BlockPlace Place)> blocks = [];
    private readonly List<ulong> hashes = [];
    private byte[]? firstKey;
    private long written;

    /// <summary>Adds an entry whose key is above all earlier ones.</summary>
    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isTombstone)
    {
        firstKey ??= key.ToArray();
        data.Add(key, value, isTombstone);
        hashes.Add(new SoughtKey(key).Hash);
        if (data.Length < blockBytes)
            return;
        EndData();
        if (blocks.Count == BlocksPerSection)
            EndSection();
    }

    /// <summary>Writes the rest, and makes the file durable.</summary>
    public TableDescription Finish(KeyRangeSet deleted)
    {
        if (!data.IsEmpty)
            EndData();
        if (blocks.Count > 0)
            EndSection();
        BlockPlace place = Append(root);
        file.Write(written, unwritten.WrittenSpan);
        file.Flush();
        return new TableDescription(id, place, firstKey ?? [], deleted);
    }

    private void EndData() => blocks.Add((data.LastKey.ToArray(), Append(data)));

    private void EndSection()
    {
        section.Add([], BloomFilter.Build(hashes));
        foreach ((byte[] lastKey, BlockPlace place) in blocks)
            section.Add(lastKey, place);
        root.Add(blocks[^1].LastKey, Append(section));
        blocks.Clear();
        hashes.Clear();
    }

    private BlockPlace Append(BlockBuilder block)
    {
        if (unwritten.WrittenCount >= WriteBytes)
        {
            file.Write(written, unwritten.WrittenSpan);
            written += unwritten.WrittenCount;
            unwritten.ResetWrittenCount();
        }

        var place = new BlockPlace(written + unwritten.WrittenCount, block.Length);
        block.Finish(unwritten.GetSpan(place.Length)[..place.Length], id, place.Position);
        unwritten.Advance(place.Length);
        return place;
    }
}
