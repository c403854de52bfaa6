namespace Moldau.Operations.DeadLetters;

/// <summary>Selects dead letters by what their headers say, and by their position and time. An empty list selects all.</summary>
internal sealed record DeadLetterFilter
{
    public IReadOnlyCollection<string> Origins { get; init; } = [];

    public IReadOnlyCollection<string> Groups { get; init; } = [];

    /// <summary>Gets a text that the cause or its <see cref="DeadLetterSummary.PatternOf"/> contains, in any letter case.</summary>
    public string? Cause { get; init; }

    /// <summary>Gets the positions in the dead letter topic.</summary>
    public IReadOnlyCollection<(int Partition, long Offset)> Places { get; init; } = [];

    /// <summary>Gets the earliest timestamp.</summary>
    public long SinceMs { get; init; } = long.MinValue;

    /// <summary>Gets the timestamp before which they must lie.</summary>
    public long UntilMs { get; init; } = long.MaxValue;

    public bool Matches(DeadLetter letter) =>
        (Origins.Count == 0 || Origins.Contains(letter.Origin))
        && (Groups.Count == 0 || Groups.Contains(letter.Group))
        && (Places.Count == 0 || Places.Contains((letter.Record.Partition.Partition, letter.Record.Offset)))
        && letter.Record.TimestampMs >= SinceMs
        && letter.Record.TimestampMs < UntilMs
        && (Cause is null || (letter.Cause is { } cause && (HasCause(cause) || HasCause(DeadLetterSummary.PatternOf(cause)))));

    private bool HasCause(string text) => text.Contains(Cause!, StringComparison.OrdinalIgnoreCase);
}
