using System.Globalization;

namespace Moldau.Schemas.Json;

/// <summary>
/// Reads a regular expression as Java does, in which Confluent's registry is written. Invalid ones end in a <see
/// cref="FormatException"/>.
/// </summary>
internal sealed class JavaPatternParser(string pattern, SchemaBudget steps)
{
    private const string FlagLetters = "idmsuxUc";

    private static readonly Func<int, bool> IsVertical = JavaCharacters.OfEscape('v', isUnicode: false)!;

    private readonly JavaPatternScanner scanner = new(pattern, steps);
    private readonly Dictionary<string, int> groupNames = new(StringComparer.Ordinal);
    private int groups;

    public bool HasBackReference { get; private set; }

    public PatternPart Parse()
    {
        PatternPart whole = ReadChoice();
        return scanner.Peek() < 0 ? whole : throw new FormatException("')' closes no group");
    }

    private PatternPart ReadChoice()
    {
        SchemaLimits.CheckStack();
        List<PatternPart> choices = [];
        do
        {
            List<PatternPart> parts = [];
            while (scanner.Peek() is not (-1 or '|' or ')'))
                parts.Add(ReadCount(ReadAtom()));
            choices.Add(PatternMatch.Sequence(parts));
        } while (scanner.TryTake("|"));
        return PatternMatch.Choice(choices);
    }

    private PatternPart ReadCount(PatternPart atom)
    {
        if (scanner.Peek() is not ('*' or '+' or '?' or '{'))
            return atom;
        (int min, int? max) = scanner.Take() switch
        {
            '*' => (0, null),
            '+' => (1, null),
            '?' => (0, 1),
            _ => scanner.TakeUntil('}').Split(',') switch
            {
                [var count] => (ParseCount(count), (int?)ParseCount(count)),
                [var least, var most] => (ParseCount(least), most.Length == 0 ? null : ParseCount(most)),
                _ => throw new FormatException("a count is invalid"),
            },
        };
        if (max < min)
            throw new FormatException("a count is reversed");
        return scanner.TryTake("+")
            ? PatternMatch.Atomic(PatternMatch.Repeat(atom, min, max, isLazy: false))
            : PatternMatch.Repeat(atom, min, max, isLazy: scanner.TryTake("?"));
    }

    private static int ParseCount(string digits) =>
        int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out int count)
            ? count
            : throw new FormatException($"'{digits}' is no count");

    private PatternPart ReadAtom()
    {
        // Java lets a count in braces follow another one, and ignores it.
        if (scanner.Peek() == '{')
            return PatternMatch.Sequence([]);
        int start = scanner.Position;
        (bool hasLines, bool takesAll) = (scanner.Has('m'), scanner.Has('s'));
        PatternPart? special = scanner.Take() switch
        {
            '(' => ReadGroup(),
            '.' => PatternMatch.Character(value => takesAll || !IsLineEnd(value)),
            '^' => PatternMatch.Anchor((text, at) => at == 0 || (hasLines && at < text.Length && IsLineEnd(text[at - 1]))),
            '$' => PatternMatch.Anchor((text, at) => IsLastLineEnd(text, at) || (hasLines && IsLineEnd(text[at]))),
            '\\' => ReadEscape(),
            '*' or '+' or '?' => throw new FormatException("a count follows nothing"),
            _ => null,
        };
        if (special is not null)
            return special;
        scanner.Position = start;
        Func<int, bool> test = scanner.ReadSet();
        return PatternMatch.Character(test, cost: (scanner.Position - start) / 8);
    }

    // Returns null for an escape that stands for one character.
    private PatternPart? ReadEscape() =>
        scanner.Take() switch
        {
            'A' or 'G' => PatternMatch.Anchor(static (_, at) => at == 0),
            'z' => PatternMatch.Anchor(static (text, at) => at == text.Length),
            'Z' => PatternMatch.Anchor(IsLastLineEnd),
            'b' when scanner.TryTake("{g}") => PatternMatch.Anchor(static (text, at) => at == 0 || at == text.Length || !IsMark(text[at])),
            'b' => Boundary(isExpected: true),
            'B' => Boundary(isExpected: false),
            'R' => PatternMatch.Choice([
                PatternMatch.Sequence([
                    PatternMatch.Character(static value => value == '\r'),
                    PatternMatch.Character(static value => value == '\n'),
                ]),
                PatternMatch.Character(IsVertical),
            ]),
            'X' => PatternMatch.Atomic(
                PatternMatch.Sequence([
                    PatternMatch.Character(static _ => true),
                    PatternMatch.Repeat(PatternMatch.Character(IsMark), 0, null, isLazy: false),
                ])
            ),
            'k' => BackReference(
                scanner.TryTake("<") && groupNames.TryGetValue(scanner.TakeUntil('>'), out int named)
                    ? named
                    : throw new FormatException("\\k names no group")
            ),
            >= '1' and <= '9' and var digit => BackReference(ReadGroupNumber(digit - '0')),
            _ => null,
        };

    // Further digits belong to the number as long as there is such a group.
    private int ReadGroupNumber(int number)
    {
        while (scanner.Peek() is >= '0' and <= '9' and var digit && (number * 10L) + digit - '0' <= groups)
            number = (number * 10) + scanner.Take() - '0';
        return number;
    }

    private PatternPart BackReference(int number)
    {
        HasBackReference = true;
        return PatternMatch.BackReference(number, scanner.Folding());
    }

    private PatternPart Boundary(bool isExpected)
    {
        Func<int, bool> isWord = JavaCharacters.OfEscape('w', scanner.Has('U'))!;
        return PatternMatch.Anchor(
            (text, at) => isExpected == ((at > 0 && isWord(text[at - 1])) != (at < text.Length && isWord(text[at])))
        );
    }

    private PatternPart ReadGroup()
    {
        string outside = scanner.Flags;
        Func<PatternPart, PatternPart>? wrap =
            !scanner.TryTake("?") ? Capture(null)
            : scanner.TryTake("=") ? static part => PatternMatch.Ahead(part, isExpected: true)
            : scanner.TryTake("!") ? static part => PatternMatch.Ahead(part, isExpected: false)
            : scanner.TryTake("<=") ? static part => PatternMatch.Behind(part, isExpected: true)
            : scanner.TryTake("<!") ? static part => PatternMatch.Behind(part, isExpected: false)
            : scanner.TryTake(">") ? PatternMatch.Atomic
            : scanner.TryTake("<") ? Capture(scanner.TakeUntil('>'))
            : ReadFlags();
        if (wrap is null)
            return PatternMatch.Sequence([]);
        PatternPart content = ReadChoice();
        scanner.Flags = outside;
        return scanner.TryTake(")") ? wrap(content) : throw new FormatException("')' is missing");
    }

    private Func<PatternPart, PatternPart> Capture(string? name)
    {
        int number = ++groups;
        if (name is not null)
            groupNames[name] = number;
        return part => PatternMatch.Group(part, number);
    }

    // (?i-s:...) sets flags for its content. Returns null for (?i-s), which sets them for the rest of the group around it.
    private Func<PatternPart, PatternPart>? ReadFlags()
    {
        for (bool isSet = true; ; )
        {
            char letter = (char)scanner.Take();
            if (letter is ':' or ')')
                return letter == ':' ? static part => part : null;
            if (letter == '-')
                isSet = false;
            else if (FlagLetters.Contains(letter, StringComparison.Ordinal))
                scanner.Flags = scanner.Flags.Replace($"{letter}", "", StringComparison.Ordinal) + (isSet ? $"{letter}" : "");
            else
                throw new FormatException($"'{letter}' is no flag");
        }
    }

    private static bool IsMark(int value) =>
        CharUnicodeInfo.GetUnicodeCategory(value)
            is UnicodeCategory.NonSpacingMark
                or UnicodeCategory.SpacingCombiningMark
                or UnicodeCategory.EnclosingMark;

    private static bool IsLineEnd(int value) => value is '\n' or '\r' or 0x85 or 0x2028 or 0x2029;

    private static bool IsLastLineEnd(int[] text, int at) =>
        text.AsSpan(at) is [] or ['\r', '\n'] || (at == text.Length - 1 && IsLineEnd(text[at]));
}
