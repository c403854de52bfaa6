using Moldau.Configuration;

namespace Moldau.Metadata.Configuration;

/// <summary>Checks which keys can be set dynamically on brokers (KIP-226).</summary>
public static class DynamicKeys
{
    private static readonly string[] PerListenerOnly = ["ssl.keystore.", "ssl.truststore.", "ssl.key.password"];

    private static readonly ConfigKey[] PositiveKeys =
    [
        ListenerKeys.MaxConnections,
        ListenerKeys.MaxConnectionCreationRate,
        RetentionKeys.LogCleanerThreads,
    ];

    /// <summary>Returns why a key cannot be set dynamically to a value; null if it can.</summary>
    /// <param name="name">The name of the key, with or without the prefix of a listener. Unknown names are allowed: they may belong to
    /// plugins.</param>
    /// <param name="value">The value.</param>
    /// <param name="isPerBroker">Whether the key is set for one broker, not for all.</param>
    /// <param name="catalog">The keys of the node; null for <see cref="ConfigCatalog.Broker"/>.</param>
    public static string? Objection(string name, string value, bool isPerBroker, ConfigCatalog? catalog = null)
    {
        catalog ??= ConfigCatalog.Broker;
        if ((PlaceObjection(name, isPerBroker, catalog) ?? LoginObjection(name) ?? LimitObjection(name, value)) is { } reason)
            return reason;
        if (Find(name, catalog) is not { } key)
        {
            return ListenerPrefix.IsOfListener(name) && ListenerKeyNames.Correct(name, []) is { } nearest
                ? ConfigException.Unknown(name, nearest).Message
                : null;
        }

        try
        {
            key.Check(value);
            return null;
        }
        catch (ConfigException e)
        {
            return e.Message;
        }
    }

    /// <summary>Returns the key for a name, with or without the prefix of a listener; null if it is unknown.</summary>
    public static ConfigKey? Find(string name) => Find(name, ConfigCatalog.Broker);

    /// <summary>As the other overload, for a node with further keys.</summary>
    public static ConfigKey? Find(string name, ConfigCatalog catalog)
    {
        if (ListenerPrefix.TryGetKey(name, out ConfigKey? key) || catalog.TryGet(name, out key) || ThrottleKeys.TryGet(name, out key))
            return key;
        return PolicyKeys.IsKey(name) ? PolicyKeys.Policy : null;
    }

    /// <summary>Returns why a key cannot be changed because it decides who can log in, and as whom; null if it does not.</summary>
    /// <remarks>Stored values stay in effect: earlier versions accepted them, and clusters depend on them.</remarks>
    public static string? LoginObjection(string name)
    {
        bool isListenerKey = ListenerPrefix.TryGetKey(name, out _);
        if (Find(name) is not { } key || !ListenerOverrides.DecidesLogins(key, isListenerKey))
            return null;
        return isListenerKey
            ? ForExistingListener(name)
            : $"Cannot update these configs dynamically: [{name}]; it decides who clients are, so set it in the node's configuration and restart it";
    }

    /// <summary>
    /// Returns why 0 connections or cleaner threads cannot be set on a running node, as in Kafka; null for everything else.
    /// </summary>
    internal static string? LimitObjection(string name, string value) =>
        Find(name) is { } key && PositiveKeys.Contains(key) && ConfigText.TryWhole(value, out long limit) && limit == 0
            ? new ConfigException(name, value, "it must be at least 1 when it is set on a running node").Message
            : null;

    /// <summary>Returns why a key cannot be set dynamically in a place, whatever its value; null if it can.</summary>
    internal static string? PlaceObjection(string name, bool isPerBroker, ConfigCatalog catalog)
    {
        if (Find(name, catalog) is not { } key)
            return null;
        bool isListenerKey = ListenerPrefix.TryGetKey(name, out _);
        if (isListenerKey && !ListenerOverrides.IsDynamic(key))
            return ForExistingListener(name);
        if (!isListenerKey && key.UpdateMode == UpdateMode.ReadOnly)
            return $"Cannot update these configs dynamically: [{name}]";
        if (!isListenerKey && PerListenerOnly.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)))
        {
            return $"These security configs can be dynamically updated only per-listener using the listener prefix: [{name}]";
        }

        return !isPerBroker && key.UpdateMode == UpdateMode.PerBroker
            ? $"Cannot update these configs at default cluster level, broker id must be specified: [{name}]"
            : null;
    }

    private static string ForExistingListener(string name) =>
        $"Configs cannot be updated dynamically for an existing listener: [{name}]; set them in the node's configuration and restart it";
}
