using Moldau.Protocol;
using Moldau.Tiering.Objects;

namespace Moldau.Tiering.Backups;

/// <summary>
/// Tells which objects neither a state nor a restore point needs, and no later one will. They are deleted only if that still holds after a
/// delay: a new leader may continue a description that it has read a moment ago, and a restore may be reading.
/// </summary>
public sealed class BackupGarbage
{
    // A node keeps its tails in so many bundles, however small they are.
    private const int BundlesMin = 64;

    private readonly BackupState state;
    private readonly Dictionary<Uuid, int> partitions;
    private readonly HashSet<string> needed = new(StringComparer.Ordinal);
    private readonly HashSet<Uuid> segments = [];
    private readonly HashSet<(Uuid TopicId, int Partition)> unknown = [];

    /// <summary>Initializes the rules for a state that has metadata.</summary>
    public BackupGarbage(BackupState state)
    {
        this.state = state;
        partitions = state.Metadata!.Topics.ToDictionary(static topic => topic.Id, static topic => topic.Partitions);
        needed.Add(state.MetadataKey!);
        // The last round of a broker shows it that its directories are an older copy.
        needed.UnionWith(state.Rounds.GroupBy(static each => each.Value.NodeId, static (_, rounds) => rounds.Last().Key));
        foreach (PublishedLog published in Logs)
        {
            needed.Add(published.Round.Key);
            needed.Add(state.LastRounds[published.Round.Run].Key);
            Keep(published.Log);
        }
    }

    /// <summary>Gets the descriptions that are needed.</summary>
    public IEnumerable<PublishedLog> Logs => state.Logs.Values.Where(published => Exists(published.Log.Key));

    /// <summary>Gets the rounds that are not needed.</summary>
    public IEnumerable<string> Rounds => state.Rounds.Keys.Where(key => !needed.Contains(key));

    /// <summary>Adds a description of a restore point. Its segments have to be added too.</summary>
    public void Keep(SavedLog log)
    {
        needed.UnionWith(log.Tail.Select(static piece => BackupKeys.Bundle(piece.Bundle)));
        if (log.Catalog is { } catalog)
            needed.Add(catalog);
    }

    /// <summary>Adds the segments of a description that is needed. All must be added before <see cref="Contains"/> is asked.</summary>
    public void Keep(IEnumerable<SavedSegment> catalog) => segments.UnionWith(catalog.Select(static saved => saved.Segment.Id));

    /// <summary>Adds the whole catalog that a needed one continues.</summary>
    public void KeepCatalog(string key) => needed.Add(key);

    /// <summary>Adds a description whose catalog cannot be read: it may name any segment of its partition.</summary>
    public void KeepAll(SavedLog log) => unknown.Add(log.Key);

    /// <summary>
    /// Returns whether an object other than a round or a point is garbage. Objects that the backup has not written never are. The mark on a
    /// released segment stands for the objects of that segment.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="openSinceMs">The time from which rounds may still be unfinished.</param>
    public bool Contains(string key, long openSinceMs)
    {
        if (needed.Contains(key))
            return false;
        if (key.StartsWith(OwnObjects.BackupMetadata, StringComparison.Ordinal))
            return string.CompareOrdinal(key, state.MetadataKey) < 0;
        if (BackupKeys.PathOfReleased(key) is { } path)
            return BackupKeys.ParseSegment(path + SegmentKey.LogSuffix) is { } released
                && !MayBeNamed(released.Id, (released.Partition.TopicId, released.Partition.Partition));
        if (BackupKeys.TimeOf(key) is { } timeMs)
            return timeMs < openSinceMs && !key.StartsWith(OwnObjects.BackupGarbageLists, StringComparison.Ordinal);
        if (BackupKeys.ParseOwn(key) is not { } own || MayBeNamed(own.Id, (own.TopicId, own.Partition)))
            return false;
        // An upload for a later version may take any time.
        return !Exists((own.TopicId, own.Partition))
            || (state.Find(own.TopicId, own.Partition) is { } log && !own.Version.IsAfter(log.Log.Version));
    }

    /// <summary>
    /// Returns the bundles whose pieces a node writes again, so that a few bytes of idle partitions do not keep many large objects: the
    /// emptier half, when its tails are spread over more than they need.
    /// </summary>
    /// <param name="logs">The descriptions of the partitions that the node leads.</param>
    /// <param name="bundleBytes">The size of a full bundle.</param>
    public static IReadOnlySet<BundleName> SparseBundles(IEnumerable<SavedLog> logs, int bundleBytes)
    {
        (BundleName Name, long Bytes)[] bundles =
        [
            .. logs.SelectMany(static log => log.Tail)
                .GroupBy(static piece => piece.Bundle, static (name, pieces) => (name, pieces.Sum(static piece => (long)piece.SizeBytes))),
        ];
        bool isSpread = bundles.Length > BundlesMin + 4 * bundles.Sum(static bundle => bundle.Bytes) / bundleBytes;
        return bundles
            .OrderBy(static bundle => bundle.Bytes)
            .Take(isSpread ? bundles.Length / 2 : 0)
            .Select(static bundle => bundle.Name)
            .ToHashSet();
    }

    // A take-over from a restore point may have left a topic with fewer partitions.
    private bool Exists((Uuid TopicId, int Partition) log) => log.Partition < partitions.GetValueOrDefault(log.TopicId);

    private bool MayBeNamed(Uuid segment, (Uuid, int) log) => segments.Contains(segment) || unknown.Contains(log);
}
