using System.Text;
using System.Text.RegularExpressions;

namespace Moldau.Schemas.Json;

/// <summary>Represents a pattern for values, which are too many for the counted steps of <see cref="JsonPattern"/>. Thread-safe.</summary>
internal sealed class JsonTextPattern(string text)
{
    // JavaScript also has long names for the categories of Unicode.
    private static readonly (string Name, string Abbreviation)[] Categories =
    [
        ("Letter", "L"),
        ("Lowercase_Letter", "Ll"),
        ("Uppercase_Letter", "Lu"),
        ("Mark", "M"),
        ("Number", "N"),
        ("Decimal_Number", "Nd"),
        ("Punctuation", "P"),
        ("Symbol", "S"),
        ("Separator", "Z"),
    ];

    private readonly Regex? linear = Compile(text);

    public string Text => text;

    /// <exception cref="SchemaException">The pattern is invalid, or the match takes too long.</exception>
    public bool IsMatch(ReadOnlySpan<char> value, SchemaBudget? budget)
    {
        budget?.Spend(value.Length);
        return linear?.IsMatch(value) ?? new JsonPattern(text, budget ?? SchemaBudget.ForComparison()).IsMatch(value.ToString());
    }

    private static Regex? Compile(string text)
    {
        try
        {
            foreach ((string name, string abbreviation) in Categories)
                text = text.Replace($"\\p{{{name}}}", $"\\p{{{abbreviation}}}", StringComparison.Ordinal);
            // The translation could make an invalid pattern valid, such as [.-\d].
            _ = new Regex(text);
            return new Regex(WithAsciiClasses(text), RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception e) when (e is NotSupportedException or ArgumentException)
        {
            // For example a lookahead, or a class of characters that only Java has.
            return null;
        }
    }

    // In .NET, \d and \w include all scripts. In JavaScript, which JSON Schema follows, and in Java they are ASCII.
    private static string WithAsciiClasses(string pattern)
    {
        var result = new StringBuilder();
        bool isInClass = false;
        for (int i = 0; i < pattern.Length; i++)
        {
            if (pattern[i] != '\\')
            {
                isInClass = pattern[i] == '[' || (isInClass && pattern[i] != ']');
                result.Append(pattern[i]);
                continue;
            }

            i++;
            if (RangesOf(pattern[i]) is { } ranges)
                result.Append(isInClass ? ranges : $"[{ranges}]");
            else
                result.Append('\\').Append(pattern[i]);
        }

        return result.ToString();
    }

    // Each ends with a range, so that a hyphen after it stays a hyphen.
    private static string? RangesOf(char escape) =>
        escape switch
        {
            'd' => "0-9",
            'w' => "0-9_A-Za-z",
            'D' => @"\u0000-\u002F\u003A-\uFFFF",
            'W' => @"\u0000-\u002F\u003A-\u0040\u005B-\u005E\u0060\u007B-\uFFFF",
            _ => null,
        };
}
