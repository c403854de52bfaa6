using System.Collections.Immutable;
using Moldau.Protocol;

namespace Moldau.Tiering.Backups;

/// <summary>
/// Represents what a backup consists of: the newest metadata, and the newest description of each partition in any round. The order in
/// which rounds are added does not matter. Immutable.
/// </summary>
public sealed record BackupState
{
    private const long DefaultAgeMs = 300_000;

    /// <summary>Gets the state of a store without a backup.</summary>
    public static BackupState Empty { get; } = new();

    /// <summary>Gets the newest metadata; null if there are none.</summary>
    public SavedMetadata? Metadata { get; init; }

    /// <summary>Gets the key of <see cref="Metadata"/>.</summary>
    public string? MetadataKey { get; init; }

    /// <summary>Gets the rounds by key.</summary>
    public ImmutableSortedDictionary<string, RoundHeader> Rounds { get; private init; } =
        ImmutableSortedDictionary.Create<string, RoundHeader>(StringComparer.Ordinal);

    /// <summary>Gets the newest description of each partition, also of topics that are gone.</summary>
    public ImmutableSortedDictionary<(Uuid TopicId, int Partition), PublishedLog> Logs { get; private init; } =
        ImmutableSortedDictionary<(Uuid, int), PublishedLog>.Empty;

    /// <summary>Gets the newest round of each run.</summary>
    public ImmutableSortedDictionary<Uuid, RoundHeader> LastRounds { get; private init; } =
        ImmutableSortedDictionary<Uuid, RoundHeader>.Empty;

    /// <summary>
    /// Gets the offset of the metadata that the newest round was written with, if the store has only earlier ones; otherwise null.
    /// </summary>
    public long? LostMetadataOffset =>
        LastRounds.Values.MaxBy(static round => round.TimeMs)?.MetadataOffset is var offset && offset > Metadata?.Offset ? offset : null;

    /// <summary>Gets up to when the newest restore point is known to stand for the cluster; 0 if no round tells.</summary>
    public long PointsUpToMs => LastRounds.Values.Select(static round => round.PointsUpToMs).Append(0).Max();

    /// <summary>Gets how old the brokers have let the backup become: three of their intervals. The default if no round tells.</summary>
    public long TargetAgeMs =>
        3L
            * LastRounds
                .Values.Where(static round => round.NodeId != RoundHeader.NoNode)
                .MaxBy(static round => round.TimeMs)
                ?.Traits?.IntervalMs
        ?? DefaultAgeMs;

    /// <summary>Returns the newest description of a partition; null if there is none.</summary>
    public PublishedLog? Find(Uuid topicId, int partition) => Logs.GetValueOrDefault((topicId, partition));

    /// <inheritdoc cref="Find(Uuid, int)"/>
    public PublishedLog? Find(RemotePartition partition) => Find(partition.TopicId, partition.Partition);

    /// <summary>Returns the state with a round.</summary>
    public BackupState With(BackupRound round)
    {
        RoundHeader header = round.Header;
        var logs = Logs.ToBuilder();
        foreach (SavedLog log in round.Logs)
        {
            if (!logs.TryGetValue(log.Key, out PublishedLog? known) || Replaces(log, header, known))
                logs[log.Key] = new PublishedLog(log, header);
        }

        bool isLast = !LastRounds.TryGetValue(header.Run, out RoundHeader? last) || header.TimeMs > last.TimeMs;
        return this with
        {
            Rounds = Rounds.SetItem(header.Key, header),
            Logs = logs.ToImmutable(),
            LastRounds = isLast ? LastRounds.SetItem(header.Run, header) : LastRounds,
        };
    }

    /// <summary>
    /// Returns the state without the rounds that are no longer in the store. If one of them had a newest description, an older one may
    /// count again: the result then has no rounds, and all must be read again.
    /// </summary>
    public BackupState Within(IReadOnlySet<string> keys)
    {
        string[] gone = [.. Rounds.Keys.Where(key => !keys.Contains(key))];
        if (gone.Length == 0)
            return this;
        if (Logs.Values.Any(log => !keys.Contains(log.Round.Key)))
            return new BackupState { Metadata = Metadata, MetadataKey = MetadataKey };
        ImmutableSortedDictionary<string, RoundHeader> rounds = Rounds.RemoveRange(gone);
        return this with
        {
            Rounds = rounds,
            LastRounds = rounds
                .Values.GroupBy(static round => round.Run)
                .ToImmutableSortedDictionary(static run => run.Key, static run => run.MaxBy(static round => round.TimeMs)!),
        };
    }

    /// <summary>
    /// Returns the state of a backup whose round cannot be read. That round may have replaced any earlier description of its run, so that
    /// the later rounds no longer confirm those.
    /// </summary>
    public BackupState Lacking(string roundKey) =>
        this with
        {
            Logs = Logs.SetItems(
                from each in Logs
                let published = each.Value
                where published.Log.Status == SavedLogStatus.Current && BackupKeys.IsLaterRound(roundKey, published.Round)
                select KeyValuePair.Create(each.Key, published with { Log = published.Log with { Status = SavedLogStatus.Behind } })
            ),
        };

    /// <summary>Returns the last time at which a partition is known to have had no further committed records; 0 if there is none.</summary>
    public long SavedAtMs(PublishedLog log) =>
        log.Log.Status == SavedLogStatus.Current ? LastRounds[log.Round.Run].TimeMs : log.Log.SavedAtMs;

    /// <summary>Returns a description as it holds without the rounds that confirm it.</summary>
    public SavedLog Detach(PublishedLog log) => log.Log with { Status = SavedLogStatus.Behind, SavedAtMs = SavedAtMs(log) };

    /// <summary>Returns the detached descriptions of the partitions of a topic, as far as they have any.</summary>
    public IEnumerable<SavedLog> LogsOf(SavedTopic topic) =>
        Enumerable.Range(0, topic.Partitions).Select(number => Find(topic.Id, number)).OfType<PublishedLog>().Select(Detach);

    /// <summary>Returns up to when the backup has everything; null without metadata.</summary>
    public Coverage? Cover() => Cover(static timeMs => timeMs);

    /// <summary>Returns up to when the backup has everything, by corrected times; null without metadata.</summary>
    public Coverage? Cover(Func<long, long> corrected)
    {
        if (Metadata is null || LastRounds.IsEmpty)
            return null;
        // Each round saves the metadata first.
        long newest = LastRounds.Values.Max(round => corrected(round.TimeMs));
        var coverage = new Coverage(newest, newest, 0, null);
        foreach (SavedTopic topic in Metadata.LiveTopics.Where(static topic => SavedTopic.HasSavedRecords(topic.Name)))
        {
            for (int number = 0; number < topic.Partitions; number++)
            {
                long time = Find(topic.Id, number) is { } log ? SavedAtMs(log) : 0;
                if (time == 0)
                    (time, coverage) = (topic.GrownAtMs, coverage with { UnsavedPartitions = coverage.UnsavedPartitions + 1 });
                time = corrected(time);
                if (time < coverage.CompleteAtMs)
                    coverage = coverage with { CompleteAtMs = time, Oldest = new RemotePartition(topic.Id, topic.Name, number) };
            }
        }

        return coverage;
    }

    // A version is repeated when its status changes, and when a node gathers its descriptions in one round.
    private static bool Replaces(SavedLog log, RoundHeader round, PublishedLog known) =>
        log.Version == known.Log.Version ? string.CompareOrdinal(round.Key, known.Round.Key) > 0 : log.Version.IsAfter(known.Log.Version);
}

/// <summary>Represents the description of a partition, and the round that has it.</summary>
public sealed record PublishedLog(SavedLog Log, RoundHeader Round);

/// <summary>Tells up to when a backup has everything.</summary>
/// <param name="CompleteAtMs">
/// The time of the partition that is furthest behind. An unsaved one counts from when the backup first saw it.
/// </param>
/// <param name="NewestAtMs">The time of the newest round, and so of the metadata.</param>
/// <param name="UnsavedPartitions">The partitions with which the backup has never caught up.</param>
/// <param name="Oldest">The partition that is furthest behind; null if none is behind the newest round.</param>
public sealed record Coverage(long CompleteAtMs, long NewestAtMs, int UnsavedPartitions, RemotePartition? Oldest);
