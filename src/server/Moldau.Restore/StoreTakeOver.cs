using System.Collections.Concurrent;
using System.Collections.Immutable;
using Moldau.Broker;
using Moldau.Broker.Backups;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Objects;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Restore;

/// <summary>Makes a restored cluster the owner of the store with its backup, unless the old cluster still writes there.</summary>
/// <param name="store">The store.</param>
/// <param name="source">What is restored.</param>
/// <param name="objects">Names the objects of segments.</param>
/// <param name="scheduler">The scheduler.</param>
internal sealed class StoreTakeOver(IObjectStore store, RestoreSource source, SegmentObjects objects, IScheduler scheduler)
{
    private readonly BackupReader reader = new(store);
    private readonly BackupState state = source.Newest;
    private readonly ConcurrentQueue<string> warnings = new();

    /// <summary>Gets what tells whether the old cluster still writes.</summary>
    public WriterWatch Writers { get; } =
        new(store, source.Newest, source.Skipped.Keys, scheduler)
        {
            Refusal =
                $"the cluster {(source.Newest.Metadata ?? source.State.Metadata)!.ClusterId} still writes to {store.Address}, so the "
                + "object store was not taken over. Stop that cluster, or leave out --take-over for a drill. "
                + "With --force it loses its backup and its tiered storage, and its newer records are not restored",
        };

    /// <summary>Gets the warnings about objects that <see cref="BranchAsync"/> could not read.</summary>
    public IEnumerable<string> Warnings => warnings.Order(StringComparer.Ordinal);

    private long NowMs => scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>
    /// Keeps the new cluster from deleting what a salvage could not read, and lets it continue the backup: it finds no damaged round.
    /// </summary>
    public async Task PreserveAsync(CancellationToken cancellation)
    {
        // The descriptions as they were restored. Without a damaged round, the later ones of its run would confirm outdated descriptions.
        RoundHeader header = NewHeader();
        byte[] descriptions = BackupCodec.Encode(new BackupRound(header, [.. state.Logs.Values.Select(state.Detach)]));
        await store.PutAsync(SalvageKeyOf(header.Key), descriptions, cancellation);
        string[] rounds = [.. source.Skipped.Keys.Where(static key => key.StartsWith(OwnObjects.BackupRounds, StringComparison.Ordinal))];
        if (rounds.Length == 0)
            return;
        await store.PutAsync(header.Key, descriptions, cancellation);
        foreach (string key in rounds)
        {
            if (await reader.GetAsync(key, cancellation) is { } content)
                await store.PutAsync(SalvageKeyOf(key), content, cancellation);
        }

        await store.DeleteAsync(rounds, cancellation);
    }

    /// <summary>
    /// Ends the history of the old cluster with a restore point for its newest state. If an earlier point is restored, that becomes the
    /// newest state.
    /// </summary>
    /// <param name="tier">The segments that the tier of the new cluster has.</param>
    /// <param name="cancellation">Ends the writes.</param>
    public async Task BranchAsync(RemoteSegment[] tier, CancellationToken cancellation)
    {
        if (source.Points is [.., var last])
        {
            // Without a newest state, a copy of the last point marks the take-over.
            RestorePoint end = state.Cover() is null
                ? await reader.ReadPointAsync(last, cancellation)
                : RestorePoint.Of(state with { Metadata = await LatestMetadataAsync(last, cancellation) });
            bool isConsistent = !end.Metadata.HasTransactions || (source.Point is null && source.IsConsistent);
            var name = new PointName(source.EndMs, isConsistent, PointName.HistoryOf(end.Metadata.ClusterId));
            await store.PutAsync((name with { TakenOverMs = NowMs }).Key, BackupCodec.Encode(end), cancellation);
        }

        HashSet<string> marks = [.. tier.Select(MarkOf)];
        await DeleteAsync((await reader.ListAsync(OwnObjects.BackupReleased, cancellation)).Where(marks.Contains), cancellation);
        if (source.Point is null)
            return;
        await BackupReader.ForEachAsync(state.Logs.Values, each => ReleaseAsync(each.Log, marks, cancellation), cancellation);
        RoundHeader header = NewHeader();
        List<string> earlier = await reader.ListAsync(OwnObjects.BackupRounds, cancellation);
        await store.PutAsync(
            header.Key,
            BackupCodec.Encode(new BackupRound(header, [.. source.State.Logs.Values.Select(static each => each.Log)])),
            cancellation
        );
        Invariant.That(!earlier.Contains(header.Key));
        // They may describe partitions that the restored topics do not have yet, and whose leader epochs will begin again.
        await DeleteAsync(earlier, cancellation);
    }

    /// <summary>
    /// Makes the new cluster the owner of the store, which stops the old one, and writes the first state of its history.
    /// </summary>
    /// <param name="next">The metadata with the id of the new cluster, at the offset before its metadata log.</param>
    /// <param name="logs">The restored partitions.</param>
    /// <param name="cancellation">Ends the writes.</param>
    public async Task CompleteAsync(SavedMetadata next, ImmutableArray<InheritedLog> logs, CancellationToken cancellation)
    {
        await StoreClaim.WriteOwnerAsync(store, next.ClusterId, cancellation);
        await store.PutAsync(BackupKeys.TakeOver(next.ClusterId), BackupCodec.Encode(logs), cancellation);
        await store.PutAsync(BackupKeys.Metadata(next.Offset, NowMs, nodeId: 0), BackupCodec.Encode(next), cancellation);
    }

    // If the newest metadata are lost, the last point may have later ones than the state. No point after it may go back behind them.
    private async Task<SavedMetadata> LatestMetadataAsync(PointName last, CancellationToken cancellation)
    {
        SavedMetadata left = state.Metadata!;
        try
        {
            SavedMetadata? other = state.LostMetadataOffset is null
                ? null
                : (await reader.ReadWholePointAsync(last, cancellation)).Metadata;
            if (other?.ClusterId != left.ClusterId || other.Offset <= left.Offset)
                return left;
            // An ordinary point lacks the deleted topics.
            IEnumerable<SavedTopic> gone = left.Topics.ExceptBy(other.Topics.Select(static topic => topic.Id), static topic => topic.Id);
            return other with
            {
                Topics = [.. other.Topics, .. gone.Select(topic => topic with { DeletedAtMs = topic.DeletedAtMs ?? last.TimeMs })],
            };
        }
        catch (BackupException failure)
        {
            warnings.Enqueue(
                "The restore point that ends the backup of the old cluster lacks its latest changes of topics, users, ACLs and settings: "
                    + $"the newest metadata are lost, and {failure.Message}."
            );
            return left;
        }
    }

    private static string SalvageKeyOf(string key) => OwnObjects.BackupSalvage + key[OwnObjects.BackupState.Length..];

    private string MarkOf(RemoteSegment segment) => OwnObjects.BackupReleased + objects.PathOf(segment);

    private RoundHeader NewHeader() =>
        new(RoundHeader.NoNode, RandomIds.Next(scheduler), state.LastRounds.Values.Select(static round => round.TimeMs).Append(0).Max() + 1)
        {
            // Another restore must still learn them when the rounds of the brokers are gone.
            Traits = SavedProtections.Told(state) is { } required
                ? new WriterTraits(WriterWatch.UsualIntervalMs, required, IsStopping: true)
                : null,
        };

    // No tier knows the segments of the old history any more. The backup deletes them when its points have expired.
    private async Task ReleaseAsync(SavedLog log, HashSet<string> revived, CancellationToken cancellation)
    {
        ImmutableArray<SavedSegment> catalog;
        try
        {
            catalog = await reader.ReadCatalogAsync(log, cancellation);
        }
        catch (BackupException failure)
        {
            warnings.Enqueue($"Unused tiered segments of {log.Partition} may stay in the object store, because {failure.Message}.");
            return;
        }

        IEnumerable<string> marks = catalog.Where(static each => each.IsTiered).Select(each => MarkOf(each.Segment));
        foreach (string mark in marks.Where(mark => !revived.Contains(mark)))
            await store.PutAsync(mark, BackupKeys.Mark, cancellation);
    }

    private async Task DeleteAsync(IEnumerable<string> keys, CancellationToken cancellation)
    {
        foreach (string[] some in keys.Chunk(BackupServices.DeletionsPerRequest))
            await store.DeleteAsync(some, cancellation);
    }
}
