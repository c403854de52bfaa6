using System.Globalization;
using System.Text;
using Moldau.Encodings;

namespace Moldau.Configuration;

/// <summary>
/// Parses Java's properties format, which Kafka uses for configuration files: <c>key=value</c>, <c>key:value</c> or <c>key value</c>; lines
/// that begin with # or ! are comments; a backslash at the end of a line continues it; escapes are \n, \t, \r, \f, \uXXXX and a backslash
/// before any other character.
/// </summary>
public static class PropertiesText
{
    private static readonly string[] LineEnds = ["\r\n", "\n", "\r"];

    /// <summary>Parses a file. If a key occurs several times, the last value counts.</summary>
    /// <exception cref="FormatException">A key or value is not UTF-8, or a \u escape is malformed. The message names the line.</exception>
    public static IReadOnlyList<KeyValuePair<string, string>> Parse(string text)
    {
        List<KeyValuePair<string, string>> pairs = [];
        Dictionary<string, int> seen = new(StringComparer.Ordinal);
        foreach ((string line, int number) in LogicalLines(text))
        {
            if (!UnicodeText.IsIntact(line))
                throw new FormatException($"line {number}: {UnicodeText.Problem}");
            int end = KeyEnd(line);
            string key = Unescape(line[..end], number);
            string value = Unescape(line[ValueStart(line, end)..], number);
            if (seen.TryGetValue(key, out int index))
                pairs[index] = new(key, value);
            else
            {
                seen[key] = pairs.Count;
                pairs.Add(new(key, value));
            }
        }

        return pairs;
    }

    private static IEnumerable<(string Line, int Number)> LogicalLines(string text)
    {
        StringBuilder whole = new();
        int number = 0,
            first = 0;
        // Java ends lines only at these. ReplaceLineEndings would also split at a form feed, U+0085, U+2028 and U+2029.
        foreach (string raw in text.Split(LineEnds, StringSplitOptions.None))
        {
            number++;
            string line = raw.TrimStart(' ', '\t', '\f');
            if (whole.Length == 0)
            {
                if (line.Length == 0 || line[0] is '#' or '!')
                    continue;
                first = number;
            }

            if (EndsWithBackslash(line))
            {
                whole.Append(line, 0, line.Length - 1);
                continue;
            }

            whole.Append(line);
            if (whole.Length > 0)
                yield return (whole.ToString(), first);
            whole.Clear();
        }

        if (whole.Length > 0)
            yield return (whole.ToString(), first);
    }

    private static bool EndsWithBackslash(string line)
    {
        int count = 0;
        while (count < line.Length && line[line.Length - 1 - count] == '\\')
            count++;
        return count % 2 == 1;
    }

    private static int KeyEnd(string line)
    {
        for (int i = 0; i < line.Length; i++)
        {
            if (line[i] == '\\')
                i++;
            else if (line[i] is '=' or ':' or ' ' or '\t' or '\f')
                return i;
        }

        return line.Length;
    }

    private static int ValueStart(string line, int end)
    {
        while (end < line.Length && line[end] is (' ' or '\t' or '\f'))
            end++;
        if (end < line.Length && line[end] is ('=' or ':'))
            end++;
        while (end < line.Length && line[end] is (' ' or '\t' or '\f'))
            end++;
        return end;
    }

    private static string Unescape(string text, int line)
    {
        if (!text.Contains('\\'))
            return text;
        StringBuilder unescaped = new(text.Length);
        for (int i = 0; i < text.Length; i++)
        {
            if (text[i] != '\\' || ++i == text.Length)
            {
                if (i < text.Length)
                    unescaped.Append(text[i]);
                continue;
            }

            switch (text[i])
            {
                case 'n':
                    unescaped.Append('\n');
                    break;
                case 't':
                    unescaped.Append('\t');
                    break;
                case 'r':
                    unescaped.Append('\r');
                    break;
                case 'f':
                    unescaped.Append('\f');
                    break;
                case 'u':
                    if (
                        i + 4 >= text.Length
                        || !ushort.TryParse(
                            text.AsSpan(i + 1, 4),
                            NumberStyles.AllowHexSpecifier,
                            CultureInfo.InvariantCulture,
                            out ushort code
                        )
                    )
                        throw new FormatException($"line {line}: \\u must be followed by four hexadecimal digits");
                    unescaped.Append((char)code);
                    i += 4;
                    break;
                default:
                    unescaped.Append(text[i]);
                    break;
            }
        }

        return unescaped.ToString();
    }
}
