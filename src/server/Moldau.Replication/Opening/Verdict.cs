namespace Moldau.Replication.Opening;

/// <summary>Specifies what a broker does with a replica. After the last five, it gathers the facts and asks again.</summary>
public enum OpeningAction
{
    /// <summary>Serve the log.</summary>
    Serve,

    /// <summary>Serve nothing, and ask again soon.</summary>
    Wait,

    /// <summary>Serve nothing until the partition changes or the broker restarts.</summary>
    Refuse,

    /// <summary>Put any log aside, and begin to fill a new one from the backup.</summary>
    Refill,

    /// <summary>Keep the log, and begin to append what the backup has beyond its end.</summary>
    Continue,

    /// <summary>Create an empty log.</summary>
    Create,

    /// <summary>Create a log that ends at the offset of the checkpoint, and whose records are all damaged, so that they are repaired.</summary>
    OpenDamaged,

    /// <summary>Rename the log to <c>-stray</c>, unless it has never had a record.</summary>
    PutAside,

    /// <summary>Give the log the id of the topic.</summary>
    Adopt,

    /// <summary>Record on the disk that the log has returned.</summary>
    MarkReturned,
}

/// <summary>Specifies whether an operator has to know of a verdict.</summary>
public enum Notice
{
    /// <summary>No: it is routine.</summary>
    None,

    /// <summary>It explains a delay or a copy.</summary>
    Information,

    /// <summary>Records are unavailable until an operator acts, or are moved to a stray folder.</summary>
    Warning,

    /// <summary>Records may be lost, and their offsets used again.</summary>
    Loss,
}

/// <summary>Represents a decision of <see cref="ReplicaOpening"/>.</summary>
/// <param name="Action">What to do.</param>
/// <param name="Notice">Whether to log it.</param>
/// <param name="Reason">Completes a sentence that begins with the name of the partition.</param>
public sealed record Verdict(OpeningAction Action, Notice Notice, string Reason)
{
    /// <summary>Gets whether the log is not served until the backup has been written into it.</summary>
    public bool Fills => Action is OpeningAction.Refill or OpeningAction.Continue;

    public static Verdict Intact { get; } = new(OpeningAction.Serve, Notice.None, "has its log");

    public static Verdict Held { get; } = new(OpeningAction.Wait, Notice.None, "is held back, because it may lack acknowledged records");

    public static Verdict RefillRuns { get; } = new(OpeningAction.Wait, Notice.None, "is being filled from the backup");

    public static Verdict BackupUnread { get; } =
        new(OpeningAction.Wait, Notice.Information, "waits until the backup has been read, which may have records that this replica lacks");

    public static Verdict PerhapsOffline { get; } = new(OpeningAction.Refuse, Notice.Warning, "may have its log in an offline directory");

    public static Verdict Offline { get; } = new(OpeningAction.Refuse, Notice.Warning, "has its log in an offline directory");

    public static Verdict TopicUnknown { get; } =
        new(OpeningAction.Refuse, Notice.Warning, "has records without a topic id, which may be the only copy");

    public static Verdict BackupTurnedOff { get; } =
        new(
            OpeningAction.Refuse,
            Notice.Warning,
            "is unavailable: it was being filled from the backup, which this node no longer keeps. Restart the node with moldau.backup.enable=true"
        );

    public static Verdict Restored { get; } = new(OpeningAction.Refill, Notice.Information, "is restored from the backup");

    public static Verdict RefillInterrupted { get; } =
        new(OpeningAction.Refill, Notice.Information, "is filled from the backup again, because the last attempt was interrupted");

    public static Verdict OnlyDiskReplaced { get; } =
        new(
            OpeningAction.Refill,
            Notice.Loss,
            "is filled from the backup, because the directory of its only replica is gone. Any later records are lost"
        );

    public static Verdict LogBehindBackup { get; } =
        new(
            OpeningAction.Refill,
            Notice.Loss,
            "is filled from the backup, because this replica has to lead and lacks saved records. Any later records are lost"
        );

    public static Verdict EndLost { get; } =
        new(OpeningAction.Continue, Notice.Loss, "has lost its last records, and gets those that the backup has. Any later ones are lost");

    public static Verdict UnidentifiedButSaved { get; } =
        new(OpeningAction.Refill, Notice.Warning, "is filled from the backup. Its log has no topic id, and is kept in a -stray folder");

    public static Verdict New { get; } = new(OpeningAction.Create, Notice.None, "is new on this node");

    public static Verdict CopiedAgain { get; } =
        new(OpeningAction.Create, Notice.Information, "has lost its log on this node, and is copied again from its leader");

    public static Verdict BeginsEmpty { get; } =
        new(
            OpeningAction.Create,
            Notice.Loss,
            "begins empty, because its log or its directory is gone. If it had records, their offsets may be used again"
        );

    public static Verdict FolderVanished { get; } =
        new(OpeningAction.OpenDamaged, Notice.Information, "has lost its folder. It keeps its offsets, and its records count as damaged");

    public static Verdict FolderVanishedAfterCrash { get; } =
        new(
            OpeningAction.OpenDamaged,
            Notice.Loss,
            "has lost its folder, and its records count as damaged. The offsets of the last seconds before the crash may be used again"
        );

    public static Verdict OtherTopic { get; } =
        new(OpeningAction.PutAside, Notice.Information, "does not use the log of an earlier topic with its name");

    public static Verdict NotNeeded { get; } =
        new(OpeningAction.PutAside, Notice.Information, "does not use a log without a topic id, because other replicas have its records");

    public static Verdict Blank { get; } = new(OpeningAction.Adopt, Notice.None, "has a log without records or a topic id");

    public static Verdict Returned { get; } =
        new(
            OpeningAction.MarkReturned,
            Notice.Information,
            "has a log from a directory that the cluster had given up. It is compared with its leader or the backup"
        );
}
