using System.Collections.Immutable;
using Moldau.Broker.Configuration;
using Moldau.Broker.Tiering;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>
/// Saves the metadata when they differ from those in the store. Every node does, so that its records never lack their topic.
/// </summary>
internal sealed class MetadataSaver(BackupServices services, TopicSettings settings, string clusterId, IReadOnlyList<string> origins)
{
    private const int DeletedMax = 100_000;

    // The store may never have had these: a topic can come and go between two rounds.
    private readonly SortedDictionary<Uuid, SavedTopic> deleted = [];
    private bool isCarryingLogged;
    private long? ownedSinceMs;

    /// <summary>Gets what keeps a newly formatted cluster from replacing the backup.</summary>
    public required HistoryGuard History { get; init; }

    /// <summary>Returns whether a state has secrets that this node cannot encrypt again. They stay as they are.</summary>
    public bool CarriesSecrets(BackupState state) => services.Options.Secret is null && state.Metadata?.Secrets.Length > 0;

    /// <summary>Notes deleted topics until the store has them as such. Thread-safe.</summary>
    public void NoteDeleted(IEnumerable<SavedTopic> topics)
    {
        long nowMs = services.NowMs;
        lock (deleted)
        {
            foreach (SavedTopic topic in topics.Take(DeletedMax - deleted.Count))
                deleted[topic.Id] = topic with { GrownAtMs = nowMs, DeletedAtMs = nowMs };
        }
    }

    /// <summary>Returns whether the deletion of a topic has been noted, and not saved yet. Thread-safe.</summary>
    public bool IsUnsaved(Func<SavedTopic, bool> isWanted)
    {
        lock (deleted)
            return deleted.Values.Any(isWanted);
    }

    /// <summary>Forgets the noted topics that a state has as deleted ones, or never will.</summary>
    public void Settle(BackupState state, MetadataImage image)
    {
        long expiredMs = services.NowMs - services.Options.DeletedTopicMs;
        HashSet<Uuid> saved =
        [
            .. state.Metadata?.Topics.Where(static topic => topic.DeletedAtMs is not null).Select(static topic => topic.Id) ?? [],
        ];
        lock (deleted)
        {
            foreach (SavedTopic topic in deleted.Values.Where(IsSettled).ToArray())
                deleted.Remove(topic.Id);
        }

        bool IsSettled(SavedTopic topic) => saved.Contains(topic.Id) || topic.DeletedAtMs < expiredMs || IsBack(topic);

        // An image from before the deletion has the topic too.
        bool IsBack(SavedTopic topic) =>
            image.Topics.Find(topic.Id) is not null && services.NowMs - topic.DeletedAtMs > services.Options.AgeMs;
    }

    /// <summary>Returns the state with the metadata of an image, unless it has newer ones.</summary>
    /// <exception cref="BackupException">The backup is that of an unrelated cluster, or of another history of this one.</exception>
    public async Task<BackupState> SaveAsync(BackupState state, MetadataImage image, RoundHeader round, CancellationToken cancellation)
    {
        if (services.IsForeign(state))
            state = await TakeBackAsync(state, image, cancellation);
        ownedSinceMs = null;
        History.Check(state, image);
        if (state.Metadata is null)
            state = await ResumeDeletedAsync(state, image, cancellation);
        if (CarriesSecrets(state) && !isCarryingLogged)
        {
            isCarryingLogged = true;
            services.Logger.BackupCarriesSecrets(BackupConfigKeys.Secret.Name);
        }

        ReportOtherSecret(state);
        state = await WriteAsync(state, image, round, cancellation);
        await History.RememberAsync(state, image);
        return state;
    }

    /// <summary>Returns the metadata of a restore point. Thread-safe.</summary>
    public SavedMetadata DescribePoint(BackupState state, MetadataImage image)
    {
        SavedMetadata all = Describe(state.Metadata, image, services.NowMs);
        return all with { Topics = [.. all.LiveTopics] };
    }

    /// <summary>Returns whether the result of <see cref="DescribePoint"/> has the saved secrets, as far as this node can open them.</summary>
    public bool HaveSameSecrets(SavedMetadata described, SavedMetadata saved) =>
        described.SecretCount == saved.SecretCount
        && (described.Secrets.AsSpan().SequenceEqual(saved.Secrets) || SecretBox.Open(saved.Secrets, services.Options.Secret!) is null);

    // The marker alone says who owns the store. The other cluster may trust an earlier one for a while, and a take-over by an earlier
    // release writes its metadata just before its marker.
    private async Task<BackupState> TakeBackAsync(BackupState foreign, MetadataImage image, CancellationToken cancellation)
    {
        (long sinceMs, ownedSinceMs, string other) = (ownedSinceMs ?? services.MonotonicMs, null, foreign.Metadata!.ClusterId);
        await services.Claim.ConfirmAsync(cancellation);
        History.Check(foreign, image);
        var history = new ForeignHistory(services.Store, services.Objects, services.Scheduler.Time);
        if ((await history.FindLostAsync(foreign.Metadata, clusterId, cancellation)).Any(topic => image.Topics.Find(topic.Id) is null))
            throw new BackupException(
                $"the newest state is that of the cluster {other}, and has deleted topics, which are lost when this one goes on. "
                    + $"To agree, {StoreClaim.TakeBack(clusterId)}"
            );
        ownedSinceMs = sinceMs;
        if (services.MonotonicMs - sinceMs < 2 * StoreClaim.Trust.TotalMilliseconds)
            throw new BackupException(
                $"the newest state is that of the cluster {other}. This one owns the object store, and goes on in a minute"
            );
        await history.EndAsync(clusterId, cancellation);
        services.Logger.BackupTakenBack(other);
        return await services.RefreshAsync(BackupState.Empty, cancellation);
    }

    // After a take-back the partitions are saved again from the disks, which do not have the deleted topics.
    private async Task<BackupState> ResumeDeletedAsync(BackupState state, MetadataImage image, CancellationToken cancellation)
    {
        RestorePoint? end = null;
        try
        {
            end = await services.Reader.ReadEndAsync(clusterId, cancellation);
        }
        catch (BackupException failure)
        {
            services.Failed("Reading the topics that were deleted before the take-over", failure);
        }

        if (end?.Only(topic => image.Topics.Find(topic.Id) is null) is not { Logs: [_, ..] } kept)
            return state;
        var round = new BackupRound(RoundHeader.OfTakeBack(RandomIds.Next(services.Scheduler), kept.BeganMs), kept.Logs);
        await services.PutAsync(round.Header.Key, BackupCodec.Encode(round), cancellation);
        lock (deleted)
        {
            // One that was deleted after the take-over is still live in that point.
            foreach (SavedTopic topic in kept.Metadata.Topics)
                deleted[topic.Id] = topic with { DeletedAtMs = topic.DeletedAtMs ?? services.NowMs };
        }

        return state.With(round);
    }

    // The operator may be changing the secret, so this broker encrypts with its own. Brokers that differ do so in each round.
    private void ReportOtherSecret(BackupState state)
    {
        if (
            services.Options.Secret is not { } secret
            || state.Metadata?.Secrets is not [_, ..] box
            || SecretBox.Open(box, secret) is not null
        )
            return;
        services.Failed(
            "Opening the secrets in the backup",
            new BackupException(
                $"they were encrypted with another {BackupConfigKeys.Secret.Name}. All brokers need the same one, and earlier restore "
                    + "points need the one of their time"
            )
        );
    }

    private async Task<BackupState> WriteAsync(BackupState state, MetadataImage image, RoundHeader round, CancellationToken cancellation)
    {
        SavedMetadata? saved = state.Metadata;
        long offset = image.Provenance.LastContainedOffset;
        if (saved?.Offset > offset)
        {
            // A node that lags has records from before the saved ones. Later ones at a lower offset are of another history.
            return image.Provenance.LastContainedLogTimeMs - BackupKeys.TimeOfMetadata(state.MetadataKey!) > services.Options.AgeMs
                ? throw new BackupException(
                    $"the metadata log has gone back from offset {saved!.Offset} to {offset}, as after copies of directories were put "
                        + $"back. The backup is newer: {services.RestoreCommand} brings it "
                        + $"back. Only to give it up and begin a new one, delete the objects below {OwnObjects.Backup}"
                )
                : state;
        }

        SavedMetadata next = Describe(saved, image, round.TimeMs);
        if (saved is not null && BackupCodec.Encode(next with { Offset = saved.Offset }).AsSpan().SequenceEqual(BackupCodec.Encode(saved)))
            return state;
        string key = BackupKeys.Metadata(offset, round.TimeMs, round.NodeId);
        await services.PutAsync(key, BackupCodec.Encode(next), cancellation);
        if (saved is not null && TopicSettings.RewindOf(image) is not null)
            foreach ((TopicPartition first, string remedy) in saved.MissingIn(next, topic => History.Knows(topic.Id, image)))
                services.Logger.ReplicaLacksRecords(first, $"is in the backup, but not in the recovered metadata. {remedy}");
        return state with { Metadata = next, MetadataKey = key };
    }

    private SavedMetadata Describe(SavedMetadata? saved, MetadataImage image, long nowMs)
    {
        ILookup<bool, MetadataRecord> bySecrecy = PortableMetadata
            .RecordsOf(image, settings.Of(image, "").Log)
            .ToLookup(PortableMetadata.IsSecret);
        BackupOptions options = services.Options;
        byte[] sealedBefore = saved?.Secrets ?? [];
        ImmutableArray<SavedTopic> before = WithNoted(saved?.Topics ?? [], image);
        // Longer than it can be restored, so that a topic that returns at the last moment finds its objects.
        ImmutableArray<SavedTopic> topics = SavedMetadata.NextTopics(
            before,
            PortableMetadata.TopicsOf(image, image.Topics.All),
            nowMs,
            options.DeletedTopicMs + options.AgeMs
        );
        // The last records of a topic are saved within the time of a round after its deletion.
        long? purgedMs = before
            .ExceptBy(topics.Select(static each => each.Id), static each => each.Id)
            .Max(static each => each.DeletedAtMs);
        return new SavedMetadata
        {
            ClusterId = clusterId,
            Offset = image.Provenance.LastContainedOffset,
            Origins = [.. origins],
            Topics = topics,
            InheritedSecrets = saved?.InheritedSecrets ?? [],
            PurgedBeforeMs = Math.Max(saved?.PurgedBeforeMs ?? 0, purgedMs + options.RoundMsMax ?? 0),
            Records = PortableMetadata.Encode(bySecrecy[false]),
            Secrets = options.Secret is { } secret ? Seal(PortableMetadata.Encode(bySecrecy[true]), secret, sealedBefore) : sealedBefore,
            SecretCount = bySecrecy[true].Count(),
        };
    }

    private ImmutableArray<SavedTopic> WithNoted(ImmutableArray<SavedTopic> saved, MetadataImage image)
    {
        HashSet<Uuid> known = [.. saved.Where(static topic => topic.DeletedAtMs is not null).Select(static topic => topic.Id)];
        lock (deleted)
        {
            SavedTopic[] noted = [.. deleted.Values.Where(topic => !known.Contains(topic.Id) && image.Topics.Find(topic.Id) is null)];
            return [.. saved.ExceptBy(noted.Select(static topic => topic.Id), static topic => topic.Id), .. noted];
        }
    }

    // Each encryption gives other bytes, which would count as a change.
    private byte[] Seal(byte[] plain, string secret, byte[] before) =>
        plain.Length == 0 ? []
        : SecretBox.Open(before, secret) is { } known && known.AsSpan().SequenceEqual(plain) ? before
        : SecretBox.Seal(plain, secret, services.Scheduler);
}
