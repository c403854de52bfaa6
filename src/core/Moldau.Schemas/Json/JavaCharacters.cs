using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Moldau.Schemas.Json;

/// <summary>Provides the named classes of characters of Java's regular expressions, as tests of code points.</summary>
internal static class JavaCharacters
{
    // In the order of UnicodeCategory.
    private static readonly string[] Categories =
        "Lu Ll Lt Lm Lo Mn Mc Me Nd Nl No Zs Zl Zp Cc Cf Cs Co Pc Pd Ps Pe Pi Pf Po Sm Sc Sk So Cn".Split(' ');

    /// <summary>Returns the class of an escape such as <c>\d</c>; null if the letter stands for none.</summary>
    /// <param name="isUnicode">Whether the flag U is set, without which most classes have only ASCII.</param>
    public static Func<int, bool>? OfEscape(char letter, bool isUnicode) =>
        letter switch
        {
            'd' => OfProperty("Digit", isUnicode),
            's' => OfProperty("Space", isUnicode),
            'w' => isUnicode ? Unicode("WORD") : Ranges("azAZ09__"),
            'h' => Ranges("  \t\t\u00A0\u00A0\u1680\u1680\u180E\u180E\u2000\u200A\u202F\u202F\u205F\u205F\u3000\u3000"),
            'v' => Ranges("\n\r\u0085\u0085\u2028\u2029"),
            'D' or 'S' or 'W' or 'H' or 'V' => Not(OfEscape(char.ToLowerInvariant(letter), isUnicode)!),
            _ => null,
        };

    /// <summary>Returns the class of <c>\p{name}</c>; null if there is none.</summary>
    public static Func<int, bool>? OfProperty(string name, bool isUnicode) =>
        name.Split('=', 2) switch
        {
            [var key, var value] => key.ToLowerInvariant() switch
            {
                "gc" or "general_category" => Category(value),
                "sc" or "script" => Script(value),
                "blk" or "block" => Block(value) ?? IsForeignLetter,
                _ => null,
            },
            _ when name.StartsWith("In", StringComparison.Ordinal) => Block(name[2..]) ?? IsForeignLetter,
            _ when name.StartsWith("Is", StringComparison.Ordinal) => Unicode(name[2..])
                ?? Category(name[2..])
                ?? Posix(name[2..])
                ?? Script(name[2..]),
            _ when name.StartsWith("java", StringComparison.Ordinal) => Unicode(name[4..]),
            _ => Category(name) ?? (isUnicode ? Unicode(name) : null) ?? Posix(name),
        };

    public static Func<int, bool> Not(Func<int, bool> test) => value => !test(value);

    private static Func<int, bool>? Posix(string name) =>
        name switch
        {
            "Lower" => Ranges("az"),
            "Upper" => Ranges("AZ"),
            "ASCII" => Ranges("\0\u007F"),
            "Alpha" => Ranges("azAZ"),
            "Digit" => Ranges("09"),
            "Alnum" => Ranges("azAZ09"),
            "Punct" => Ranges("!/:@[`{~"),
            "Graph" => Ranges("!~"),
            "Print" => Ranges(" ~"),
            "Blank" => Ranges("  \t\t"),
            "Cntrl" => Ranges("\0\u001F\u007F\u007F"),
            "XDigit" => Ranges("09afAF"),
            "Space" => Ranges("  \t\r"),
            "L1" => Ranges("\0\u00FF"),
            "all" => static _ => true,
            _ => null,
        };

    // Unicode's properties and the methods of java.lang.Character, as far as categories tell them.
    private static Func<int, bool>? Unicode(string name) =>
        name.Replace("_", "", StringComparison.Ordinal).ToUpperInvariant() switch
        {
            "LOWER" or "LOWERCASE" => AnyOf("Ll"),
            "UPPER" or "UPPERCASE" => AnyOf("Lu"),
            "TITLECASE" => AnyOf("Lt"),
            "LETTER" => AnyOf("L"),
            "ALPHA" or "ALPHABETIC" or "UNICODEIDENTIFIERSTART" => AnyOf("L", "Nl"),
            "DIGIT" => AnyOf("Nd"),
            "ALNUM" or "LETTERORDIGIT" => AnyOf("L", "Nd"),
            "WORD" or "UNICODEIDENTIFIERPART" => AnyOf("L", "M", "Nd", "Nl", "Pc"),
            "JAVAIDENTIFIERSTART" => AnyOf("L", "Nl", "Sc", "Pc"),
            "JAVAIDENTIFIERPART" => AnyOf("L", "Nl", "Sc", "Pc", "Nd", "Mn", "Mc", "Cf"),
            "IDENTIFIERIGNORABLE" => AnyOf("Cf"),
            "PUNCT" or "PUNCTUATION" => AnyOf("P"),
            "CNTRL" or "CONTROL" or "ISOCONTROL" => AnyOf("Cc"),
            "SPACECHAR" => AnyOf("Z"),
            "SPACE" or "WHITESPACE" => static value => Rune.IsValid(value) && Rune.IsWhiteSpace(new Rune(value)),
            "GRAPH" => Not(AnyOf("Z", "Cc", "Cs", "Cn")),
            "PRINT" => Not(AnyOf("Zl", "Zp", "Cc", "Cs", "Cn")),
            "ASSIGNED" or "DEFINED" => Not(AnyOf("Cn")),
            "HEXDIGIT" => Posix("XDigit"),
            "IDEOGRAPHIC" => Script("Han"),
            "MIRRORED" => AnyOf("Ps", "Pe"),
            _ => null,
        };

    private static Func<int, bool>? Category(string name) =>
        name switch
        {
            "LC" => AnyOf("Lu", "Ll", "Lt"),
            "LD" => AnyOf("L", "Nd"),
            _ => name.Length > 0 && Categories.Any(each => each.StartsWith(name, StringComparison.Ordinal)) ? AnyOf(name) : null,
        };

    // .NET has no table of scripts. A block of the same name is close to most of them.
    private static Func<int, bool> Script(string name) =>
        name.ToUpperInvariant() switch
        {
            "LATIN" or "LATN" => Ranges("azAZ\u00AA\u00AA\u00BA\u00BA\u00C0\u00D6\u00D8\u00F6\u00F8\u02B8\u1E00\u1EFF"),
            "HAN" or "HANI" => static value =>
                value is (>= 0x3400 and <= 0x9FFF) or (>= 0xF900 and <= 0xFAFF) or (>= 0x20000 and <= 0x3FFFF),
            "HANGUL" or "HANG" => Ranges("\u1100\u11FF\u3131\u318E\uAC00\uD7A3"),
            "COMMON" or "ZYYY" => Not(AnyOf("L", "M")),
            _ => Block(name) ?? IsForeignLetter,
        };

    private static Func<int, bool>? Block(string name)
    {
        string[] words = name.Split([' ', '_'], StringSplitOptions.RemoveEmptyEntries);
        string capitalized = string.Concat(words.Select(static word => char.ToUpperInvariant(word[0]) + word[1..].ToLowerInvariant()));
        foreach (string spelling in (string[])[string.Concat(words), capitalized])
        {
            try
            {
                Regex block = new($"\\p{{Is{Regex.Escape(spelling).Replace("}", "", StringComparison.Ordinal)}}}");
                return value => value <= char.MaxValue && block.IsMatch([(char)value]);
            }
            catch (ArgumentException)
            {
                // .NET has no block that is spelled so.
            }
        }

        return null;
    }

    // Stands in for scripts and blocks that .NET does not know. None of them has ASCII.
    private static bool IsForeignLetter(int value) => value > 0x7F && CategoryOf(value)[0] == 'L';

    private static string CategoryOf(int value) => Categories[(int)CharUnicodeInfo.GetUnicodeCategory(value)];

    private static Func<int, bool> AnyOf(params string[] categories) =>
        value => categories.Any(each => CategoryOf(value).StartsWith(each, StringComparison.Ordinal));

    /// <param name="bounds">The first and the last character of each range.</param>
    private static Func<int, bool> Ranges(string bounds) =>
        value =>
        {
            for (int i = 0; i < bounds.Length; i += 2)
            {
                if (value >= bounds[i] && value <= bounds[i + 1])
                    return true;
            }

            return false;
        };
}
