using Moldau.Protocol;
using Moldau.Replication.Registering;
using Moldau.Storage.Checkpoints;

namespace Moldau.Storage.Directories;

/// <summary>Gathers the facts about the last run of the node for <see cref="RegistrationClaim"/>, while the logs are opened.</summary>
/// <remarks>
/// What was acknowledged is durable if the run counted only what it had flushed, which a <see cref="BrokerEpochFile"/> tells
/// unless it is void. Records can still be missing because a directory has failed, was replaced or removed, or because somebody has
/// deleted or damaged logs. The checkpoint of the high watermarks shows the latter.
/// </remarks>
internal sealed class LastRun
{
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

    /// <summary>Returns the facts, apart from the signs of a loss. Called when all logs are open.</summary>
    public RegistrationFacts FactsOf(LogStore store)
    {
        IReadOnlyList<LogDirectory> all = store.Directories;
        BrokerEpochFile? last = store.Runs.Newest;
        IEnumerable<Uuid> present = from each in all where each is { IsOffline: false, Runs.Registration: not null } select each.Id;
        return new RegistrationFacts
        {
            IsCleanStop = store.Runs.CleanBrokerEpoch >= 0,
            Run =
                last is null ? RecordedRun.None
                : last.BrokerEpoch < 0 ? RecordedRun.Unanswered
                : RecordedRun.Registered,
            HasFailedDirectory = all.Any(static each => each.Findings.HasFailedBefore),
            // A directory that was added since has no file. An old copy of a directory does not know the run. One that was not written
            // before a crash does, because all directories have stored it before the registration.
            HasDirectoryOfOtherRun = last is not null && all.Any(each => each.Runs.Registration?.Runs.Contains(last.Runs[0]) == false),
            LacksDirectory = last is not null && last.Directories.Except(present).Any(),
            HasShortLog = FindIncomplete(store) is not null,
        };
    }

    /// <summary>Returns a partition whose log is missing, or ends below its high watermark; null if there is none.</summary>
    public TopicPartition? FindIncomplete(LogStore store) =>
        committed.FindIndex(each => !IsThere(store, each.Partition, each.Offset)) is >= 0 and var index ? committed[index].Partition : null;

    private bool IsThere(LogStore store, TopicPartition partition, long highWatermark) =>
        store.Find(partition) is { } log
            ? log.LogEndOffset.Value >= highWatermark
            : !unread.Contains(partition) && (WasRemoved(partition) || store.UntouchedPartitions.Contains(partition));
}
