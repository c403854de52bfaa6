namespace Moldau.Storage.Integrity;

/// <summary>Specifies what is wrong with the first batch of a <see cref="DamagedRange"/>.</summary>
public enum DamageKind
{
    /// <summary>The checksum is wrong.</summary>
    Checksum,

    /// <summary>The bytes are no batch: its length or its magic is wrong.</summary>
    Header,

    /// <summary>The base offset, which the checksum does not cover, is out of order.</summary>
    Offsets,

    /// <summary>The leader epoch, which the checksum does not cover, contradicts the neighbours and the epochs of the log.</summary>
    Epoch,

    /// <summary>The file is missing or short, and an index, a checkpoint or this run knows that it had records.</summary>
    Missing,

    /// <summary>A segment ends before the next one begins, and nothing shows that the log was ever compacted.</summary>
    Gap,

    /// <summary>The leader epochs begin before the first segment. Retention can leave that too, which only other replicas can tell.</summary>
    Start,

    /// <summary>The batches are intact, but not those that the manifest records or that other copies have.</summary>
    Foreign,
}

/// <summary>Represents offsets of one segment that a replica cannot serve, and the bytes that stand in their place.</summary>
/// <param name="From">The first offset.</param>
/// <param name="To">The offset after the last one. Equal to <paramref name="From"/> for stray bytes that replace no records.</param>
/// <param name="Kind">What is wrong.</param>
/// <param name="SegmentBase">The base offset of the segment.</param>
/// <param name="Position">The position of the first damaged byte.</param>
/// <param name="EndPosition">The position of the next intact batch, or the size of the segment.</param>
public sealed record DamagedRange(long From, long To, DamageKind Kind, long SegmentBase, int Position, int EndPosition)
{
    /// <summary>Gets the name of the segment's log file.</summary>
    public string FileName => Segments.SegmentNames.File(SegmentBase, Segments.SegmentNames.Log);

    /// <summary>Gets what is wrong, in words.</summary>
    public string Problem =>
        Kind switch
        {
            DamageKind.Checksum => "a batch has a wrong checksum",
            DamageKind.Header => "the length or magic of a batch is wrong",
            DamageKind.Offsets => "the base offset of a batch is out of order",
            DamageKind.Epoch => "the leader epoch of a batch is wrong",
            DamageKind.Missing => "the file is missing or too short",
            DamageKind.Gap => "the segment ends before the next one begins",
            DamageKind.Foreign => "the batches are those of another log, or of an earlier version of the file",
            _ => "the first segments are missing",
        };

    /// <summary>Returns whether any of the offsets from <paramref name="from"/> to before <paramref name="to"/> is in the range.</summary>
    public bool Overlaps(long from, long to) => from < To && From < to;

    public override string ToString() => $"{FileName}, byte {Position}{(To > From ? $", offsets {From} to {To - 1}" : "")}: {Problem}";
}
