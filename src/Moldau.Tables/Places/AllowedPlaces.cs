using Moldau.ObjectStores;
using Moldau.Protocol.Transport;

namespace Moldau.Tables.Places;

/// <summary>Represents an allowed place with its store.</summary>
/// <param name="Folder">The folder on this machine; null for other stores.</param>
internal sealed record Place(Location Location, IObjectStore Store, string? Folder, OpenRequests Requests);

/// <summary>Holds the only stores that a worker opens: those of the operator. A destination chooses one, and adds nothing but a key.</summary>
internal sealed class AllowedPlaces : IDisposable
{
    private readonly List<Place> places = [];

    /// <exception cref="TableException">A place is not valid.</exception>
    public AllowedPlaces(TableWorkerOptions options, IScheduler scheduler)
    {
        try
        {
            foreach (string place in options.AllowedPlaces)
                places.Add(Open(place.Trim(), options, scheduler));
        }
        catch (StoreSettingException e)
        {
            Dispose();
            throw new TableException(TableFailure.Invalid, $"allowed place {places.Count + 1} for tables is not valid: {e.Message}");
        }
    }

    /// <summary>Returns the innermost place that a table is below, and the table's key in it.</summary>
    /// <exception cref="TableException">There is none.</exception>
    public (Place Place, string Key) Resolve(Location table) =>
        places.Where(place => place.Location.KeyOf(table) is not null).MaxBy(static place => place.Location.Path.Length) is { } found
            ? (found, found.Location.KeyOf(table)!)
            : throw new TableException(
                TableFailure.NotAllowed,
                $"{table} is not below a place where the operator allows tables. Allowed: "
                    + (places.Count == 0 ? "none" : string.Join(", ", places.Select(static place => place.Location)))
            );

    /// <summary>Returns the place of a table if a request to it has been waiting for longer than a time.</summary>
    public Location? FindSilent(string table, TimeSpan time) =>
        places.Find(place => place.Requests.LongestWait > time && place.Location.KeyOf(Location.Find(table)) is not null)?.Location;

    public void Dispose() => places.ForEach(static place => place.Store.Dispose());

    private static Place Open(string text, TableWorkerOptions options, IScheduler scheduler)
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
