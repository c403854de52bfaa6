namespace Moldau.Replication.Registering;

/// <summary>Specifies on what a broker bases the previous epoch in its registration (KIP-966).</summary>
public enum ClaimBasis
{
    /// <summary>On nothing: it sends no epoch, and so leaves every ISR and ELR.</summary>
    None,

    /// <summary>On the mark of a clean stop, as Apache Kafka does.</summary>
    CleanStop,

    /// <summary>On the recorded runs, which have flushed all that they acknowledged.</summary>
    RecordedRun,
}

/// <summary>Represents a decision of <see cref="RegistrationClaim"/>.</summary>
/// <param name="Basis">What the broker may rely on.</param>
/// <param name="Reason">Why, as a clause of a message.</param>
public readonly record struct ClaimVerdict(ClaimBasis Basis, string Reason);

/// <summary>Decides whether a broker registers as one that has lost nothing (docs/design/crash-recovery.md#registering).</summary>
public static class RegistrationClaim
{
    /// <summary>Returns the verdict.</summary>
    public static ClaimVerdict Decide(in RegistrationFacts facts) =>
        (facts, DoubtAboutRun(facts)) switch
        {
            ({ Sign: not LossSign.None }, _) => new(ClaimBasis.None, ReasonOf(facts.Sign)),
            // The metadata has an epoch for such a run only if the controller has learned of the loss.
            ({ Run: RecordedRun.Unanswered }, null) => new(ClaimBasis.RecordedRun, "an earlier start had to assume a loss"),
            (_, null) => new(ClaimBasis.RecordedRun, "its last run has flushed all that it acknowledged"),
            ({ IsCleanStop: true }, _) => new(ClaimBasis.CleanStop, "its last run has stopped cleanly"),
            (_, { } doubt) => new(ClaimBasis.None, doubt),
        };

    private static string? DoubtAboutRun(in RegistrationFacts facts) =>
        facts switch
        {
            { HasFailedDirectory: true } => "a log directory has failed in its last run",
            { Run: RecordedRun.None } => "nothing shows that its last run has flushed all that it acknowledged",
            { HasDirectoryOfOtherRun: true } => "its log directories are from different runs",
            { LacksDirectory: true } => "a log directory of its last run is missing, offline or incomplete",
            { HasShortLog: true } => "a log is missing, or ends below its checkpointed high watermark",
            _ => null,
        };

    private static string ReasonOf(LossSign sign) =>
        sign switch
        {
            LossSign.JournalDamaged => "a journal is corrupt or missing",
            LossSign.RecordsDamaged => "flushed records are damaged",
            LossSign.LastBatchDamaged => "the last batch of a log is damaged",
            LossSign.BatchesDropped => "there was no space to keep the batches behind a hole",
            LossSign.TopicUnknown => "a log has lost its topic id",
            LossSign.MoveAbandoned => "only an unfinished copy of a log is left",
            LossSign.LogVanished => "a log is missing, shortened or replaced",
            LossSign.OlderCopy => "a log directory is an older copy",
            LossSign.LacksRecords => "another replica has records that could not be copied",
            LossSign.ReplicaHeld => "a replica is held back",
            _ => throw new ArgumentOutOfRangeException(nameof(sign)),
        };
}
