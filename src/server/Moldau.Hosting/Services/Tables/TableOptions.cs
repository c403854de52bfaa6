using Moldau.Broker.Configuration;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.ObjectStores;

namespace Moldau.Hosting.Services.Tables;

/// <summary>
/// Reads and checks the keys <c>moldau.tables.*</c>. The program runs the worker that they describe, beside a node or alone. A class and not
/// a record, whose text would show the secrets.
/// </summary>
internal sealed class TableOptions
{
    // Each place has these in its URL.
    private static readonly string[] KeysOfUrls =
    [
        "storage.backend.class",
        "storage.root",
        "storage.s3.bucket.name",
        "storage.azure.container.name",
        "storage.hdfs.root",
        "storage.hdfs.endpoint.url",
    ];

    private TableOptions(ConfigValues values)
    {
        Values = values;
        Places = JoinEndpoints(values.Get(TableKeys.Places) ?? []).ConvertAll(Resolve);
        StoreKeys = values
            .Others.Where(static pair => pair.Key.StartsWith(TableKeys.StorePrefix, StringComparison.Ordinal))
            .ToDictionary(static pair => pair.Key[TableKeys.Prefix.Length..], static pair => pair.Value);
        Catalogs = ByCatalog(values).ToDictionary(static catalog => catalog.Key, static catalog => ReadCatalog(catalog.Key, catalog));
    }

    /// <summary>Gets the values of <see cref="TableKeys"/>.</summary>
    public ConfigValues Values { get; }

    /// <summary>Gets the absolute paths and URLs below which tables may be written.</summary>
    public IReadOnlyList<string> Places { get; }

    /// <summary>Gets the keys of the stores, without <see cref="TableKeys.Prefix"/>.</summary>
    public IReadOnlyDictionary<string, string> StoreKeys { get; }

    /// <summary>Gets the values of <see cref="TableCatalogKeys"/> by the name of the catalog.</summary>
    public IReadOnlyDictionary<string, ConfigValues> Catalogs { get; }

    /// <summary>Returns the options; null if no place is allowed.</summary>
    /// <exception cref="ConfigException">A place is mistyped, or a key of a catalog is unknown or invalid.</exception>
    public static TableOptions? Find(ConfigValues values) => values.Get(TableKeys.Places) is { Count: > 0 } ? new(values) : null;

    /// <summary>Checks the keys, without a request.</summary>
    /// <exception cref="ConfigException">A place or a key is invalid.</exception>
    public static void Check(ConfigValues values, ICollection<string> warnings)
    {
        if (Find(values) is not { } options)
        {
            foreach (string name in values.Given.Keys.Concat(values.Others.Keys).Where(NeedsPlaces).Order(StringComparer.Ordinal))
                warnings.Add($"{name} has no effect without {TableKeys.Places.Name}");
            return;
        }

        if (NodeRoles.OrBoth(values).IsControllerAlone)
            warnings.Add($"{TableKeys.Places.Name} has no effect on a node that is only a controller");
        options.CheckStores(warnings);
        options.CheckRegistry();
    }

    /// <summary>Adds the places and the names of the catalogs, which all workers should share.</summary>
    public static void Compare(ConfigValues values, IDictionary<string, string> found)
    {
        if (values.Get(TableKeys.Places) is not { Count: > 0 } places)
            return;
        found[TableKeys.Places.Name] = string.Join(',', places.Order(StringComparer.Ordinal));
        found[$"{TableCatalogKeys.Prefix}*"] = string.Join(
            ',',
            ByCatalog(values).Select(static catalog => catalog.Key).Order(StringComparer.Ordinal).DefaultIfEmpty("none")
        );
    }

    /// <summary>Returns the settings of the store of a place.</summary>
    /// <exception cref="ConfigException">The place or a key is invalid.</exception>
    public StoreSettings SettingsOf(string place)
    {
        try
        {
            return StoreSettings.ParseOther(TableBuckets.IsPattern(place) ? TableBuckets.UrlOf(place) : place, StoreKeys);
        }
        catch (StoreSettingException e)
        {
            throw Refusal(place, e);
        }
    }

    /// <summary>Returns the error for a place whose store cannot be described or opened. It quotes no part that could hold a secret.</summary>
    public static ConfigException Refusal(string place, StoreSettingException failure) =>
        failure.Key is null ? Refusal(place, failure.Reason) : ConfigException.Secret(TableKeys.Prefix + failure.Key, failure.Reason);

    /// <summary>Returns a URL as it is, and a folder as an absolute path.</summary>
    /// <exception cref="ConfigException">The place would become a local folder named <c>s3:</c> or <c>~</c>, since missing ones are created.</exception>
    public static string Resolve(string place) =>
        place.Split('/', '\\')[0] switch
        {
            _ when place.Contains("://", StringComparison.Ordinal) => place,
            // Hadoop writes file:/path.
            "file:" => "file://" + place["file:".Length..],
            // One letter is a drive of Windows.
            [_, _, .., ':'] scheme => throw Refusal(place, $"a URL has two slashes after {scheme}"),
            "~" => throw Refusal(place, "only a shell expands ~. Give the whole path"),
            _ => Path.GetFullPath(place),
        };

    private static ConfigException Refusal(string place, string reason)
    {
        string shown = place.Contains('@') ? "…" + place[place.LastIndexOf('@')..] : place;
        return ConfigException.Secret(TableKeys.Places.Name, $"{shown.Split('?')[0]}: {reason}");
    }

    private static IEnumerable<IGrouping<string, KeyValuePair<string, string>>> ByCatalog(ConfigValues values) =>
        values
            .Others.Where(static pair => pair.Key.StartsWith(TableCatalogKeys.Prefix, StringComparison.Ordinal))
            .GroupBy(static pair => pair.Key[TableCatalogKeys.Prefix.Length..].Split('.')[0]);

    private static bool NeedsPlaces(string name) =>
        name.StartsWith(TableKeys.Prefix, StringComparison.Ordinal) && name != TableKeys.Places.Name;

    // The comma in hdfs://cluster/lake?endpoint=http://one:9870,http://two:9870 separates no places.
    private static List<string> JoinEndpoints(IReadOnlyList<string> entries)
    {
        List<string> places = [];
        foreach (string entry in entries)
        {
            if (entry.Length == 0)
                throw ConfigException.Secret(TableKeys.Places.Name, "a place is empty. Remove its comma");
            if (
                places is [.., var last]
                && last.Contains("endpoint=", StringComparison.Ordinal)
                && entry.Split("://")[0] is "http" or "https"
            )
                places[^1] = $"{last},{entry}";
            else
                places.Add(entry);
        }

        return places;
    }

    private static ConfigValues ReadCatalog(string name, IEnumerable<KeyValuePair<string, string>> pairs)
    {
        string prefix = $"{TableCatalogKeys.Prefix}{name}.";
        Dictionary<string, string> given = [];
        foreach ((string key, string value) in pairs.OrderBy(static pair => pair.Key, StringComparer.Ordinal))
        {
            if (name.Length == 0 || !key.StartsWith(prefix, StringComparison.Ordinal))
                throw ConfigException.Unknown(key, $"{TableCatalogKeys.Prefix}NAME.{TableCatalogKeys.Address.Name}");
            string own = key[prefix.Length..];
            if (!TableCatalogKeys.All.TryGet(own, out _))
                throw ConfigException.Unknown(key, TableCatalogKeys.All.Nearest(own) is { } meant ? prefix + meant : null);
            if (value.Trim().Length > 0)
                given[own] = value.Trim();
        }

        if (!given.ContainsKey(TableCatalogKeys.Address.Name))
            throw ConfigException.Missing(prefix + TableCatalogKeys.Address.Name, "each catalog needs its address");
        foreach (string key in (string[])[TableCatalogKeys.Address.Name, TableCatalogKeys.TokenAddress.Name])
        {
            if (given.TryGetValue(key, out string? text) && !IsHttp(text))
                throw ConfigException.Secret(prefix + key, "expected http://HOST:PORT/PATH or https://HOST/PATH, without a password");
        }

        return ConfigValues.Parse(TableCatalogKeys.All, given);
    }

    private static bool IsHttp(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url is { Scheme: "http" or "https", UserInfo: "" };

    private void CheckStores(ICollection<string> warnings)
    {
        if (Array.Find(KeysOfUrls, StoreKeys.ContainsKey) is { } misplaced)
            throw ConfigException.Secret(TableKeys.Prefix + misplaced, $"the URLs in {TableKeys.Places.Name} say that; remove the key");
        StoreSettings[] stores = [.. Places.Select(SettingsOf)];
        StoreOptions.CheckKeys(
            TableKeys.Prefix,
            stores[0].UnknownKeys,
            stores[0].IneffectiveKeys.Where(key => stores.All(store => store.IneffectiveKeys.Contains(key))),
            warnings
        );
    }

    private void CheckRegistry()
    {
        ConfigKey<string?>[] needingUrl = [TableKeys.RegistryLogin, TableKeys.RegistryToken, TableKeys.RegistryAuthorities];
        if (Values.Get(TableKeys.RegistryUrl) is { Length: > 0 } urls)
        {
            if (!urls.Split(',', StringSplitOptions.TrimEntries).All(IsHttp))
                throw ConfigException.Secret(
                    TableKeys.RegistryUrl.Name,
                    $"expected addresses such as http://registry.example:8081; a login belongs in {TableKeys.RegistryLogin.Name}"
                );
        }
        else if (Array.Find(needingUrl, key => Values.Get(key) is { Length: > 0 }) is { } alone)
        {
            throw ConfigException.Missing(TableKeys.RegistryUrl.Name, $"{alone.Name} needs it");
        }
    }
}
