using System.Buffers;

namespace Moldau.Coordinators.Patterns;

/// <summary>
/// Matches texts by keeping the set of all states in which the automaton can be. Each character visits each state at most once.
/// </summary>
internal static class PatternMatcher
{
    private const int None = -1;

    /// <summary>Returns whether the whole text matches.</summary>
    /// <param name="program">The pattern.</param>
    /// <param name="text">The text.</param>
    /// <param name="steps">The number of states that were visited.</param>
    public static bool IsMatch(PatternProgram program, string text, out long steps)
    {
        int length = program.Instructions.Length;
        int[] buffer = ArrayPool<int>.Shared.Rent(4 * length);
        try
        {
            var current = new StateSet(buffer.AsSpan(0, length), buffer.AsSpan(length, length));
            var following = new StateSet(buffer.AsSpan(2 * length, length), buffer.AsSpan(3 * length, length));
            current.Add(program.Start);
            int previous = None;
            steps = 0;
            for (int index = 0; ; )
            {
                int character = index < text.Length ? CharacterAt(text, index) : None;
                bool isMatch = Step(program, previous, character, ref current, ref following);
                steps += current.Count;
                if (character == None || following.Count == 0)
                    return isMatch;
                index += character > char.MaxValue ? 2 : 1;
                previous = character;
                StateSet emptied = current;
                emptied.Clear();
                current = following;
                following = emptied;
            }
        }
        finally
        {
            ArrayPool<int>.Shared.Return(buffer);
        }
    }

    /// <summary>Adds the states after a character. Returns whether the text matches if it ends before the character.</summary>
    private static bool Step(PatternProgram program, int previous, int character, ref StateSet current, ref StateSet following)
    {
        bool isMatch = false;
        ReadOnlySpan<Instruction> instructions = program.Instructions;
        // The set grows during the loop, by states that are reached without taking a character.
        for (int index = 0; index < current.Count; index++)
        {
            Instruction instruction = instructions[current[index]];
            switch (instruction.Operation)
            {
                case Operation.Match:
                    isMatch = character == None;
                    break;
                case Operation.Split:
                    current.Add(instruction.Next);
                    current.Add(instruction.Argument);
                    break;
                case Operation.Position when IsAt((PatternPosition)instruction.Argument, previous, character):
                    current.Add(instruction.Next);
                    break;
                case Operation.Character when character == instruction.Argument:
                case Operation.Set when character != None && program.SetContains(instruction.Argument, character):
                    following.Add(instruction.Next);
                    break;
            }
        }

        return isMatch;
    }

    private static int CharacterAt(string text, int index) =>
        index + 1 < text.Length && char.IsSurrogatePair(text[index], text[index + 1])
            ? char.ConvertToUtf32(text[index], text[index + 1])
            : text[index];

    private static bool IsAt(PatternPosition position, int previous, int next) =>
        position switch
        {
            PatternPosition.TextStart => previous == None,
            PatternPosition.TextEnd => next == None,
            PatternPosition.LineStart => previous is None or '\n',
            PatternPosition.LineEnd => next is None or '\n',
            PatternPosition.WordBoundary => IsWord(previous) != IsWord(next),
            _ => IsWord(previous) == IsWord(next),
        };

    private static bool IsWord(int character) =>
        character == '_' || (character is > None and < 128 && char.IsAsciiLetterOrDigit((char)character));

    /// <summary>Represents a set of states that is emptied at no cost. Its memory may contain anything at first.</summary>
    private ref struct StateSet(Span<int> states, Span<int> places)
    {
        private readonly Span<int> states = states;

        /// <summary>Where each member is in <see cref="states"/>. Means nothing for other states.</summary>
        private readonly Span<int> places = places;

        public int Count { get; private set; }

        public readonly int this[int index] => states[index];

        public void Add(int state)
        {
            int place = places[state];
            if ((uint)place < (uint)Count && states[place] == state)
                return;
            places[state] = Count;
            states[Count++] = state;
        }

        public void Clear() => Count = 0;
    }
}
