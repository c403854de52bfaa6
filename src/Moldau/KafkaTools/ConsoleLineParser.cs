using System.Text;
using System.Text.RegularExpressions;
using Moldau.Client.Producing;
using Moldau.Protocol.Batches;

namespace Moldau.KafkaTools;

/// <summary>Splits lines into headers, key and value by the properties of Kafka's <c>LineMessageReader</c>.</summary>
internal sealed class ConsoleLineParser
{
    private readonly string topic,
        headerKeySeparator;
    private readonly byte[]? keySeparator,
        headersDelimiter,
        nullMarker;
    private readonly Regex? headersSeparator;
    private readonly bool ignoresErrors;
    private long number;

    public ConsoleLineParser(string topic, Dictionary<string, string> properties)
    {
        this.topic = topic;
        string afterKey = properties.Take("key.separator") ?? "\t",
            afterHeaders = properties.Take("headers.delimiter") ?? "\t",
            betweenHeaders = properties.Take("headers.separator") ?? ",";
        headerKeySeparator = properties.Take("headers.key.separator") ?? ":";
        string? marker = properties.Take("null.marker");
        if (new HashSet<string?> { afterHeaders, betweenHeaders, headerKeySeparator, marker }.Count < 4)
            throw JavaException.General("headers.delimiter, headers.separator, headers.key.separator and null.marker may not be equal");
        if (marker == afterKey)
            throw JavaException.General("null.marker and key.separator may not be equal");
        nullMarker = marker is null ? null : Encoding.UTF8.GetBytes(marker);
        ignoresErrors = properties.TakeFlag("ignore.error") ?? false;
        if (properties.TakeFlag("parse.key") == true)
            keySeparator = Encoding.UTF8.GetBytes(afterKey);
        if (properties.TakeFlag("parse.headers") == true)
            (headersDelimiter, headersSeparator) = (Encoding.UTF8.GetBytes(afterHeaders), JavaText.Pattern(betweenHeaders));
        ToolProperties.WarnOfUnused(properties.Keys);
    }

    public ProducerRecord Parse(ReadOnlyMemory<byte> line)
    {
        number++;
        ReadOnlyMemory<byte> rest = line;
        NullableBytes headers = Cut(headersDelimiter, "headers delimiter"),
            key = Cut(keySeparator, "key separator");
        return new ProducerRecord(topic, key, UnlessMarked(rest))
        {
            Headers = headers.HasValue
                ? Array.ConvertAll(JavaText.TrimSplit(headersSeparator!.Split(Encoding.UTF8.GetString(headers.Span))), ParseHeader)
                : null,
        };

        NullableBytes Cut(byte[]? separator, string name)
        {
            if (separator is null)
                return NullableBytes.Null;
            int at = rest.Span.IndexOf(separator);
            if (at < 0)
                return ignoresErrors
                    ? NullableBytes.Null
                    : throw JavaException.General($"No {name} found on line number {number}: '{Encoding.UTF8.GetString(line.Span)}'");
            NullableBytes field = UnlessMarked(rest[..at]);
            rest = rest[(at + separator.Length)..];
            return field;
        }
    }

    private NullableBytes UnlessMarked(ReadOnlyMemory<byte> field) =>
        nullMarker is not null && field.Span.SequenceEqual(nullMarker) ? NullableBytes.Null : new(field);

    private RecordHeader ParseHeader(string pair)
    {
        if (pair.Split(headerKeySeparator, 2) is not [var key, var value])
            return ignoresErrors
                ? new(pair, NullableBytes.Null)
                : throw JavaException.General($"No header key separator found in pair '{pair}' on line number {number}");
        return UnlessMarked(Encoding.UTF8.GetBytes(key)).HasValue
            ? new(key, UnlessMarked(Encoding.UTF8.GetBytes(value)))
            : throw JavaException.General($"A header key on line number {number} is the null marker '{key}', but keys cannot be null");
    }
}
