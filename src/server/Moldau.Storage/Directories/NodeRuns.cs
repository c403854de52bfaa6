using Moldau.Protocol;
using Moldau.Replication.Registering;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;

namespace Moldau.Storage;

/// <summary>Tells from the records of all directories whether the last run of the node has lost anything, and records this run in them.</summary>
public sealed class NodeRuns
{
    private readonly LogStore store;

    internal NodeRuns(LogStore store) => this.store = store;

    /// <summary>Gets whether the broker registers as one that has lost nothing, and why.</summary>
    public ClaimVerdict Claim => RegistrationClaim.Decide(Facts with { Sign = FirstLoss?.Sign ?? LossSign.None });

    /// <summary>Gets the broker epoch of the last run; -1 if records that it has acknowledged may be missing.</summary>
    public long PreviousBrokerEpoch =>
        Claim.Basis == ClaimBasis.None ? -1 : Math.Max(LastRegistration?.BrokerEpoch ?? -1, CleanBrokerEpoch);

    /// <summary>
    /// Gets the incarnation ids of runs that may have registered after <see cref="PreviousBrokerEpoch"/>, and have lost nothing either.
    /// </summary>
    public IReadOnlyList<Uuid> Unanswered =>
        LastRegistration is { } last && CleanBrokerEpoch < 0 && (last.Runs.Count > 1 || last.BrokerEpoch < 0) ? last.Runs : [];

    /// <summary>Gets a sign that acknowledged records may be missing, and the log or directory that shows it; null if there is none.</summary>
    public (LossSign Sign, string Subject)? FirstLoss =>
        store.AllDirectories.SelectMany(static each => each.Runs.Signs).ToArray() is [var first, ..] ? (first.Key, first.Value) : null;

    /// <summary>
    /// Gets whether no tail is in doubt: the last run has registered and stopped cleanly, and its recovery points have shown no loss.
    /// </summary>
    public bool WasClosedComplete =>
        CleanBrokerEpoch >= 0
        && FirstLoss is null
        && store.Logs.All(static log => log.Directory.Findings.HadRecoveryPoints || log.Partition == WellKnown.ClusterMetadata);

    /// <summary>Gets or sets the facts about the last run. Set when all logs are open.</summary>
    internal RegistrationFacts Facts { get; set; }

    /// <summary>Gets the latest registration in any directory; null if there is none.</summary>
    internal BrokerEpochFile? Newest =>
        Directories
            .Select(static directory => directory.Runs.Registration)
            .Where(static registration => registration is { Runs.Count: > 0 })
            .MaxBy(static registration => (registration!.BrokerEpoch, registration.Runs.Count));

    /// <summary>Gets the last registration if everything that was acknowledged since is there; otherwise null.</summary>
    internal BrokerEpochFile? LastRegistration => Claim.Basis == ClaimBasis.RecordedRun ? Newest : null;

    /// <summary>Gets the broker epoch of the last run; -1 unless all directories were closed cleanly.</summary>
    internal long CleanBrokerEpoch =>
        Directories.Count == 0 ? -1 : Directories.Min(static directory => directory.Findings.CleanBrokerEpoch);

    private IReadOnlyList<LogDirectory> Directories => store.Directories;

    /// <summary>Records that acknowledged records may be missing. Called before <see cref="BeginAsync"/>, which makes that durable.</summary>
    public void AdmitLoss(LossSign sign, TopicPartition partition)
    {
        foreach (LogDirectory directory in store.AllDirectories)
            directory.Runs.Add(sign, partition.ToString());
    }

    /// <summary>
    /// Stores the incarnation id of the broker before it registers, if every append is flushed: the next run then knows
    /// <see cref="PreviousBrokerEpoch"/> after a crash too.
    /// </summary>
    public Task BeginAsync(Uuid incarnation) =>
        LastRegistration is not { } last ? SaveAsync(-1, [incarnation])
        : last.Runs.Count < RunRecord.RunsMax ? SaveAsync(last.BrokerEpoch, [.. last.Runs, incarnation])
        : SaveAsync(last.BrokerEpoch, [last.Runs[0], .. last.Runs.Skip(2), incarnation]);

    /// <summary>Stores the epoch of the broker when its registration was accepted.</summary>
    public Task RegisteredAsync(long brokerEpoch, Uuid incarnation) => SaveAsync(brokerEpoch, [incarnation]);

    /// <summary>Returns the directories that lack a run which the metadata has registered with them, and admits their loss.</summary>
    public IReadOnlyList<LogDirectory> FindOutdated(long brokerEpoch, Uuid incarnation, IReadOnlyCollection<Uuid> registered)
    {
        LogDirectory[] outdated = [.. Directories.Where(each => registered.Contains(each.Id) && each.Runs.Lacks(brokerEpoch, incarnation))];
        Array.ForEach(outdated, static directory => directory.Runs.Add(LossSign.OlderCopy, directory.Path));
        return outdated;
    }

    /// <summary>Returns the directories that the broker has used, and has since registered without.</summary>
    public IEnumerable<LogDirectory> FindReturned(long brokerEpoch, Uuid incarnation, IReadOnlyCollection<Uuid> registered) =>
        Directories.Where(each => !registered.Contains(each.Id) && each.Runs.Lacks(brokerEpoch, incarnation));

    /// <summary>Returns whether a directory lacks a registration that another directory has recorded together with it.</summary>
    public bool IsOlderThanOthers(string path) =>
        Directories.FirstOrDefault(each => each.Path == path) is { } directory
        && Directories.Any(other =>
            other.Findings.RecordedRuns is { Runs: [var run, ..] } last
            && last.Directories.Contains(directory.Id)
            && directory.Runs.Lacks(last.BrokerEpoch, run)
        );

    // Stores a registration in all online directories, or removes the last one if not every append is flushed.
    private Task SaveAsync(long brokerEpoch, Uuid[] runs)
    {
        List<LogDirectory> online = [.. Directories.Where(static directory => !directory.IsOffline)];
        Uuid[] ids = [.. online.Select(static directory => directory.Id)];
        BrokerEpochFile? registration = store.Options.FlushPolicy == FlushPolicy.Fsync ? new(brokerEpoch, runs, ids) : null;
        List<LogDirectory> changed = online.FindAll(directory => (registration ?? directory.Findings.RecordedRuns) is not null);
        return Task.WhenAll(changed.Select(directory => directory.RunBlocking(() => directory.Runs.Save(registration))));
    }
}
