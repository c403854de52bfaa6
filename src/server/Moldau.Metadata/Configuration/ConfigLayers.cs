using System.Collections.Frozen;

namespace Moldau.Metadata.Configuration;

/// <summary>Represents a broker value that a topic or group falls back to.</summary>
/// <param name="Name">The broker key.</param>
/// <param name="Text">The value in text form, in the unit of the topic or group key.</param>
/// <param name="Source">Where the value is set.</param>
public readonly record struct ConfigFinding(string Name, string Text, ConfigSource Source);

/// <summary>
/// Represents the configuration sources of a node in order of precedence (KIP-226): dynamic values of the broker, dynamic values for all
/// brokers, its file, and the defaults. Values of a topic or group take precedence over all of them. Immutable.
/// </summary>
/// <remarks>
/// The order among synonyms, such as <c>log.retention.ms</c> before <c>log.retention.hours</c>, matters only within one source.
/// </remarks>
public sealed class ConfigLayers
{
    private static readonly FrozenDictionary<string, string> Nothing = FrozenDictionary<string, string>.Empty;

    /// <summary>Initializes the configuration of a node.</summary>
    /// <param name="file">Values from its file or command line.</param>
    /// <param name="cluster">Dynamic values for all brokers; null if there are none.</param>
    /// <param name="broker">Dynamic values of this broker; null if there are none.</param>
    /// <param name="catalog">The keys of the node; null for <see cref="ConfigCatalog.Broker"/>.</param>
    public ConfigLayers(
        IReadOnlyDictionary<string, string> file,
        IReadOnlyDictionary<string, string>? cluster = null,
        IReadOnlyDictionary<string, string>? broker = null,
        ConfigCatalog? catalog = null
    )
    {
        var ignored = new List<string>();
        var unreadable = new List<UnreadableValue>();
        Catalog = catalog ?? ConfigCatalog.Broker;
        File = file;
        Cluster = Accepted(cluster ?? Nothing, ConfigSource.ClusterDefault, ignored, unreadable);
        Broker = Accepted(broker ?? Nothing, ConfigSource.Broker, ignored, unreadable);
        Ignored = ignored;
        Unreadable = unreadable;
    }

    /// <summary>Gets the keys of the node.</summary>
    public ConfigCatalog Catalog { get; }

    /// <summary>Gets the values from the node's file or command line.</summary>
    public IReadOnlyDictionary<string, string> File { get; }

    /// <summary>Gets the dynamic values for all brokers.</summary>
    public IReadOnlyDictionary<string, string> Cluster { get; }

    /// <summary>Gets the dynamic values of this broker.</summary>
    public IReadOnlyDictionary<string, string> Broker { get; }

    /// <summary>
    /// Gets why stored dynamic values are ignored: keys that cannot be set dynamically in that place. Another version may have stored them.
    /// </summary>
    public IReadOnlyList<string> Ignored { get; }

    /// <summary>
    /// Gets the stored dynamic values that cannot be parsed. The node uses the next value in order of precedence; topics that fall back to
    /// such a value must keep their data.
    /// </summary>
    public IReadOnlyList<UnreadableValue> Unreadable { get; }

    /// <summary>Gets the sources in order of precedence.</summary>
    public IEnumerable<(ConfigSource Source, IReadOnlyDictionary<string, string> Values)> Places =>
        [(ConfigSource.Broker, Broker), (ConfigSource.ClusterDefault, Cluster), (ConfigSource.File, File)];

    /// <summary>Returns the values set for the node, merged by precedence. The names of listeners are in lower case.</summary>
    public IReadOnlyDictionary<string, string> Merged()
    {
        var merged = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (IReadOnlyDictionary<string, string> over in (IReadOnlyList<IReadOnlyDictionary<string, string>>)[File, Cluster, Broker])
        {
            foreach (string synonym in over.Keys.SelectMany(SynonymLookup.Of))
                merged.Remove(synonym);
            // In ordinal order, so that of two spellings in one source the one in lower case applies, which is the only one that Kafka
            // reads.
            foreach ((string name, string text) in over.OrderBy(static pair => pair.Key, StringComparer.Ordinal))
                merged[ListenerPrefix.Normalize(name)] = text;
        }

        return merged;
    }

    /// <summary>Returns the effective configuration of the node.</summary>
    public ConfigValues Node() => ConfigValues.ParseValid(Catalog, Merged());

    /// <summary>Returns the effective configuration of a topic.</summary>
    /// <param name="own">The values set on the topic.</param>
    public ConfigValues Topic(IReadOnlyDictionary<string, string> own) => Over(ConfigCatalog.Topic, own, ConfigSource.Topic);

    /// <summary>Returns the effective configuration of a group.</summary>
    /// <param name="own">The values set on the group.</param>
    public ConfigValues Group(IReadOnlyDictionary<string, string> own) => Over(ConfigCatalog.Group, own, ConfigSource.Group);

    /// <summary>
    /// Returns the broker value that applies to a topic or group key that is not set; null if no such broker value is set either.
    /// </summary>
    public ConfigFinding? Fallback(ConfigKey key) => Fallback(key, []);

    private ConfigFinding? Fallback(ConfigKey key, List<UnreadableValue> unreadable)
    {
        if (key.BrokerKeys.Count == 0)
            return null;
        foreach ((ConfigSource source, IReadOnlyDictionary<string, string> values) in Places)
        {
            unreadable.AddRange(
                Unreadable.Where(value => value.Source == source && key.BrokerKeys.Contains(value.Name, StringComparer.Ordinal))
            );
            foreach (string name in key.BrokerKeys)
            {
                if (!values.TryGetValue(name, out string? text))
                    continue;
                string converted = SynonymLookup.Convert(key, name, text);
                if (key.Takes(converted))
                    return new ConfigFinding(name, converted, source);
            }
        }

        return null;
    }

    private ConfigValues Over(ConfigCatalog catalog, IReadOnlyDictionary<string, string> own, ConfigSource source)
    {
        var given = new Dictionary<string, string>(StringComparer.Ordinal);
        var unreadable = new List<UnreadableValue>();
        foreach (ConfigKey key in catalog.Keys)
        {
            if (own.TryGetValue(key.Name, out string? text))
            {
                if (UnreadableValue.Find(key, text, source) is { } found)
                {
                    unreadable.Add(found);
                }
                else
                {
                    given[key.Name] = text;
                    continue;
                }
            }

            if (Fallback(key, unreadable) is { } finding)
                given[key.Name] = finding.Text;
        }

        return ConfigValues.ParseStored(catalog, given, unreadable);
    }

    private IReadOnlyDictionary<string, string> Accepted(
        IReadOnlyDictionary<string, string> given,
        ConfigSource source,
        List<string> ignored,
        List<UnreadableValue> unreadable
    )
    {
        bool isPerBroker = source == ConfigSource.Broker;
        if (given.All(pair => DynamicKeys.Objection(pair.Key, pair.Value, isPerBroker, Catalog) is null))
            return given;
        var accepted = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach ((string name, string value) in given)
        {
            if ((DynamicKeys.PlaceObjection(name, isPerBroker, Catalog) ?? DynamicKeys.LimitObjection(name, value)) is { } reason)
                ignored.Add(reason);
            else if (DynamicKeys.Find(name) is { } key && UnreadableValue.Find(key, value, source) is { } found)
                unreadable.Add(found with { Name = name });
            else
                accepted[name] = value;
        }

        return accepted;
    }
}
