using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Tiering;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Backups.Verifying;

/// <summary>
/// Represents what listings have shown of bundles and segments, in a few bytes for each. An archived object counts as absent,
/// so that only a read can verify it. Thread-safe while nothing is added.
/// </summary>
internal sealed class StoreInventory
{
    private const int ObjectsOfSegment = 3;

    private static long listings;

    private readonly long listing = Interlocked.Increment(ref listings);
    private readonly Dictionary<string, ObjectInfo> bundles = new(StringComparer.Ordinal);
    private readonly Dictionary<Uuid, (int Objects, long LogBytes, long Stamp)> segments = [];

    /// <summary>Lists the objects that some descriptions may need.</summary>
    public static async Task<StoreInventory> OfAsync(IObjectStore store, IEnumerable<SavedLog> logs, CancellationToken cancellation)
    {
        var inventory = new StoreInventory();
        await inventory.AddAsync(store, OwnObjects.BackupBundles, cancellation);
        foreach (SavedLog log in logs.Where(static log => log.Catalog is not null))
            await inventory.AddAsync(store, SegmentKey.FolderOf(log.Partition), cancellation);
        return inventory;
    }

    /// <summary>Adds the objects with a prefix. None may have been added before.</summary>
    public async Task AddAsync(IObjectStore store, string prefix, CancellationToken cancellation)
    {
        await foreach (ObjectInfo each in store.ListAsync(prefix, cancellation))
        {
            if (each.Key.StartsWith(OwnObjects.BackupBundles, StringComparison.Ordinal))
                bundles[each.Key] = each;
            else if (BackupKeys.ParseSegment(each.Key) is { } key)
            {
                (int objects, long logBytes, long stamp) = segments.GetValueOrDefault(key.Id);
                bool isLog = each.Key.EndsWith(SegmentKey.LogSuffix, StringComparison.Ordinal);
                segments[key.Id] = (objects + (each.IsArchived ? 0 : 1), isLog ? each.SizeBytes : logBytes, stamp + StampOf(each));
            }
        }
    }

    /// <summary>Returns whether the bundle of a piece exists, and is long enough.</summary>
    public bool Has(TailPiece piece) =>
        Find(piece) is { IsArchived: false } bundle && bundle.SizeBytes >= (long)piece.Position + piece.SizeBytes;

    /// <summary>Returns whether all objects of a segment exist.</summary>
    public bool Has(RemoteSegment segment) => segments.GetValueOrDefault(segment.Id).Objects >= ObjectsOfSegment;

    /// <summary>Returns whether they exist, and the log is not shorter than its records, as a compressed or damaged one is.</summary>
    public bool HasWhole(RemoteSegment segment) => Has(segment) && segments[segment.Id].LogBytes >= segment.SizeBytes;

    /// <summary>Returns a name for a piece that changes when its bundle is replaced or deleted.</summary>
    public string NameOf(TailPiece piece) => $"{BackupKeys.Bundle(piece.Bundle)} {piece.Position} {StampOf(Find(piece))}";

    /// <summary>Returns a name for a segment that changes when one of its objects is replaced or deleted.</summary>
    public string NameOf(RemoteSegment segment) => $"{segment.Id} {segments.GetValueOrDefault(segment.Id).Stamp}";

    // An archived object that could be read was restored only for a time.
    private long StampOf(ObjectInfo each) => each.SizeBytes + each.Modified.ToUnixTimeMilliseconds() + (each.IsArchived ? listing : 0);

    private ObjectInfo Find(TailPiece piece) => bundles.GetValueOrDefault(BackupKeys.Bundle(piece.Bundle));
}
