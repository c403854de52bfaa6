using Moldau.Tables.Columns;
using Moldau.Tables.Decoding;
using Moldau.Tables.Upserts;

namespace Moldau.Tables.Writing;

/// <summary>Represents a decoder with its columns in one batch.</summary>
/// <param name="Event">The reader of what Debezium's events say about their row; null for other records.</param>
internal sealed record BoundDecoder(RecordDecoder Decoder, RowBatch Batch, Binding Target, ChangeEvent? Event);

/// <summary>Represents a key or value that is ready to be read.</summary>
/// <param name="decoder">The decoder; null if the record has no such part, or a key that none can read.</param>
/// <param name="data">The data, without the id of its schema.</param>
internal readonly ref struct RecordPart(BoundDecoder? decoder, ReadOnlySpan<byte> data)
{
    private readonly ReadOnlySpan<byte> data = data;

    public BoundDecoder? Bound => decoder;

    /// <summary>Gets whether the part that was read needs other columns.</summary>
    public bool HasWish => decoder?.Decoder.HasWish == true;

    public ReadOnlySpan<byte> Data => data;

    /// <summary>Reads the part into a row, and returns what it means as a value.</summary>
    public ChangeKind Read(int row)
    {
        if (decoder is null)
            return ChangeKind.Delete;
        decoder.Event?.Begin();
        decoder.Decoder.Read(data, decoder.Target, row);
        return decoder.Event?.KindAt(row) ?? ChangeKind.Upsert;
    }
}
