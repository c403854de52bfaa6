using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Moldau.Operations.Formats;
using Moldau.Operations.Registries;
using Moldau.Protocol.Batches;

namespace Moldau.Web.Records;

/// <summary>Decodes the formats that need no schema. Numbers are big-endian, as Kafka's serializers write them.</summary>
internal static class PlainFormats
{
    /// <summary>Gets the formats by their names in addresses.</summary>
    public static OrderedDictionary<string, (string Title, Func<NullableBytes, DecodedPart> Decode)> All { get; } =
        new(StringComparer.Ordinal)
        {
            // With a zero in it, a text would be shown as bytes.
            ["text"] = ("text (UTF-8)", static data => Text(Encoding.UTF8.GetString(data.Span).Replace('\0', '␀'))),
            ["integer"] = ("integer", Integer),
            ["float"] = ("floating point", Float),
            ["uuid"] = ("UUID (16 bytes)", static data =>
                data.Length == 16 ? Text($"{new Guid(data.Span, bigEndian: true)}") : Unfit(data, "16")
            ),
            ["hex"] = ("hexadecimal", static data => Text(Convert.ToHexStringLower(data.Span))),
            ["base64"] = ("Base64", static data => Text(Convert.ToBase64String(data.Span))),
        };

    private static DecodedPart Integer(NullableBytes data) =>
        data.Length switch
        {
            1 => Number((sbyte)data.Span[0]),
            2 => Number(BinaryPrimitives.ReadInt16BigEndian(data.Span)),
            4 => Number(BinaryPrimitives.ReadInt32BigEndian(data.Span)),
            8 => Number(BinaryPrimitives.ReadInt64BigEndian(data.Span)),
            _ => Unfit(data, "1, 2, 4 or 8"),
        };

    private static DecodedPart Float(NullableBytes data) =>
        data.Length switch
        {
            4 when BinaryPrimitives.ReadSingleBigEndian(data.Span) is var single => Number(single, float.IsFinite(single)),
            8 when BinaryPrimitives.ReadDoubleBigEndian(data.Span) is var wide => Number(wide, double.IsFinite(wide)),
            _ => Unfit(data, "4 or 8"),
        };

    private static DecodedPart Number(IFormattable number, bool isJson = true) =>
        Text(number.ToString(null, CultureInfo.InvariantCulture)) with
        {
            IsJson = isJson,
        };

    private static DecodedPart Text(string text) => new(Encoding.UTF8.GetBytes(text));

    private static DecodedPart Unfit(NullableBytes data, string lengths) =>
        new(data, Problem: $"it has {Numbers.Count(data.Length, "byte")} instead of {lengths}");
}
