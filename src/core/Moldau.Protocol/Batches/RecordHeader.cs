using System.Text;

namespace Moldau.Protocol.Batches;

/// <summary>A header of a record (KIP-82). Keys should be UTF-8, may repeat, and are kept unchanged.</summary>
public readonly struct RecordHeader(ReadOnlyMemory<byte> key, NullableBytes value)
{
    /// <summary>Initializes a header with a text key.</summary>
    public RecordHeader(string key, NullableBytes value)
        : this(Encoding.UTF8.GetBytes(key), value) { }

    /// <summary>Gets the key, which is never null.</summary>
    public ReadOnlyMemory<byte> Key { get; } = key;

    /// <summary>Gets the value.</summary>
    public NullableBytes Value { get; } = value;

    /// <summary>Gets the key as text. Bytes that are not UTF-8 become U+FFFD.</summary>
    public string KeyText => Encoding.UTF8.GetString(Key.Span);

    /// <summary>Gets the value as text; null if there is none. Bytes that are not UTF-8 become U+FFFD.</summary>
    public string? ValueText => Value.HasValue ? Encoding.UTF8.GetString(Value.Span) : null;

    /// <summary>Returns a header whose value is text in UTF-8.</summary>
    public static RecordHeader FromText(string key, string? value) => new(key, value is null ? null : Encoding.UTF8.GetBytes(value));

    /// <summary>Returns whether the header has a key. Keys are case-sensitive.</summary>
    public bool HasKey(string key) => Ascii.IsValid(key) ? Ascii.Equals(Key.Span, key) : KeyText == key;
}

/// <summary>The headers of a record, decoded while they are enumerated.</summary>
public readonly struct RecordHeaders
{
    private readonly ReadOnlyMemory<byte> bytes;

    internal RecordHeaders(ReadOnlyMemory<byte> bytes, int count)
    {
        this.bytes = bytes;
        Count = count;
    }

    /// <summary>Gets the number of headers.</summary>
    public int Count { get; }

    /// <summary>Enumerates the headers in order.</summary>
    public Enumerator GetEnumerator() => new(bytes, Count);

    /// <summary>Returns the last header with a key, as Java's <c>lastHeader</c> does; null if there is none.</summary>
    public RecordHeader? Find(string key)
    {
        RecordHeader? last = null;
        foreach (RecordHeader header in this)
        {
            if (header.HasKey(key))
                last = header;
        }

        return last;
    }

    /// <summary>Returns the value of the last header with a key as text; null if there is none.</summary>
    public string? GetText(string key) => Find(key)?.ValueText;

    /// <summary>Returns an array with copies of the headers.</summary>
    public RecordHeader[] ToArray()
    {
        RecordHeader[] headers = new RecordHeader[Count];
        int index = 0;
        foreach (RecordHeader header in this)
            headers[index++] = new(header.Key.ToArray(), header.Value.ToArray());
        return headers;
    }

    /// <summary>Enumerates headers. The lengths need no check, because the record was validated before.</summary>
    public struct Enumerator
    {
        private readonly ReadOnlyMemory<byte> bytes;
        private int left;
        private int position;

        internal Enumerator(ReadOnlyMemory<byte> bytes, int count)
        {
            this.bytes = bytes;
            left = count;
        }

        /// <summary>Gets the current header.</summary>
        public RecordHeader Current { get; private set; }

        /// <summary>Moves to the next header.</summary>
        public bool MoveNext()
        {
            if (left == 0)
                return false;
            left--;
            ReadOnlyMemory<byte> key = Take().Memory;
            Current = new(key, Take());
            return true;
        }

        private NullableBytes Take()
        {
            bool read = RecordVarint.TryRead32(bytes.Span, ref position, out int length);
            Invariant.That(read);
            if (length < 0)
                return NullableBytes.Null;
            ReadOnlyMemory<byte> taken = bytes.Slice(position, length);
            position += length;
            return new(taken);
        }
    }
}
