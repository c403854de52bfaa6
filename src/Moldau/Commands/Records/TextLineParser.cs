using Moldau.Client.Producing;
using Moldau.Protocol.Batches;

namespace Moldau.Commands.Records;

/// <summary>Parses lines that hold a value, or a key and a value.</summary>
/// <param name="defaults">The topic, and the key, partition and headers that the options give to every record.</param>
/// <param name="keySeparator">The separator between key and value; null if lines have no key.</param>
/// <param name="nullMarker">The text that represents a null key or value; null if there is none.</param>
internal sealed class TextLineParser(ProducerRecord defaults, byte[]? keySeparator, byte[]? nullMarker) : ILineParser
{
    public ProducerRecord Parse(ReadOnlyMemory<byte> line)
    {
        if (keySeparator is null)
            return defaults with { Value = ToBytes(line) };
        int index = line.Span.IndexOf(keySeparator);
        return index < 0
            ? throw new InvalidLineException("the key separator is missing")
            : defaults with
            {
                Key = ToBytes(line[..index]),
                Value = ToBytes(line[(index + keySeparator.Length)..]),
            };
    }

    private NullableBytes ToBytes(ReadOnlyMemory<byte> text) =>
        nullMarker is not null && text.Span.SequenceEqual(nullMarker) ? default : new NullableBytes(text);
}
