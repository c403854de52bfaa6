using System.Buffers;

namespace Moldau.Tables.Parquet;

/// <summary>Represents the pages of a leaf, whose positions count from the first of these bytes.</summary>
internal sealed record EncodedLeaf(Chunk Chunk, byte[] Pages);

/// <summary>Encodes one leaf after the other with the same buffers. Not thread-safe.</summary>
internal sealed class LeafEncoder
{
    private readonly ChunkWriter chunks = new();
    private readonly LeafValues values = new();
    private readonly ArrayBufferWriter<byte> output = new();

    /// <param name="fill">Replaces the values by those of the leaf.</param>
    public EncodedLeaf Encode(TableLeaf leaf, Action<TableLeaf, LeafValues> fill)
    {
        fill(leaf, values);
        output.ResetWrittenCount();
        Chunk chunk = chunks.Write(leaf, values, output);
        values.Release();
        return new EncodedLeaf(chunk, output.WrittenSpan.ToArray());
    }
}
