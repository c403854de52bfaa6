namespace Moldau.Streams.Disk;

/// <summary>Describes a table in the manifest.</summary>
/// <param name="Id">A random number, which is part of the name of the file and of its checksums.</param>
/// <param name="Root">The last block of the file.</param>
/// <param name="FirstKey">The lowest key; empty if there is none.</param>
/// <param name="Deleted">The ranges that are deleted in older tables.</param>
internal sealed record TableDescription(long Id, BlockPlace Root, byte[] FirstKey, KeyRangeSet Deleted)
{
    public long Bytes => Root.Position + Root.Length;
}

/// <summary>Reads an immutable file of sorted entries. Thread-safe.</summary>
/// <remarks>
/// The file is a tree of blocks in three levels. The root has the last key and the place of each section, and is the only block that stays
/// in memory: 0.05% of the file. A section has a Bloom filter of its keys as its first entry, and then the last key and the place of each of
/// its data blocks.
/// </remarks>
internal sealed class TableFile : ILayer, IDisposable
{
    private readonly IStateFile file;
    private readonly BlockCache cache;
    private readonly Block root;
    private volatile StoreDamagedException? damage;

    /// <exception cref="StoreDamagedException">The root cannot be read.</exception>
    public TableFile(string name, TableDescription description, IStateFile file, BlockCache cache)
    {
        (Name, Description, this.file, this.cache) = (name, description, file, cache);
        root = ReadBlock(description.Root);
    }

    public string Name { get; }

    public TableDescription Description { get; }

    public KeyRangeSet Deleted => Description.Deleted;

    /// <summary>Gets why a read has failed; null if none has.</summary>
    public StoreDamagedException? Damage => damage;

    private ReadOnlySpan<byte> LastKey => root.KeyAt(root.Count - 1).Span;

    /// <summary>Returns whether all keys are in one of some ranges.</summary>
    public bool IsWithin(KeyRangeSet ranges) => root.Count == 0 || ranges.Find(Description.FirstKey)?.Contains(LastKey) == true;

    public Presence Find(ref SoughtKey key, out ReadOnlyMemory<byte> value)
    {
        value = default;
        if (SectionOf(ref key) is not { } section)
            return Presence.Unknown;
        Block data = Load(section.PlaceAt(section.LowerBound(key.Bytes, low: 1)), caches: true);
        int index = data.LowerBound(key.Bytes);
        if (!data.KeyAt(index).Span.SequenceEqual(key.Bytes))
            return Presence.Unknown;
        value = data.ValueAt(index);
        return data.IsTombstone(index) ? Presence.Tombstone : Presence.Value;
    }

    public bool MayContain(ref SoughtKey key) => SectionOf(ref key) is not null;

    public bool Overlaps(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) =>
        root.Count > 0 && from.SequenceCompareTo(LastKey) <= 0 && to.SequenceCompareTo(Description.FirstKey) > 0;

    public LayerCursor OpenCursor(bool caches) => new Cursor(this, caches);

    public void Dispose() => file.Dispose();

    private Block? SectionOf(ref SoughtKey key)
    {
        if (key.Bytes.SequenceCompareTo(Description.FirstKey) < 0)
            return null;
        int index = root.LowerBound(key.Bytes);
        if (index == root.Count)
            return null;
        Block section = Load(root.PlaceAt(index), caches: true);
        return BloomFilter.MayContain(section.ValueAt(0).Span, key.Hash) ? section : null;
    }

    private Block Load(BlockPlace place, bool caches)
    {
        if (!caches)
            return ReadBlock(place);
        if (cache.Find(Description.Id, place.Position) is { } cached)
            return cached;
        Block block = ReadBlock(place);
        cache.Add(Description.Id, place.Position, block);
        return block;
    }

    private Block ReadBlock(BlockPlace place)
    {
        byte[] bytes = GC.AllocateUninitializedArray<byte>(place.Length);
        try
        {
            if (file.Read(place.Position, bytes) == bytes.Length && Block.IsIntact(bytes, Description.Id, place.Position))
                return new Block(bytes);
        }
        catch (IOException e)
        {
            throw damage = new StoreDamagedException($"{Name} cannot be read at position {place.Position}: {e.Message}", e);
        }

        throw damage = new StoreDamagedException($"{Name} has a wrong checksum at position {place.Position}");
    }

    private sealed class Cursor(TableFile table, bool caches) : LayerCursor
    {
        private Block section = null!,
            data = null!;
        private int inRoot,
            inSection,
            inData;

        public override void Seek(ReadOnlySpan<byte> key, bool backward)
        {
            inRoot = table.root.LowerBound(key);
            if (inRoot == table.root.Count)
            {
                IsValid = backward && EnterSection(inRoot - 1, backward);
                Expose();
                return;
            }

            section = table.Load(table.root.PlaceAt(inRoot), caches);
            inSection = section.LowerBound(key, low: 1);
            data = table.Load(section.PlaceAt(inSection), caches);
            inData = data.LowerBound(key);
            IsValid = true;
            if (backward)
                Move(backward);
            else
                Expose();
        }

        public override void Move(bool backward)
        {
            int step = backward ? -1 : 1;
            inData += step;
            if (inData < 0 || inData == data.Count)
                IsValid = EnterData(inSection + step, backward) || EnterSection(inRoot + step, backward);
            Expose();
        }

        private bool EnterSection(int index, bool backward)
        {
            if (index < 0 || index == table.root.Count)
                return false;
            section = table.Load(table.root.PlaceAt(inRoot = index), caches);
            return EnterData(backward ? section.Count - 1 : 1, backward);
        }

        private bool EnterData(int index, bool backward)
        {
            if (index < 1 || index == section.Count)
                return false;
            data = table.Load(section.PlaceAt(inSection = index), caches);
            inData = backward ? data.Count - 1 : 0;
            return true;
        }

        private void Expose()
        {
            if (IsValid)
                (Key, Value, IsTombstone) = (data.KeyAt(inData), data.ValueAt(inData), data.IsTombstone(inData));
        }
    }
}
