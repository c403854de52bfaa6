using Moldau.Client.Producing;
using Moldau.Protocol.Batches;

namespace Moldau.Commands.Records;

/// <summary>Parses lines that hold a value, or a key and a value.</summary>
internal sealed class TextLineParser : ILineParser
{
    public required string Topic { get; init; }

    public required int? Partition { get; init; }

    /// <summary>Gets the separator between key and value; null if lines have no key.</summary>
    public required byte[]? KeySeparator { get; init; }

    /// <summary>Gets the text that represents a null key or value; null if there is none.</summary>
    public required byte[]? NullMarker { get; init; }

    public required RecordHeader[] Headers { get; init; }

    public ProducerRecord Parse(ReadOnlyMemory<byte> line)
    {
        NullableBytes key = default;
        if (KeySeparator is { } separator)
        {
            int index = line.Span.IndexOf(separator);
            if (index < 0)
                throw new InvalidLineException("the key separator is missing");
            key = ToBytes(line[..index]);
            line = line[(index + separator.Length)..];
        }

        return new ProducerRecord(Topic, key, ToBytes(line)) { Partition = Partition, Headers = Headers };
    }

    private NullableBytes ToBytes(ReadOnlyMemory<byte> text) =>
        NullMarker is { } marker && text.Span.SequenceEqual(marker) ? default : new NullableBytes(text);
}
