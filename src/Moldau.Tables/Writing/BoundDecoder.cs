using Moldau.Tables.Columns;
using Moldau.Tables.Decoding;

namespace Moldau.Tables.Writing;

/// <summary>Represents a decoder with its columns in one batch.</summary>
/// <param name="Row">The part of a value that has the fields of the row.</param>
internal sealed record BoundDecoder(RecordDecoder Decoder, RowBatch Batch, Binding Target, Binding Row);

/// <summary>Represents a key or value that is ready to be read.</summary>
/// <param name="decoder">The decoder; null if the record has no such part.</param>
/// <param name="data">The data, without the id of its schema.</param>
internal readonly ref struct RecordPart(BoundDecoder? decoder, ReadOnlySpan<byte> data)
{
    private readonly ReadOnlySpan<byte> data = data;

    /// <summary>Reads the part into a row. Returns false if it is null, or an event of Debezium that deletes.</summary>
    public bool Read(int row)
    {
        if (decoder is null)
            return false;
        decoder.Row.WasOpened = false;
        decoder.Decoder.Read(data, decoder.Target, row);
        return ReferenceEquals(decoder.Row, decoder.Target) || decoder.Row.WasOpened;
    }
}
