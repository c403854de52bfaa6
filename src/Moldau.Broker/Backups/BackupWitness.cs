using System.Globalization;
using System.Security.Cryptography;
using Moldau.Broker.Publishing;
using Moldau.Broker.Tiering;
using Moldau.Metadata.Image;
using Moldau.Protocol.Transport;
using Moldau.Storage;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Files;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>
/// Keeps a broker from going on with an older copy of its directories when only the backup knows better (docs/adr/0042). The broker notes
/// the time of each round before it writes it, so a later round of its own shows the copy. A round of another broker shows
/// only missing records and settings. So does one of its own, if the high watermarks could not be checkpointed before it.
/// </summary>
internal sealed class BackupWitness(
    BackupServices services,
    IFileSystem files,
    LogStore store,
    string directory,
    MetadataCache metadata,
    MetadataSaver saver
)
{
    private const string FileName = "moldau.backup-round";
    private const int FileBytesMax = 128;

    // A disk may begin to hang, and the last round of a stop has little time.
    private static readonly TimeSpan CheckpointTime = TimeSpan.FromSeconds(1);

    // The time of the last round before which the high watermarks were checkpointed. A start notices by them that saved records are lost.
    private long? coveredMs;

    /// <summary>Notes a round. If that fails, the next start only compares in vain.</summary>
    public async Task NoteAsync(RoundHeader round, BackupState state)
    {
        // The clock may have been set back.
        long timeMs = state.LastRounds.Values.Where(each => each.NodeId == round.NodeId).Append(round).Max(static each => each.TimeMs);
        Task<bool> saving = store.TrySaveHighWatermarksAsync();
        coveredMs =
            await saving.EndsWithinAsync(CheckpointTime, services.Scheduler) && await saving ? timeMs : coveredMs ?? round.TimeMs - 1;
        await services.TryOnDiskAsync(directory, FileName, () =>
            AtomicFile.Write(files, directory, FileName, TextChecksum.Seal(FileName, $"{timeMs} {SettingsOf(state.Metadata!)} {coveredMs}"))
        );
    }

    /// <summary>Checks a broker that has caught up with the metadata, unless the store does not answer in time.</summary>
    /// <param name="logs">Returns the logs with which it could lead now.</param>
    /// <param name="isWhole">Whether it will register as having lost nothing, so that the records of other brokers' rounds count.</param>
    /// <param name="cancellation">Ends the check.</param>
    /// <exception cref="NodeStartException">The directories are an older copy, and the backup has later records or metadata.</exception>
    public async Task CheckAsync(Func<IEnumerable<PartitionLog>> logs, bool isWhole, CancellationToken cancellation)
    {
        string? noted = null;
        bool isRead = await services.TryOnDiskAsync(directory, FileName, () =>
            noted = AtomicFile.Read(files, directory, FileName, FileBytesMax)
        );
        string? note = TextChecksum.Unseal(FileName, noted);
        if (note is null)
            await CheckWithoutNoteAsync(logs, isDamaged: !isRead || noted is not null, isWhole);
        if (
            note?.Split(' ') is not [var time, var settings, var covered]
            || !long.TryParse(time, CultureInfo.InvariantCulture, out long notedMs)
            || !long.TryParse(covered, CultureInfo.InvariantCulture, out long lastMs)
            || await ListRoundsAsync() is not { } rounds
            || !rounds.Exists(key => BackupKeys.IsLaterRound(key, lastMs))
        )
            return;
        bool isCopy = rounds.Exists(key => BackupKeys.IsLaterRound(key, notedMs, services.NodeId));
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

        if (!await services.TryAsync("Comparing the directories with the backup", ReadAsync, CancellationToken.None))
            throw Refusal($"rounds of this broker. {services.LastFailure!.Message}");
        if (services.IsForeign(state))
            return;
        PartitionLog? Behind() => isCopy || isWhole ? logs().FirstOrDefault(log => IsOutdated(log, state, lastMs, isCopy)) : null;
        // The metadata may not show yet that the other replicas have gone on without a log.
        if (Behind() is not null)
            await services.Scheduler.Delay(HistoryGuard.LagTime, cancellation);
        if (Behind() is { } behind)
            throw Refusal($"records of {behind.Partition}", state);
        SavedMetadata? saved = state.LostMetadataOffset is null ? state.Metadata : null;
        if (saved is null && isCopy && !state.LastRounds.IsEmpty)
            throw Refusal("rounds of this broker, whose metadata are lost", state);
        if (saved is null)
            return;
        // Offsets do not tell: a new metadata log overtakes the lost one. Settings that are still as noted must equal the saved ones.
        string later = SettingsOf(saved, withDefaults: isCopy);
        bool HasSettings(SavedMetadata own) => SettingsOf(own) != settings || SettingsOf(own, withDefaults: isCopy) == later;
        bool HasTopics(MetadataImage image) =>
            saved.LiveTopics.All(topic => saver.History.Knows(topic.Id, image))
            && !state.Logs.Any(each =>
                image.Topics.Partition(each.Key.TopicId, each.Key.Partition)?.LeaderEpoch < each.Value.Log.Version.LeaderEpoch
            );
        bool HasAll(MetadataImage image) => (!isCopy || HasTopics(image)) && HasSettings(saver.DescribePoint(state, image));
        if (!await metadata.HoldsWithinAsync(HasAll, HistoryGuard.LagTime, services.Scheduler))
            throw Refusal("metadata");
    }

    /// <summary>Marks the logs that lack the end of what is saved, so that none leads before it has got that.</summary>
    /// <exception cref="NodeStartException">A mark cannot be written.</exception>
    public async Task MarkShortenedAsync(IEnumerable<PartitionLog> logs)
    {
        if (await services.ReadAtStartAsync() is { } state && !services.IsForeign(state))
            await MarkShortenedAsync(logs, state);
    }

    // A hash of topics, settings, ACLs and producer ids. The defaults depend on the file of the broker that has saved them.
    private static string SettingsOf(SavedMetadata saved, bool withDefaults = true)
    {
        byte[] records = withDefaults ? saved.Records : PortableMetadata.WithoutDefaults(saved.Records);
        SavedMetadata bare = new SavedMetadata { ClusterId = "", Offset = 0 } with { Topics = [.. saved.LiveTopics], Records = records };
        return Convert.ToHexString(SHA256.HashData(BackupCodec.Encode(bare)));
    }

    // Nothing tells whether the directories are a copy. Missing records can be brought back either way, and producer ids never fall.
    private async Task CheckWithoutNoteAsync(Func<IEnumerable<PartitionLog>> logs, bool isDamaged, bool isWhole)
    {
        if (isDamaged)
            Report("damaged");
        else if ((await ListRoundsAsync())?.Exists(key => BackupKeys.IsLaterRound(key, thanMs: 0, services.NodeId)) != true)
            return;
        if (await services.ReadAtStartAsync() is not { } state || services.IsForeign(state))
            return;
        long nextId = state.Metadata is { } saved ? PortableMetadata.NextProducerIdIn(saved.Records) : -1;
        if (!await metadata.HoldsWithinAsync(image => image.NextProducerId >= nextId, HistoryGuard.LagTime, services.Scheduler))
            throw Refusal("producer ids", state);
        // The caller compares the logs of a broker that is not whole. Release 61ca94c8 writes no note, so only a shorter log is reported.
        if ((isDamaged || isWhole) && await MarkShortenedAsync(logs(), state) && !isDamaged)
            Report("missing, and logs are shorter than the backup");

        void Report(string problem) =>
            services.Logger.BackupNotAsked($"{Path.Join(directory, FileName)} is {problem}. Only log ends and producer ids are compared");
    }

    // Returns whether any log is shorter than the backup.
    private async Task<bool> MarkShortenedAsync(IEnumerable<PartitionLog> logs, BackupState state)
    {
        PartitionLog[] shortened = [.. logs.Where(log => IsShortened(log, state))];
        foreach (PartitionLog log in shortened)
        {
            Task MarkAsync() => store.Returned.MarkAsync(log);
            if (!await services.TryAsync($"Marking {log.Partition}", MarkAsync, CancellationToken.None) && !log.Directory.IsOffline)
                throw Refusal($"records of {log.Partition}. {services.LastFailure!.Message}", state);
        }

        return shortened.Length > 0;
    }

    private Task<List<string>?> ListRoundsAsync() => services.AskAtStartAsync(late => services.Reader.ListAsync(BackupKeys.Rounds, late));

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

    private NodeStartException Refusal(string what, BackupState? state = null) =>
        new(
            $"{directory} has gone back in time: the backup in {services.Store.Address} has later {what}. Put the latest directories back. "
                + "Or empty them if the other nodes are no copies, so that the replicas and the backup fill them. "
                + $"Or restore the cluster with {services.RestoreCommandFor(state)}. To give up what is later, delete the objects below "
                + $"{BackupKeys.Root} if all nodes are copies, and otherwise start this one once with unclean.leader.election.enable=true"
        );
}
