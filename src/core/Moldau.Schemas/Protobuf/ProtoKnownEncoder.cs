using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Moldau.Encodings;
using Moldau.Schemas.Text;

namespace Moldau.Schemas.Protobuf;

/// <summary>Encodes the messages of <c>google.protobuf</c> that have a JSON form of their own. The reverse of <see cref="ProtoKnownJson"/>.</summary>
internal static partial class ProtoKnownEncoder
{
    private const string Package = "google.protobuf.";

    /// <summary>Returns a message; null if its type has no form of its own.</summary>
    /// <exception cref="SchemaDataException">The type has no such value.</exception>
    public static ProtoOutput? TryEncode(string type, JsonElement value, string path)
    {
        string? text = value.ValueKind == JsonValueKind.String ? value.GetString() : null;
        return (type.StartsWith(Package, StringComparison.Ordinal) ? type[Package.Length..] : "") switch
        {
            "Timestamp" => TimeOf(text ?? "", path),
            "Duration" => DurationOf(text ?? "") ?? throw ProtoEncoder.Expected("a duration such as \"1.5s\"", path),
            "FieldMask" => MaskOf(text ?? throw ProtoEncoder.Expected("a string", path)),
            "Struct" => value.ValueKind == JsonValueKind.Object ? StructOf(value, path) : throw ProtoEncoder.Expected("an object", path),
            "ListValue" => value.ValueKind == JsonValueKind.Array ? ListOf(value, path) : throw ProtoEncoder.Expected("an array", path),
            "Value" => ValueOf(value, path),
            var name => ProtoKnownJson.WrappedType(name) is { } wrapped ? Scalar(1, wrapped, value, path) : null,
        };
    }

    private static ProtoOutput TimeOf(string text, string path)
    {
        if (TypedTime.TryParse(text, out TypedTime time, out string? problem) && time.Instant is { } instant)
            return SpanOf(instant.ToUnixTimeSeconds(), (int)((time.NanosOfDay ?? 0) % TypedTime.NanosPerSecond));
        throw problem is null
            ? ProtoEncoder.Expected("a time such as \"2026-01-31T12:00:00Z\"", path)
            : new SchemaDataException($"{path}: \"{text}\" {problem}");
    }

    private static ProtoOutput? DurationOf(string text)
    {
        if (Duration().Match(text) is not { Success: true, Groups: var parts })
            return null;
        int sign = text.StartsWith('-') ? -1 : 1;
        long seconds = long.Parse(parts["whole"].ValueSpan, CultureInfo.InvariantCulture);
        return seconds <= ProtoKnownJson.SecondsMax ? SpanOf(sign * seconds, sign * NanosOf(parts["fraction"])) : null;
    }

    // Zeros are left out, as Google's libraries do: inside an Any, messages are compared by their bytes.
    private static ProtoOutput SpanOf(long seconds, int nanos)
    {
        ProtoOutput output = seconds == 0 ? new() : new ProtoOutput().AddNumber(1, seconds);
        return nanos == 0 ? output : output.AddNumber(2, nanos);
    }

    private static int NanosOf(Group fraction) => int.Parse(fraction.Value.PadRight(9, '0'), CultureInfo.InvariantCulture);

    private static ProtoOutput MaskOf(string text) =>
        text.Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(static name =>
                string.Concat(name.Select(static each => char.IsAsciiLetterUpper(each) ? $"_{(char)(each + 32)}" : $"{each}"))
            )
            .Aggregate(new ProtoOutput(), static (output, name) => output.AddText(1, name));

    private static ProtoOutput StructOf(JsonElement value, string path) =>
        value
            .EnumerateObject()
            .Select(each => new ProtoOutput().AddText(1, each.Name).AddPart(2, ValueOf(each.Value, path)))
            .Aggregate(new ProtoOutput(), static (output, entry) => output.AddPart(1, entry));

    private static ProtoOutput ListOf(JsonElement value, string path) =>
        value.EnumerateArray().Aggregate(new ProtoOutput(), (output, item) => output.AddPart(1, ValueOf(item, path)));

    private static ProtoOutput ValueOf(JsonElement value, string path) =>
        value.ValueKind switch
        {
            JsonValueKind.Number => Scalar(2, "double", value, path),
            JsonValueKind.String => Scalar(3, "string", value, path),
            JsonValueKind.True or JsonValueKind.False => Scalar(4, "bool", value, path),
            JsonValueKind.Object => new ProtoOutput().AddPart(5, StructOf(value, path)),
            JsonValueKind.Array => new ProtoOutput().AddPart(6, ListOf(value, path)),
            _ => new ProtoOutput().AddNumber(1, 0),
        };

    private static ProtoOutput Scalar(int number, string type, JsonElement value, string path)
    {
        ProtoOutput output = new();
        ProtoScalarEncoder.Add(output, number, type, value, path);
        return output;
    }

    [GeneratedRegex(@"\A-?(?<whole>[0-9]{1,12})(?:\.(?<fraction>[0-9]{1,9}))?s\z")]
    private static partial Regex Duration();
}
