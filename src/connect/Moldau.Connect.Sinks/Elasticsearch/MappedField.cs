using System.Globalization;
using System.Text.Json.Nodes;

namespace Moldau.Connect.Sinks.Elasticsearch;

/// <summary>
/// Represents a field in the mapping of an index, and finds the values that it would take with another meaning. The document would keep
/// such a value, but searches and aggregations would not.
/// </summary>
internal sealed class MappedField
{
    private readonly Dictionary<string, MappedField> fields = [];
    private readonly bool isInteger;
    private readonly bool readsMilliseconds;

    /// <param name="path">The names from the document to the field, with dots.</param>
    public MappedField(JsonNode mapping, string path = "")
    {
        Path = path;
        Type = (string?)mapping["type"] ?? "object";
        isInteger = Type is "byte" or "short" or "integer" or "long" or "unsigned_long";
        string format = (string?)mapping["format"] ?? "epoch_millis";
        readsMilliseconds = Type is "date" or "date_nanos" && format.Contains("epoch_millis", StringComparison.Ordinal);
        foreach ((string name, JsonNode? field) in mapping["properties"] as JsonObject ?? [])
            fields[name] = new(field!, path.Length == 0 ? name : $"{path}.{name}");
    }

    public string Path { get; }

    public string Type { get; }

    public bool IsObject => Type is "object" or "nested";

    // An index makes objects of the parts of a name with dots.
    public MappedField? Find(string name)
    {
        int dot = name.IndexOf('.');
        if (fields.TryGetValue(name, out MappedField? field) || dot < 0)
            return field;
        return Find(name[..dot])?.Find(name[(dot + 1)..]);
    }

    /// <summary>Returns how the field would change a value, as the words after "would"; null if it keeps or refuses the value.</summary>
    public string? EffectOn(Schema schema, object value) =>
        value switch
        {
            int or long when readsMilliseconds && TimeUnit.Of(schema) is { NeedsConversion: true } => "read the number as milliseconds",
            _ when !isInteger => null,
            double number when double.IsFinite(number) && !double.IsInteger(number) => "drop the fraction",
            float number when float.IsFinite(number) && !float.IsInteger(number) => "drop the fraction",
            BigDecimal number when number.WithScale(0).WithScale(number.Scale) != number => "drop the fraction",
            string text when IsOtherSpelling(text) => "change the spelling of the text",
            _ => null,
        };

    private static bool IsOtherSpelling(string text) =>
        BigDecimal.TryParse(text.AsSpan().Trim(), out BigDecimal number)
        && number.Truncate().ToString(CultureInfo.InvariantCulture) != text;
}
