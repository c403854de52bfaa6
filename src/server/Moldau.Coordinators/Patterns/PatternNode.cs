namespace Moldau.Coordinators.Patterns;

/// <summary>
/// Represents a part of a parsed pattern. Captures and lazy repetitions leave no trace: they do not change whether a whole text matches.
/// </summary>
internal closed record PatternNode;

/// <summary>Matches one character.</summary>
internal sealed record CharacterNode(CharacterSet Set) : PatternNode;

/// <summary>Matches a position between two characters.</summary>
internal sealed record PositionNode(PatternPosition Position) : PatternNode;

/// <summary>Matches its items one after the other; the empty text if there are none.</summary>
internal sealed record SequenceNode(IReadOnlyList<PatternNode> Items) : PatternNode;

/// <summary>Matches one of its choices.</summary>
internal sealed record AlternationNode(IReadOnlyList<PatternNode> Choices) : PatternNode;

/// <summary>Matches an item repeatedly.</summary>
/// <param name="Item">The item.</param>
/// <param name="Min">The least number of repetitions.</param>
/// <param name="Max">The greatest number; null if there is none.</param>
internal sealed record RepetitionNode(PatternNode Item, int Min, int? Max) : PatternNode;

/// <summary>Defines the positions that a pattern can ask for.</summary>
internal enum PatternPosition
{
    TextStart,
    TextEnd,
    LineStart,
    LineEnd,
    WordBoundary,
    NoWordBoundary,
}
