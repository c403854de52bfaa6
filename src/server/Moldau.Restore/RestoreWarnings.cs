using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Configuration;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Tiering.Backups;

namespace Moldau.Restore;

/// <summary>Says in which ways a restored cluster differs from the saved one.</summary>
internal static class RestoreWarnings
{
    private const int NamesMax = 10;

    /// <summary>Returns the warning of records that a restore has left out without being asked to.</summary>
    public static IEnumerable<string> OfPoint(RestoreSource source, RestoreOptions options)
    {
        if (source.Point is not { } point || options.AtMs is not null)
            yield break;
        if (
            List(source.Newer.Select(static each => $"{each.Partition} ({each.From} to {each.To - 1})")) is { } newer
            && !options.AllowsInconsistent
        )
        {
            yield return $"These offsets are newer than the last consistent restore point, {point}, and are not restored: {newer}. "
                + (
                    options.TakesOver
                        ? "They stay in the backup for its window: "
                            + $"'moldau topic restore NAME --as NEW --at {PointName.Format(source.EndMs)} --inconsistent' brings them back."
                        : "--inconsistent restores them, and may cut transactions."
                );
        }
        else
            yield return $"The restore point {point} was restored instead of the newest state, which lacks some of its records.";
    }

    /// <summary>Returns the warnings about secrets.</summary>
    public static IEnumerable<string> OfSecrets(SavedMetadata saved, RestoredSecrets opened)
    {
        (string key, int secrets) = (BackupConfigKeys.Secret.Name, opened.Own.Count);
        if (secrets > 0 && secrets != saved.SecretCount)
        {
            yield return $"The {secrets} SCRAM credentials, delegation tokens and sensitive settings are those from before the brokers ran "
                + $"without {key}. The cluster had {saved.SecretCount} in the end: check the users.";
        }
        else if (secrets < saved.SecretCount)
        {
            yield return $"{saved.SecretCount} SCRAM credentials, delegation tokens and sensitive settings are not restored: "
                + (saved.Secrets.Length == 0 ? $"the cluster has run without {key}." : $"they are encrypted, and {key} was not given.");
        }

        if (opened.Inherited.Count > 0)
        {
            yield return $"{opened.Inherited.Count} SCRAM credentials, delegation tokens and sensitive settings are those from before a "
                + $"take-over without {key}. The saved cluster did not have them: check the users.";
        }

        if (opened.Unopened.Any(box => box != saved.Secrets))
            yield return $"The backup has encrypted secrets from before an earlier take-over, which need the {key} of that time.";
    }

    /// <summary>Returns the warning about topics whose retention was raised.</summary>
    public static IEnumerable<string> OfRetention(IEnumerable<string> topics) =>
        List(topics) is { } raised
            ?
            [
                "Retention would have deleted restored records at once. These topics have a retention.ms that keeps them for another hour; "
                    + $"set it back when you no longer need them, or restore with --keep-retention: {raised}.",
            ]
            : [];

    /// <summary>Returns the warnings about topics and settings.</summary>
    /// <param name="state">The backup.</param>
    /// <param name="image">The restored metadata.</param>
    /// <param name="topics">The topics.</param>
    public static IEnumerable<string> Of(BackupState state, MetadataImage image, IReadOnlyList<TopicSource> topics)
    {
        IEnumerable<string> unsaved = topics
            .Where(static topic => SavedTopic.HasSavedRecords(topic.Topic.Name))
            .SelectMany(static topic => topic.Logs)
            .Where(static log => log.Log.SavedAtMs == 0)
            .Select(static log => log.Log.Partition.ToString());
        if (List(unsaved) is { } partitions)
            yield return $"The backup had not caught up with these partitions, which lack some or all of their records: {partitions}.";
        if (List(Shortened(state, topics)) is { } shortened)
            yield return "The object store no longer has the oldest records of these partitions. "
                + $"Unless their retention has just removed them, they are lost: {shortened}.";
        if (List(topics.Where(static topic => topic.IsTiered && !topic.WasTiered).Select(static topic => topic.Topic.Name)) is { } tiered)
            yield return "These topics are tiered now, because their old records stay in the object store; "
                + $"'--download all' avoids that: {tiered}.";
        IEnumerable<string> mirrored = from each in topics where MirrorRules.IsCopy(each.Topic.Configs) select each.Topic.Name;
        foreach (string note in MirrorRules.RestoreNote(List(mirrored)))
            yield return note;
        IEnumerable<string> defaults = image
            .Configs.Of(ConfigResource.ClusterDefault)
            .Where(static config => DeletionKeys.Contains(config.Key))
            .Select(static config => $"{config.Key}={config.Value}");
        if (List(defaults) is { } kept)
            yield return $"These defaults of the old cluster are settings of all brokers now, which override their files: {kept}.";
    }

    /// <summary>Returns the note on topics that get fewer replicas than they had.</summary>
    public static IEnumerable<string> OfReplicas(IReadOnlyList<TopicSource> topics, int brokers) =>
        List(topics.Where(each => each.Topic.Replicas > brokers).Select(static each => each.Topic.Name)) is { } fewer
            ? [$"The new cluster has fewer brokers than these topics had replicas, so they get the replication factor {brokers}: {fewer}."]
            : [];

    /// <summary>Returns the warnings of a salvage.</summary>
    /// <param name="damage">The objects of partitions that could not be read.</param>
    /// <param name="skipped">The warnings about rounds and metadata.</param>
    /// <param name="tookOver">Whether the new cluster owns the store.</param>
    public static IEnumerable<string> OfSalvage(IReadOnlyList<RestoreDamage> damage, IReadOnlyCollection<string> skipped, bool tookOver)
    {
        foreach (string warning in damage.Select(static each => each.ToString()).Concat(skipped))
            yield return warning;
        if (damage.Any(static each => each.From < each.To))
            yield return "A transaction that was open at the start of a gap may have lost records, or its outcome.";
        if (tookOver && damage.Count + skipped.Count > 0)
            yield return "The new cluster deletes none of the present objects of the backup until you delete those below "
                + $"{OwnObjects.BackupSalvage}.";
    }

    private static IEnumerable<string> Shortened(BackupState state, IReadOnlyList<TopicSource> topics) =>
        from source in topics.SelectMany(static topic => topic.Logs)
        let log = source.Log
        let start = state.Find(log.Partition)?.Log.StartOffset
        where log.StartOffset > start
        select $"{log.Partition} (offsets {start} to {log.StartOffset - 1})";

    private static string? List(IEnumerable<string> names) =>
        names.ToArray() is { Length: > 0 } all
            ? string.Join(", ", all.Take(NamesMax)) + (all.Length > NamesMax ? $" and {all.Length - NamesMax} more" : "")
            : null;
}
