using Moldau.Streams.Contract;

namespace Moldau.Streams.Disk;

/// <summary>Keeps the writes of a task in memory, above the committed state, until they are committed. Dropping the object aborts them.</summary>
internal sealed class UncommittedStore(DiskStore committed) : IOrderedStore
{
    private readonly MemoryLayer writes = new();
    private ILayer[]? below;
    private ILayer[] layers = [];

    public long Bytes => writes.Bytes;

    private ILayer[] Layers
    {
        get
        {
            if (below != committed.Layers)
                layers = [writes, .. below = committed.Layers];
            return layers;
        }
    }

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) => LayerStack.TryGet(Layers, key, out value);

    public IStoreCursor Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool backward = false) =>
        new MergingCursor(Layers, from, to, backward);

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => writes.Put(key, value);

    public void Delete(ReadOnlySpan<byte> key) => writes.Delete(key, committed.Layers);

    public void DeleteRange(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) => writes.DeleteRange(from, to);

    /// <summary>Makes the writes part of the committed state, after their transaction was committed.</summary>
    public void Commit(Checkpoint checkpoint)
    {
        committed.Apply(writes);
        committed.Checkpoint = checkpoint;
        // Would keep a layer in memory after its flush.
        (below, layers) = (null, []);
    }
}
