using System.Globalization;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>
/// Represents the decision to write the open files of a partition. It is the note of a commit that precedes their upload, so that a later
/// task makes the same files again, whatever its clock says.
/// </summary>
/// <param name="End">
/// The offset after their last record. The files may be incomplete for as long as the committed offset lies before it.
/// </param>
/// <param name="ClockMs">The time that the files were given, for folders that follow the clock.</param>
/// <param name="Fingerprint">
/// A hash of the number of records and of a name. It changes if compaction or a new configuration comes between.
/// </param>
internal sealed record FileCut(long End, long ClockMs, ulong Fingerprint)
{
    /// <summary>Returns the cut in a note, or null.</summary>
    public static FileCut? Parse(string? note) =>
        note?.Split(',') is [var end, var clock, var hash]
        && long.TryParse(end, CultureInfo.InvariantCulture, out long offset)
        && long.TryParse(clock, CultureInfo.InvariantCulture, out long clockMs)
        && ulong.TryParse(hash, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out ulong fingerprint)
            ? new(offset, clockMs, fingerprint)
            : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{End},{ClockMs},{Fingerprint:x}");
}
