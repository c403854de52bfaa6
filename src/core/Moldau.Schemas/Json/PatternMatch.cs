using System.Collections.Immutable;

namespace Moldau.Schemas.Json;

/// <summary>Returns where a part of a regular expression can end, each state once and the preferred one first.</summary>
internal delegate List<PatternState> PatternPart(PatternMatch match, PatternState start);

/// <param name="Groups">What the groups have matched; null if the pattern has no back reference.</param>
internal readonly record struct PatternState(int Position, ImmutableDictionary<int, (int Start, int End)>? Groups)
{
    // Most steps compare states. The generated methods would look up a comparer for the dictionary each time.
    public bool Equals(PatternState other) => Position == other.Position && ReferenceEquals(Groups, other.Groups);

    public override int GetHashCode() => Position ^ (Groups?.GetHashCode() ?? 0);
}

/// <summary>
/// Represents the match of a regular expression with a text. Parts yield sets of positions instead of backtracking, so that
/// <c>(a+)+</c> does not take exponential time, and all steps are counted, so that the result does not depend on a clock.
/// </summary>
/// <param name="text">The code points.</param>
internal sealed class PatternMatch(int[] text, SchemaBudget steps)
{
    public int[] Text => text;

    public SchemaBudget Steps => steps;

    /// <exception cref="SchemaException">The match takes too many steps.</exception>
    public List<PatternState> Run(PatternPart part, PatternState start)
    {
        SchemaLimits.CheckStack();
        List<PatternState> ends = part(this, start);
        steps.Spend(1 + ends.Count);
        return ends;
    }

    /// <param name="cost">The steps of one test.</param>
    public static PatternPart Character(Func<int, bool> test, int cost = 0) =>
        (match, start) =>
        {
            match.Steps.Spend(cost);
            return start.Position < match.Text.Length && test(match.Text[start.Position])
                ? [start with { Position = start.Position + 1 }]
                : [];
        };

    /// <summary>Returns a part that takes no character, and demands something of its position.</summary>
    public static PatternPart Anchor(Func<int[], int, bool> test) => (match, start) => test(match.Text, start.Position) ? [start] : [];

    public static PatternPart Sequence(List<PatternPart> parts) =>
        (match, start) =>
        {
            List<PatternState> states = [start];
            for (int i = 0; i < parts.Count && states.Count > 0; i++)
                states = states is [var only] ? match.Run(parts[i], only) : match.RunFromAll(parts[i], states);
            return states;
        };

    public static PatternPart Choice(List<PatternPart> parts) =>
        parts is [var only] ? only : (match, start) => [.. parts.SelectMany(part => match.Run(part, start)).Distinct()];

    public static PatternPart Atomic(PatternPart part) => (match, start) => [.. match.Run(part, start).Take(1)];

    public static PatternPart Ahead(PatternPart part, bool isExpected) =>
        (match, start) =>
            match.Run(part, start) is [var end, ..] ? (isExpected ? [end with { Position = start.Position }] : [])
            : isExpected ? []
            : [start];

    public static PatternPart Behind(PatternPart part, bool isExpected) =>
        (match, start) =>
            Enumerable
                .Range(0, start.Position + 1)
                .Any(from => match.Run(part, start with { Position = from }).Exists(end => end.Position == start.Position)) == isExpected
                ? [start]
                : [];

    public static PatternPart Group(PatternPart part, int number) =>
        (match, start) =>
            start.Groups is null
                ? match.Run(part, start)
                : match
                    .Run(part, start)
                    .ConvertAll(end => end with { Groups = end.Groups!.SetItem(number, (start.Position, end.Position)) });

    /// <param name="fold">Returns the character that stands for all of its cases.</param>
    public static PatternPart BackReference(int number, Func<int, int> fold) =>
        (match, start) =>
        {
            if (!start.Groups!.TryGetValue(number, out (int Start, int End) group))
                return [];
            int end = start.Position + group.End - group.Start;
            match.Steps.Spend(group.End - group.Start);
            return
                end <= match.Text.Length
                && match.Text[group.Start..group.End].Select(fold).SequenceEqual(match.Text[start.Position..end].Select(fold))
                ? [start with { Position = end }]
                : [];
        };

    /// <param name="max">The largest count; null if there is none.</param>
    public static PatternPart Repeat(PatternPart part, int min, int? max, bool isLazy) =>
        (match, start) =>
        {
            List<PatternState> ends = [];
            HashSet<(PatternState, int)> visited = [];
            // Not recursive, because a long value has as many repetitions. What is preferred is pushed last.
            Stack<(PatternState State, int Count, bool IsEnd)> pending = new([(start, 0, false)]);
            while (pending.TryPop(out (PatternState State, int Count, bool IsEnd) step))
            {
                (PatternState state, int count, bool isEnd) = step;
                if (isEnd)
                    ends.Add(state);
                // Without a maximum, all counts from the minimum on are alike.
                if (isEnd || !visited.Add((state, max is null ? Math.Min(count, min) : count)))
                    continue;
                if (!isLazy && count >= min)
                    pending.Push((state, count, true));
                List<PatternState> further = count == max ? [] : match.Run(part, state);
                // What matches nothing can be repeated as often as is needed.
                for (int i = further.Count - 1; i >= 0; i--)
                    pending.Push((further[i], count + 1, further[i].Position == state.Position));
                if (isLazy && count >= min)
                    pending.Push((state, count, true));
            }

            return ends.Count > 1 ? [.. ends.Distinct()] : ends;
        };

    private List<PatternState> RunFromAll(PatternPart part, List<PatternState> starts) =>
        [.. starts.SelectMany(start => Run(part, start)).Distinct()];
}
