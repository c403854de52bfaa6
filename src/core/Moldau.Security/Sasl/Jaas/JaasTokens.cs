using System.Text;

namespace Moldau.Security.Sasl.Jaas;

/// <summary>
/// Splits a JAAS configuration into words, quoted strings and single characters, and skips comments (<c>//</c> and <c>/* */</c>).
/// </summary>
internal sealed class JaasTokens(string text)
{
    private int position,
        tokenStart;

    /// <summary>Gets the last word or string; null if the last token was a single character or the end.</summary>
    public string? Word { get; private set; }

    /// <summary>Gets the last single character; '\0' for a word, a string or the end.</summary>
    public char Sign { get; private set; }

    /// <summary>Gets whether the last call of <see cref="Next"/> has found the end.</summary>
    public bool IsAtEnd => Word is null && Sign == '\0';

    /// <summary>Reads the next token.</summary>
    /// <exception cref="FormatException">A string or comment is not closed.</exception>
    public void Next()
    {
        SkipBlanks();
        tokenStart = position;
        (Word, Sign) = (null, '\0');
        if (position == text.Length)
            return;
        char c = text[position];
        if (c is '"' or '\'')
            Word = Quoted(c);
        else if (c is '=' or ';' or '{' or '}')
            Sign = text[position++];
        else
            Word = Plain();
    }

    /// <summary>Returns an error at the last token. The message does not contain the text, which may be a secret.</summary>
    public FormatException Error(string problem) => ErrorAt(tokenStart, problem);

    private FormatException ErrorAt(int at, string problem)
    {
        ReadOnlySpan<char> before = text.AsSpan(0, at);
        return new FormatException($"line {before.Count('\n') + 1}, column {at - before.LastIndexOf('\n')}: {problem}");
    }

    private void SkipBlanks()
    {
        while (position < text.Length)
        {
            if (char.IsWhiteSpace(text[position]))
                position++;
            else if (IsComment("//"))
                position = EndOf("\n", position) is > 0 and var line ? line : text.Length;
            else if (IsComment("/*"))
                position = EndOf("*/", position + 2) is > 0 and var end ? end : throw ErrorAt(position, "this comment is not closed");
            else
                return;
        }
    }

    private bool IsComment(string start) => string.CompareOrdinal(text, position, start, 0, start.Length) == 0;

    private int EndOf(string mark, int from) =>
        text.IndexOf(mark, from, StringComparison.Ordinal) is >= 0 and var at ? at + mark.Length : -1;

    private string Plain()
    {
        int start = position;
        while (
            position < text.Length && !char.IsWhiteSpace(text[position]) && text[position] is not ('=' or ';' or '{' or '}' or '"' or '\'')
        )
            position++;
        return text[start..position];
    }

    // The escapes of Java's StreamTokenizer, which Kafka uses.
    private string Quoted(char quote)
    {
        int start = position++;
        var value = new StringBuilder();
        while (position < text.Length && text[position] is not ('\n' or '\r'))
        {
            char c = text[position++];
            if (c == quote)
                return value.ToString();
            value.Append(c == '\\' && position < text.Length ? Escaped() : c);
        }

        throw ErrorAt(start, "this string has no closing quote on its line");
    }

    private char Escaped()
    {
        char c = text[position++];
        if (c is >= '0' and <= '7')
            return Octal(c);
        return c switch
        {
            'a' => '\a',
            'b' => '\b',
            'f' => '\f',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\v',
            _ => c,
        };
    }

    private char Octal(char first)
    {
        int value = first - '0',
            digitsMax = first <= '3' ? 2 : 1;
        for (int i = 0; i < digitsMax && position < text.Length && text[position] is >= '0' and <= '7'; i++)
            value = (value * 8) + text[position++] - '0';
        return (char)value;
    }
}
