namespace Moldau.Replication.Opening;

/// <summary>
/// Decides what a broker does with a replica that it is to serve or to lead (docs/design/crash-recovery.md#opening-a-replica). No only copy
/// is given up, and no offset that a log, a checkpoint or the backup records is used again unreported.
/// </summary>
public static class ReplicaOpening
{
    /// <summary>Returns the next step.</summary>
    public static Verdict Decide(in ReplicaFacts facts) =>
        facts switch
        {
            { IsHeld: true } => Verdict.Held,
            { Refill: RefillStage.Running } => Verdict.RefillRuns,
            { Log: LocalLog.Empty or LocalLog.Records } => WithOwnLog(facts),
            { Log: LocalLog.OtherTopic } => Verdict.OtherTopic,
            // An empty log in its place could lead, and have the other replicas truncated.
            { Log: LocalLog.PerhapsOffline } => Verdict.PerhapsOffline,
            { Log: LocalLog.Offline } => Verdict.Offline,
            { Candidacy: < Candidacy.Last } => WithOtherCandidates(facts),
            { Refill: RefillStage.Begun, Backup: BackupCopy.NotKept } => Verdict.BackupTurnedOff,
            { Refill: RefillStage.Begun } => Verdict.RefillInterrupted,
            { Log: LocalLog.Vanished or LocalLog.Unidentified } => WithKnownOffsets(facts),
            _ => WithNothing(facts),
        };

    /// <summary>
    /// Returns whether an empty log is created although nothing records that the replica had another, or that the partition has lost records.
    /// Only the other replicas can then tell that the directory is a copy from before the log.
    /// </summary>
    public static bool BeginsWithoutTrace(in ReplicaFacts facts) =>
        facts
            is {
                Log: LocalLog.Missing or LocalLog.PerhapsVanished,
                IsDirectoryGone: false,
                IsElectionUnclean: false,
                Refill: RefillStage.None
            };

    private static Verdict WithOwnLog(in ReplicaFacts facts) =>
        facts switch
        {
            { Refill: RefillStage.Done } => Verdict.Intact,
            // Once the broker has reported the directory, the metadata no longer tell that the partition may have gone on without it.
            { Log: LocalLog.Records, IsDirectoryGone: true, HasReturned: false } => Verdict.Returned,
            { Backup: BackupCopy.NotKept } => Verdict.Intact,
            { Log: LocalLog.Empty, IsDirectoryGone: true, Candidacy: Candidacy.Only } => Verdict.OnlyDiskReplaced,
            _ when !LeadsInDoubt(facts) => Verdict.Intact,
            { Backup: BackupCopy.Unread } => Verdict.BackupUnread,
            { Backup: BackupCopy.Ahead } => Verdict.LogBehindBackup,
            { Backup: BackupCopy.HasLostEnd } => Verdict.EndLost,
            { Backup: BackupCopy.RestorePending, Log: LocalLog.Empty } => Verdict.Restored,
            _ => Verdict.Intact,
        };

    // Any other leader was in sync, and does not depend on the object store. The election of an only replica stays unclean for good,
    // because its ISR never changes.
    private static bool LeadsInDoubt(in ReplicaFacts facts) =>
        facts is { Leads: true } and ({ HasReturned: true } or { Log: LocalLog.Empty, IsElectionUnclean: true, Candidacy: Candidacy.Last });

    private static Verdict WithOtherCandidates(in ReplicaFacts facts) =>
        facts switch
        {
            { Log: LocalLog.Blank } => Verdict.Blank,
            { Log: LocalLog.Unidentified, Candidacy: Candidacy.Shared, Refill: not RefillStage.Begun } => Verdict.TopicUnknown,
            { Log: LocalLog.Unidentified } => Verdict.NotNeeded,
            { Log: LocalLog.Missing, IsDirectoryGone: false } => Verdict.New,
            _ => Verdict.CopiedAgain,
        };

    // The backup takes the place of these offsets only if it reaches as far. An unidentified log may also be an unfinished refill of a
    // release that wrote no mark.
    private static Verdict WithKnownOffsets(in ReplicaFacts facts) =>
        facts switch
        {
            { Backup: BackupCopy.Unread } => Verdict.BackupUnread,
            { Log: LocalLog.Vanished, Backup: BackupCopy.Ahead } => Verdict.LogBehindBackup,
            { Log: LocalLog.Vanished, IsEndUnknown: true } => Verdict.FolderVanishedAfterCrash,
            { Log: LocalLog.Vanished } => Verdict.FolderVanished,
            { Backup: BackupCopy.NotKept or BackupCopy.Behind } => Verdict.TopicUnknown,
            _ => Verdict.UnidentifiedButSaved,
        };

    private static Verdict WithNothing(in ReplicaFacts facts) =>
        facts switch
        {
            // Another replica may have later records than the backup. The controller prefers it once it learns that this one is empty.
            { IsDirectoryGone: true, Candidacy: Candidacy.Last } => WithOtherCandidates(facts),
            { Backup: BackupCopy.NotKept } => WithoutBackup(facts),
            { IsDirectoryGone: true } => Verdict.OnlyDiskReplaced,
            // New topics do not wait for the object store.
            { IsFirstEpoch: true, Log: not LocalLog.PerhapsVanished } => WithoutBackup(facts),
            { Backup: BackupCopy.Unread } => Verdict.BackupUnread,
            { Backup: BackupCopy.Behind } => WithoutBackup(facts),
            { Backup: BackupCopy.Ahead } or { Log: LocalLog.PerhapsVanished } => Verdict.LogBehindBackup,
            _ => Verdict.Restored,
        };

    private static Verdict WithoutBackup(in ReplicaFacts facts) =>
        facts switch
        {
            { Log: LocalLog.Blank } => Verdict.Blank,
            { Log: LocalLog.Missing, IsDirectoryGone: false } => Verdict.New,
            _ => Verdict.BeginsEmpty,
        };
}
