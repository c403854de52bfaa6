namespace Moldau.Raft;

/// <summary>An offset and the epoch of the preceding record. Describes the end of a log, or identifies a snapshot by its end.</summary>
/// <param name="Offset">The offset, exclusive.</param>
/// <param name="Epoch">The epoch of the last record below the offset; 0 if there is none.</param>
public readonly record struct OffsetAndEpoch(long Offset, int Epoch) : IComparable<OffsetAndEpoch>
{
    /// <summary>
    /// The id of the checkpoint that is written when a node is formatted. It contains no part of the log, so it is never sent to followers.
    /// </summary>
    public static readonly OffsetAndEpoch Bootstrap = new(0, 0);

    /// <summary>Returns the end of the more up-to-date log.</summary>
    public static OffsetAndEpoch Later(OffsetAndEpoch a, OffsetAndEpoch b) => a.CompareTo(b) >= 0 ? a : b;

    /// <summary>Compares how up to date two logs are: by last epoch, then by length (Raft paper, section 5.4.1).</summary>
    public int CompareTo(OffsetAndEpoch other)
    {
        int epoch = Epoch.CompareTo(other.Epoch);
        return epoch != 0 ? epoch : Offset.CompareTo(other.Offset);
    }
}
