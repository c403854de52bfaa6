using System.Text;

namespace Moldau.Schemas.Protobuf;

/// <summary>Splits the text of a .proto file into words, numbers, strings and signs.</summary>
internal sealed class ProtoTokenizer(string text)
{
    private int position;

    /// <summary>Gets the token; empty at the end of the file.</summary>
    public string Token { get; private set; } = "";

    /// <summary>Gets whether the token is a string, whose content it is.</summary>
    public bool IsString { get; private set; }

    /// <summary>Gets whether the file has ended.</summary>
    public bool IsEnd => Token.Length == 0 && !IsString;

    /// <summary>Goes on to the next token, and returns the one before.</summary>
    public string Next()
    {
        string last = Token;
        SkipBlanks();
        IsString = false;
        if (position >= text.Length)
        {
            Token = "";
            return last;
        }

        char first = text[position];
        if (first is '"' or '\'')
        {
            Token = ReadString(first);
            IsString = true;
            return last;
        }

        int start = position;
        if (IsWordPart(first))
        {
            // Numbers such as 1e-5, and names with their packages.
            while (position < text.Length && (IsWordPart(text[position]) || IsExponentSign(start)))
                position++;
        }
        else
        {
            position++;
        }

        Token = text[start..position];
        return last;
    }

    /// <summary>Reads a name with dots, around which there can be blanks and comments.</summary>
    /// <param name="first">The first word, which has been taken.</param>
    public string ContinueName(string first)
    {
        StringBuilder? name = null;
        for (string last = first; !IsString && !IsEnd && (Token[0] == '.' || (last.EndsWith('.') && IsWordPart(Token[0]))); )
            (name ??= new StringBuilder(first)).Append(last = Next());
        return name?.ToString() ?? first;
    }

    /// <summary>Reads a name with dots.</summary>
    public string NextName() => ContinueName(Next());

    /// <summary>Reads a string, which can be written in several parts.</summary>
    public string NextText()
    {
        StringBuilder content = new();
        do content.Append(Next());
        while (IsString);
        return content.ToString();
    }

    /// <summary>Returns whether a text is a name without dots.</summary>
    public static bool IsName(string text) =>
        text.Length > 0 && !char.IsAsciiDigit(text[0]) && text.All(static character => character != '.' && IsWordPart(character));

    /// <summary>Returns a decimal, hexadecimal or octal integer of at most 64 bits, with its sign; null if the text is none.</summary>
    public static Int128? ParseInteger(string text)
    {
        ReadOnlySpan<char> digits = text.AsSpan(text.StartsWith('-') ? 1 : 0);
        int radix =
            digits.StartsWith("0x", StringComparison.OrdinalIgnoreCase) ? 16
            : digits.StartsWith('0') ? 8
            : 10;
        digits = digits[(radix == 16 ? 2 : 0)..];
        Int128 value = 0;
        foreach (char digit in digits)
        {
            value = (value * radix) + ValueOf(digit);
            if (ValueOf(digit) >= radix || value > ulong.MaxValue)
                return null;
        }

        return digits.IsEmpty ? null
            : text.StartsWith('-') ? -value
            : value;
    }

    public bool TryTake(string sign)
    {
        if (IsString || Token != sign)
            return false;
        Next();
        return true;
    }

    public void Expect(string sign)
    {
        if (!TryTake(sign))
            throw Error($"expected '{sign}' instead of {Describe()}");
    }

    public string Describe() =>
        IsEnd ? "the end"
        : IsString ? $"the text \"{Token}\""
        : $"'{Token}'";

    public SchemaException Error(string message)
    {
        ReadOnlySpan<char> before = text.AsSpan(0, Math.Min(position, text.Length));
        int breaks = before.Count('\n') + before.Count('\r') - before.Count("\r\n");
        return new SchemaException($"line {breaks + 1}: {message}");
    }

    private static int ValueOf(char digit) =>
        char.IsAsciiDigit(digit) ? digit - '0'
        : char.IsAsciiHexDigit(digit) ? char.ToLowerInvariant(digit) - 'a' + 10
        : 16;

    private static bool IsWordPart(char character) => char.IsAsciiLetterOrDigit(character) || character is '_' or '.';

    private bool IsExponentSign(int start) =>
        text[position] is '+' or '-'
        && text[position - 1] is 'e' or 'E'
        && char.IsAsciiDigit(text[text[start] == '.' ? start + 1 : start])
        && !text.AsSpan(start, position - start).StartsWith("0x", StringComparison.OrdinalIgnoreCase);

    private void SkipBlanks()
    {
        while (position < text.Length)
        {
            ReadOnlySpan<char> rest = text.AsSpan(position);
            if (char.IsWhiteSpace(rest[0]) || rest[0] == '\uFEFF')
                position++;
            else if (rest.StartsWith("//"))
                position += rest.IndexOfAny('\n', '\r') is >= 0 and var end ? end : rest.Length;
            else if (rest.StartsWith("/*"))
                position = rest[2..].IndexOf("*/") is >= 0 and var end ? position + end + 4 : throw Error("a comment has no end");
            else
                return;
        }
    }

    private string ReadString(char quote)
    {
        StringBuilder content = new();
        position++;
        while (position < text.Length && text[position] != quote)
        {
            if (text[position] == '\n')
                throw Error("a text has no end");
            if (text[position] == '\\')
                ReadEscape(content);
            else
                content.Append(text[position++]);
        }

        if (position++ >= text.Length)
            throw Error("a text has no end");
        return content.ToString();
    }

    private void ReadEscape(StringBuilder content)
    {
        position++;
        char escape = position < text.Length ? text[position++] : throw Error("a text has no end");
        if (ProtoStrings.EscapeNames.IndexOf(escape) is >= 0 and var index)
            content.Append(ProtoStrings.EscapeValues[index]);
        else if (escape is 'x' or 'X')
            content.Append(ProtoStrings.FromByte(ReadDigits(2, 16)));
        else if (escape is 'u' or 'U')
            content.Append(ReadCharacter(escape == 'u' ? 4 : 8));
        else if (escape is >= '0' and <= '7')
        {
            position--;
            content.Append(ProtoStrings.FromByte(ReadDigits(3, 8)));
        }
        else
            content.Append(escape);
    }

    private string ReadCharacter(int digits)
    {
        int value = ReadDigits(digits, 16);
        if (value is >= 0xD800 and < 0xDC00 && text.AsSpan(position).StartsWith("\\u"))
        {
            position += 2;
            char low = (char)ReadDigits(4, 16);
            value = char.IsLowSurrogate(low) ? char.ConvertToUtf32((char)value, low) : -1;
        }

        return Rune.IsValid(value) ? char.ConvertFromUtf32(value) : throw Error("an escape in a text is invalid");
    }

    private int ReadDigits(int countMax, int radix)
    {
        int start = position;
        int value = 0;
        while (position < text.Length && position - start < countMax && ValueOf(text[position]) < radix)
            value = (value * radix) + ValueOf(text[position++]);
        return position > start ? value : throw Error("an escape in a text is invalid");
    }
}
