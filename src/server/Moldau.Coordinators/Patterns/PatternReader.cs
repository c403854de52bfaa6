using System.Globalization;

namespace Moldau.Coordinators.Patterns;

/// <summary>Reads a pattern from the start to the end.</summary>
internal sealed class PatternReader(string pattern)
{
    private const int MaxCodePoint = 0x10FFFF;

    private const int LongestQuote = 40;

    public int Position { get; set; }

    public bool IsAtEnd => Position == pattern.Length;

    /// <summary>Gets the next character without taking it; '\0' at the end.</summary>
    public char Next => IsAtEnd ? '\0' : pattern[Position];

    public bool StartsWith(string text) => string.CompareOrdinal(pattern, Position, text, 0, text.Length) == 0;

    /// <summary>Takes a text if it is next.</summary>
    public bool TryTake(string text)
    {
        if (!StartsWith(text))
            return false;
        Position += text.Length;
        return true;
    }

    /// <summary>Takes everything up to a text, and the text itself. Takes nothing and returns null if the text does not follow.</summary>
    public string? TakeUntil(string end)
    {
        int index = pattern.IndexOf(end, Position, StringComparison.Ordinal);
        if (index < 0)
            return null;
        string taken = pattern[Position..index];
        Position = index + end.Length;
        return taken;
    }

    /// <summary>Takes all that is left.</summary>
    public string TakeRest()
    {
        string rest = pattern[Position..];
        Position = pattern.Length;
        return rest;
    }

    /// <summary>Takes one code point.</summary>
    public int TakeCharacter()
    {
        int character = char.IsSurrogatePair(pattern, Position) ? char.ConvertToUtf32(pattern, Position) : pattern[Position];
        Position += character > char.MaxValue ? 2 : 1;
        return character;
    }

    /// <summary>Takes a character of a class or a literal, which may be escaped.</summary>
    public int TakeLiteral()
    {
        int start = Position;
        int character = TakeCharacter();
        if (character != '\\')
            return character;
        if (IsAtEnd)
            throw Error(start, @"escapes nothing: write \\ for a backslash");
        character = TakeCharacter();
        return character switch
        {
            'a' => '\a',
            'f' => '\f',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\v',
            'x' => TakeHexadecimal(start),
            '0' => TakeOctal(character),
            // A single digit is a back reference elsewhere.
            >= '1' and <= '7' when Next is >= '0' and <= '7' => TakeOctal(character),
            >= '1' and <= '9' => throw Error(start, "is a back reference, which RE2 does not have: write out what it stands for"),
            < 128 when char.IsAsciiLetterOrDigit((char)character) => throw Error(
                start,
                "is no escape of RE2: write the character without '\\'"
            ),
            _ => character,
        };
    }

    /// <summary>Returns an error about the text from a position up to the current one.</summary>
    public PatternException Error(int start, string problem)
    {
        string text = Position - start > LongestQuote ? $"{pattern.AsSpan(start, LongestQuote)}..." : pattern[start..Position];
        return new($"'{text}' at character {start + 1} {problem}");
    }

    private int TakeOctal(int first)
    {
        int value = first - '0';
        for (int digits = 1; digits < 3 && Next is >= '0' and <= '7'; digits++)
            value = (value * 8) + TakeCharacter() - '0';
        return value;
    }

    private int TakeHexadecimal(int start)
    {
        string? digits = TryTake("{") ? TakeUntil("}") : TakeTwo();
        bool isValid = int.TryParse(digits, NumberStyles.AllowHexSpecifier, null, out int value) && value is >= 0 and <= MaxCodePoint;
        return isValid ? value : throw Error(start, @"is no character: write \x41 or \x{1F600}");
    }

    private string TakeTwo()
    {
        int start = Position;
        Position = Math.Min(Position + 2, pattern.Length);
        return Position == start + 2 ? pattern[start..Position] : "";
    }
}
