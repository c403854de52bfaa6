namespace Moldau.Protocol.Batches;

/// <summary>
/// Enumerates consecutive batches of any magic, without verifying checksums. <see cref="State"/> tells why the enumeration ended.
/// A fetch response normally ends with a truncated batch, which is not an error.
/// </summary>
public ref struct RecordBatchEnumerator
{
    private readonly ReadOnlySpan<byte> source;
    private int size;

    /// <summary>Initializes an enumerator before the first batch of <paramref name="source"/>.</summary>
    public RecordBatchEnumerator(ReadOnlySpan<byte> source)
    {
        this.source = source;
        State = BatchScan.Batch;
    }

    /// <summary>Gets the result of the last <see cref="MoveNext"/>.</summary>
    public BatchScan State { get; private set; }

    /// <summary>Gets the position of the current batch. After the last batch it is the end of all complete batches.</summary>
    public int Position { get; private set; }

    /// <summary>Gets the bytes of the current batch.</summary>
    public readonly ReadOnlySpan<byte> CurrentBytes => source.Slice(Position, size);

    /// <summary>Gets the header of the current batch.</summary>
    public readonly RecordBatchHeader Current => new(CurrentBytes);

    /// <summary>Moves to the next complete batch. Returns false at the end and before a truncated or corrupt batch.</summary>
    public bool MoveNext()
    {
        if (State != BatchScan.Batch)
            return false;
        Position += size;
        State = RecordBatch.Probe(source[Position..], out size);
        if (State == BatchScan.Batch)
            return true;
        size = 0;
        return false;
    }

    /// <summary>Moves to the next complete batch. Returns false at the end and before a truncated batch.</summary>
    /// <exception cref="RecordFormatException">No batch starts here (<see cref="RecordFormatError.Batch"/>), or the batch is smaller than
    /// its header (<see cref="RecordFormatError.Checksum"/>).</exception>
    public bool MoveNextOrThrow()
    {
        if (MoveNext())
            return true;
        if (State == BatchScan.Corrupt)
            throw Corruption();
        return false;
    }

    internal readonly RecordFormatException Corruption()
    {
        RecordBatch.Probe(source[Position..], out int claimed);
        return claimed == 0
            ? new(RecordFormatError.Batch, $"no batch starts at byte {Position}: invalid length or magic byte")
            : new(RecordFormatError.Checksum, $"the batch at byte {Position} has {claimed} bytes, which is less than its header");
    }

    /// <summary>Returns the enumerator itself, for <c>foreach</c>.</summary>
    public readonly RecordBatchEnumerator GetEnumerator() => this;
}
