namespace Moldau.Insight;

/// <summary>Represents a damaged range of a segment, or another damaged file.</summary>
/// <param name="Path">The file.</param>
/// <param name="State">One of <see cref="DamageStates"/>, or a state of a later release.</param>
/// <param name="Problem">What is wrong, as a phrase.</param>
public sealed record DamageEntry(string Path, string State, string Problem)
{
    /// <summary>Gets or sets the topic; null unless the file is a segment of a partition.</summary>
    public string? Topic { get; set; }

    /// <summary>Gets or sets the number of the partition.</summary>
    public int Partition { get; set; }

    /// <summary>Gets or sets the first offset.</summary>
    public long From { get; set; }

    /// <summary>Gets or sets the offset after the last one. Equal to <see cref="From"/> if no records are affected.</summary>
    public long To { get; set; }

    /// <summary>Gets or sets whether the damage is in an object of the tier, whose key is <see cref="Path"/>.</summary>
    public bool IsInTier { get; set; }

    /// <summary>Gets or sets whether the node reports the end of this damage in a file by itself, and does not forget it on request.</summary>
    public bool IsTracked { get; set; }

    /// <summary>Gets or sets the partition that the broker holds back, if <see cref="Path"/> is its folder; otherwise null.</summary>
    public string? HeldPartition { get; set; }

    /// <summary>Gets or sets why the repair waits or has failed, or how the damage has ended, as a phrase. May be empty.</summary>
    public string Reason { get; set; } = "";

    /// <summary>Gets or sets when this run of the node found the damage, in milliseconds since 1970.</summary>
    public long FoundMs { get; set; }

    /// <summary>Gets or sets when the damage ended; null while it is there.</summary>
    public long? EndedMs { get; set; }

    /// <summary>Gets whether the damage is still there, and more than a suspicion.</summary>
    public bool IsOpen => EndedMs is null && State != DamageStates.Suspected;
}

/// <summary>The states of damage. Scripts depend on the values: do not change them.</summary>
public static class DamageStates
{
    /// <summary>The first segments of a log may be missing. Other replicas are asked whether retention has removed them.</summary>
    public const string Suspected = "suspected";

    /// <summary>An intact copy is being looked for or read.</summary>
    public const string Repairing = "repairing";

    /// <summary>A place that may have a copy does not answer, or the copy cannot be written.</summary>
    public const string Waiting = "waiting";

    /// <summary>All other replicas and the object store have answered, and none has a copy.</summary>
    public const string Lost = "lost";

    /// <summary>A file other than a segment has not been repaired.</summary>
    public const string Damaged = "damaged";

    /// <summary>The range or file is intact again.</summary>
    public const string Repaired = "repaired";

    /// <summary>The operator has given up the records.</summary>
    public const string Accepted = "accepted";

    /// <summary>The range has left the log, or the replica has left the node.</summary>
    public const string Removed = "removed";
}
