using System.Collections.Immutable;
using Moldau.Broker.Tiering;
using Moldau.ObjectStores;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>Tells <see cref="ForgottenSegments"/> which segments of the tier the backup names. Thread-safe.</summary>
/// <param name="reader">Reads the backup.</param>
/// <param name="known">Returns the state of the backup that this node has read last.</param>
internal sealed class SavedTier(BackupReader reader, Func<BackupState> known)
{
    /// <summary>Returns the segments of a partition in the order of their offsets.</summary>
    /// <exception cref="TierException">The backup cannot be read.</exception>
    public async Task<IEnumerable<RemoteSegment>> FindAsync(RemotePartition partition, CancellationToken cancellation)
    {
        try
        {
            // Damage must not keep the partition waiting: it is not saved meanwhile, so that nothing would repair it.
            BackupState state = await reader.RefreshAsync(known(), static (_, _) => { }, cancellation);
            return state.Find(partition.TopicId, partition.Partition)?.Log is { } saved
                ? from each in await ReadCatalogAsync(saved, cancellation)
                where each.IsTiered
                orderby each.StartOffset
                select each.Segment
                : [];
        }
        catch (Exception failure) when (failure is ObjectStoreException or BackupException)
        {
            throw new TierException(failure.Message, failure);
        }
    }

    private async Task<ImmutableArray<SavedSegment>> ReadCatalogAsync(SavedLog saved, CancellationToken cancellation)
    {
        try
        {
            return await reader.ReadCatalogAsync(saved, cancellation);
        }
        catch (BackupException)
        {
            return CatalogRebuild.Run(saved, await reader.FindSegmentsAsync(saved.Partition, cancellation), isTiered: true);
        }
    }
}
