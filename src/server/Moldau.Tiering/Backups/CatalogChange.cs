using System.Collections.Immutable;

namespace Moldau.Tiering.Backups;

/// <summary>Represents a catalog that lists all its segments.</summary>
/// <param name="Key">The key of its object.</param>
/// <param name="Segments">The segments.</param>
public sealed record WholeCatalog(string Key, ImmutableArray<SavedSegment> Segments);

/// <summary>
/// Represents a catalog as a range of a whole one and the segments after it, so that a new segment does not cost the list of all others.
/// </summary>
/// <param name="BaseKey">The key of the whole catalog; null if <paramref name="Added"/> are all segments.</param>
/// <param name="Skipped">The number of its first segments that are gone.</param>
/// <param name="Kept">The number of those after them that stay.</param>
/// <param name="Added">The further segments.</param>
public sealed record CatalogChange(string? BaseKey, int Skipped, int Kept, ImmutableArray<SavedSegment> Added)
{
    // Shorter lists cost less to write than a second request for each reader.
    private const int KeptMin = 16;

    /// <summary>
    /// Returns segments as a change of a whole catalog; null if they are better written whole. With <c>n</c> segments that happens after
    /// <c>2√n</c> new ones, so that each costs about <c>1.5√n</c> entries.
    /// </summary>
    public static CatalogChange? Between(WholeCatalog whole, ImmutableArray<SavedSegment> segments)
    {
        int skipped = whole.Segments.TakeWhile(each => !each.IsSame(segments[0])).Count(),
            kept = whole.Segments.Skip(skipped).Zip(segments).TakeWhile(static pair => pair.First.IsSame(pair.Second)).Count();
        long added = segments.Length - kept;
        return kept >= KeptMin && added * added <= 4L * kept ? new CatalogChange(whole.Key, skipped, kept, segments[kept..]) : null;
    }

    /// <summary>Returns all segments.</summary>
    /// <param name="whole">The content of the object <see cref="BaseKey"/>.</param>
    /// <exception cref="BackupException">That is not the catalog for which the change was made.</exception>
    public ImmutableArray<SavedSegment> ApplyTo(CatalogChange whole) =>
        whole.BaseKey is null && Skipped >= 0 && Kept >= 0 && Kept <= whole.Added.Length - Skipped
            ? [.. whole.Added.Slice(Skipped, Kept), .. Added]
            : throw new BackupException($"the object {BaseKey} of the backup is not the catalog that a later one continues");
}
