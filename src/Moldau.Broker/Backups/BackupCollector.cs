using System.Collections.Immutable;
using Moldau.ObjectStores;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>
/// Deletes what the backup no longer needs. A sweep writes a list of the garbage, and the next one, a delay later, deletes what is on the
/// list and still garbage. The list is in the store, so that restarts do not postpone it. One node does this; two do no harm.
/// </summary>
internal sealed class BackupCollector(BackupServices services)
{
    // The rest is found by the next sweep.
    private const int ListedMax = 1_000_000;
    private const int DeletionsPerRequest = 1000;

    private HashSet<string> unneededRounds = [];
    private long nextSweepMs;
    private volatile SavedLog[] damaged = [];

    /// <summary>Gets the descriptions whose catalogs the last sweep could not read.</summary>
    public IReadOnlyList<SavedLog> Damaged => damaged;

    /// <summary>
    /// Deletes the rounds that were not needed at the last call either, and sweeps if that is due. Called once in a round.
    /// </summary>
    public async Task RunAsync(BackupState state, CancellationToken cancellation)
    {
        var garbage = new BackupGarbage(state);
        string[] rounds = [.. garbage.Rounds];
        await DeleteAsync(rounds.Where(unneededRounds.Contains), cancellation);
        unneededRounds = [.. rounds];
        long nowMs = services.NowMs;
        if (nowMs < nextSweepMs)
            return;
        List<string> lists = await services.Reader.ListAsync(BackupKeys.GarbageLists, cancellation);
        long dueMs = lists.Max(BackupKeys.TimeOf) + services.Options.DeleteDelayMs ?? nowMs;
        if (nowMs >= dueMs)
        {
            await SweepAsync(garbage, lists, nowMs, cancellation);
            dueMs = nowMs + services.Options.DeleteDelayMs;
        }

        nextSweepMs = dueMs;
    }

    private async Task SweepAsync(BackupGarbage garbage, List<string> lists, long nowMs, CancellationToken cancellation)
    {
        await KeepCatalogsAsync(garbage, cancellation);
        DateTimeOffset? salvagedAt = await FindSalvageAsync(cancellation);
        int salvaged = 0;
        HashSet<string> listed = await ReadListsAsync(lists, cancellation);
        List<string> due = [],
            found = [];
        await foreach (ObjectInfo each in services.Store.ListAsync("", cancellation))
        {
            if (!garbage.Contains(each.Key, nowMs - 2 * services.Options.RoundMsMax))
                continue;
            if (each.Modified <= salvagedAt)
                salvaged++;
            else if (listed.Contains(each.Key))
                due.Add(each.Key);
            else if (found.Count < ListedMax)
                found.Add(each.Key);
        }

        await DeleteAsync(due, cancellation);
        ImmutableArray<string> next = [.. found.Order(StringComparer.Ordinal)];
        await services.PutAsync(BackupKeys.GarbageList(services.NowMs, services.Random()), BackupCodec.EncodeGarbage(next), cancellation);
        await DeleteAsync(lists, cancellation);
        services.Logger.BackupSwept(due.Count, found.Count);
        if (salvaged > 0)
            services.Logger.BackupKeepsSalvaged(salvaged, BackupKeys.Salvage);
    }

    private async Task KeepCatalogsAsync(BackupGarbage garbage, CancellationToken cancellation)
    {
        List<SavedLog> unreadable = [];
        IEnumerable<SavedLog> logs = garbage.Logs.Select(static each => each.Log).Where(static log => log.Catalog is not null);
        foreach (SavedLog[] some in logs.Chunk(BackupReader.RequestsAtOnce))
        {
            ImmutableArray<SavedSegment>?[] catalogs = await Task.WhenAll(some.Select(log => TryReadCatalogAsync(log, cancellation)));
            foreach ((SavedLog log, ImmutableArray<SavedSegment>? catalog) in some.Zip(catalogs))
            {
                if (catalog is { } segments)
                    garbage.Keep(segments);
                else
                    unreadable.Add(log);
            }
        }

        unreadable.ForEach(garbage.KeepAll);
        damaged = [.. unreadable];
    }

    private async Task<ImmutableArray<SavedSegment>?> TryReadCatalogAsync(SavedLog log, CancellationToken cancellation)
    {
        try
        {
            return await services.Reader.ReadCatalogAsync(log, cancellation);
        }
        catch (BackupException failure)
        {
            services.Failed($"Reading the segments of {log.Partition} in the backup", failure);
            return null;
        }
    }

    // By the clock of the store, like the times that it is compared with.
    private async Task<DateTimeOffset?> FindSalvageAsync(CancellationToken cancellation)
    {
        DateTimeOffset? latest = null;
        await foreach (ObjectInfo each in services.Store.ListAsync(BackupKeys.Salvage, cancellation))
            latest = latest > each.Modified ? latest : each.Modified;
        return latest;
    }

    private async Task<HashSet<string>> ReadListsAsync(List<string> lists, CancellationToken cancellation)
    {
        HashSet<string> listed = [];
        foreach (string list in lists)
        {
            try
            {
                if (await services.Reader.GetAsync(list, cancellation) is { } content)
                    listed.UnionWith(BackupCodec.DecodeGarbage(list, content));
            }
            catch (BackupException failure)
            {
                // This sweep lists its objects again.
                services.Failed("Reading the garbage of the backup", failure);
            }
        }

        return listed;
    }

    private async Task DeleteAsync(IEnumerable<string> keys, CancellationToken cancellation)
    {
        foreach (string[] some in keys.Order(StringComparer.Ordinal).Chunk(DeletionsPerRequest))
        {
            await services.Claim.EnsureAsync(cancellation);
            await services.Store.DeleteAsync(some, cancellation);
        }
    }
}
