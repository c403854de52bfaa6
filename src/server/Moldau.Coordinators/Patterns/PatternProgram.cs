using System.Runtime.InteropServices;

namespace Moldau.Coordinators.Patterns;

/// <summary>
/// Represents a compiled pattern: a nondeterministic automaton, whose states are instructions. Immutable.
/// </summary>
internal sealed class PatternProgram
{
    /// <summary>
    /// Limits the time and memory for one pattern. Every pattern without counted repetitions that fits into a request (32,767 bytes) is
    /// below it.
    /// </summary>
    private const int MaxSize = 50_000;

    private readonly List<Instruction> instructions = [new(Operation.Match, 0, 0)];
    private readonly List<CharacterSet> sets = [];
    private readonly Dictionary<CharacterSet, int> setIndexes = [];
    private int size;

    private PatternProgram() { }

    public ReadOnlySpan<Instruction> Instructions => CollectionsMarshal.AsSpan(instructions);

    /// <summary>Gets the first instruction.</summary>
    public int Start { get; private set; }

    public static PatternProgram Compile(PatternNode pattern)
    {
        var program = new PatternProgram();
        program.Start = program.Add(pattern, next: 0);
        return program;
    }

    public bool SetContains(int set, int character) => sets[set].Contains(character);

    /// <summary>Adds the instructions of a node that continues with <paramref name="next"/>. Returns the first one.</summary>
    private int Add(PatternNode node, int next)
    {
        // Counts nodes, not instructions: repetitions of the empty text take time too.
        if (++size > MaxSize)
            throw new PatternException("the pattern is too large with all repetitions written out: use smaller counts, or '*' and '+'");
        return node switch
        {
            CharacterNode { Set.Single: { } character } => Add(Operation.Character, next, character),
            CharacterNode characters => Add(Operation.Set, next, IndexOf(characters.Set)),
            PositionNode position => Add(Operation.Position, next, (int)position.Position),
            SequenceNode sequence => sequence.Items.Reverse().Aggregate(next, (following, item) => Add(item, following)),
            AlternationNode alternation => AddAlternation(alternation, next),
            RepetitionNode repetition => AddRepetition(repetition, next),
        };
    }

    private int AddAlternation(AlternationNode alternation, int next)
    {
        int[] choices = [.. alternation.Choices.Select(choice => Add(choice, next))];
        return choices.Aggregate((first, second) => Add(Operation.Split, first, second));
    }

    private int AddRepetition(RepetitionNode repetition, int next)
    {
        int start = next;
        if (repetition.Max is { } max)
        {
            for (int optional = repetition.Min; optional < max; optional++)
                start = Add(Operation.Split, Add(repetition.Item, start), next);
        }
        else
        {
            start = Add(Operation.Split, next, next);
            instructions[start] = new(Operation.Split, next, Add(repetition.Item, start));
        }

        for (int required = 0; required < repetition.Min; required++)
            start = Add(repetition.Item, start);
        return start;
    }

    private int Add(Operation operation, int next, int argument)
    {
        instructions.Add(new(operation, next, argument));
        return instructions.Count - 1;
    }

    private int IndexOf(CharacterSet set)
    {
        if (setIndexes.TryGetValue(set, out int index))
            return index;
        sets.Add(set);
        return setIndexes[set] = sets.Count - 1;
    }
}

/// <summary>Represents a state of the automaton.</summary>
/// <param name="Operation">What the state does.</param>
/// <param name="Next">The next state.</param>
/// <param name="Argument">The character, the index of the set, the position, or the other next state of a split.</param>
internal readonly record struct Instruction(Operation Operation, int Next, int Argument);

/// <summary>Defines the kinds of states.</summary>
internal enum Operation
{
    /// <summary>The pattern matches if the text ends here.</summary>
    Match,

    /// <summary>Takes one character.</summary>
    Character,

    /// <summary>Takes a character of a set.</summary>
    Set,

    /// <summary>Continues at certain positions.</summary>
    Position,

    /// <summary>Continues in two states.</summary>
    Split,
}
