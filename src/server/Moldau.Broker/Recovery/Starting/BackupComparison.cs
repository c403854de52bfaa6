using Moldau.Broker.Backups;
using Moldau.Broker.Publishing;
using Moldau.Broker.Tiering;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Replication.Holding;
using Moldau.Storage;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Recovery.Starting;

/// <summary>Describes what a backup has that the directories of a broker lack.</summary>
/// <param name="Logs">The logs of which it has later records.</param>
/// <param name="Code">The code of the incident. It changes with the next registration or round of this broker.</param>
/// <param name="Refusal">
/// Why the node does not start, up to the setting that gives up what is later; null if the metadata is not in doubt, so that it suffices to
/// hold back the logs.
/// </param>
internal sealed record LaterBackup(PartitionLog[] Logs, string Code, string? Refusal);

/// <summary>
/// Keeps a broker from going on with an older copy of its directories when only the backup knows better (docs/design/damage.md#witnesses).
/// The broker notes the time of each round before it writes it, so a later round of its own shows the copy. A round of another broker shows
/// only missing records and settings. So does one of its own, if the high watermarks could not be checkpointed before it.
/// </summary>
internal sealed class BackupComparison(BackupServices services, RoundNote note, LogStore store, MetadataCache metadata, MetadataSaver saver)
{
    private string? lastOwnRound;

    private string Code => ConsentCode.OfIncident($"{metadata.Image.Cluster.Broker(services.NodeId)?.IncarnationId} {lastOwnRound}");

    /// <summary>Checks a broker that has caught up with the metadata, unless the store does not answer in time.</summary>
    /// <param name="logs">Returns the logs with which it could lead now.</param>
    /// <param name="isWhole">Whether it will register as having lost nothing, so that the records of other brokers' rounds count.</param>
    /// <param name="cancellation">Ends the check.</param>
    /// <returns>What is later in the backup; null if nothing shows that the directories are an older copy.</returns>
    public async Task<LaterBackup?> FindLaterAsync(Func<IEnumerable<PartitionLog>> logs, bool isWhole, CancellationToken cancellation)
    {
        (RoundNote.Content? noted, bool isDamaged) = await note.ReadAsync();
        if (noted is null)
            return await FindWithoutNoteAsync(logs, isDamaged, isWhole);
        if (await ListRoundsAsync() is not { } rounds || !rounds.Exists(key => BackupKeys.IsLaterRound(key, noted.CoveredMs)))
            return null;
        bool isCopy = rounds.Exists(key => BackupKeys.IsLaterRound(key, noted.TimeMs, services.NodeId));
        if (await TryReadAsync(isCopy, cancellation) is not { } state)
            return Later($"rounds of this broker. {services.LastFailure!.Message}", null, logs());
        if (services.IsForeign(state))
            return null;
        PartitionLog[] Behind() => isCopy || isWhole ? [.. logs().Where(log => IsOutdated(log, state, noted.CoveredMs, isCopy))] : [];
        // The metadata may not show yet that the other replicas have gone on without a log.
        if (Behind().Length > 0)
            await services.Scheduler.Delay(HistoryGuard.LagTime, cancellation);
        string? later = await FindLaterMetadataAsync(state, noted.Settings, isCopy);
        // The log grows with each refused start, and may get a snapshot beyond the saved offset.
        if (later is not null)
            await note.WriteAsync(noted with { Settings = RoundNote.SettingsOf(saver.DescribePoint(state, metadata.Image)) });
        return (later, Behind()) switch
        {
            (null, []) => null,
            (null, var behind) => new LaterBackup(behind, Code, Refusal: null),
            (_, []) => Later(later, state, []),
            var (_, behind) => Later($"records of {behind[0].Partition}, and later {later}", state, behind),
        };
    }

    /// <summary>Marks the logs that lack the end of what is saved, so that none leads before it has got that.</summary>
    /// <exception cref="NodeStartException">A mark cannot be written.</exception>
    public async Task MarkShortenedAsync(IEnumerable<PartitionLog> logs)
    {
        if (await services.ReadAtStartAsync() is { } state && !services.IsForeign(state))
            await MarkShortenedAsync(logs, state);
    }

    /// <summary>Marks logs so that none leads before it has been compared with the backup.</summary>
    /// <exception cref="NodeStartException">A mark cannot be written.</exception>
    public async Task MarkAsync(IEnumerable<PartitionLog> logs)
    {
        foreach (PartitionLog log in logs)
        {
            Task WriteAsync() => store.Returned.MarkAsync(log);
            if (!await services.TryAsync($"Marking {log.Partition}", WriteAsync, CancellationToken.None) && !log.Directory.IsOffline)
                throw new NodeStartException(
                    $"the backup in {services.Store.Address} has later records of {log.Partition}. {services.LastFailure!.Message}. "
                        + $"Free some space in {log.Directory.Path}, and start the node again"
                );
        }
    }

    private async Task<BackupState?> TryReadAsync(bool isCopy, CancellationToken cancellation)
    {
        BackupState state = BackupState.Empty;
        // Without the usual advice to delete a damaged object: that may be the only witness of the copy.
        Task<BackupState> RefreshAsync() => services.RefreshAsync(state, cancellation, static (_, failure) => throw failure);
        async Task ReadAsync()
        {
            state = isCopy ? await RefreshAsync() : await services.ReadAtStartAsync() ?? state;
            // A listing can have a round without the metadata that were written just before.
            if (isCopy && state.LostMetadataOffset is not null)
                state = await RefreshAsync();
        }

        return await services.TryAsync("Comparing the directories with the backup", ReadAsync, CancellationToken.None) ? state : null;
    }

    // Returns what is later, as words of the refusal; null if nothing is.
    private async Task<string?> FindLaterMetadataAsync(BackupState state, string settings, bool isCopy)
    {
        SavedMetadata? saved = state.LostMetadataOffset is null ? state.Metadata : null;
        if (saved is null && isCopy && !state.LastRounds.IsEmpty)
            return "rounds of this broker, whose metadata are lost";
        if (saved is null)
            return null;
        // The end of the metadata log does not tell, because a new log overtakes the lost one. Settings must equal the saved ones unless
        // they have changed since. A snapshot hides when they last changed, but then they may still be as noted.
        string later = RoundNote.SettingsOf(saved, withDefaults: isCopy);
        bool HasSettings(SavedMetadata own)
        {
            bool isSame = RoundNote.SettingsOf(own, withDefaults: isCopy) == later;
            if (metadata.SettingsOffset <= saved.Offset)
                return isSame && (!isCopy || saver.HaveSameSecrets(own, saved));
            return isSame || RoundNote.SettingsOf(own) != settings;
        }

        bool HasTopics(MetadataImage image) =>
            saved.LiveTopics.All(topic => saver.History.Knows(topic.Id, image))
            && !state.Logs.Any(each =>
                image.Topics.Partition(each.Key.TopicId, each.Key.Partition)?.LeaderEpoch < each.Value.Log.Version.LeaderEpoch
            );
        bool HasAll(MetadataImage image) => (!isCopy || HasTopics(image)) && HasSettings(saver.DescribePoint(state, image));
        return await metadata.HoldsWithinAsync(HasAll, HistoryGuard.LagTime, services.Scheduler) ? null : "metadata";
    }

    // Nothing tells whether the directories are a copy. Missing records can be brought back either way, and producer ids never fall.
    private async Task<LaterBackup?> FindWithoutNoteAsync(Func<IEnumerable<PartitionLog>> logs, bool isDamaged, bool isWhole)
    {
        if (isDamaged)
            Report("damaged");
        else if ((await ListRoundsAsync())?.Exists(key => BackupKeys.IsLaterRound(key, thanMs: 0, services.NodeId)) != true)
            return null;
        if (await services.ReadAtStartAsync() is not { } state || services.IsForeign(state))
            return null;
        long nextId = state.Metadata is { } saved ? PortableMetadata.NextProducerIdIn(saved.Records) : -1;
        if (!await metadata.HoldsWithinAsync(image => image.NextProducerId >= nextId, HistoryGuard.LagTime, services.Scheduler))
            return Later("producer ids", state, logs().Where(log => IsShortened(log, state)));
        // The caller compares the logs of a broker that is not whole. Release 61ca94c8 writes no note, so only a shorter log is reported.
        if ((isDamaged || isWhole) && await MarkShortenedAsync(logs(), state) && !isDamaged)
            Report("missing, and logs are shorter than the backup");
        return null;

        void Report(string problem) =>
            services.Logger.BackupNotAsked($"{note.FilePath} is {problem}. Only log ends and producer ids are compared");
    }

    // Returns whether any log is shorter than the backup.
    private async Task<bool> MarkShortenedAsync(IEnumerable<PartitionLog> logs, BackupState state)
    {
        PartitionLog[] shortened = [.. logs.Where(log => IsShortened(log, state))];
        await MarkAsync(shortened);
        return shortened.Length > 0;
    }

    private async Task<List<string>?> ListRoundsAsync()
    {
        List<string>? rounds = await services.AskAtStartAsync(late => services.Reader.ListAsync(OwnObjects.BackupRounds, late));
        lastOwnRound = rounds?.Where(key => BackupKeys.IsLaterRound(key, thanMs: 0, services.NodeId)).Max(StringComparer.Ordinal);
        return rounds;
    }

    private bool IsShortened(PartitionLog log, BackupState state) =>
        state.Find(log.TopicId, log.Partition.Partition)?.Log is { Status: not SavedLogStatus.Final } saved
        && services.Inheritance.Find(saved) is null
        && saved.EndOffset > log.LogEndOffset
        && SavePlan.LacksRecords(saved, TierView.LeaderLogOf(log));

    // A later log start counts only against a copy: another leader may have deleted records while this broker was down.
    private bool IsOutdated(PartitionLog log, BackupState state, long lastMs, bool isCopy) =>
        state.Find(log.TopicId, log.Partition.Partition) is var (saved, round)
        && round.TimeMs > lastMs
        && services.Inheritance.Find(saved) is null
        && (isCopy ? SavePlan.IsOutdated(saved, TierView.LeaderLogOf(log)) : SavePlan.LacksRecords(saved, TierView.LeaderLogOf(log)));

    private LaterBackup Later(string what, BackupState? state, IEnumerable<PartitionLog> behind) =>
        new(
            [.. behind],
            Code,
            $"{note.Directory} has gone back in time: the backup in {services.Store.Address} has later {what}. Put the latest directories back. "
                + "Or empty them if the other nodes are no copies, so that the replicas and the backup fill them. "
                + $"Or restore the cluster with {services.RestoreCommandFor(state)}. To give up what is later, delete the objects below "
                + $"{OwnObjects.Backup} if all nodes are copies, and otherwise start this one with"
        );
}
