using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Moldau.Operations.Formats;

namespace Moldau.Web.Records;

/// <summary>Represents a condition on a field in the JSON of a key or value, such as <c>value.items[*].price &gt; 10</c>.</summary>
/// <remarks>The JSON is read in place, and only as far as the field. A field that is missing fulfils no condition.</remarks>
internal sealed partial class FieldCondition
{
    /// <summary>An example with most of the syntax.</summary>
    public const string Example = "customer.city = Brno and total > 100";

    // Bounds the depth of the recursion, too.
    private const int LengthMax = 1000,
        AnyIndex = -1;

    private const string Quoted = """ "(?:[^"\\]|\\.)*" """;

    private static readonly JsonReaderOptions Deep = new() { MaxDepth = 1000 };

    // The name of a property, or else an index.
    private readonly (byte[]? Name, int Index)[] path;
    private readonly string comparison,
        operand;
    private readonly byte[] operandBytes;
    private readonly bool isQuoted;
    private readonly (double Near, decimal? Exact)? number;

    private FieldCondition(Match parsed)
    {
        string[] steps = [.. parsed.Groups["step"].Captures.Select(static each => each.Value)];
        IsOfKey = steps[0] == "key";
        path = [.. steps.Skip(steps[0] is "key" or "value" or "$" ? 1 : 0).Select(StepOf)];
        comparison = parsed.Groups["comparison"].Value;
        string given = parsed.Groups["operand"].Value;
        isQuoted = given is ['"' or '\'', ..];
        operand =
            given is ['"', ..] ? Unquote(given)
            : isQuoted ? given[1..^1]
            : given;
        operandBytes = Encoding.UTF8.GetBytes(operand);
        number = isQuoted ? null : NumberOf(operandBytes);
        // Such an operand would be compared as text, letter by letter, and select other records than those that are meant.
        if (!isQuoted && comparison is ['<' or '>', ..] && FindMisorder(operand) is { } problem)
            throw new PageException(400, $"JSON fields: {operand} {problem}. To compare it as text, quote it.");
    }

    /// <summary>Gets whether the field is in the key, and not in the value.</summary>
    public bool IsOfKey { get; }

    /// <summary>Parses conditions that are joined by <c>and</c>; none for an empty text.</summary>
    /// <exception cref="PageException">The text is invalid.</exception>
    public static FieldCondition[] Parse(string text)
    {
        if (text.Length > LengthMax)
            throw new PageException(400, $"JSON fields: the conditions may have {LengthMax} characters.");
        List<FieldCondition> conditions = [];
        for (int position = 0; position < text.Length; )
        {
            Match next = Condition().Match(text, position);
            if (!next.Success)
                throw Invalid(text[position..]);
            conditions.Add(new FieldCondition(next));
            position += next.Length;
        }

        return [.. conditions];
    }

    /// <summary>Returns whether a key or value fulfils the condition. Without a path, a plain text is compared as a whole.</summary>
    public bool IsMetBy(ReadOnlySpan<byte> data)
    {
        // Most other data is ruled out here, without the cost of an exception.
        if (data.TrimStart(" \t\r\n"u8) is not [(byte)'{' or (byte)'[', ..])
            return path.Length == 0 && !data.IsEmpty && Compare(data, isText: true);
        try
        {
            var reader = new Utf8JsonReader(data, Deep);
            return reader.Read() && Finds(ref reader, 0);
        }
        // The latter for text that is no valid Unicode.
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    private static PageException Invalid(string rest) =>
        new(
            400,
            $"JSON fields: '{rest}' is no condition. Write them as in '{Example}', with =, !=, <, <=, >, >= or ~, "
                + $"and quote texts with blanks."
        );

    private static (byte[]?, int) StepOf(string step) =>
        step switch
        {
            "[*]" => (null, AnyIndex),
            ['[', '"', ..] => (Encoding.UTF8.GetBytes(Unquote(step[1..^1])), 0),
            ['[', ..] => (null, int.Parse(step[1..^1], CultureInfo.InvariantCulture)),
            _ => (Encoding.UTF8.GetBytes(step), 0),
        };

    private static string Unquote(string json)
    {
        try
        {
            return JsonElement.Parse(json).GetString()!;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw Invalid(json);
        }
    }

    // A double cannot tell neighbouring ids of 64 bits apart, and a decimal has a small range.
    private static (double Near, decimal? Exact)? NumberOf(ReadOnlySpan<byte> text) =>
        Utf8Parser.TryParse(text, out double near, out int length) && length == text.Length && double.IsFinite(near)
            ? (near, Utf8Parser.TryParse(text, out decimal exact, out length) && length == text.Length ? exact : null)
            : null;

    // The reader is at the first token of a value. Unless the field is found, it is left at the last one.
    private bool Finds(ref Utf8JsonReader reader, int depth)
    {
        if (depth == path.Length)
            return Compare(ref reader);
        (byte[]? name, int wanted) = path[depth];
        if (reader.TokenType != (name is null ? JsonTokenType.StartArray : JsonTokenType.StartObject))
        {
            reader.Skip();
            return false;
        }

        for (int index = 0; reader.Read() && reader.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray); index++)
        {
            bool isWanted = name is null ? wanted == AnyIndex || wanted == index : reader.ValueTextEquals(name);
            if (name is not null)
                reader.Read();
            if (!isWanted)
                reader.Skip();
            else if (Finds(ref reader, depth + 1))
                return true;
        }

        return false;
    }

    private bool Compare(ref Utf8JsonReader reader)
    {
        if (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray)
        {
            reader.Skip();
            return comparison is "" or "!=";
        }

        return Compare(
            reader.ValueIsEscaped ? Encoding.UTF8.GetBytes(reader.GetString()!) : reader.ValueSpan,
            reader.TokenType == JsonTokenType.String
        );
    }

    private bool Compare(ReadOnlySpan<byte> found, bool isText) =>
        comparison switch
        {
            "" => true,
            "~" => Encoding.UTF8.GetString(found).Contains(operand, StringComparison.OrdinalIgnoreCase),
            "!=" => OrderOf(found, isText) != 0,
            "<" => OrderOf(found, isText) < 0,
            "<=" => OrderOf(found, isText) <= 0,
            ">" => OrderOf(found, isText) > 0,
            ">=" => OrderOf(found, isText) >= 0,
            _ => OrderOf(found, isText) == 0,
        };

    // Other text that merely resembles a date, such as the version 1.2.3, has the order of its letters.
    private static string? FindMisorder(string operand) =>
        YearLast().IsMatch(operand)
            ? TimeText.Explain(operand) ?? "is ordered as a date only with the year first, as in 2026-01-31"
            : Numbers.ExplainSeparators(operand);

    // Null if the two cannot be compared. A number also matches its digits in a text, which is how Protobuf's JSON has those of 64 bits.
    private int? OrderOf(ReadOnlySpan<byte> found, bool isText)
    {
        if (number is { } wanted)
        {
            return NumberOf(found) is not { } own ? null
                : own.Near == wanted.Near && own.Exact is { } exact && wanted.Exact is { } other ? exact.CompareTo(other)
                : own.Near.CompareTo(wanted.Near);
        }

        return isText ? found.SequenceCompareTo(operandBytes)
            : !isQuoted && found.SequenceEqual(operandBytes) ? 0
            : null;
    }

    [GeneratedRegex(
        $$"""
            \G\s* (?: (?<step>[\w$@-]+) | (?=\[) ) (?: \.(?<step>[\w$@-]+) | (?<step>\[ (?: \* | [0-9]{1,9} | {{Quoted}} ) \]) )*
            (?: \s* (?<comparison> == | != | <= | >= | [=<>~] ) \s* (?<operand> {{Quoted}} | '[^']*' | [^\s"'=<>~]\S* ) )?
            (?: \s+ and \s+ (?=\S) | \s* \z )
            """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex Condition();

    [GeneratedRegex(@"\A[0-9]{1,2}[-/.][0-9]{1,2}[-/.](19|20)[0-9]{2}\z")]
    private static partial Regex YearLast();
}
