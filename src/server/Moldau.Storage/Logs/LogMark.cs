namespace Moldau.Storage.Logs;

/// <summary>Represents an offset and its position: the segment, and the byte where its batch starts or would start.</summary>
/// <remarks>A class, so that offset and position are replaced together and readers need no lock.</remarks>
internal sealed record LogMark(long Offset, long SegmentBase, int Position)
{
    /// <summary>Returns whether the mark is later than another one: it has a higher offset, or the same one after a roll.</summary>
    public bool IsAfter(LogMark other) => Offset > other.Offset || (Offset == other.Offset && SegmentBase > other.SegmentBase);
}
