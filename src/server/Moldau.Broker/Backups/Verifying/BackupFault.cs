using System.Collections.Frozen;
using System.Collections.Immutable;
using Moldau.Broker.Tiering;
using Moldau.Protocol;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Verifying;

/// <summary>Represents an object of a description that is missing, damaged or archived.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Reason">Names the object and what is wrong with it.</param>
/// <param name="From">The first offset that it costs.</param>
/// <param name="To">The offset after the last one.</param>
internal sealed record BackupFault(RemotePartition Partition, string Reason, long From, long To)
{
    /// <summary>Gets the version of the description, if the object is one of its catalogs.</summary>
    public LogVersion? CatalogOf { get; init; }

    /// <summary>Gets the bundle, if that is the object.</summary>
    public BundleName? Bundle { get; init; }

    /// <summary>Gets the segment to which the object belongs; null for other objects.</summary>
    public SavedSegment? Segment { get; init; }

    /// <summary>Gets the damage that the read of a segment has met; null if the segment is only archived.</summary>
    public TierException? Cause { get; init; }
}

/// <summary>Represents the objects that leaders have to write again. Immutable.</summary>
internal sealed class LostObjects(IReadOnlyList<BackupFault> faults)
{
    private readonly FrozenSet<Uuid> segments = faults.Select(static each => each.Segment?.Segment.Id).OfType<Uuid>().ToFrozenSet();

    private readonly FrozenDictionary<(Uuid, int), LogVersion> catalogs = faults
        .Where(static each => each.CatalogOf is not null)
        .ToFrozenDictionary(static each => (each.Partition.TopicId, each.Partition.Partition), static each => each.CatalogOf!.Value);

    public static LostObjects None { get; } = new([]);

    public IReadOnlyList<BackupFault> Faults => faults;

    public FrozenSet<BundleName> Bundles { get; } = faults.Select(static each => each.Bundle).OfType<BundleName>().ToFrozenSet();

    /// <summary>Returns whether a partition has lost a catalog, and has not been given a whole one since.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="catalog">The key of its last whole catalog, or of its catalog if that is unknown.</param>
    public bool NeedsCatalog((Uuid, int) partition, string? catalog) =>
        catalogs.TryGetValue(partition, out LogVersion lost)
        && catalog is not null
        && BackupKeys.ParseOwn(catalog)?.Version.IsAfter(lost) != true;

    /// <summary>Returns the lost segments of a catalog that the backup has written itself.</summary>
    public IEnumerable<SavedSegment> OwnAmong(ImmutableArray<SavedSegment> catalog) =>
        segments.Count == 0 ? [] : catalog.Where(each => !each.IsTiered && segments.Contains(each.Segment.Id));
}
