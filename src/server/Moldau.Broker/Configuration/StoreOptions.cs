using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Configuration;

/// <summary>Turns the configuration of a node into its object store: <c>moldau.store</c>, the keys of Aiven's plugin, or both.</summary>
internal static class StoreOptions
{
    private const string AivenClass = "io.aiven.kafka.tieredstorage.RemoteStorageManager";

    private static ConfigKey<bool> Enable => RemoteStorageKeys.RemoteLogStorageSystemEnable;

    private static ConfigKey<string?> PrefixKey => RemoteStorageKeys.RemoteLogStorageManagerImplPrefix;

    /// <summary>Returns the keys under <c>rsm.config.</c>, or the prefix that is set instead, without the prefix.</summary>
    public static IReadOnlyDictionary<string, string> PluginKeys(ConfigValues values)
    {
        string prefix = values.Get(PrefixKey)!;
        return values
            .Others.Where(pair => pair.Key.StartsWith(prefix, StringComparison.Ordinal))
            .ToDictionary(pair => pair.Key[prefix.Length..], static pair => pair.Value);
    }

    /// <summary>Returns whether a name is a key of the store or of the metadata topic, which have prefixes of their own.</summary>
    public static bool IsPluginKey(string name, IReadOnlyDictionary<string, string> given) =>
        RemoteLogTopicOptions.IsKey(name, given)
        || (
            (given.GetValueOrDefault(PrefixKey.Name)?.Trim() ?? PrefixKey.Default) is { Length: > 0 } prefix
            && name.StartsWith(prefix, StringComparison.Ordinal)
        );

    /// <summary>Turns tiered storage on if <c>moldau.store</c> or an origin is given. Returns whether it is on.</summary>
    public static bool TurnOnForUrl(Dictionary<string, string> given)
    {
        if (
            !string.IsNullOrWhiteSpace(
                given.GetValueOrDefault(MoldauKeys.Store.Name) + given.GetValueOrDefault(BackupConfigKeys.Origins.Name)
            )
        )
            given.TryAdd(Enable.Name, "true");
        return bool.TryParse(given.GetValueOrDefault(Enable.Name), out bool isOn) && isOn;
    }

    /// <summary>
    /// Returns the settings of the store. Null if tiered storage is off or names no store, which a controller does not need.
    /// </summary>
    /// <exception cref="ConfigException">They are invalid.</exception>
    public static StoreSettings? Find(ConfigValues values)
    {
        string? url = values.Get(MoldauKeys.Store) is { Length: > 0 } given ? given : null;
        if (!values.Get(Enable))
            return url is null
                ? null
                : throw new ConfigException(Enable.Name, "false", $"{MoldauKeys.Store.Name} needs it; remove one of them");
        if (values.Get(RemoteStorageKeys.RemoteLogStorageManagerClassName) is not (null or AivenClass) and var other)
        {
            throw new ConfigException(
                RemoteStorageKeys.RemoteLogStorageManagerClassName.Name,
                other,
                $"Java classes cannot be loaded, and only the objects of {AivenClass} can be read"
            );
        }

        return Translate(values, () => StoreSettings.Parse(url, PluginKeys(values)));
    }

    /// <summary>
    /// Checks the settings. Unknown keys are treated as those of the node: an error if they look like a typo, else a warning.
    /// </summary>
    public static void Check(ConfigValues values, ICollection<string> warnings)
    {
        if (Find(values) is { } settings)
            CheckKeys(values.Get(PrefixKey)!, settings.UnknownKeys, settings.IneffectiveKeys, warnings);
    }

    /// <summary>Checks the keys with which <see cref="OpenOther"/> opens a store.</summary>
    /// <exception cref="StoreSettingException">The URL or a key is invalid.</exception>
    public static void CheckOther(string url, ConfigValues values, ICollection<string> warnings)
    {
        // The keys are those of the node's own store, which may be of another kind.
        StoreSettings other = StoreSettings.ParseOther(url, PluginKeys(values));
        CheckKeys(
            values.Get(PrefixKey)!,
            other.UnknownKeys,
            other.IneffectiveKeys.Where(static key => !StoreSettings.IsEncryptionKey(key)),
            warnings
        );
    }

    /// <summary>Opens the store without a request. Returns null if tiered storage is off, or only reads origins.</summary>
    /// <exception cref="ConfigException">The settings are invalid or name no store, or its provider is missing.</exception>
    public static IObjectStore? Open(ConfigValues values, IScheduler scheduler, IEnumerable<IStoreProvider> providers) =>
        Find(values) is { } settings ? Translate(values, () => settings.Open(scheduler, providers))
        : !values.Get(Enable) || IsReadOnly(values) ? null
        : throw ConfigException.Missing(MoldauKeys.Store.Name, $"{Enable.Name} needs it, or {values.Get(PrefixKey)}storage.backend.class");

    /// <summary>Returns whether the node reads the store of the cluster from which it was restored, and has none of its own.</summary>
    public static bool IsReadOnly(ConfigValues values) => values.Get(BackupConfigKeys.Origins) is { Count: > 0 } && Find(values) is null;

    /// <summary>Opens the stores of the clusters from which this one was restored, without a request.</summary>
    /// <exception cref="ConfigException">A URL is invalid, or tiered storage is off.</exception>
    public static IObjectStore[] OpenOrigins(ConfigValues values, IScheduler scheduler, IEnumerable<IStoreProvider> providers)
    {
        IReadOnlyList<string> urls = values.Get(BackupConfigKeys.Origins) ?? [];
        if (urls.Count > 0 && !values.Get(Enable))
            throw new ConfigException(Enable.Name, "false", $"{BackupConfigKeys.Origins.Name} needs it; remove one of them");
        try
        {
            return [.. urls.Select(url => OpenOther(url, values, scheduler, providers))];
        }
        catch (StoreSettingException e)
        {
            throw ConfigException.Secret(BackupConfigKeys.Origins.Name, e.Message);
        }
    }

    /// <summary>Opens another store than the node's own, with the node's credentials.</summary>
    /// <exception cref="StoreSettingException">The URL or a key is invalid.</exception>
    public static IObjectStore OpenOther(string url, ConfigValues values, IScheduler scheduler, IEnumerable<IStoreProvider> providers) =>
        StoreSettings.ParseOther(url, PluginKeys(values)).Open(scheduler, providers);

    /// <summary>Reports the keys of a store that are unknown or have no effect.</summary>
    /// <exception cref="ConfigException">An unknown key looks like a typo, or the store cannot encrypt as a key asks.</exception>
    public static void CheckKeys(string prefix, IEnumerable<string> unknowns, IEnumerable<string> ineffective, ICollection<string> warnings)
    {
        foreach (string unknown in unknowns)
        {
            if (NearestName.Among(StoreSettings.KnownKeys, unknown.Replace('_', '.').Replace('-', '.').ToLowerInvariant(), 2) is { } meant)
                throw ConfigException.Unknown(prefix + unknown, prefix + meant);
            warnings.Add($"{prefix}{unknown}: not an object store setting, and ignored");
        }

        if (ineffective.FirstOrDefault(StoreSettings.IsEncryptionKey) is { } encryption)
            throw ConfigException.Secret(
                prefix + encryption,
                "it is for another kind of object store, so the objects would not be encrypted"
            );
        foreach (string note in EffectNotes.Each(ineffective.Select(key => (prefix + key, KeyEffect.None))))
            warnings.Add(note);
    }

    private static T Translate<T>(ConfigValues values, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (StoreSettingException e)
        {
            throw ConfigException.Secret(e.Key is null ? MoldauKeys.Store.Name : values.Get(PrefixKey) + e.Key, e.Reason);
        }
    }
}
