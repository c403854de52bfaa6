namespace Moldau.Coordinators.Patterns;

/// <summary>Parses classes of characters: <c>[a-z]</c>, <c>[[:alpha:]]</c>, <c>\d</c> and <c>\pL</c>.</summary>
internal sealed class ClassParser(PatternReader reader)
{
    /// <summary>Limits time and memory: classes such as <c>[^\pL]</c> have hundreds of ranges, and thousands with <c>(?i)</c>.</summary>
    private const int MaxWork = 100_000;

    private static readonly CharacterSet Digits = CharacterSet.Of(('0', '9'));
    private static readonly CharacterSet Spaces = CharacterSet.Of(('\t', '\n'), ('\f', '\r'), (' ', ' '));
    private static readonly CharacterSet Words = CharacterSet.Of(('0', '9'), ('A', 'Z'), ('_', '_'), ('a', 'z'));

    private static readonly Dictionary<string, CharacterSet> Posix = new()
    {
        ["alnum"] = CharacterSet.Of(('0', '9'), ('A', 'Z'), ('a', 'z')),
        ["alpha"] = CharacterSet.Of(('A', 'Z'), ('a', 'z')),
        ["ascii"] = CharacterSet.Of(('\0', '\x7F')),
        ["blank"] = CharacterSet.Of(('\t', '\t'), (' ', ' ')),
        ["cntrl"] = CharacterSet.Of(('\0', '\x1F'), ('\x7F', '\x7F')),
        ["digit"] = Digits,
        ["graph"] = CharacterSet.Of(('!', '~')),
        ["lower"] = CharacterSet.Of(('a', 'z')),
        ["print"] = CharacterSet.Of((' ', '~')),
        ["punct"] = CharacterSet.Of(('!', '/'), (':', '@'), ('[', '`'), ('{', '~')),
        ["space"] = CharacterSet.Of(('\t', '\r'), (' ', ' ')),
        ["upper"] = CharacterSet.Of(('A', 'Z')),
        ["word"] = Words,
        ["xdigit"] = CharacterSet.Of(('0', '9'), ('A', 'F'), ('a', 'f')),
    };

    private int work;

    /// <summary>Returns the class that comes next; null if something else does.</summary>
    public CharacterSet? TryParse(bool ignoreCase)
    {
        int start = reader.Position;
        return reader.TryTake("[") ? ParseBrackets(start, ignoreCase) : TryParseEscape(ignoreCase);
    }

    private CharacterSet ParseBrackets(int start, bool ignoreCase)
    {
        bool isNegated = reader.TryTake("^");
        List<CharacterSet> parts = [];
        List<(int First, int Last)> ranges = [];
        // A bracket that comes first is a character.
        for (bool isFirst = true; isFirst || !reader.TryTake("]"); isFirst = false)
        {
            if (reader.IsAtEnd)
                throw reader.Error(start, @"is never closed: add ']', or write \[ for the character");
            if ((TryParsePosix(ignoreCase) ?? TryParseEscape(ignoreCase)) is { } part)
                parts.Add(part);
            else
                ranges.Add(ParseRange());
        }

        parts.Add(Finish(CharacterSet.Of(ranges), isNegated: false, ignoreCase));
        CharacterSet all = CharacterSet.Union(parts);
        return isNegated ? all.Negate() : all;
    }

    private (int First, int Last) ParseRange()
    {
        int start = reader.Position;
        int first = reader.TakeLiteral();
        // A hyphen before the closing bracket is a character.
        if (reader.StartsWith("-]") || !reader.TryTake("-") || reader.IsAtEnd)
            return (first, first);
        int last = reader.TakeLiteral();
        return first <= last ? (first, last) : throw reader.Error(start, "is no range: put the smaller character first");
    }

    private CharacterSet? TryParsePosix(bool ignoreCase)
    {
        int start = reader.Position;
        if (!reader.StartsWith("[:") || reader.TakeUntil(":]") is not { } name)
            return null;
        bool isNegated = name.StartsWith("[:^", StringComparison.Ordinal);
        return Posix.TryGetValue(name[(isNegated ? 3 : 2)..], out CharacterSet? set)
            ? Finish(set, isNegated, ignoreCase)
            : throw reader.Error(start, $"is no class: use one of {string.Join(", ", Posix.Keys)}");
    }

    private CharacterSet? TryParseEscape(bool ignoreCase)
    {
        if (reader.Next != '\\')
            return null;
        int start = reader.Position;
        if (reader.TryTake(@"\p"))
            return ParseUnicode(start, isNegated: false, ignoreCase);
        if (reader.TryTake(@"\P"))
            return ParseUnicode(start, isNegated: true, ignoreCase);
        foreach ((char letter, CharacterSet set) in (ReadOnlySpan<(char, CharacterSet)>)[('d', Digits), ('s', Spaces), ('w', Words)])
        {
            bool isNegated = reader.TryTake(@"\" + char.ToUpperInvariant(letter));
            if (isNegated || reader.TryTake(@"\" + letter))
                return Finish(set, isNegated, ignoreCase);
        }

        return null;
    }

    private CharacterSet ParseUnicode(int start, bool isNegated, bool ignoreCase)
    {
        string? name = null;
        if (reader.TryTake("{"))
            name = reader.TakeUntil("}");
        else if (!reader.IsAtEnd)
            (name, _) = (reader.Next.ToString(), reader.TakeCharacter());
        if (name is ['^', ..])
            (isNegated, name) = (!isNegated, name[1..]);
        return name is not null && UnicodeSets.Find(name) is { } set
            ? Finish(set, isNegated, ignoreCase)
            : throw reader.Error(
                start,
                $"is no known class: use a general category such as \\pL or \\p{{Lu}}, or one of {string.Join(", ", UnicodeSets.ScriptNames)}"
            );
    }

    private CharacterSet Finish(CharacterSet set, bool isNegated, bool ignoreCase)
    {
        CharacterSet all = ignoreCase ? set.IgnoreCase() : set;
        work += all.Work;
        if (work > MaxWork)
            throw new PatternException(@"the pattern has too many large classes: use fewer of those with \p, \P or (?i)");
        return isNegated ? all.Negate() : all;
    }
}
