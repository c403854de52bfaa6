namespace Moldau.Tiering.Backups;

/// <summary>Records how far the backup of a log with <c>max.compaction.lag.ms</c> has followed its compaction.</summary>
/// <param name="Offset">The saved objects have no value that a record below this offset has replaced.</param>
/// <param name="TimeMs">When the log was last saved again to remove such values; 0 if it never was. Earlier bundles may have them.</param>
public readonly record struct Erasure(long Offset, long TimeMs)
{
    /// <summary>
    /// Returns whether the log has to be saved again. That happens at most once in a delay, because each earlier copy stays for the window.
    /// </summary>
    /// <param name="cleanedTo">The offset up to which the leader's log is compacted.</param>
    /// <param name="nowMs">The time. The clock may have been set back.</param>
    /// <param name="delayMs">The delay of deletions.</param>
    public bool IsDue(long cleanedTo, long nowMs, long delayMs) => cleanedTo > Offset && Math.Abs(nowMs - TimeMs) >= delayMs;

    /// <summary>Returns what still holds after records were saved from a log that is compacted up to an offset, or not at all.</summary>
    public Erasure AtMost(long cleanedTo) => this with { Offset = Math.Clamp(cleanedTo, 0, Offset) };
}
