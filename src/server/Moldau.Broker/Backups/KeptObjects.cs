using System.Collections.Immutable;
using Moldau.Broker.Backups.Verifying;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>
/// Tells the garbage of one sweep what the newest state and the restore points need. On the way it moves the points onto the objects of
/// later descriptions, as far as those have the same records.
/// </summary>
/// <param name="services">The services of the backup.</param>
/// <param name="state">The newest state.</param>
/// <param name="writtenAt">When the state was written last, by the clock of the store.</param>
/// <param name="garbage">Is told what is needed.</param>
internal sealed class KeptObjects(BackupServices services, BackupState state, DateTimeOffset? writtenAt, BackupGarbage garbage)
{
    private readonly long beganMs = services.NowMs;

    // Null for a catalog that cannot be read.
    private readonly Dictionary<string, CatalogFacts?> catalogs = new(StringComparer.Ordinal);
    private readonly Dictionary<(Uuid, int), SavedLog> later = [];
    private readonly StoreInventory inventory = new();

    /// <summary>Gets the newest descriptions whose catalogs cannot be read.</summary>
    public IEnumerable<SavedLog> Unreadable =>
        garbage.Logs.Select(static each => each.Log).Where(log => log.Catalog is { } key && catalogs[key] is null);

    /// <summary>Gets the restore points that cannot be read, or lack an object.</summary>
    public List<PointName> DamagedPoints { get; } = [];

    /// <summary>Gets when the newest point that cannot be read was written. It may need any object up to then.</summary>
    public DateTimeOffset? UnknownUntil { get; private set; }

    /// <summary>Adds everything that is needed.</summary>
    public async Task FindAsync(CancellationToken cancellation)
    {
        // Before the inventory, which then has their objects.
        Dictionary<string, ObjectInfo> listed = (
            await services.Reader.ListObjectsAsync(OwnObjects.BackupPoints, cancellation)
        ).ToDictionary(static each => each.Key);
        List<PointName> points = PointRules.Current(listed.Keys.Select(PointName.Parse).OfType<PointName>());
        if (points.Count > 0)
            await inventory.AddAsync(services.Store, "", cancellation);
        await KeepAsync([.. garbage.Logs.Select(static each => each.Log)], cancellation);
        foreach (SavedLog log in garbage.Logs.Select(static each => each.Log).Where(IsWhole))
            later[log.Key] = log;
        foreach (PointName name in Enumerable.Reverse(points))
        {
            if (await ReadAsync(listed[name.Key], cancellation) is not { } point || !await KeepAsync(name, point, cancellation))
                DamagedPoints.Add(name);
        }

        foreach (ObjectInfo each in await services.Reader.ListObjectsAsync(OwnObjects.BackupCopies, cancellation))
            await KeepCopyAsync(each, cancellation);
    }

    private async Task<RestorePoint?> ReadAsync(ObjectInfo listed, CancellationToken cancellation)
    {
        try
        {
            if (await services.Reader.TryReadPointAsync(listed.Key, cancellation) is { } point)
                return point;
        }
        catch (Exception failure) when (BackupReader.IsUnreadable(failure))
        {
            services.Failed("Reading a restore point", failure);
            UnknownUntil = UnknownUntil > listed.Modified ? UnknownUntil : listed.Modified;
            return null;
        }

        // What it needed would count as garbage, also if another collector has only written a new revision.
        throw new BackupException($"the object {listed.Key} was deleted during the sweep");
    }

    // Returns whether the store has all objects of the point.
    private async Task<bool> KeepAsync(PointName name, RestorePoint point, CancellationToken cancellation)
    {
        HashSet<Uuid> tiered = [.. point.Metadata.Topics.Where(static topic => topic.IsTiered).Select(static topic => topic.Id)];
        SavedLog[] logs = [.. point.Logs.Select(log => Rebase(log, tiered.Contains(log.Partition.TopicId)) ?? log)];
        await KeepAsync(logs, cancellation);
        if (!logs.Zip(point.Logs).All(static pair => pair.First.HasObjectsOf(pair.Second)))
        {
            services.RequireRecent("a sweep", beganMs);
            PointName revised = name with { Revision = Math.Max(name.Revision + 1, services.NowMs) };
            await services.PutAsync(revised.Key, BackupCodec.Encode(point with { Logs = [.. logs] }), cancellation);
            await services.DeleteAsync([name.Key], cancellation);
        }

        foreach (SavedLog log in logs.Where(IsWhole))
            later[log.Key] = log;
        return logs.All(IsWhole);
    }

    private SavedLog? Rebase(SavedLog log, bool isTiered) =>
        later.GetValueOrDefault(log.Key) is { } newer
            ? PointRules.Rebase(log, isTiered, newer, newer.Catalog is { } key ? catalogs[key]!.TierEnd : 0)
            : null;

    // A copy is needed until its new topic has a backup of its own, or has evidently not been created. A final description may be the
    // one from which the topic was restored, which only the order tells. One that is no longer needed is not read: damage in it must not
    // keep everything older.
    private async Task KeepCopyAsync(ObjectInfo listed, CancellationToken cancellation)
    {
        bool isNeeded = state.Metadata!.Topics.FirstOrDefault(topic => BackupKeys.Copy(topic.Id) == listed.Key) is { } created
            ? Enumerable
                .Range(0, created.Partitions)
                .Any(number => state.Find(created.Id, number) is null or { Log.Status: SavedLogStatus.Final })
            : ((writtenAt ?? listed.Modified) - listed.Modified).TotalMilliseconds < services.Options.DeleteDelayMs;
        if (!isNeeded)
            await services.DeleteAsync([listed.Key], cancellation);
        else if (await ReadAsync(listed, cancellation) is { } copy)
            await KeepAsync([.. copy.Logs], cancellation);
    }

    private async Task KeepAsync(SavedLog[] logs, CancellationToken cancellation)
    {
        Array.ForEach(logs, garbage.Keep);
        IEnumerable<SavedLog> unread = logs.Where(log => log.Catalog is { } key && !catalogs.ContainsKey(key));
        await foreach (var (log, catalog) in BackupReader.ReadEachAsync(unread, log => TryReadCatalogAsync(log, cancellation)))
        {
            if (catalog is null)
                garbage.KeepAll(log);
            else
                garbage.Keep(catalog.Segments);
            if (catalog?.BaseKey is { } baseKey)
                garbage.KeepCatalog(baseKey);
            catalogs[log.Catalog!] = catalog is null ? null : FactsOf(catalog.Segments);
        }
    }

    // The segments of the tier may be in the store of an origin.
    private CatalogFacts FactsOf(ImmutableArray<SavedSegment> catalog) =>
        new(
            catalog.Where(static each => each.IsTiered).Select(static each => each.EndOffset).Append(0).Max(),
            catalog
                .Where(each => (!each.IsTiered || state.Metadata!.Origins.IsEmpty) && !inventory.Has(each.Segment))
                .Select(static each => each.StartOffset)
                .Append(long.MaxValue)
                .Min()
        );

    private bool IsWhole(SavedLog log) =>
        log.Tail.All(inventory.Has) && (log.Catalog is not { } key || catalogs[key]?.FirstMissing >= log.EndOffset);

    private async Task<CatalogWithBase?> TryReadCatalogAsync(SavedLog log, CancellationToken cancellation)
    {
        try
        {
            return await services.Reader.ReadCatalogWithBaseAsync(log, cancellation);
        }
        catch (Exception failure) when (BackupReader.IsUnreadable(failure))
        {
            services.Failed($"Reading the segments of {log.Partition} in the backup", failure);
            return null;
        }
    }

    private sealed record CatalogFacts(long TierEnd, long FirstMissing);
}
