namespace Moldau.Connect.Sources;

/// <summary>Represents a user's request to read tables again, as <c>moldau connector snapshot</c> sends it.</summary>
/// <param name="tables">The names of the tables.</param>
public sealed class SnapshotRequest(IReadOnlyList<string> tables)
{
    /// <summary>Gets the names of the tables.</summary>
    public IReadOnlyList<string> Tables => tables;

    /// <summary>Gets whether the tables count as complete afterwards, although their topics may have rows that were deleted during a gap.</summary>
    public bool AcceptsGap { get; init; }
}
