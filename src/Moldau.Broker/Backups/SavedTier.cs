using System.Collections.Immutable;
using Moldau.Broker.Tiering;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Tiering;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Backups;

/// <summary>Tells <see cref="ForgottenSegments"/> which segments of the tier the store has. Thread-safe.</summary>
/// <param name="services">The services of the backup.</param>
/// <param name="known">Returns the state of the backup that this node has read last.</param>
internal sealed class SavedTier(BackupServices services, Func<BackupState> known)
{
    private readonly BackupReader reader = services.Reader;

    /// <summary>
    /// Returns the segments of a partition that are neither finished according to its metadata nor deleted, in the order of their offsets.
    /// The catalog names those of a restore, and a listing those that were copied after the last round.
    /// </summary>
    /// <exception cref="TierException">The store has failed.</exception>
    public async Task<IEnumerable<RemoteSegment>> FindAsync(RemotePartition partition, RemoteLog recorded, CancellationToken cancellation)
    {
        try
        {
            HashSet<string> released = [.. await reader.ListAsync(BackupKeys.Released + SegmentKey.FolderOf(partition), cancellation)];
            bool IsWanted(SegmentKey key) =>
                recorded.Find(key.Id)?.State is null or RemoteSegmentState.CopyStarted
                && !released.Contains(BackupKeys.Released + key.Path);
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
            BackupState state = await reader.RefreshAsync(known(), static (_, _) => { }, cancellation);
            return state.Find(partition.TopicId, partition.Partition) is { } saved
                ? await reader.ReadCatalogAsync(saved.Log, cancellation)
                : [];
        }
        catch (BackupException damaged)
        {
            services.Failed($"Reading the tiered segments of {partition} in the backup", damaged);
            return [];
        }
    }
}
