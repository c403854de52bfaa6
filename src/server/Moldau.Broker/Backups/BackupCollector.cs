using System.Collections.Immutable;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Backups;

/// <summary>
/// Deletes what the backup no longer needs. A sweep writes a list of the garbage, and the next one, a delay later, deletes what is on the
/// list and still garbage. The list is in the store, so that restarts do not postpone it. The broker with the
/// <see cref="Client.Clusters.LowestId"/> runs it.
/// </summary>
internal sealed class BackupCollector(BackupServices services)
{
    // The rest is found by the next sweep.
    private const int ListedMax = 1_000_000;

    private HashSet<string> unneededRounds = [];
    private long nextSweepMs,
        nextCheckMs = long.MinValue;
    private volatile SavedLog[] damaged = [];
    private volatile PointName[] damagedPoints = [];

    /// <summary>Gets what delays a change of the window.</summary>
    public WindowGuard Window { get; } = new(services);

    /// <summary>Gets the descriptions whose catalogs the last check could not read.</summary>
    public IReadOnlyList<SavedLog> Damaged => damaged;

    /// <summary>Gets the number of restore points that lacked an object at the last check, and are still kept.</summary>
    public int DamagedPoints => damagedPoints.Length;

    /// <summary>
    /// Deletes the rounds that were not needed at the last call either, and the restore points that are not kept. Sweeps if that is due.
    /// Otherwise checks the objects of the points as often as those of the newest state are verified. Called once in a round.
    /// </summary>
    public async Task RunAsync(BackupState state, CancellationToken cancellation)
    {
        var garbage = new BackupGarbage(state);
        string[] rounds = [.. garbage.Rounds];
        await services.DeleteAsync(rounds.Where(unneededRounds.Contains), cancellation);
        unneededRounds = [.. rounds];
        await ThinAsync(cancellation);
        if (services.NowMs >= nextSweepMs)
            await SweepIfDueAsync(state, garbage, cancellation);
        if (services.MonotonicMs >= nextCheckMs)
            await KeepAsync(state, garbage, cancellation);
    }

    private async Task SweepIfDueAsync(BackupState state, BackupGarbage garbage, CancellationToken cancellation)
    {
        long nowMs = services.NowMs;
        List<string> lists = await services.Reader.ListAsync(OwnObjects.BackupGarbageLists, cancellation);
        long dueMs = lists.Max(BackupKeys.TimeOf) + services.Options.DeleteDelayMs ?? nowMs;
        if (nowMs >= dueMs)
        {
            await SweepAsync(state, garbage, lists, nowMs, cancellation);
            dueMs = nowMs + services.Options.DeleteDelayMs;
        }

        nextSweepMs = dueMs;
    }

    private async Task ThinAsync(CancellationToken cancellation)
    {
        List<PointName> all = await services.Reader.ListRevisionsAsync(cancellation);
        List<PointName> current = PointRules.Current(all);
        List<PointName> KeptAt(long nowMs) => PointRules.Kept(current, nowMs, services.Options.WindowMs, services.TakesPoints);
        List<PointName> kept = current;
        if (
            (Window.IsUnsettled || KeptAt(services.NowMs).Count < current.Count)
            && await FindLatestAsync(OwnObjects.BackupState, cancellation) is { } stored
            && !await Window.HoldsAsync(current, stored, cancellation)
        )
        {
            // A clock that has leapt ahead must not end the window: the store's has to agree.
            kept = KeptAt(Math.Min(services.NowMs, stored.ToUnixTimeMilliseconds() + services.Options.AgeMs));
        }

        await services.DeleteAsync(all.Except(kept).Select(static name => name.Key), cancellation);
        damagedPoints = Array.FindAll(damagedPoints, point => kept.Exists(each => each.TimeMs == point.TimeMs));
    }

    private async Task SweepAsync(BackupState state, BackupGarbage garbage, List<string> lists, long nowMs, CancellationToken cancellation)
    {
        DateTimeOffset? unknownUntil = await KeepAsync(state, garbage, cancellation),
            salvagedAt = await FindLatestAsync(OwnObjects.BackupSalvage, cancellation);
        int salvaged = 0;
        HashSet<string> listed = await ReadListsAsync(lists, cancellation);
        List<string> due = [],
            found = [];
        await foreach (ObjectInfo each in services.Store.ListAsync("", cancellation))
        {
            if (!garbage.Contains(each.Key, nowMs - 2 * services.Options.RoundMsMax))
                continue;
            // The mark on a released segment is younger than its objects.
            if (each.Modified <= unknownUntil || (unknownUntil is not null && BackupKeys.PathOfReleased(each.Key) is not null))
                continue;
            if (each.Modified <= salvagedAt)
                salvaged++;
            else if (listed.Contains(each.Key))
                due.Add(each.Key);
            else if (found.Count < ListedMax)
                found.Add(each.Key);
        }

        // A mark goes last, so that the next sweep finds what a failure leaves.
        await services.DeleteAsync(due.Select(BackupKeys.PathOfReleased).OfType<string>().SelectMany(SegmentKey.KeysOf), cancellation);
        await services.DeleteAsync(due, cancellation);
        ImmutableArray<string> next = [.. found.Order(StringComparer.Ordinal)];
        await services.PutAsync(BackupKeys.GarbageList(services.NowMs, services.Random()), BackupCodec.EncodeGarbage(next), cancellation);
        await services.DeleteAsync(lists, cancellation);
        await DeleteGapRecordsAsync(cancellation);
        services.Logger.BackupSwept(due.Count, found.Count);
        if (salvaged > 0)
            services.Logger.BackupKeepsSalvaged(salvaged, OwnObjects.BackupSalvage);
    }

    // Those from before the oldest restore point.
    private async Task DeleteGapRecordsAsync(CancellationToken cancellation)
    {
        List<string> keys = await services.Reader.ListAsync(OwnObjects.BackupOutages, cancellation);
        keys.AddRange(await services.Reader.ListAsync(OwnObjects.BackupReturns, cancellation));
        long oldestMs = (await services.Reader.ListPointsAsync(cancellation)).FirstOrDefault()?.TimeMs ?? long.MaxValue;
        await services.DeleteAsync(
            keys.Where(key => (BackupKeys.TimeOfOutage(key) ?? BackupKeys.TimeOfReturn(key)) < oldestMs),
            cancellation
        );
    }

    // Returns the time up to which objects may be needed by a restore point that cannot be read.
    private async Task<DateTimeOffset?> KeepAsync(BackupState state, BackupGarbage garbage, CancellationToken cancellation)
    {
        var kept = new KeptObjects(services, state, await FindLatestAsync(OwnObjects.BackupState, cancellation), garbage);
        await kept.FindAsync(cancellation);
        nextCheckMs = services.MonotonicMs + services.Options.VerifyIntervalMs;
        (damaged, damagedPoints) = ([.. kept.Unreadable], [.. kept.DamagedPoints]);
        if (kept.DamagedPoints is [var newest, ..] all)
            services.FoundDamage(
                $"{all.Count} restore points up to {newest} lack a readable object",
                "'moldau backup verify' names the offsets"
            );
        return kept.UnknownUntil;
    }

    // By the clock of the store, like the times that it is compared with.
    private async Task<DateTimeOffset?> FindLatestAsync(string prefix, CancellationToken cancellation) =>
        (await services.Reader.ListObjectsAsync(prefix, cancellation)).Max(static each => (DateTimeOffset?)each.Modified);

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
            catch (Exception failure) when (BackupReader.IsUnreadable(failure))
            {
                // This sweep lists its objects again.
                services.Failed("Reading the garbage of the backup", failure);
            }
        }

        return listed;
    }
}
