using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Restore;

/// <summary>Represents the state that is restored: the newest one of a backup, or a restore point.</summary>
/// <param name="Newest">The newest state, which may be empty if a point is restored.</param>
/// <param name="Points">The restore points of the backup.</param>
/// <param name="Skipped">A warning for the key of each round and of metadata that could not be read.</param>
internal sealed record RestoreSource(BackupState Newest, List<PointName> Points, SortedDictionary<string, string> Skipped)
{
    // Above the leader epochs that a cluster reaches while a forced take-over ends its backup.
    private const int EpochsAhead = 100;

    /// <summary>Gets the state to restore.</summary>
    public BackupState State { get; private init; } = Newest;

    /// <summary>Gets the restore point; null if the newest state is restored.</summary>
    public PointName? Point { get; private init; }

    /// <summary>Gets whether each transaction is whole or absent.</summary>
    public bool IsConsistent { get; private init; }

    /// <summary>Gets what the restore point lacks of the time that was asked for.</summary>
    public IReadOnlyList<Shortfall> Shortfalls { get; private init; } = [];

    /// <summary>Gets the notes on the distance between the restore point and that time, or on a point that cannot be read.</summary>
    public IReadOnlyList<string> Notes { get; private init; } = [];

    /// <summary>Gets why the times of the state say nothing; null if they are plausible.</summary>
    public string? TimeDoubt { get; private init; }

    /// <summary>Gets the time of the restore point as which a take-over keeps the newest state. Needs <see cref="Points"/>.</summary>
    public long EndMs => Math.Max(Newest.Cover()?.NewestAtMs ?? 0, Points[^1].TimeMs + 1);

    /// <summary>Gets the number of clusters that have taken over the store since the restore point.</summary>
    public int LaterHistories => Points.Count(each => each.TakenOverMs > 0 && each.TimeMs >= Point?.TimeMs);

    /// <summary>Gets the offsets that the newest state has beyond the restored one. None if it is that of another cluster.</summary>
    public IEnumerable<NewerRecords> Newer =>
        from topic in Newest.Metadata?.ClusterId == State.Metadata!.ClusterId ? Newest.Metadata.LiveTopics : []
        from log in Newest.LogsOf(topic)
        let first = Math.Max(log.StartOffset, State.Find(topic.Id, log.Partition.Partition)?.Log.EndOffset ?? 0)
        where log.EndOffset > first
        select new NewerRecords(log.Partition, first, log.EndOffset);

    /// <summary>Reads the backup, and chooses what to restore.</summary>
    /// <exception cref="BackupException">The backup is missing or damaged, or does not reach back to the time.</exception>
    public static async Task<RestoreSource> ChooseAsync(RestoreOptions options, long nowMs, CancellationToken cancellation)
    {
        var reader = new BackupReader(options.Store);
        // Before the state, which is then at least as new.
        List<PointName> points = await reader.ListPointsAsync(cancellation);
        SortedDictionary<string, string> skipped = new(StringComparer.Ordinal);
        var source = new RestoreSource(await reader.ReadNewestAsync(Skip, cancellation), points, skipped);
        if (source.Newest.Cover() is null && (options.AtMs is null || points.Count == 0))
        {
            throw points is [.., var last]
                ? new BackupException($"the newest state of the backup is lost. '--at {last}' restores its last restore point")
            : skipped.Values.FirstOrDefault() is { } warning ? new BackupException(warning)
            : NoBackup(options.Store);
        }

        source = await source.ChooseAsync(reader, options, nowMs, cancellation);
        // The names become folders.
        return source.State.Metadata!.Topics.Any(static topic => TopicNames.Reject(topic.Name) is not null || topic.Partitions < 1)
            ? throw new BackupException(
                $"the object {source.Point?.Key ?? source.State.MetadataKey} of the backup has a topic that no cluster can have"
            )
            : source;

        void Skip(string key, BackupException failure)
        {
            if (!options.Salvages && options.AtMs is null)
            {
                string other = points is [.., var last] ? $", and '--at {last}' does not need that object" : "";
                throw new BackupException($"{failure.Message}. With --salvage the restore keeps what it can read{other}", failure);
            }

            skipped[key] = key.StartsWith(OwnObjects.BackupMetadata, StringComparison.Ordinal)
                ? $"The latest changes of topics, users, permissions and settings are lost, because {failure.Message}."
                : $"Some partitions may be in an earlier state, because {failure.Message}.";
        }
    }

    /// <summary>Returns the error for a store without a backup.</summary>
    public static BackupException NoBackup(IObjectStore store) =>
        new(
            $"{store.Address} has no backup. Name the object store of a cluster that has run with "
                + $"{BackupConfigKeys.Enable.Name}=true, with its prefix. Tiered segments alone cannot be restored"
        );

    /// <summary>
    /// Returns whether a state lacks descriptions that a point from before it has, so that the store must have lost a round.
    /// </summary>
    public static bool HasLostRounds(BackupState state, RestorePoint point)
    {
        HashSet<Uuid> topics = [.. state.Metadata?.Topics.Select(static topic => topic.Id) ?? []];
        return state.Metadata?.ClusterId == point.Metadata.ClusterId
            && point.Logs.Any(log =>
                topics.Contains(log.Partition.TopicId)
                && (state.Find(log.Partition) is not { } found || log.Version.IsAfter(found.Log.Version))
            );
    }

    private async Task<RestoreSource> ChooseAsync(BackupReader reader, RestoreOptions options, long nowMs, CancellationToken cancellation)
    {
        var times = new BackupTimes(reader, nowMs);
        // A take-over has to know all points, also those that are not chosen.
        RestoreSource ordered = this with { Points = await times.InOrderAsync(Points, Newest, options.AtMs, cancellation) };
        RestoreSource chosen = options.AtMs is { } timeMs
            ? await ordered.EarlierAsync(reader, timeMs, options.AllowsInconsistent, nowMs, cancellation)
            : await ordered.LatestAsync(reader, options, nowMs, cancellation);
        Task<string?> doubt = chosen.Point is { } point
            ? times.FindDoubtAsync(point, cancellation)
            : times.FindDoubtAsync(Newest, cancellation);
        return chosen with { Points = Points, TimeDoubt = await doubt };
    }

    private async Task<RestoreSource> EarlierAsync(
        BackupReader reader,
        long timeMs,
        bool allowsInconsistent,
        long nowMs,
        CancellationToken cancellation
    )
    {
        PointName name = PointRules.Choose(Points, timeMs, allowsInconsistent, nowMs, out string? lack) ?? throw new BackupException(lack!);
        RestorePoint point = await reader.ReadPointAsync(name, cancellation);
        var choice = new PointChoice(reader, Points, Newest, name, point, timeMs);
        (List<Shortfall> shortfalls, List<string> notes) = await choice.CompareAsync(cancellation);
        return At(name, point, nowMs) with { Shortfalls = shortfalls, Notes = notes };
    }

    // The newest state if it has lost nothing, and cannot have parts of transactions or may; otherwise the last point that will do.
    private async Task<RestoreSource> LatestAsync(BackupReader reader, RestoreOptions options, long nowMs, CancellationToken cancellation)
    {
        SavedMetadata newest = Newest.Metadata!;
        bool takesAny = options.AllowsInconsistent || !newest.HasTransactions;
        RestoreSource plain = this with { IsConsistent = !newest.HasTransactions };
        if (
            Points.FindLast(each => each.History == PointName.HistoryOf(newest.ClusterId) && (each.IsConsistent || takesAny))
            is not { } name
        )
            return plain;
        RestorePoint point;
        try
        {
            point = await reader.ReadPointAsync(name, cancellation);
        }
        catch (BackupException failure)
        {
            return takesAny || options.Salvages
                ? plain with
                {
                    Notes = [$"The restore point {name} is not used, because {failure.Message}."],
                }
                : throw new BackupException(
                    $"{failure.Message}. Name an earlier time with --at, or restore the newest state with --inconsistent",
                    failure
                );
        }

        RestoreSource atPoint = At(name, point, nowMs);
        bool isSame =
            !atPoint.Newer.Any() && point.Logs.All(log => Newest.Find(log.Partition)?.Log is not { } now || SavePlan.IsPrefix(log, now));
        if (HasLostRounds(Newest, point) || !(takesAny || isSame))
            return atPoint with { Shortfalls = [.. atPoint.FindLeftOut(nowMs)] };
        return plain with { IsConsistent = plain.IsConsistent || (isSame && name.IsConsistent) };
    }

    // Within the age of the backup, what follows the last consistent point is the tail of the lost cluster. But points may have ended long
    // ago: after a rollback, with a partition that has no leader, or by the leap of a clock.
    private IEnumerable<Shortfall> FindLeftOut(long nowMs)
    {
        long heldMs = Math.Max(Point!.TimeMs, Point == Points[^1] ? Newest.PointsUpToMs : 0);
        if (Math.Max(Newest.Cover()!.NewestAtMs - heldMs, Point.TimeMs - nowMs) <= Newest.TargetAgeMs)
            return [];
        string cause =
            $"the last consistent restore point is {Point}. --inconsistent restores the newest state, in which transactions may be cut";
        return Newer
            .Select(each =>
                Shortfall.Of(
                    ShortfallKind.NoPoint,
                    each.Partition,
                    each.From,
                    each.To,
                    $"{each.Partition} lacks the offsets {each.From} to {each.To - 1}: {cause}."
                )
            )
            .DefaultIfEmpty(new Shortfall(ShortfallKind.NoPoint, "", $"Later changes of the logs are left out: {cause}."));
    }

    // The point becomes the successor of the newest state: with higher versions, and with the topics that it lacks as deleted ones.
    private RestoreSource At(PointName name, RestorePoint point, long nowMs)
    {
        SavedMetadata newest = Newest.Metadata ?? point.Metadata;
        SavedTopic[] others =
        [
            .. newest
                .Topics.ExceptBy(point.Metadata.Topics.Select(static topic => topic.Id), static topic => topic.Id)
                .Select(topic => topic with { DeletedAtMs = topic.DeletedAtMs ?? nowMs }),
        ];
        // Without an edition, no point of the old history is moved onto objects of the new one.
        IEnumerable<SavedLog> logs =
            from log in point.Logs
            let epoch = Math.Max(log.Version.LeaderEpoch, Newest.Find(log.Partition)?.Log.Version.LeaderEpoch ?? 0)
            select log with
            {
                Version = new LogVersion(epoch + EpochsAhead, 0),
                Edition = 0,
            };
        SavedMetadata metadata = point.Metadata with
        {
            Offset = Math.Max(newest.Offset, point.Metadata.Offset),
            Topics = point.Metadata.Topics.AddRange(others),
            PurgedBeforeMs = newest.PurgedBeforeMs,
        };
        var successor = new RestorePoint(point.BeganMs, metadata, [.. logs, .. others.SelectMany(LastLogsOf)]);
        return this with { State = successor.ToState(), Point = name, IsConsistent = name.IsConsistent };
    }

    // The topics that a take-over leaves out end with what the backup has of them.
    private IEnumerable<SavedLog> LastLogsOf(SavedTopic topic)
    {
        bool wasLive = Newest.Metadata?.LiveTopics.Any(each => each.Id == topic.Id) == true;
        return from log in Newest.LogsOf(topic)
            let isFinal = wasLive ? log.SavedAtMs > 0 : Newest.Find(topic.Id, log.Partition.Partition)!.Log.Status == SavedLogStatus.Final
            select isFinal ? log with { Status = SavedLogStatus.Final } : log;
    }
}

/// <summary>Represents the offsets of a partition that the backup has, and a restore has left out.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="From">The first offset.</param>
/// <param name="To">The offset after the last one.</param>
internal sealed record NewerRecords(RemotePartition Partition, long From, long To);
