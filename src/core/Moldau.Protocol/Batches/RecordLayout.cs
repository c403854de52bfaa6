namespace Moldau.Protocol.Batches;

/// <summary>
/// Positions of the parts of a record with magic 2. <see cref="Read"/> has checked every length against the remaining bytes. A length of -1
/// is null, and so is any smaller number, as in Kafka.
/// </summary>
internal struct RecordLayout
{
    public int Start;
    public byte Attributes;
    public long TimestampDelta;
    public int OffsetDelta;
    public int KeyStart;
    public int KeyLength;
    public int ValueStart;
    public int ValueLength;
    public int HeadersStart;
    public int HeaderCount;
    public int End;

    /// <summary>
    /// Reads the record at <paramref name="position"/>, but not the content of key and value. Returns null, or the reason why the record is
    /// invalid.
    /// </summary>
    public static string? Read(ReadOnlySpan<byte> source, int position, out RecordLayout layout)
    {
        layout = default;
        layout.Start = position;
        if (!RecordVarint.TryRead32(source, ref position, out int size))
            return "the length is truncated or too long";
        if (size < 0 || size > source.Length - position)
            return $"the length is {size}, but {source.Length - position} bytes are left";
        layout.End = position + size;
        // No part of the record may extend beyond its end.
        ReadOnlySpan<byte> record = source[..layout.End];
        if (position == layout.End)
            return "the record is empty";
        layout.Attributes = record[position++];
        if (!RecordVarint.TryRead64(record, ref position, out layout.TimestampDelta))
            return "the timestamp delta is truncated or too long";
        if (!RecordVarint.TryRead32(record, ref position, out layout.OffsetDelta))
            return "the offset delta is truncated or too long";
        if (!Skip(record, ref position, out layout.KeyStart, out layout.KeyLength))
            return "the key exceeds the record";
        if (!Skip(record, ref position, out layout.ValueStart, out layout.ValueLength))
            return "the value exceeds the record";
        if (!RecordVarint.TryRead32(record, ref position, out layout.HeaderCount))
            return "the header count is truncated or too long";
        layout.HeadersStart = position;
        if (layout.HeaderCount != 0 && !SkipHeaders(record, ref position, layout.HeaderCount))
            return $"the {layout.HeaderCount} headers exceed the record";
        return position == layout.End ? null : $"{layout.End - position} bytes follow the headers";
    }

    /// <summary>Reads a length, and moves past that many bytes. Returns false if they exceed the record.</summary>
    public static bool Skip(ReadOnlySpan<byte> record, ref int position, out int start, out int length)
    {
        bool read = RecordVarint.TryRead32(record, ref position, out length);
        start = position;
        if (!read || length > record.Length - position)
            return false;
        if (length > 0)
            position += length;
        return true;
    }

    private static bool SkipHeaders(ReadOnlySpan<byte> record, ref int position, int count)
    {
        // A header has at least two bytes.
        if (count < 0 || count > (record.Length - position) / 2)
            return false;
        for (int i = 0; i < count; i++)
        {
            if (!Skip(record, ref position, out _, out int keyLength) || keyLength < 0)
                return false;
            if (!Skip(record, ref position, out _, out _))
                return false;
        }

        return true;
    }
}
