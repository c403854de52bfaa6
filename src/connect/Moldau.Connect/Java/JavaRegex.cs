using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Moldau.Schemas;
using Moldau.Schemas.Json;

namespace Moldau.Connect.Java;

/// <summary>
/// Represents a regular expression in Java's syntax, as configurations have them. It is translated for .NET's engine, because the two differ in
/// classes such as <c>\w</c> and <c>\p{Alpha}</c>, in possessive counts, and in the numbers of named groups. It is thread-safe.
/// </summary>
public sealed class JavaRegex
{
    private const int LengthMax = 100_000;

    // Names are short, so only a pattern that backtracks without end comes near this.
    private static readonly TimeSpan MatchTimeMax = TimeSpan.FromSeconds(10);

    private readonly string pattern;
    private readonly JavaPatternScanner scanner;
    private readonly Dictionary<string, int> groupNames = new(StringComparer.Ordinal);
    private readonly Regex whole,
        part;
    private int groups;

    /// <summary>Initializes an expression.</summary>
    /// <exception cref="FormatException">The pattern is invalid.</exception>
    public JavaRegex(string pattern, bool ignoresCase = false)
    {
        this.pattern = pattern;
        try
        {
            SchemaBudget steps = new(LengthMax, "the pattern takes", "steps");
            steps.Spend(pattern.Length);
            // The parser finds the faults, so that the translation can rely on the syntax.
            _ = new JavaPatternParser(pattern, steps).Parse();
            scanner = new(pattern, steps) { Flags = ignoresCase ? "i" : "" };
            string translated = ReadSequence();
            whole = new($@"\A(?:{translated})\z", default, MatchTimeMax);
            part = new(translated, default, MatchTimeMax);
        }
        catch (Exception invalid) when (invalid is SchemaException or ArgumentException)
        {
            throw new FormatException(invalid.Message, invalid);
        }
    }

    /// <summary>Returns what is wrong with a pattern, or with one in a list of them, or null. It suits the check of a configuration key.</summary>
    public static string? Check(object patterns)
    {
        foreach (string pattern in patterns as IReadOnlyList<string> ?? [(string)patterns])
        {
            try
            {
                _ = new JavaRegex(pattern);
            }
            catch (FormatException invalid)
            {
                return $"'{pattern}' is no regular expression: {invalid.Message}";
            }
        }
        return null;
    }

    /// <summary>Returns whether the expression matches a whole text, as Java's <c>matches</c> does.</summary>
    public bool Matches(string text) => whole.IsMatch(text);

    /// <summary>Replaces the first match within a text, as Java's <c>replaceFirst</c> does.</summary>
    /// <param name="text">The text.</param>
    /// <param name="replacement">The replacement, with <c>$1</c> or <c>${name}</c> for a group, and a backslash before a literal character.</param>
    /// <exception cref="FormatException">The replacement names a group that does not exist.</exception>
    public string ReplaceFirst(string text, string replacement) => part.Replace(text, match => Expand(replacement, match), count: 1);

    /// <summary>Returns what is wrong with a replacement for <see cref="ReplaceFirst"/>, or null.</summary>
    public string? CheckReplacement(string replacement)
    {
        try
        {
            _ = Expand(replacement, Match.Empty);
            return null;
        }
        catch (FormatException invalid)
        {
            return invalid.Message;
        }
    }

    /// <inheritdoc/>
    public override string ToString() => pattern;

    private string Expand(string replacement, Match match)
    {
        StringBuilder result = new();
        for (ReadOnlySpan<char> rest = replacement; !rest.IsEmpty; )
        {
            int length = rest[0] == '\\' ? 2 : 1;
            if (rest[0] == '$')
                result.Append(match.Groups[ReadGroupReference(rest, out length)].ValueSpan);
            else
                result.Append(length <= rest.Length ? rest[length - 1] : throw new FormatException("a backslash ends the replacement"));
            rest = rest[length..];
        }
        return result.ToString();
    }

    private int ReadGroupReference(ReadOnlySpan<char> text, out int length)
    {
        if (text.StartsWith("${"))
        {
            length = text.IndexOf('}') + 1;
            return length > 0 && groupNames.TryGetValue(text[2..(length - 1)].ToString(), out int named)
                ? named
                : throw new FormatException($"'{text}' does not begin with the name of a group of '{pattern}'");
        }
        int number = text is [_, >= '0' and <= '9', ..] ? text[1] - '0' : int.MaxValue;
        if (number > groups)
            throw new FormatException($"'{text}' does not begin with the number of a group of '{pattern}'; write \\$ for a dollar sign");
        // Further digits belong to the number as long as there is such a group.
        for (length = 2; length < text.Length && char.IsAsciiDigit(text[length]) && (number * 10) + text[length] - '0' <= groups; length++)
            number = (number * 10) + text[length] - '0';
        return number;
    }

    private string ReadSequence()
    {
        StringBuilder sequence = new();
        while (scanner.Peek() is not (-1 or ')'))
            sequence.Append(scanner.TryTake("|") ? "|" : ReadCount(ReadAtom()));
        return sequence.ToString();
    }

    private string ReadCount(string atom)
    {
        if (scanner.Peek() is not ('*' or '+' or '?' or '{'))
            return atom;
        string counted = atom + (scanner.TryTake("{") ? $"{{{scanner.TakeUntil('}')}}}" : (char)scanner.Take());
        if (scanner.TryTake("+"))
            return $"(?>{counted})";
        return scanner.TryTake("?") ? counted + "?" : counted;
    }

    private string ReadAtom()
    {
        int start = scanner.Position;
        string? special = scanner.Take() switch
        {
            '(' => ReadGroup(),
            '.' => scanner.Has('s') ? "(?s:.)" : @"[^\n\r\u0085\u2028\u2029]",
            '^' => scanner.Has('m') ? "(?m:^)" : "^",
            '$' => scanner.Has('m') ? "(?m:$)" : "$",
            '\\' => ReadEscape(),
            > char.MaxValue and var wide => $"(?:{char.ConvertFromUtf32(wide)})",
            var letter when char.IsAsciiLetter((char)letter) && scanner.Has('i') => $"[{(char)(letter | 0x20)}{(char)(letter & ~0x20)}]",
            < 0x80 and not '[' and var literal => Escape(literal),
            _ => null,
        };
        if (special is not null)
            return special;
        scanner.Position = start;
        return ClassOf(scanner.ReadSet());
    }

    private string? ReadEscape() =>
        scanner.Take() switch
        {
            ('A' or 'G' or 'z' or 'Z' or 'b' or 'B') and var anchor => $"\\{(char)anchor}",
            'R' => @"(?:\r\n|[\n-\r\u0085\u2028\u2029])",
            'k' when scanner.TryTake("<") => $"\\k<{groupNames[scanner.TakeUntil('>')]}>",
            >= '1' and <= '9' and var digit => $"\\k<{(char)digit}>",
            < 0x80 and var sign when !char.IsAsciiLetterOrDigit((char)sign) => Escape(sign),
            _ => null,
        };

    private string ReadGroup()
    {
        string outside = scanner.Flags;
        if (ReadOpening() is not { } opening)
            return "";
        string content = ReadSequence();
        scanner.Flags = outside;
        _ = scanner.Take();
        return $"{opening}{content})";
    }

    private string? ReadOpening()
    {
        if (!scanner.TryTake("?"))
            return Capture(null);
        if (Array.Find(["=", "!", "<=", "<!", ">"], scanner.TryTake) is { } kind)
            return "(?" + kind;
        return scanner.TryTake("<") ? Capture(scanner.TakeUntil('>')) : ReadFlags();
    }

    private string Capture(string? name)
    {
        groups++;
        if (name is not null)
            groupNames[name] = groups;
        return "(";
    }

    // Returns null for (?i), which sets flags for the rest of the group around it.
    private string? ReadFlags()
    {
        for (bool isSet = true; ; )
        {
            char letter = (char)scanner.Take();
            if (letter is ':' or ')')
                return letter == ':' ? "(?:" : null;
            isSet &= letter != '-';
            scanner.Flags = scanner.Flags.Replace($"{letter}", "", StringComparison.Ordinal) + (isSet ? $"{letter}" : "");
        }
    }

    private static string ClassOf(Func<int, bool> contains)
    {
        StringBuilder ranges = new();
        for (int unit = 0; unit <= char.MaxValue; unit++)
        {
            int first = unit;
            while (unit <= char.MaxValue && contains(unit))
                unit++;
            if (unit > first)
                ranges.Append(Escape(first)).Append('-').Append(Escape(unit - 1));
        }
        return ranges.Length == 0 ? "(?!)" : $"[{ranges}]";
    }

    private static string Escape(int unit) => string.Create(CultureInfo.InvariantCulture, $"\\u{unit:X4}");
}
