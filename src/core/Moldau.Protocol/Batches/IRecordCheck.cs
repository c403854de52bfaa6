namespace Moldau.Protocol.Batches;

/// <summary>Judges the records of one produced batch, in the walk that validates it. Used by one thread.</summary>
public interface IRecordCheck
{
    /// <summary>
    /// Gets whether an objection is final. Otherwise the check may lack the latest schemas, and the batch gets an error that producers retry.
    /// </summary>
    bool IsFinal { get; }

    /// <summary>Returns why a record must not be stored; null if it may be.</summary>
    string? Objection(in CheckedRecord record);
}

/// <summary>Represents a record of a produced batch, whose lengths are valid.</summary>
public readonly ref struct CheckedRecord
{
    private readonly ReadOnlySpan<byte> records;

    // A reference, so that the walk copies no layout for each record.
    private readonly ref readonly RecordLayout layout;

    internal CheckedRecord(ReadOnlySpan<byte> records, in RecordLayout layout)
    {
        this.records = records;
        this.layout = ref layout;
    }

    /// <summary>Gets the key. Returns false if it is null.</summary>
    public bool TryGetKey(out ReadOnlySpan<byte> key) => TrySlice(layout.KeyStart, layout.KeyLength, out key);

    /// <summary>Gets the value. Returns false if it is null.</summary>
    public bool TryGetValue(out ReadOnlySpan<byte> value) => TrySlice(layout.ValueStart, layout.ValueLength, out value);

    /// <summary>Gets the value of the last header with a name, which is the one that deserializers read. Returns false if it is absent or null.</summary>
    public bool TryGetHeader(ReadOnlySpan<byte> name, out ReadOnlySpan<byte> value)
    {
        value = default;
        bool isFound = false;
        int position = layout.HeadersStart;
        for (int i = 0; i < layout.HeaderCount; i++)
        {
            RecordLayout.Skip(records, ref position, out int nameStart, out int nameLength);
            RecordLayout.Skip(records, ref position, out int valueStart, out int valueLength);
            if (records.Slice(nameStart, nameLength).SequenceEqual(name))
                isFound = TrySlice(valueStart, valueLength, out value);
        }

        return isFound;
    }

    private bool TrySlice(int start, int length, out ReadOnlySpan<byte> bytes)
    {
        bytes = length < 0 ? default : records.Slice(start, length);
        return length >= 0;
    }
}
