using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Files;

namespace Moldau.Storage.Directories;

/// <summary>
/// Determines whether the log directories still have every record that the last run of the node has acknowledged, although it was not
/// stopped cleanly.
/// </summary>
/// <remarks>
/// What was acknowledged is durable if the run counted only what it had flushed, which a <see cref="BrokerEpochFile"/> tells
/// unless it is void. Records can still be missing because a directory has failed, was replaced or removed, or because somebody has
/// deleted or damaged logs. The checkpoint of the high watermarks shows the latter.
/// </remarks>
internal sealed class LastRun
{
    // More runs in a row that end before their registration is answered are forgotten, and count as ones that may have lost records.
    private const int RunsMax = 16;

    private readonly List<CheckpointEntry> committed = [];
    private readonly HashSet<string> removed = new(StringComparer.Ordinal);
    private readonly HashSet<TopicPartition> unread = [];

    /// <summary>Called with the high watermarks that a directory has stored.</summary>
    public void AddCommitted(IEnumerable<CheckpointEntry> highWatermarks) => committed.AddRange(highWatermarks);

    /// <summary>Called with the folder of a log that the node itself has removed.</summary>
    public void AddRemoved(string folder)
    {
        int dot = folder.LastIndexOf('.');
        if (dot > 0)
            removed.Add(folder[..dot]);
    }

    /// <summary>Returns whether the node itself has removed a log.</summary>
    public bool WasRemoved(TopicPartition partition) => removed.Contains(partition.ToString());

    /// <summary>Called with a log that was not closed cleanly and may be served later, but stays closed: its end is not known.</summary>
    public void AddUnread(TopicPartition partition) => unread.Add(partition);

    /// <summary>Returns the last registration if nothing is missing; otherwise null. Called when all logs are open.</summary>
    public BrokerEpochFile? Find(LogStore store) =>
        store.AbandonedCopies.Count == 0 && FindIncomplete(store) is null ? Newest(store.Directories) : null;

    /// <summary>Returns a partition whose log is missing, or ends below its high watermark; null if there is none.</summary>
    public TopicPartition? FindIncomplete(LogStore store) =>
        committed.FindIndex(each => !IsThere(store, each.Partition, each.Offset)) is >= 0 and var index ? committed[index].Partition : null;

    /// <summary>Adds a run to the last registration, before the run registers.</summary>
    public static Task BeginAsync(LogStore store, Uuid run) =>
        store.LastRegistration is not { } last ? SaveAsync(store, -1, [run])
        : last.Runs.Count < RunsMax ? SaveAsync(store, last.BrokerEpoch, [.. last.Runs, run])
        : SaveAsync(store, last.BrokerEpoch, [last.Runs[0], .. last.Runs.Skip(2), run]);

    /// <summary>Reads the last registration. It does not count if the high watermarks are missing: somebody has cleared the directory.</summary>
    public static void Read(LogDirectory directory)
    {
        bool hasWatermarks = directory.Files.FileExists(Path.Join(directory.Path, OffsetCheckpointFile.HighWatermark));
        directory.RecordedRuns = BrokerEpochFile.Read(directory.Files, directory.Path);
        directory.LastRegistration = hasWatermarks && directory.RecordedRuns is { IsVoid: false } last ? last : null;
    }

    /// <summary>
    /// Keeps later starts from claiming that nothing is lost. The file stays if there is space to rewrite it, since it may show an older copy.
    /// </summary>
    public static void Void(LogDirectory directory)
    {
        if (directory.RecordedRuns is not { IsVoid: false } last)
            return;
        directory.RecordedRuns = last with { IsVoid = true };
        // A file that a later one contradicts vouches for nothing anyway.
        bool isOlder = last.BrokerEpoch >= 0 && directory.OfSameNode.Any(each => each.RecordedRuns?.BrokerEpoch > last.BrokerEpoch);
        if (directory.Attempt(() => directory.RecordedRuns.Write(directory.Files, directory.Path)) is not null && !isOlder)
            BrokerEpochFile.Remove(directory.Files, directory.Path);
    }

    /// <summary>
    /// Returns whether a directory has recorded an earlier registration, and not a later run that would have recorded itself. A file
    /// without an epoch, or with as many runs as it can hold, may have forgotten that run.
    /// </summary>
    public static bool Lacks(LogDirectory directory, long brokerEpoch, Uuid run) =>
        directory is { IsOffline: false, FlushPolicy: FlushPolicy.Fsync, RecordedRuns: { Runs.Count: < RunsMax } last }
        && Math.Max(directory.RecordedBrokerEpoch, last.Directories.Contains(directory.Id) ? last.BrokerEpoch : -1) is >= 0 and var recorded
        && recorded < brokerEpoch
        && !last.AllRuns.Contains(run);

    /// <summary>Stores a registration in all online directories, or removes the last one if not every append is flushed.</summary>
    public static Task SaveAsync(LogStore store, long brokerEpoch, Uuid[] runs)
    {
        List<LogDirectory> online = [.. store.Directories.Where(static directory => !directory.IsOffline)];
        Uuid[] ids = [.. online.Select(static directory => directory.Id)];
        BrokerEpochFile? registration = store.Options.FlushPolicy == FlushPolicy.Fsync ? new(brokerEpoch, runs, ids) : null;
        List<LogDirectory> changed = online.FindAll(directory => (registration ?? directory.RecordedRuns) is not null);
        return Task.WhenAll(changed.Select(directory => directory.RunBlocking(() => Save(directory, registration))));
    }

    // If there is no space for the file, the old one goes: with it the directory would seem to be an older copy.
    private static void Save(LogDirectory directory, BrokerEpochFile? registration)
    {
        if (registration is null || directory.Attempt(() => Write(directory, registration)) is not null)
            directory.Attempt(() => BrokerEpochFile.Remove(directory.Files, directory.Path));
    }

    private static void Write(LogDirectory directory, BrokerEpochFile registration)
    {
        if (directory.HasLostJournal)
            MarkerFile.LostJournal.Remove(directory.Files, directory.Path);
        directory.HasLostJournal = false;
        // After a crash, foreign checkpoints would tell that another program has run since, so that the journal proves no ends.
        if (directory.HasForeignCheckpoints)
            directory.Checkpoints.WriteGuardedRecoveryPoints();
        if (directory.HasForeignCheckpoints || !directory.Files.FileExists(Path.Join(directory.Path, OffsetCheckpointFile.HighWatermark)))
            directory.Checkpoints.WriteHighWatermarks();
        directory.HasForeignCheckpoints = false;
        if (!directory.IsOffline)
            (registration with { Earlier = EarlierRuns(directory, registration) }).Write(directory.Files, directory.Path);
    }

    private static Uuid[] EarlierRuns(LogDirectory directory, BrokerEpochFile registration) =>
        [.. (directory.RecordedRuns?.AllRuns ?? []).Except(registration.Runs).TakeLast(RunsMax)];

    private bool IsThere(LogStore store, TopicPartition partition, long highWatermark) =>
        store.Find(partition) is { } log
            ? log.LogEndOffset.Value >= highWatermark
            : !unread.Contains(partition) && (WasRemoved(partition) || store.UntouchedPartitions.Contains(partition));

    private static BrokerEpochFile? Newest(IReadOnlyList<LogDirectory> directories)
    {
        BrokerEpochFile? last = directories
            .Select(static directory => directory.LastRegistration)
            .Where(static registration => registration is { Runs.Count: > 0 })
            .MaxBy(static registration => (registration!.BrokerEpoch, registration.Runs.Count));
        if (last is null || directories.Any(static directory => directory.HasFailedBefore))
            return null;

        // A directory that was added since has no file. An old copy of a directory does not know the run. One that was not written before
        // a crash does, because all directories have stored it before the registration.
        bool isSame = directories.All(directory => directory.LastRegistration is not { } own || own.Runs.Contains(last.Runs[0]));
        bool isComplete = last.Directories.All(id =>
            directories.Any(directory => directory.Id == id && directory is { IsOffline: false, LastRegistration: not null })
        );
        return isSame && isComplete ? last : null;
    }
}
