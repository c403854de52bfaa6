using System.Globalization;
using System.Text;

namespace Moldau.Schemas.Json;

/// <summary>
/// Reads the characters and classes of a regular expression as Java does. Invalid ones end in a <see cref="FormatException"/>.
/// </summary>
internal sealed class JavaPatternScanner(string pattern, SchemaBudget steps)
{
    // Finding a block of Unicode by its name builds a regular expression of .NET.
    private const int PropertySteps = 1000;

    private readonly string text = Unquote(pattern);

    public int Position { get; set; }

    /// <summary>Gets or sets the letters of the flags that are set, such as i.</summary>
    public string Flags { get; set; } = "";

    /// <summary>Gets the next character that counts; -1 at the end.</summary>
    public int Peek()
    {
        while (Has('x') && Position < text.Length && (text[Position] == '#' || char.IsWhiteSpace(text[Position])))
            Position =
                text[Position] != '#' ? Position + 1
                : text.IndexOf('\n', Position) is >= 0 and var end ? end
                : text.Length;
        return Position < text.Length ? text[Position] : -1;
    }

    public bool Has(char flag) => Flags.Contains(flag, StringComparison.Ordinal);

    public bool TryTake(string expected)
    {
        bool isNext = Peek() >= 0 && text.AsSpan(Position).StartsWith(expected);
        Position += isNext ? expected.Length : 0;
        return isNext;
    }

    /// <summary>Returns the code point at the position, and moves on.</summary>
    public int Take()
    {
        if (Position >= text.Length)
            throw new FormatException("it ends too early");
        Rune.DecodeFromUtf16(text.AsSpan(Position), out Rune rune, out int length);
        Position += length;
        return rune.Value;
    }

    /// <summary>Returns the text up to a character, and moves behind that.</summary>
    public string TakeUntil(char last)
    {
        int end = text.IndexOf(last, Position);
        string taken = end >= 0 ? text[Position..end] : throw new FormatException($"'{last}' is missing");
        Position = end + 1;
        return taken;
    }

    /// <summary>Returns what turns the cases of a character into one, if the flags say so.</summary>
    public Func<int, int> Folding()
    {
        int max =
            !Has('i') ? 0
            : Has('u') || Has('U') ? char.MaxValue
            : 0x7F;
        return value => value <= max ? char.ToLowerInvariant((char)value) : value;
    }

    /// <summary>Reads a character, an escape for one or several, or a class in brackets.</summary>
    public Func<int, bool> ReadSet(bool allowsRange = false)
    {
        SchemaLimits.CheckStack();
        if (TryTake("["))
            return ReadClass();
        if (ReadNamedSet() is { } named)
            return named;
        int first = ReadCharacter();
        int last = first;
        if (allowsRange && Peek() == '-' && text.AsSpan(Position + 1) is not ([] or [']' or '[', ..]) && TryTake("-"))
            last = ReadCharacter();
        return last >= first ? IgnoringCase(value => value >= first && value <= last) : throw new FormatException("a range is reversed");
    }

    private Func<int, bool> IgnoringCase(Func<int, bool> test)
    {
        Func<int, int> fold = Folding();
        return Has('i')
            ? value =>
                test(value)
                || test(fold(value))
                || (value <= char.MaxValue && char.ToUpperInvariant((char)value) is var upper && fold(upper) == value && test(upper))
            : test;
    }

    // [a-z[0-9]&&[^aeiou]]: the intersection of unions.
    private Func<int, bool> ReadClass()
    {
        bool isNegated = TryTake("^");
        List<List<Func<int, bool>>> unions =
        [
            [],
        ];
        do
        {
            if (TryTake("&&"))
                unions.Add([]);
            else
                unions[^1].Add(ReadSet(allowsRange: true));
        } while (!TryTake("]"));
        return value =>
        {
            SchemaLimits.CheckStack();
            return isNegated != unions.TrueForAll(union => union.Count == 0 || union.Exists(test => test(value)));
        };
    }

    private Func<int, bool>? ReadNamedSet()
    {
        if (text.AsSpan(Position) is not ['\\', var letter, ..])
            return null;
        if (JavaCharacters.OfEscape(letter, Has('U')) is { } escaped)
        {
            Position += 2;
            return escaped;
        }

        if (letter is not ('p' or 'P' or 'N'))
            return null;
        Position += 2;
        steps.Spend(PropertySteps);
        string name = TryTake("{") ? TakeUntil('}') : char.ConvertFromUtf32(Take());
        // .NET has no names of characters. Those of ASCII are not written that way.
        if (letter == 'N')
            return static value => value > 0x7F;
        Func<int, bool> test = JavaCharacters.OfProperty(name, Has('U')) ?? throw new FormatException($"the class '{name}' is unknown");
        return letter == 'p' ? IgnoringCase(test) : JavaCharacters.Not(IgnoringCase(test));
    }

    private int ReadCharacter()
    {
        int first = Take();
        if (first != '\\')
            return first;
        return Take() switch
        {
            't' => '\t',
            'n' => '\n',
            'r' => '\r',
            'f' => '\f',
            'a' => '\a',
            'e' => '\e',
            'c' => Take() ^ 64,
            '0' => ReadOctal(),
            'x' => ParseHex(TryTake("{") ? TakeUntil('}') : TakeDigits(2)),
            'u' => ReadUtf16(),
            < 0x80 and var other when char.IsAsciiLetterOrDigit((char)other) => throw new FormatException($"\\{(char)other} is no escape"),
            var other => other,
        };
    }

    private int ReadOctal()
    {
        int value = 0;
        for (int i = 0; i < 3 && value < 32 && text.AsSpan(Position) is [>= '0' and <= '7', ..]; i++)
            value = (value * 8) + Take() - '0';
        return value;
    }

    private int ReadUtf16()
    {
        char first = (char)ParseHex(TakeDigits(4));
        if (!char.IsHighSurrogate(first) || !TryTake("\\u"))
            return first;
        return Rune.TryCreate(first, (char)ParseHex(TakeDigits(4)), out Rune pair)
            ? pair.Value
            : throw new FormatException("a surrogate is alone");
    }

    private string TakeDigits(int count) => string.Concat(Enumerable.Range(0, count).Select(_ => char.ConvertFromUtf32(Take())));

    private static int ParseHex(string digits) =>
        int.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out int value)
            ? value
            : throw new FormatException($"'{digits}' is no hexadecimal number");

    // \Q.+\E means the same as \x2E\x2B.
    private static string Unquote(string pattern)
    {
        StringBuilder plain = new(pattern.Length);
        bool isQuoted = false;
        for (int i = 0; i < pattern.Length; i++)
        {
            if (pattern.AsSpan(i).StartsWith(isQuoted ? "\\E" : "\\Q"))
                (isQuoted, i) = (!isQuoted, i + 1);
            else if (isQuoted && char.IsAscii(pattern[i]))
                plain.Append(CultureInfo.InvariantCulture, $"\\x{(int)pattern[i]:X2}");
            else if (pattern[i] == '\\' && i + 1 < pattern.Length)
                plain.Append(pattern, i++, 2);
            else
                plain.Append(pattern[i]);
        }

        return plain.ToString();
    }
}
