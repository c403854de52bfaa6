using Moldau.ObjectStores;
using Moldau.Runtime;

namespace Moldau.Tables.Places;

/// <summary>Represents an allowed place with its store.</summary>
/// <param name="Folder">The folder on this machine; null for other stores.</param>
internal sealed record Place(Location Location, IObjectStore Store, string? Folder, OpenRequests Requests)
{
    /// <summary>Gets whether this is the bucket that S3 Tables has created for one table.</summary>
    public bool IsTableBucket { get; init; }
}

/// <summary>
/// Holds the only stores that a worker opens: those of the operator. A destination chooses one, and adds nothing but a key. Thread-safe.
/// </summary>
internal sealed class AllowedPlaces : IDisposable
{
    // Each table has a second one for its errors.
    private const int BucketsMax = 20_000;

    private readonly TableWorkerOptions options;
    private readonly IScheduler scheduler;
    private readonly List<Place> places = [];
    private readonly Dictionary<string, Place> buckets = [];
    private readonly string? bucketPattern;

    /// <exception cref="TableException">A place is not valid.</exception>
    public AllowedPlaces(TableWorkerOptions options, IScheduler scheduler)
    {
        (this.options, this.scheduler) = (options, scheduler);
        foreach ((int index, string place) in options.AllowedPlaces.Select(static place => place.Trim()).Index())
        {
            try
            {
                if (TableBuckets.IsPattern(place))
                    Open(TableBuckets.UrlOf(bucketPattern = place)).Store.Dispose();
                else
                    places.Add(Open(place));
            }
            catch (StoreSettingException e)
            {
                Dispose();
                throw new TableException(TableFailure.Invalid, $"warehouse location {index + 1} for tables is not valid: {e.Message}");
            }
        }
    }

    /// <summary>Returns the innermost place that a table is below, and what precedes the keys of its files there.</summary>
    /// <exception cref="TableException">There is none.</exception>
    public (Place Place, string Prefix) Resolve(Location table)
    {
        if (places.Where(place => place.Location.KeyOf(table) is not null).MaxBy(static place => place.Location.Path.Length) is { } found)
            return (found, found.Location.KeyOf(table) + "/");
        // No destination is a whole bucket, so only a catalog can name one.
        bool isTableBucket = table is { Scheme: "s3", Path: "" } && TableBuckets.Includes(table.Authority);
        if (isTableBucket && bucketPattern is not null)
            return (OpenBucket(table.Authority), "");
        string[] allowed =
        [
            .. places.Select(static place => $"{place.Location}"),
            .. bucketPattern is null ? [] : new[] { TableBuckets.Pattern },
        ];
        throw new TableException(
            TableFailure.NotAllowed,
            $"{table} is not below a place where the operator allows tables. Allowed: {string.Join(", ", allowed.DefaultIfEmpty("none"))}"
                + (isTableBucket ? $". For S3 Tables, add the place {TableBuckets.Pattern}" : "")
        );
    }

    /// <summary>Returns the place of a table if a request to it has been waiting for longer than a time.</summary>
    public Location? FindSilent(string table, TimeSpan time)
    {
        if (Location.Find(table) is not { } location)
            return null;
        Place? bucket;
        lock (buckets)
            bucket = buckets.GetValueOrDefault(location.Authority);
        return places
            .Where(place => place.Location.KeyOf(location) is not null)
            .Append(bucket)
            .FirstOrDefault(place => place?.Requests.LongestWait > time)
            ?.Location;
    }

    public void Dispose()
    {
        lock (buckets)
        {
            foreach (Place place in places.Concat(buckets.Values))
                place.Store.Dispose();
        }
    }

    private Place OpenBucket(string name)
    {
        lock (buckets)
        {
            if (buckets.TryGetValue(name, out Place? known))
                return known;
            return buckets.Count < BucketsMax
                ? buckets[name] = Open(TableBuckets.UrlOf(bucketPattern!, name)) with { IsTableBucket = true }
                : throw new TableException(TableFailure.Store, $"the worker has opened {BucketsMax} buckets of S3 Tables: restart it");
        }
    }

    private Place Open(string text)
    {
        bool isPath = text.Length > 0 && !text.Contains("://", StringComparison.Ordinal);
        text = isPath ? Path.GetFullPath(text) : text;
        StoreSettings settings = StoreSettings.ParseOther(text, options.StoreKeys);
        Location? location = Location.Find(isPath ? text : Uri.UnescapeDataString(text.Split('?')[0]));
        if (location is null || (settings.Prefix.Length > 0 && settings.Prefix != location.Path + "/"))
            throw new StoreSettingException(null, "it may have no '..', no empty part and no key-prefix");
        string? folder =
            settings.Kind != StoreKind.Directory ? null
            : isPath ? text
            : new Uri(text).LocalPath;
        return new Place(location, settings.Open(scheduler, options.StoreProviders), folder, new OpenRequests(scheduler.Time));
    }
}
