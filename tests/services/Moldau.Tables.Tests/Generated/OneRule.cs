using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Moldau.DataFiles;

namespace Moldau.Tables.Tests.Generated;

/// <summary>Checks a row: each value of its record is in its column or, exactly, in the rescue column, and the row has no other value.</summary>
/// <param name="emptiesNulls">Whether the reader may return an empty list or map for null, as pyiceberg does.</param>
internal sealed partial class OneRule(JsonObject row, bool emptiesNulls)
{
    private const string SourceDoc = "From the field ";

    private readonly Dictionary<string, JsonElement> rescued = JsonElement
        .Parse((string?)row["_kafka_rescued"] ?? "{}")
        .EnumerateObject()
        .ToDictionary(static each => each.Name, static each => each.Value);

    /// <summary>Returns the first difference, or null.</summary>
    /// <param name="schema">The schema of the table, as its metadata has it.</param>
    public string? FindDifference(JsonElement record, JsonNode schema) =>
        CompareFields("", record, row, schema)
        ?? rescued.Keys.Select(static pointer => $"{pointer} is rescued, and was not written").FirstOrDefault();

    private static string Below(string pointer, string name) => $"{pointer}/{name.Replace("~", "~0").Replace("/", "~1")}";

    private static string FieldOf(JsonNode column) =>
        (string?)column["doc"] is { } doc ? Regex.Replace(doc[SourceDoc.Length..], @"^value\.(?=_)", "") : (string)column["name"]!;

    private static (BigInteger Digits, int Exponent) NumberOf(string text)
    {
        string[] parts = text.Split('e', 'E'),
            halves = parts[0].Split('.');
        (BigInteger digits, int exponent) = (
            BigInteger.Parse(string.Concat(halves), CultureInfo.InvariantCulture),
            (parts is [_, var power] ? int.Parse(power, CultureInfo.InvariantCulture) : 0)
                - (halves is [_, var fraction] ? fraction.Length : 0)
        );
        for (; !digits.IsZero && (digits % 10).IsZero; exponent++)
            digits /= 10;
        return (digits, digits.IsZero ? 0 : exponent);
    }

    private static DateTimeOffset TimeOf(string text) =>
        DateTimeOffset.Parse(BeyondMicros().Replace(text, ""), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);

    private static bool IsSame(JsonElement written, string read, string type, bool mayRound) =>
        (written.ValueKind, type) switch
        {
            (JsonValueKind.True or JsonValueKind.False, "boolean") => written.GetRawText() == read,
            // A rounded double keeps its value when its column becomes a decimal.
            (JsonValueKind.Number, "double" or ['d', 'e', 'c', ..]) when mayRound => written.GetRawText().AsSpan().ContainsAny(".eE")
                && written.GetDouble() == double.Parse(read, CultureInfo.InvariantCulture),
            (JsonValueKind.Number, "int" or "long" or "double" or ['d', 'e', 'c', ..]) => NumberOf(written.GetRawText()) == NumberOf(read),
            (JsonValueKind.String, "timestamp" or "timestamptz") => TimeOf(written.GetString()!) == TimeOf(read)
                && (mayRound || BeyondMicros().Match(written.GetString()!).Value.Trim('0') == ""),
            (JsonValueKind.String, "string" or "date" or "binary") => written.GetString() == read,
            (JsonValueKind.Object or JsonValueKind.Array, "string") => written.GetRawText() == read,
            (_, "string") when mayRound => written.GetRawText() == read,
            _ => false,
        };

    [GeneratedRegex(@"(?<=\.\d{6})\d+")]
    private static partial Regex BeyondMicros();

    private bool IsNull(JsonNode? read) => read is null || (emptiesNulls && read is JsonArray { Count: 0 });

    private string? CompareFields(string pointer, JsonElement written, JsonObject read, JsonNode type)
    {
        ILookup<string, JsonNode> columns = type["fields"]!
            .AsArray()
            .Where(column => pointer != "" || !((string)column!["name"]!).StartsWith("_kafka_", StringComparison.Ordinal))
            .ToLookup(static column => FieldOf(column!), static column => column!);
        foreach (string name in written.EnumerateObject().Select(static each => each.Name).Union(columns.Select(static same => same.Key)))
        {
            JsonNode[] set = [.. columns[name].Where(column => !IsNull(read[(string)column["name"]!]))];
            JsonNode? column = set.FirstOrDefault() ?? columns[name].FirstOrDefault();
            written.TryGetProperty(name, out JsonElement value);
            string? difference =
                set.Length > 1
                    ? $"{Below(pointer, name)} is in two columns"
                    : Compare(Below(pointer, name), value, column is null ? null : read[(string)column["name"]!], column?["type"]);
            if (difference is not null)
                return difference;
        }
        return null;
    }

    private string? Compare(string pointer, JsonElement written, JsonNode? read, JsonNode? type)
    {
        bool isRescued = rescued.Remove(pointer, out JsonElement exact);
        if (isRescued && (written.ValueKind == JsonValueKind.Undefined || exact.GetRawText() != written.GetRawText()))
            return $"{pointer} is rescued as {exact}";
        if ((isRescued || written.ValueKind is JsonValueKind.Null or JsonValueKind.Undefined) && IsNull(read))
            return null;
        return (written.ValueKind, read, type is JsonObject ? (string)type["type"]! : (string?)type) switch
        {
            (JsonValueKind.Object, JsonObject fields, _) => CompareFields(pointer, written, fields, type!),
            (JsonValueKind.Array, JsonArray items, "list") when items.Count == written.GetArrayLength() => items
                .Select((item, i) => Compare($"{pointer}/{i}", written[i], item, type!["element"]))
                .FirstOrDefault(static found => found is not null),
            (JsonValueKind.Object, JsonArray pairs, "map") when pairs.Count == written.GetPropertyCount() => pairs
                .Select(pair => Compare(Below(pointer, (string)pair![0]!), written.GetProperty((string)pair[0]!), pair[1], type!["value"]))
                .FirstOrDefault(static found => found is not null),
            (_, JsonValue value, { } name) when IsSame(written, value.ToString(), name, isRescued) => null,
            _ => $"{pointer} is {read?.ToJsonString() ?? "null"} in a column of {type?.ToJsonString()}, and was {written}",
        };
    }
}
