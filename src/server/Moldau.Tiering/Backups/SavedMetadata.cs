using System.Collections.Immutable;
using Moldau.Protocol;

namespace Moldau.Tiering.Backups;

/// <summary>Contains the metadata of a cluster that do not depend on its nodes. Immutable.</summary>
public sealed record SavedMetadata
{
    /// <summary>Gets the cluster whose state this is. It need not own the store any more.</summary>
    public required string ClusterId { get; init; }

    /// <summary>Gets the offset in the metadata log. The metadata with the highest one count.</summary>
    public required long Offset { get; init; }

    /// <summary>Gets the stores of the clusters from which this one was restored, and whose segments it still reads.</summary>
    public ImmutableArray<string> Origins { get; init; } = [];

    /// <summary>Gets the topics by name, and after them the deleted ones that are still kept.</summary>
    public ImmutableArray<SavedTopic> Topics { get; init; } = [];

    /// <summary>Gets the records of the metadata log for everything but topics and secrets.</summary>
    public byte[] Records { get; init; } = [];

    /// <summary>Gets the encrypted records with secrets; empty if there are none, or no key.</summary>
    public byte[] Secrets { get; init; } = [];

    /// <summary>Gets the number of records with secrets, whether <see cref="Secrets"/> has them or not.</summary>
    public int SecretCount { get; init; }

    /// <summary>
    /// Gets the encrypted records that take-overs could not open, oldest first. The cluster does not have them, and carries them on.
    /// </summary>
    public ImmutableArray<byte[]> InheritedSecrets { get; init; } = [];

    /// <summary>Gets the time before which bundles may have records of a deleted topic that is no longer kept.</summary>
    public long PurgedBeforeMs { get; init; }

    /// <summary>Gets whether the cluster has ever had a transactional producer.</summary>
    public bool HasTransactions => LiveTopics.Any(static topic => topic.Name == SavedTopic.TransactionState);

    /// <summary>Gets the topics that are not deleted.</summary>
    public IEnumerable<SavedTopic> LiveTopics => Topics.Where(static topic => topic.DeletedAtMs is null);

    /// <summary>
    /// Returns the topics to save: the present ones, and the others of an earlier list until they have been kept long enough.
    /// </summary>
    /// <param name="before">The topics that were saved last.</param>
    /// <param name="present">The topics of the cluster.</param>
    /// <param name="nowMs">The time.</param>
    /// <param name="keptMs">How long deleted topics are kept.</param>
    public static ImmutableArray<SavedTopic> NextTopics(
        ImmutableArray<SavedTopic> before,
        IEnumerable<SavedTopic> present,
        long nowMs,
        long keptMs
    )
    {
        Dictionary<Uuid, SavedTopic> gone = before.ToDictionary(static topic => topic.Id);
        ImmutableArray<SavedTopic>.Builder next = ImmutableArray.CreateBuilder<SavedTopic>();
        foreach (SavedTopic topic in present)
        {
            bool isKnown = gone.Remove(topic.Id, out SavedTopic? known) && known.Partitions == topic.Partitions;
            next.Add(topic with { GrownAtMs = isKnown ? known!.GrownAtMs : nowMs });
        }

        next.AddRange(
            from topic in before
            where gone.ContainsKey(topic.Id) && nowMs - (topic.DeletedAtMs ?? nowMs) < keptMs
            select topic with
            {
                DeletedAtMs = topic.DeletedAtMs ?? nowMs,
            }
        );
        return next.ToImmutable();
    }

    /// <summary>Returns the first partition with saved records that later metadata lack of each topic, and how to get it back.</summary>
    /// <param name="later">The metadata.</param>
    /// <param name="isKnown">Returns whether the cluster has a topic, or has deleted it.</param>
    public IEnumerable<(TopicPartition First, string Remedy)> MissingIn(SavedMetadata later, Func<SavedTopic, bool> isKnown)
    {
        var counts = later.LiveTopics.ToDictionary(static topic => topic.Id, static topic => topic.Partitions);
        return from topic in LiveTopics
            let present = counts.GetValueOrDefault(topic.Id)
            where SavedTopic.HasSavedRecords(topic.Name) && (present == 0 ? !isKnown(topic) : present < topic.Partitions)
            select (
                new TopicPartition(topic.Name, present),
                present > 0
                    ? $"To get it back, run 'moldau topic alter {topic.Name} --partitions {topic.Partitions}' before you resume retention"
                : topic.Name.StartsWith("__", StringComparison.Ordinal) ? "An internal topic returns only with a restore of the cluster"
                : $"Its topic counts as deleted: to get it back, run 'moldau topic restore {topic.Name}' within moldau.backup.deleted.topic.ms"
            );
    }
}

/// <summary>Describes a topic in a backup.</summary>
/// <param name="Name">The name.</param>
/// <param name="Id">The id.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="Replicas">The replication factor.</param>
/// <param name="Configs">The settings of the topic itself, ordered by name.</param>
public sealed record SavedTopic(string Name, Uuid Id, int Partitions, int Replicas, ImmutableArray<KeyValuePair<string, string>> Configs)
{
    /// <summary>The topic of the tier's metadata, which a restore rebuilds from the catalogs.</summary>
    public const string RemoteLogMetadata = "__remote_log_metadata";

    /// <summary>The topic of the transaction coordinator.</summary>
    public const string TransactionState = "__transaction_state";

    /// <summary>Gets whether the topic has tiered storage.</summary>
    public bool IsTiered => bool.TryParse(Config("remote.storage.enable"), out bool isTiered) && isTiered;

    /// <summary>Gets when the backup first saw this number of partitions.</summary>
    public long GrownAtMs { get; init; }

    /// <summary>Gets when the backup first missed the topic; null if it exists.</summary>
    public long? DeletedAtMs { get; init; }

    /// <summary>Returns the value of a setting of the topic itself; null if it has none.</summary>
    public string? Config(string name) => Configs.FirstOrDefault(config => config.Key == name).Value;

    /// <summary>
    /// Returns whether the records of a topic are saved. A restore aborts all transactions and gives every producer a new id, so that it
    /// has no use for the state of the transaction coordinator.
    /// </summary>
    public static bool HasSavedRecords(string topic) => topic is not (TransactionState or RemoteLogMetadata);
}
