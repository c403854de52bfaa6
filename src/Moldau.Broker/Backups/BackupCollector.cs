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
        foreach (PublishedLog[] some in garbage.Logs.Where(static each => each.Log.Catalog is not null).Chunk(BackupReader.RequestsAtOnce))
            Array.ForEach(await Task.WhenAll(some.Select(each => services.Reader.ReadCatalogAsync(each.Log, cancellation))), catalog =>
                garbage.Keep(catalog)
            );
        HashSet<string> listed = await ReadListsAsync(lists, cancellation);
        List<string> due = [],
            found = [];
        await foreach (ObjectInfo each in services.Store.ListAsync("", cancellation))
        {
            if (!garbage.Contains(each.Key, nowMs - 2 * services.Options.RoundMsMax))
                continue;
            if (listed.Contains(each.Key))
                due.Add(each.Key);
            else if (found.Count < ListedMax)
                found.Add(each.Key);
        }

        await DeleteAsync(due, cancellation);
        ImmutableArray<string> next = [.. found.Order(StringComparer.Ordinal)];
        await services.PutAsync(BackupKeys.GarbageList(services.NowMs, services.Random()), BackupCodec.EncodeGarbage(next), cancellation);
        await DeleteAsync(lists, cancellation);
        services.Logger.BackupSwept(due.Count, found.Count);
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
            catch (BackupException damaged)
            {
                // This sweep lists its objects again.
                services.Failed("Reading the garbage of the backup", damaged);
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
