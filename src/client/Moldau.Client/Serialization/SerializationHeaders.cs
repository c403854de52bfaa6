using Moldau.Protocol.Batches;

namespace Moldau.Client.Serialization;

/// <summary>Represents the headers of the record that a deserializer reads, or a serializer writes. Only a serializer can change them.</summary>
public readonly struct SerializationHeaders
{
    private readonly RecordHeaders read;
    private readonly List<RecordHeader>? written;

    /// <summary>Initializes the headers of a record that was read.</summary>
    public SerializationHeaders(RecordHeaders headers) => read = headers;

    /// <summary>Initializes the headers of a record to write. <see cref="Set"/> and <see cref="Remove"/> change the list.</summary>
    public SerializationHeaders(List<RecordHeader> headers) => written = headers;

    private List<RecordHeader> Changeable =>
        written
        ?? throw new InvalidOperationException(
            "the serializer writes headers, which only Serialize can do for a record of a Producer<TKey, TValue> or of a stream, and not for a state store"
        );

    /// <inheritdoc cref="RecordHeaders.Find"/>
    public RecordHeader? Find(string key)
    {
        if (written is null)
            return read.Find(key);
        for (int i = written.Count - 1; i >= 0; i--)
        {
            if (written[i].HasKey(key))
                return written[i];
        }

        return null;
    }

    /// <inheritdoc cref="RecordHeaders.GetText"/>
    public string? GetText(string key) => Find(key)?.ValueText;

    /// <summary>Returns all headers in their order.</summary>
    public RecordHeader[] ToArray() => written?.ToArray() ?? read.ToArray();

    /// <summary>Adds a header, which replaces those with its key.</summary>
    /// <exception cref="InvalidOperationException">The headers cannot be changed.</exception>
    public void Set(RecordHeader header)
    {
        List<RecordHeader> headers = Changeable;
        for (int i = headers.Count - 1; i >= 0; i--)
        {
            if (headers[i].Key.Span.SequenceEqual(header.Key.Span))
                headers.RemoveAt(i);
        }

        headers.Add(header);
    }

    /// <summary>Removes the headers that match a condition.</summary>
    /// <exception cref="InvalidOperationException">The headers cannot be changed.</exception>
    public void Remove(Predicate<RecordHeader> match) => Changeable.RemoveAll(match);
}
