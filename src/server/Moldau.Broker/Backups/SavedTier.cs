using System.Collections.Immutable;
using Moldau.Broker.Partitions;
using Moldau.Broker.Tiering;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Tiering;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Backups;

/// <summary>Answers the questions of tiered storage from the backup of this node. Thread-safe.</summary>
internal sealed class SavedTier(BackupServices services, NodeBackup backup) : ITierBackup
{
    private readonly BackupReader reader = services.Reader;

    /// <inheritdoc/>
    public bool HasRestorePoints => services.MayHavePoints;

    /// <inheritdoc/>
    public bool KeepsDeleted(Uuid topicId) => backup.Keeps(topicId);

    /// <inheritdoc/>
    public bool KeepsSegments(HostedPartition partition) => backup.Holds(partition);

    /// <inheritdoc/>
    public Task ReleaseAsync(string path, CancellationToken cancellation) =>
        services.PutAsync(OwnObjects.BackupReleased + path, BackupKeys.Mark, cancellation);

    /// <inheritdoc/>
    /// <remarks>The catalog names the segments of a restore, and a listing those that were copied after the last round.</remarks>
    public async Task<IEnumerable<RemoteSegment>> FindUnrecordedAsync(
        RemotePartition partition,
        RemoteLog recorded,
        CancellationToken cancellation
    )
    {
        try
        {
            HashSet<string> released =
            [
                .. await reader.ListAsync(OwnObjects.BackupReleased + SegmentKey.FolderOf(partition), cancellation),
            ];
            bool IsWanted(SegmentKey key) =>
                recorded.Find(key.Id)?.State is null or RemoteSegmentState.CopyStarted
                && !released.Contains(OwnObjects.BackupReleased + key.Path);
            RemoteSegment[] named =
            [
                .. from each in await ReadCatalogAsync(partition, cancellation)
                where each.IsTiered && IsWanted(SegmentKey.Of(each.Segment))
                select each.Segment,
            ];
            HashSet<Uuid> ids = [.. named.Select(static each => each.Id)];
            bool IsUnnamed(SegmentKey key) => IsWanted(key) && !BackupKeys.IsOwn(key.Id) && !ids.Contains(key.Id);
            return named
                .Concat(await reader.FindSegmentsAsync(partition, IsUnnamed, cancellation))
                .OrderBy(static each => each.StartOffset);
        }
        catch (ObjectStoreException failure)
        {
            throw new TierException(failure.Message, failure);
        }
    }

    // A damaged catalog must not block the search: only a round writes it again, and rounds skip the partition until the search ends.
    private async Task<ImmutableArray<SavedSegment>> ReadCatalogAsync(RemotePartition partition, CancellationToken cancellation)
    {
        try
        {
            BackupState state = await reader.RefreshAsync(backup.State, static (_, _) => { }, cancellation);
            return state.Find(partition) is { } saved ? await reader.ReadCatalogAsync(saved.Log, cancellation) : [];
        }
        catch (BackupException damaged)
        {
            services.Failed($"Reading the tiered segments of {partition} in the backup", damaged);
            return [];
        }
    }
}
