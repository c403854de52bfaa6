namespace Moldau.Coordinators.Patterns;

/// <summary>Parses patterns in the syntax of RE2.</summary>
internal sealed class PatternParser
{
    /// <summary>The greatest count of a repetition, as in RE2.</summary>
    private const int MaxCount = 1000;

    /// <summary>Limits the stack that parsing and compiling need.</summary>
    private const int MaxDepth = 200;

    private static readonly CharacterSet AllButNewLine = CharacterSet.Of(('\n', '\n')).Negate();

    private readonly PatternReader reader;
    private readonly ClassParser classes;
    private readonly HashSet<string> groupNames = [];
    private PatternFlags flags;
    private int depth;

    private PatternParser(string pattern)
    {
        reader = new PatternReader(pattern);
        classes = new ClassParser(reader);
    }

    /// <summary>Returns the parsed pattern. Throws <see cref="PatternException"/> if it is invalid.</summary>
    public static PatternNode Parse(string pattern)
    {
        var parser = new PatternParser(pattern);
        PatternNode node = parser.ParseAlternation();
        int end = parser.reader.Position;
        return parser.reader.TryTake(")") ? throw parser.reader.Error(end, @"closes no group: write \) for the character") : node;
    }

    private PatternNode ParseAlternation()
    {
        List<PatternNode> choices = [ParseSequence()];
        while (reader.TryTake("|"))
            choices.Add(ParseSequence());
        return choices.Count == 1 ? choices[0] : new AlternationNode(choices);
    }

    private PatternNode ParseSequence()
    {
        List<PatternNode> items = [];
        bool isRepeated = false;
        while (!reader.IsAtEnd && reader.Next is not ('|' or ')'))
        {
            int start = reader.Position;
            if (TryTakeRepetition(out int min, out int? max))
            {
                if (items.Count == 0)
                    throw reader.Error(start, @"repeats nothing: put it behind a character or group, or write \ before it");
                if (isRepeated)
                    throw reader.Error(start, "repeats a repetition, and RE2 has no possessive ones: put the first one in (?: )");
                items[^1] = new RepetitionNode(items[^1], min, max);
                isRepeated = true;
            }
            else
            {
                int count = items.Count;
                ParseItem(items);
                isRepeated &= items.Count == count;
            }
        }

        return items.Count == 1 ? items[0] : new SequenceNode(items);
    }

    /// <summary>Takes a repetition if it is next. Lazy ones match the same texts as others.</summary>
    private bool TryTakeRepetition(out int min, out int? max)
    {
        (min, max) = (0, null);
        if (reader.TryTake("+"))
            min = 1;
        else if (reader.TryTake("?"))
            max = 1;
        else if (!reader.TryTake("*") && !TryTakeCounts(out min, out max))
            return false;
        reader.TryTake("?");
        return true;
    }

    /// <summary>Takes <c>{n}</c>, <c>{n,}</c> or <c>{n,m}</c>. As in RE2, braces around anything else are characters.</summary>
    private bool TryTakeCounts(out int min, out int? max)
    {
        int start = reader.Position;
        int? first = reader.TryTake("{") ? TakeCount() : null;
        min = first ?? 0;
        max = reader.TryTake(",") ? TakeCount() : first;
        if (first is null || !reader.TryTake("}"))
        {
            reader.Position = start;
            return false;
        }

        return min <= MaxCount && !(max > MaxCount) && !(max < min)
            ? true
            : throw reader.Error(start, $"has invalid counts: use at most {MaxCount}, the smaller one first");
    }

    private int? TakeCount()
    {
        if (reader.TryTake("0"))
            return 0;
        if (!char.IsAsciiDigit(reader.Next))
            return null;
        int count = 0;
        while (char.IsAsciiDigit(reader.Next))
            count = Math.Min((count * 10) + reader.TakeCharacter() - '0', MaxCount + 1);
        return count;
    }

    /// <summary>Parses what a repetition could follow, or flags, which add no item.</summary>
    private void ParseItem(List<PatternNode> items)
    {
        if (reader.TryTake("("))
            ParseGroup(items);
        else if (reader.TryTake(@"\Q"))
            items.AddRange((reader.TakeUntil(@"\E") ?? reader.TakeRest()).EnumerateRunes().Select(rune => Literal(rune.Value)));
        else if (TryTakePosition() is { } position)
            items.Add(new PositionNode(position));
        else if (reader.TryTake("."))
            items.Add(new CharacterNode(flags.HasFlag(PatternFlags.DotMatchesNewLine) ? CharacterSet.All : AllButNewLine));
        else if (classes.TryParse(flags.HasFlag(PatternFlags.IgnoreCase)) is { } set)
            items.Add(new CharacterNode(set));
        else
            items.Add(Literal(reader.TakeLiteral()));
    }

    private PatternPosition? TryTakePosition()
    {
        bool isMultiline = flags.HasFlag(PatternFlags.Multiline);
        if (reader.TryTake("^"))
            return isMultiline ? PatternPosition.LineStart : PatternPosition.TextStart;
        if (reader.TryTake("$"))
            return isMultiline ? PatternPosition.LineEnd : PatternPosition.TextEnd;
        if (reader.TryTake(@"\A"))
            return PatternPosition.TextStart;
        if (reader.TryTake(@"\z"))
            return PatternPosition.TextEnd;
        if (reader.TryTake(@"\b"))
            return PatternPosition.WordBoundary;
        return reader.TryTake(@"\B") ? PatternPosition.NoWordBoundary : null;
    }

    private CharacterNode Literal(int character)
    {
        CharacterSet set = CharacterSet.Of((character, character));
        return new CharacterNode(flags.HasFlag(PatternFlags.IgnoreCase) ? set.IgnoreCase() : set);
    }

    private void ParseGroup(List<PatternNode> items)
    {
        int start = reader.Position - 1;
        PatternFlags outer = flags;
        if (reader.TryTake("?") && !TryTakeName(start) && !TakeFlags(start))
            return;
        if (++depth > MaxDepth)
            throw reader.Error(start, $"is nested too deeply: use at most {MaxDepth} groups inside each other");
        items.Add(ParseAlternation());
        if (!reader.TryTake(")"))
            throw reader.Error(start, @"is never closed: add ')', or write \( for the character");
        depth--;
        flags = outer;
    }

    /// <summary>Takes the name of a group, which means nothing here.</summary>
    private bool TryTakeName(int start)
    {
        if (reader.StartsWith("<=") || reader.StartsWith("<!") || (!reader.TryTake("P<") && !reader.TryTake("<")))
            return false;
        string? name = reader.TakeUntil(">");
        if (string.IsNullOrEmpty(name) || !name.All(character => character == '_' || char.IsAsciiLetterOrDigit(character)))
            throw reader.Error(start, "has no valid name: use letters, digits and '_' between '<' and '>'");
        return groupNames.Add(name) ? true : throw reader.Error(start, "has the name of another group: choose another one");
    }

    /// <summary>Takes flags. Returns whether a group follows, to which they are limited.</summary>
    private bool TakeFlags(int start)
    {
        bool isSet = true;
        bool isComplete = true;
        while (!reader.IsAtEnd)
        {
            int flag = reader.TakeCharacter();
            if (flag is ':' or ')' && isComplete)
                return flag == ':';
            if (flag == '-' && isSet)
            {
                (isSet, isComplete) = (false, false);
                continue;
            }

            PatternFlags changed = flag switch
            {
                'i' => PatternFlags.IgnoreCase,
                'm' => PatternFlags.Multiline,
                's' => PatternFlags.DotMatchesNewLine,
                'U' => PatternFlags.None, // swaps greedy and lazy
                '=' or '!' or '<' => throw reader.Error(start, "looks around, which RE2 cannot: match the whole text, or name the topics"),
                _ => throw reader.Error(start, "is no group of RE2: use ( ), (?: ), (?P<name> ) or the flags i, m, s and U"),
            };
            flags = isSet ? flags | changed : flags & ~changed;
            isComplete = true;
        }

        throw reader.Error(start, "is never closed: add ')'");
    }

    [Flags]
    private enum PatternFlags
    {
        None = 0,
        IgnoreCase = 1,
        Multiline = 2,
        DotMatchesNewLine = 4,
    }
}
