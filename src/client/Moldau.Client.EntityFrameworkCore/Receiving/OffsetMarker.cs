using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;

namespace Moldau.Client.EntityFrameworkCore.Receiving;

/// <summary>
/// Writes and reads the metadata which says that a committed offset has a <see cref="Checkpoint"/>. The marker depends on the offset, so
/// that a reset removes it even if the tool keeps the metadata.
/// </summary>
/// <remarks>
/// The usual form is <c>moldau.inbox=OFFSET,ORIGIN</c>. A group that records its start needs the field for <c>moldau.partitions=N</c>, and
/// members without checkpoints accept only digits there. Its marker is therefore a number of zeros before N, and has no origin.
/// </remarks>
internal static class OffsetMarker
{
    private const string Name = "moldau.inbox";

    /// <summary>A prime, so that a shift of the offset by a round number changes the zeros.</summary>
    private const int ZerosMax = 11;

    /// <param name="offset">The offset to commit.</param>
    /// <param name="origin">The first checkpoint, at which a database without any has to begin; null if it is unknown.</param>
    /// <param name="start">The metadata of the group's start; null if it records none.</param>
    public static CommittedOffset Add(CommittedOffset offset, long? origin, string? start) =>
        offset with
        {
            Metadata = start?.Insert(GroupStart.Prefix.Length, new string('0', ZerosOf(offset)))
                ?? FormattableString.Invariant($"{Name}={offset.Offset},{origin}"),
        };

    public static bool IsOn(CommittedOffset offset) =>
        offset.Metadata?.StartsWith(GroupStart.Prefix, StringComparison.Ordinal) == true
            // Without the last digit, because the number itself can be 0.
            ? offset.Metadata[GroupStart.Prefix.Length..].SkipLast(1).TakeWhile(static digit => digit == '0').Count() == ZerosOf(offset)
            : OriginTextOf(offset) is not null;

    /// <summary>Returns the origin in a marker; null if the offset has no marker, or one without an origin.</summary>
    public static long? OriginOf(CommittedOffset offset) =>
        long.TryParse(OriginTextOf(offset), CultureInfo.InvariantCulture, out long origin) ? origin : null;

    private static int ZerosOf(CommittedOffset offset) => 1 + (int)(Math.Max(0, offset.Offset) % ZerosMax);

    private static string? OriginTextOf(CommittedOffset offset) =>
        offset.Metadata?.Split('=', ',') is [Name, var marked, var origin, ..]
        && marked == offset.Offset.ToString(CultureInfo.InvariantCulture)
            ? origin
            : null;
}
