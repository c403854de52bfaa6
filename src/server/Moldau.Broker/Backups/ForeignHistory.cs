using Moldau.Broker.Tiering.Objects;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>
/// Ends the history of a cluster that has lost the store to one that already has its records (docs/design/object-storage.md#owner). Its
/// newest state becomes a restore point, and the owner finds no state, so that it saves all partitions again: its versions are below those
/// of the other cluster, which may also have deleted its objects. Can be repeated after a failure, and run by several nodes at once.
/// </summary>
internal sealed class ForeignHistory(IObjectStore store, SegmentObjects objects, TimeProvider time)
{
    private readonly BackupReader reader = new(store);

    /// <summary>Returns the deleted topics that end with a history: those that the owner did not have when it lost the store.</summary>
    public async Task<SavedTopic[]> FindLostAsync(SavedMetadata foreign, string owner, CancellationToken cancellation)
    {
        SavedTopic[] deleted = [.. foreign.Topics.Where(static topic => topic.DeletedAtMs is not null)];
        try
        {
            return deleted.Length > 0 && await reader.ReadEndAsync(owner, cancellation) is { } end
                ? [.. deleted.ExceptBy(end.Metadata.Topics.Select(static topic => topic.Id), static topic => topic.Id)]
                : deleted;
        }
        catch (BackupException)
        {
            // The owner cannot read that point either.
            return deleted;
        }
    }

    /// <summary>Ends the newest state unless it is that of the owner. The other cluster must no longer write.</summary>
    public async Task EndAsync(string owner, CancellationToken cancellation)
    {
        // Before the state: while that is foreign, no key is one that the owner has written since.
        List<string> keys = await reader.ListAsync(OwnObjects.BackupState, cancellation);
        BackupState state = await reader.RefreshAsync(BackupState.Empty, static (_, _) => { }, cancellation);
        if (state.Metadata is not { } foreign || foreign.ClusterId == owner)
            return;
        List<PointName> points = await reader.ListPointsAsync(cancellation);
        uint history = PointName.HistoryOf(foreign.ClusterId);
        // With its point in the store, a state may have lost rounds already.
        if (
            state.Cover()?.NewestAtMs is { } newestMs
            && !(points is [.., { TakenOverMs: > 0 } last] && last.History == history && last.TimeMs >= newestMs)
        )
        {
            var end = RestorePoint.Of(state);
            await MoveMarksAsync(end, owner, cancellation);
            var name = new PointName(Math.Max(newestMs, (points.LastOrDefault()?.TimeMs ?? 0) + 1), !foreign.HasTransactions, history)
            {
                TakenOverMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
            };
            await store.PutAsync(name.Key, BackupCodec.Encode(end), cancellation);
        }

        // The owner may need what the other cluster has listed as garbage.
        await store.DeleteAsync(await reader.ListAsync(OwnObjects.BackupGarbageLists, cancellation), cancellation);
        await store.DeleteAsync([.. keys.Where(key => key != state.MetadataKey)], cancellation);
        await store.DeleteAsync([state.MetadataKey!], cancellation);
    }

    // The tier of the owner has the segments that it had at the take-over, also those that the other cluster has released. It knows none
    // of the later ones, which the backup deletes with their last point.
    private async Task MoveMarksAsync(RestorePoint foreign, string owner, CancellationToken cancellation)
    {
        HashSet<string> own,
            others;
        try
        {
            if (await reader.ReadEndAsync(owner, cancellation) is not { } takenOver)
                return;
            own = await MarksOfAsync(takenOver, cancellation);
            others = await MarksOfAsync(foreign, cancellation);
        }
        catch (BackupException)
        {
            // Without the catalogs, no segment is known to be garbage.
            await store.DeleteAsync(await reader.ListAsync(OwnObjects.BackupReleased, cancellation), cancellation);
            return;
        }

        await store.DeleteAsync([.. (await reader.ListAsync(OwnObjects.BackupReleased, cancellation)).Where(own.Contains)], cancellation);
        IEnumerable<string> later = others.Except(own).Order(StringComparer.Ordinal);
        await BackupReader.ForEachAsync(later, mark => store.PutAsync(mark, BackupKeys.Mark, cancellation), cancellation);
    }

    private async Task<HashSet<string>> MarksOfAsync(RestorePoint point, CancellationToken cancellation)
    {
        HashSet<string> marks = [];
        await foreach (var (_, catalog) in BackupReader.ReadEachAsync(point.Logs, log => reader.ReadCatalogAsync(log, cancellation)))
            marks.UnionWith(catalog.Select(each => OwnObjects.BackupReleased + objects.PathOf(each.Segment)));
        return marks;
    }
}
