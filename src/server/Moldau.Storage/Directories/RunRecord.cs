using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Replication.Registering;
using Moldau.Storage.Checkpoints;

namespace Moldau.Storage.Directories;

/// <summary>Keeps the <see cref="BrokerEpochFile"/> of one directory, and collects the signs that contradict it.</summary>
/// <remarks>Signs are added on any thread, and never removed. The other changes block, and are made one at a time.</remarks>
internal sealed class RunRecord(LogDirectory directory)
{
    /// <summary>More runs in a row that end before their registration is answered are forgotten, and may have lost records.</summary>
    public const int RunsMax = 16;

    private ImmutableSortedDictionary<LossSign, string> signs = ImmutableSortedDictionary<LossSign, string>.Empty;
    private bool isVoided,
        isDistrusted,
        isRenewed;

    /// <summary>Gets the signs of a loss, each with the first log or directory that has shown it.</summary>
    public IReadOnlyDictionary<LossSign, string> Signs => signs;

    /// <summary>Gets the last registration; null if the directory has none that counts.</summary>
    public BrokerEpochFile? Registration =>
        Found is { HadWatermarks: true, RecordedRuns: { IsVoid: false } last } && !isDistrusted ? last : null;

    /// <inheritdoc cref="LogDirectory.RecordedBrokerEpoch"/>
    public long BrokerEpoch =>
        Found.HadRecoveryPoints ? Math.Max(EpochIn(Found.RecordedRuns), Found.CleanBrokerEpoch) : EpochIn(Registration);

    private StartFindings Found => directory.Findings;

    /// <summary>Records a sign of a loss.</summary>
    public void Add(LossSign sign, string subject) =>
        ImmutableInterlocked.Update(ref signs, all => all.ContainsKey(sign) ? all : all.Add(sign, subject));

    /// <summary>Voids the file, and stops relying on the high watermarks of its run, whose journal was not replayed completely.</summary>
    public void Distrust()
    {
        isDistrusted = true;
        Void();
    }

    /// <summary>
    /// Keeps later starts from claiming that nothing is lost. The file stays if there is space to rewrite it, since it may show an older copy.
    /// </summary>
    public void Void()
    {
        if (isVoided || Found.RecordedRuns is not { IsVoid: false } last)
            return;
        isVoided = true;
        // A file that a later one contradicts vouches for nothing anyway.
        bool isOlder =
            last.BrokerEpoch >= 0 && directory.OfSameNode.Any(each => each.Findings.RecordedRuns?.BrokerEpoch > last.BrokerEpoch);
        if (directory.Attempt(() => (last with { IsVoid = true }).Write(directory.Files, directory.Path)) is not null && !isOlder)
            BrokerEpochFile.Remove(directory.Files, directory.Path);
    }

    /// <summary>
    /// Returns whether the directory has recorded an earlier registration, and not a later run that would have recorded itself. A file
    /// without an epoch, or with as many runs as it can hold, may have forgotten that run.
    /// </summary>
    public bool Lacks(long brokerEpoch, Uuid run) =>
        directory is { IsOffline: false, FlushPolicy: FlushPolicy.Fsync, Findings.RecordedRuns: { Runs.Count: < RunsMax } last }
        && Math.Max(BrokerEpoch, EpochIn(last)) is >= 0 and var recorded
        && recorded < brokerEpoch
        && !last.AllRuns.Contains(run);

    /// <summary>Replaces or removes the file. Without space the old file goes: with it the directory would seem to be an older copy.</summary>
    public void Save(BrokerEpochFile? registration)
    {
        if (registration is null || directory.Attempt(() => Write(registration)) is not null)
            directory.Attempt(() => BrokerEpochFile.Remove(directory.Files, directory.Path));
    }

    private long EpochIn(BrokerEpochFile? file) => file is not null && file.Directories.Contains(directory.Id) ? file.BrokerEpoch : -1;

    private void Write(BrokerEpochFile registration)
    {
        if (directory.HasLostJournal && !isRenewed)
            MarkerFile.LostJournal.Remove(directory.Files, directory.Path);
        // After a crash, foreign checkpoints would tell that another program has run since, so that the journal proves no ends.
        bool areForeign = Found.HadForeignCheckpoints && !isRenewed;
        if (areForeign)
            directory.Checkpoints.WriteGuardedRecoveryPoints();
        if (areForeign || !directory.Files.FileExists(Path.Join(directory.Path, OffsetCheckpointFile.HighWatermark)))
            directory.Checkpoints.WriteHighWatermarks();
        isRenewed = true;
        Uuid[] earlier = [.. (Found.RecordedRuns?.AllRuns ?? []).Except(registration.Runs).TakeLast(RunsMax)];
        if (!directory.IsOffline)
            (registration with { Earlier = earlier }).Write(directory.Files, directory.Path);
    }
}
