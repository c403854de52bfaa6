namespace Moldau.Simulation.Tests.Backups;

/// <summary>Specifies what an operator has done to a topic.</summary>
internal enum MistakeKind
{
    Deletion,
    Trim,
    Retention,
    Compaction,

    /// <summary>All replicas have lost their disks, or an empty one was elected.</summary>
    EmptyLeader,
}

/// <summary>Represents a mistake of the operator, and tells which records it may cost.</summary>
internal sealed record Mistake(MistakeKind Kind, long BeganMs)
{
    /// <summary>Gets or sets when it had taken effect.</summary>
    public long DoneMs { get; set; } = long.MaxValue;

    /// <summary>Gets the offset below which the backup had the records, which an empty leader must get back.</summary>
    public long SavedEnd { get; init; }

    /// <summary>Returns whether a cluster may lack a record after the mistake, other than by compaction.</summary>
    public bool MayCost(PointWrite write) =>
        Kind switch
        {
            MistakeKind.Compaction => false,
            MistakeKind.Trim => write.BeganMs <= DoneMs,
            MistakeKind.EmptyLeader => Overlaps(write) || (write.BeganMs <= DoneMs && write.Offset >= SavedEnd),
            _ => true,
        };

    /// <summary>Returns whether a record was on its way, so that it may have had another offset before.</summary>
    public bool Overlaps(PointWrite write) => write.BeganMs <= DoneMs && write.DoneMs >= BeganMs;
}

/// <summary>Represents a record that a producer of <see cref="PointModel"/> has sent.</summary>
internal sealed record PointWrite(string Topic, string Key, string Value, long BeganMs)
{
    public long Offset { get; set; } = -1;

    public long DoneMs { get; set; } = long.MaxValue;
}
