using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Moldau.Operations.Formats;

namespace Moldau.Web.Records;

/// <summary>Represents a condition on a field in the JSON of a key or value, such as <c>value.items[*].price &gt; 10</c>.</summary>
/// <remarks>A field that is missing fulfils no condition.</remarks>
internal sealed partial class FieldCondition
{
    /// <summary>An example with most of the syntax.</summary>
    public const string Example = "customer.city = Brno and total > 100";

    private readonly FieldPath path;
    private readonly FieldVisitor compare;
    private readonly string comparison,
        operand;
    private readonly byte[] operandBytes;
    private readonly bool isQuoted;
    private readonly (double Near, decimal? Exact)? number;

    private FieldCondition(Match parsed)
    {
        path = new FieldPath(parsed);
        compare = Compare;
        comparison = parsed.Groups["comparison"].Value;
        string given = parsed.Groups["operand"].Value;
        isQuoted = given is ['"' or '\'', ..];
        operand =
            given is ['"', ..] ? FieldPath.Unquote(given)
            : isQuoted ? given[1..^1]
            : given;
        operandBytes = Encoding.UTF8.GetBytes(operand);
        number = isQuoted ? null : NumberOf(operandBytes);
        // Such an operand would be compared as text, letter by letter, and select other records than those that are meant.
        if (!isQuoted && comparison is ['<' or '>', ..] && FindMisorder(operand) is { } problem)
            throw new PageException(400, $"JSON fields: {operand} {problem}. To compare it as text, quote it.");
    }

    /// <summary>Gets whether the field is in the key, and not in the value.</summary>
    public bool IsOfKey => path.IsOfKey;

    /// <summary>Parses conditions that are joined by <c>and</c>; none for an empty text.</summary>
    /// <exception cref="PageException">The text is invalid.</exception>
    public static FieldCondition[] Parse(string text)
    {
        if (text.Length > FieldPath.LengthMax)
            throw new PageException(400, $"JSON filter: the conditions may have {FieldPath.LengthMax} characters.");
        List<FieldCondition> conditions = [];
        for (int position = 0; position < text.Length; )
        {
            Match next = Condition().Match(text, position);
            if (!next.Success)
                throw Invalid(text[position..]);
            try
            {
                conditions.Add(new FieldCondition(next));
            }
            catch (FormatException e)
            {
                throw Invalid(e.Message);
            }

            position += next.Length;
        }

        return [.. conditions];
    }

    /// <summary>Returns whether a key or value fulfils the condition. Without a path, a plain text is compared as a whole.</summary>
    public bool IsMetBy(ReadOnlySpan<byte> data) =>
        FieldPath.MayHaveFields(data) ? path.Visit(data, compare) : path.IsWhole && !data.IsEmpty && Compare(data, isText: true);

    private static PageException Invalid(string rest) =>
        new(
            400,
            $"JSON filter: '{rest}' is no condition. Write them as in '{Example}', with =, !=, <, <=, >, >= or ~, "
                + $"and quote texts with blanks."
        );

    // A double cannot tell neighbouring ids of 64 bits apart, and a decimal has a small range.
    private static (double Near, decimal? Exact)? NumberOf(ReadOnlySpan<byte> text) =>
        Utf8Parser.TryParse(text, out double near, out int length) && length == text.Length && double.IsFinite(near)
            ? (near, Utf8Parser.TryParse(text, out decimal exact, out length) && length == text.Length ? exact : null)
            : null;

    private bool Compare(ref Utf8JsonReader reader, scoped ReadOnlySpan<byte> json)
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
            \G\s* {{FieldPath.Pattern}}
            (?: \s* (?<comparison> == | != | <= | >= | [=<>~] ) \s* (?<operand> {{FieldPath.Quoted}} | '[^']*' | [^\s"'=<>~]\S* ) )?
            (?: \s+ and \s+ (?=\S) | \s* \z )
            """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex Condition();

    [GeneratedRegex(@"\A[0-9]{1,2}[-/.][0-9]{1,2}[-/.](19|20)[0-9]{2}\z")]
    private static partial Regex YearLast();
}
