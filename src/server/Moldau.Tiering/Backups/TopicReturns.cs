using Moldau.Protocol;

namespace Moldau.Tiering.Backups;

/// <summary>
/// Represents the restores of deleted topics under their ids. The new log of such a topic has the key of the deleted one, and may lack its
/// end, so that only these records tell what the deleted one had (docs/design/object-storage.md#restore). Immutable.
/// </summary>
/// <param name="Records">
/// For each restore, oldest first: its time, the deleted topic and its descriptions. Those that have the end of their log are final.
/// </param>
public sealed record TopicReturns(IReadOnlyList<RestorePoint> Records)
{
    /// <summary>Returns the topics that were restored within a period, which excludes its start.</summary>
    public IEnumerable<SavedTopic> RestoredWithin(long fromMs, long toMs) =>
        Records.Where(record => record.BeganMs > fromMs && record.BeganMs <= toMs).SelectMany(static record => record.Metadata.Topics);

    /// <summary>Returns the record of the first restore of a topic after a time; null if there is none.</summary>
    public RestorePoint? FindAfter(Uuid topicId, long timeMs) =>
        Records.FirstOrDefault(record => record.BeganMs > timeMs && record.Metadata.Topics.Any(topic => topic.Id == topicId));

    /// <summary>Returns whether a description has the end of a log: it is final, and the topic was not restored from it.</summary>
    public bool IsEnd(SavedLog log) =>
        log.Status == SavedLogStatus.Final
        && !Records.Any(record => record.Logs.Any(used => (used.Key, used.Version) == (log.Key, log.Version)));
}
