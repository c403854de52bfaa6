using Moldau.Protocol;

namespace Moldau.Mirroring;

/// <summary>Decides whether a source still continues what a mirror or <c>moldau topic copy</c> has copied. Pure.</summary>
internal static class SourceChecks
{
    /// <summary>Returns whether a topic was created again. Without both ids that cannot be told.</summary>
    public static bool IsRecreated(Uuid pinned, Uuid now) => pinned != Uuid.Zero && now != Uuid.Zero && pinned != now;

    /// <summary>Returns why a copy cannot continue; null if the source has its next offset.</summary>
    /// <param name="next">The first offset that is not copied.</param>
    /// <param name="first">The log start offset of the source.</param>
    /// <param name="end">Its high watermark.</param>
    public static CopyStop? OfRange(long next, long first, long end) =>
        first > next ? new CopyStop(StopKind.Overtaken, next, $"the source has deleted the offsets {next} to {first - 1}")
        : end < next ? new CopyStop(StopKind.Truncated, next, $"the source has lost its records from offset {end}, which were copied")
        : null;

    /// <summary>Returns the stop for a source that has another record in place of the last copied one.</summary>
    public static CopyStop Replaced(long next) =>
        new(StopKind.Truncated, next, $"the source now has another record at offset {next - 1} than the one that was copied");
}
