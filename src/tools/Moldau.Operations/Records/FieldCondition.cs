using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Records;

/// <summary>Represents a condition on a field in the JSON of a key or value, such as <c>value.items[*].price &gt; 10</c>.</summary>
/// <remarks>A field that is missing fulfils no condition. An instance notes the types that it meets, and serves one search.</remarks>
internal sealed partial class FieldCondition
{
    /// <summary>An example with most of the syntax.</summary>
    public const string Example = "customer.city = Brno and total > 100";

    private readonly FieldPath path;
    private readonly FieldVisitor compare;
    private readonly string comparison,
        operand;
    private readonly byte[] operandBytes;
    private readonly Kinds kind;
    private readonly (double Near, decimal? Exact)? number;

    // What the field has been in the records so far.
    private Kinds seen;

    private FieldCondition(Match parsed)
    {
        path = new FieldPath(parsed);
        Field = parsed.Groups["path"].Value;
        compare = Compare;
        comparison = parsed.Groups["comparison"].Value.Replace("==", "=", StringComparison.Ordinal);
        string given = parsed.Groups["operand"].Value;
        IsQuoted = given is ['"' or '\'', ..];
        operand = given switch
        {
            ['"', ..] => FieldPath.Unquote(given),
            ['\'', ..] => given[1..^1],
            _ => given,
        };
        operandBytes = Encoding.UTF8.GetBytes(operand);
        // 01234 and +420123 are codes: as numbers they would equal other codes.
        if (!IsQuoted && comparison != "~" && (IsRange || JsonNumber().IsMatch(operand)))
            number = NumberOf(operandBytes);
        kind = number is null ? KindOfWord(given) : Kinds.Number;
        // Such an operand would be compared as text, letter by letter, and select other records than those that are meant.
        if (!IsQuoted && IsRange && FindMisorder(operand) is { } problem)
            throw new UsageException($"{operand} {problem}. To compare it as text, quote it.");
    }

    [Flags]
    private enum Kinds
    {
        None = 0,
        Text = 1,
        Number = 2,
        Boolean = 4,
        Null = 8,
        Structure = 16,

        // A text that is the operand's number in other digits, or the operand's text in another case.
        Resembling = 32,
    }

    /// <summary>Gets the path as it was typed.</summary>
    public string Field { get; }

    /// <summary>Gets whether the field is in the key, and not in the value.</summary>
    public bool IsOfKey => path.IsOfKey;

    /// <summary>Gets whether a record has had the field.</summary>
    public bool HasSeenField => seen != Kinds.None;

    private bool IsQuoted { get; }

    private bool IsRange => comparison is ['<' or '>', ..];

    private string QuotedOperand => FieldPath.Quote(operand);

    /// <summary>Parses conditions that are joined by <c>and</c>; none for an empty text.</summary>
    /// <exception cref="UsageException">The text is invalid.</exception>
    public static FieldCondition[] Parse(string text)
    {
        if (text.Length > FieldPath.LengthMax)
            throw new UsageException($"The conditions may have {FieldPath.LengthMax} characters.");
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
        FieldPath.MayHaveFields(data) ? path.Visit(data, compare) : path.IsWhole && !data.IsEmpty && Compare(data, Kinds.Text);

    /// <summary>Returns the condition in words, with the type of its operand.</summary>
    public override string ToString() =>
        comparison switch
        {
            "" => $"{Field} exists",
            "~" => $"{Field} contains {QuotedOperand}",
            _ when kind == Kinds.Text => $"{Field} {comparison} the text {QuotedOperand}",
            _ when kind == Kinds.Number => $"{Field} {comparison} the number {operand}",
            _ => $"{Field} {comparison} {operand}",
        };

    /// <summary>Returns how to write this condition and the next one if both are meant as one text; null if they cannot be.</summary>
    public string? JoinedWith(FieldCondition next) =>
        comparison.Length > 0 && !IsQuoted && next.comparison.Length == 0
            ? $"{Field} {comparison} {FieldPath.Quote($"{operand} and {next.Field}")}"
            : null;

    /// <summary>Returns a sentence for each way in which the field has differed from the operand in type or spelling.</summary>
    public IEnumerable<string> ExplainMisses()
    {
        if (comparison.Length == 0 || kind == Kinds.Null)
            yield break;
        if (seen.HasFlag(Kinds.Structure))
            yield return $"{Field} is an object or array in some records. Name a part of it, as in {Field}.NAME or {Field}[*].";
        if (comparison == "~")
            yield break;
        if (seen.HasFlag(Kinds.Number) && kind != Kinds.Number)
            yield return $"{Field} is a number in some records.{(JsonNumber().IsMatch(operand) ? Advice(operand) : "")}";
        if (seen.HasFlag(Kinds.Boolean) && kind != Kinds.Boolean)
            yield return $"{Field} is a boolean in some records.{Advice(operand.ToLowerInvariant() is "false" or "0" or "no" ? "false" : "true")}";
        if (seen.HasFlag(Kinds.Null) && operand.ToLowerInvariant() is "null" or "none" or "nil")
            yield return $"{Field} is null in some records.{Advice("null")}";
        if (seen.HasFlag(Kinds.Text) && kind != Kinds.Text && !path.IsWhole && !seen.HasFlag(kind))
            yield return $"{Field} is a text in these records, and matches only if that spells {(IsRange ? "a number" : operand)}.";
        if (seen.HasFlag(Kinds.Resembling))
            yield return kind == Kinds.Number
                ? $"In some records {Field} is a text with other digits for {operand}, which = does not match. A range with >= and <= does."
                : $"In some records {Field} differs from {QuotedOperand} only in case. {Field} ~ {QuotedOperand} ignores case.";

        string Advice(string other) => $" To compare with that, write {Field} {comparison} {other}.";
    }

    private static UsageException Invalid(string rest) =>
        new($"'{rest}' is no condition. Write them as in '{Example}', with =, !=, <, <=, >, >= or ~, and quote texts with blanks.");

    private static Kinds KindOfWord(string given) =>
        given switch
        {
            "true" or "false" => Kinds.Boolean,
            "null" => Kinds.Null,
            _ => Kinds.Text,
        };

    // A double cannot tell neighbouring ids of 64 bits apart, and a decimal has a small range.
    private static (double Near, decimal? Exact)? NumberOf(ReadOnlySpan<byte> text) =>
        Utf8Parser.TryParse(text, out double near, out int length) && length == text.Length && double.IsFinite(near)
            ? (near, Utf8Parser.TryParse(text, out decimal exact, out length) && length == text.Length ? exact : null)
            : null;

    private bool Compare(ref Utf8JsonReader reader, scoped ReadOnlySpan<byte> json)
    {
        if (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray)
        {
            seen |= Kinds.Structure;
            reader.Skip();
            return comparison is "" or "!=";
        }

        Kinds own = reader.TokenType switch
        {
            JsonTokenType.String => Kinds.Text,
            JsonTokenType.Number => Kinds.Number,
            JsonTokenType.Null => Kinds.Null,
            _ => Kinds.Boolean,
        };
        return Compare(reader.ValueIsEscaped ? Encoding.UTF8.GetBytes(reader.GetString()!) : reader.ValueSpan, own);
    }

    private bool Compare(ReadOnlySpan<byte> found, Kinds own)
    {
        seen |= own;
        return comparison switch
        {
            "" => true,
            "~" => Encoding.UTF8.GetString(found).Contains(operand, StringComparison.OrdinalIgnoreCase),
            "!=" => !IsEqual(found, own),
            "<" => OrderOf(found, own) < 0,
            "<=" => OrderOf(found, own) <= 0,
            ">" => OrderOf(found, own) > 0,
            ">=" => OrderOf(found, own) >= 0,
            _ => IsEqual(found, own),
        };
    }

    // A number also equals its very digits in a text, which is how Protobuf's JSON has those of 64 bits.
    private bool IsEqual(ReadOnlySpan<byte> found, Kinds own)
    {
        if (own != Kinds.Text)
            return OrderOf(found, own) == 0;
        if (found.SequenceEqual(operandBytes))
            return true;
        if (number is null ? Ascii.EqualsIgnoreCase(found, operandBytes) : OrderOf(found, own) == 0)
            seen |= Kinds.Resembling;
        return false;
    }

    // Other text that merely resembles a date, such as the version 1.2.3, has the order of its letters.
    private static string? FindMisorder(string operand) =>
        YearLast().IsMatch(operand)
            ? TimeText.Explain(operand) ?? "is ordered as a date only with the year first, as in 2026-01-31"
            : Numbers.ExplainSeparators(operand);

    // Null if the two cannot be compared.
    private int? OrderOf(ReadOnlySpan<byte> found, Kinds own)
    {
        if (number is not { } wanted)
        {
            if (own == Kinds.Text)
                return found.SequenceCompareTo(operandBytes);
            return own == kind && found.SequenceEqual(operandBytes) ? 0 : null;
        }

        if (NumberOf(found) is not { } value)
            return null;
        return value.Near == wanted.Near && value.Exact is { } exact && wanted.Exact is { } other
            ? exact.CompareTo(other)
            : value.Near.CompareTo(wanted.Near);
    }

    [GeneratedRegex(
        $$"""
            \G\s* (?<path> {{FieldPath.Pattern}} )
            (?: \s* (?<comparison> == | != | <= | >= | [=<>~] ) \s* (?<operand> {{FieldPath.Quoted}} | '[^']*' | [^\s"'=<>~]\S* ) )?
            (?: \s+ and \s+ (?=\S) | \s* \z )
            """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex Condition();

    [GeneratedRegex(@"\A-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][+-]?[0-9]+)?\z")]
    private static partial Regex JsonNumber();

    [GeneratedRegex(@"\A[0-9]{1,2}[-/.][0-9]{1,2}[-/.](19|20)[0-9]{2}\z")]
    private static partial Regex YearLast();
}
