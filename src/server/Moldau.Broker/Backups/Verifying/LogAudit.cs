using System.Collections.Concurrent;
using System.Collections.Immutable;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Objects;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Verifying;

/// <summary>
/// Checks the objects of descriptions: against a listing, and by reading and validating their records. Records that several descriptions
/// share are read once. Thread-safe.
/// </summary>
/// <param name="reader">Reads catalogs and pieces.</param>
/// <param name="objects">Reads segments.</param>
/// <param name="inventory">A listing from after the descriptions were read.</param>
/// <param name="scheduler">Runs the validation.</param>
internal sealed class LogAudit(BackupReader reader, SegmentObjects objects, StoreInventory inventory, IScheduler scheduler)
{
    private const string SizesOnly = " sizes";

    // Null for what is intact.
    private readonly ConcurrentDictionary<string, Exception?> outcomes = new(StringComparer.Ordinal);

    // The last catalog of each partition. Restore points that follow each other mostly have the same one.
    private readonly ConcurrentDictionary<(Uuid, int), (string? Key, Task<ImmutableArray<SavedSegment>> Read)> catalogs = new();
    private long readBytes;

    /// <summary>Gets a function that returns whether records of a size are read now. It may wait.</summary>
    public required Func<int, Task<bool>> MayRead { get; init; }

    /// <summary>Gets the <see cref="Intact"/> of an earlier audit, which is not read again.</summary>
    public IReadOnlySet<string> Known { get; init; } = new HashSet<string>();

    /// <summary>Gets the names of what was found intact.</summary>
    public HashSet<string> Intact => [.. outcomes.Where(static each => each.Value is null).Select(static each => each.Key)];

    /// <summary>Gets the size of the records that were read.</summary>
    public long ReadBytes => Volatile.Read(ref readBytes);

    /// <summary>Returns what a restore of a description would miss.</summary>
    /// <exception cref="ObjectStoreException">The store has failed.</exception>
    /// <exception cref="TierException">The store has failed.</exception>
    public async Task<List<BackupFault>> RunAsync(SavedLog log, CancellationToken cancellation)
    {
        List<BackupFault> faults = [];
        BackupFault FaultOf(Exception failure, long from, long to) =>
            new(log.Partition, failure.Message, Math.Max(from, log.StartOffset), Math.Min(to, log.EndOffset));
        ImmutableArray<SavedSegment> catalog = [];
        try
        {
            catalog = await ReadCatalogAsync(log, cancellation);
        }
        catch (Exception failure) when (IsFault(failure))
        {
            long tailStart = log.Tail is [var first, ..] ? first.StartOffset : log.EndOffset;
            faults.Add(FaultOf(failure, 0, tailStart) with { CatalogOf = log.Version });
        }

        foreach (SavedSegment each in catalog.Where(each => each.StartOffset < log.EndOffset && each.EndOffset > log.StartOffset))
        {
            if (await CheckAsync(each.Segment, cancellation) is { } failure)
                faults.Add(FaultOf(failure, each.StartOffset, each.EndOffset) with { Segment = each, Cause = AsDamage(failure) });
        }

        foreach (TailPiece piece in log.Tail)
        {
            if (await CheckAsync(piece, cancellation) is { } failure)
                faults.Add(FaultOf(failure, piece.StartOffset, piece.EndOffset) with { Bundle = piece.Bundle });
        }

        return faults;
    }

    private static TierException? AsDamage(Exception failure) =>
        failure is TierException tier && SegmentObjects.IsDamage(tier) ? tier : null;

    // An archived object is intact, so nothing may give up its records. A restore fails with it all the same.
    private static bool IsFault(Exception failure) =>
        failure is BackupException
        || AsDamage(failure) is not null
        || (failure.InnerException ?? failure) is ObjectStoreException { Failure: ObjectStoreFailure.Archived };

    private Task<ImmutableArray<SavedSegment>> ReadCatalogAsync(SavedLog log, CancellationToken cancellation) =>
        catalogs.TryGetValue(log.Key, out var last) && last.Key == log.Catalog
            ? last.Read
            : (catalogs[log.Key] = (log.Catalog, reader.ReadCatalogAsync(log, cancellation))).Read;

    // A listing alone proves no damage: it lacks the objects of origins, and tells nothing of compression.
    private async Task<Exception?> CheckAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        string name = inventory.NameOf(segment);
        if (IsSettled(name) || await MayRead(segment.SizeBytes))
            return await OnceAsync(name, segment.SizeBytes, () =>
                new SegmentDownload(segment, objects, scheduler).VerifyAsync(cancellation)
            );
        return inventory.HasWhole(segment)
            ? null
            : await OnceAsync(name + SizesOnly, 0, () => new SegmentCheck(objects).RequireAsync(segment, cancellation));
    }

    private async Task<Exception?> CheckAsync(TailPiece piece, CancellationToken cancellation)
    {
        string name = inventory.NameOf(piece);
        return IsSettled(name) || !inventory.Has(piece) || await MayRead(piece.SizeBytes)
            ? await OnceAsync(name, piece.SizeBytes, () => reader.ReadAsync(piece, cancellation))
            : null;
    }

    private bool IsSettled(string name) => outcomes.ContainsKey(name) || Known.Contains(name);

    private async Task<Exception?> OnceAsync(string name, int bytes, Func<Task> read)
    {
        if (IsSettled(name))
            return outcomes.GetOrAdd(name, (Exception?)null);
        try
        {
            Interlocked.Add(ref readBytes, bytes);
            await read();
            return outcomes[name] = null;
        }
        catch (Exception failure) when (IsFault(failure))
        {
            return outcomes[name] = failure;
        }
    }
}
