using System.Collections.Immutable;
using Moldau.Metadata.Policies;

namespace Moldau.Metadata.Configuration;

/// <summary>Creates the entries of DescribeConfigs responses (KIP-133, KIP-226).</summary>
/// <remarks>
/// Internal keys are included only if they are set. The value of an unknown key is hidden, because it may be a secret. If a topic's value
/// comes from a broker key of lower precedence (<c>log.retention.hours</c> for <c>retention.ms</c>), its source is reported as the default,
/// as in Kafka.
/// </remarks>
public sealed class ConfigDescriber(ConfigLayers layers)
{
    private TopicPolicies? policies;

    /// <summary>Returns the keys of a topic.</summary>
    /// <param name="own">The values set on the topic.</param>
    public IEnumerable<DescribedConfig> Topic(IReadOnlyDictionary<string, string> own)
    {
        ConfigValues values = layers.Topic(own);
        foreach (ConfigKey key in Shown(ConfigCatalog.Topic, own))
        {
            IReadOnlyList<ConfigSynonym> fallback =
                key.BrokerKeys.Count == 0 ? [] : Synonyms(SynonymLookup.Of(key.BrokerKeys[0]), key.BrokerKeys[0]);
            bool isReadOnly = Control.MirrorRules.IsKey(key.Name);
            yield return Describe(key, Stored(key, own) ?? values.Text(key), WithOwn(key, own, ConfigSource.Topic, fallback), isReadOnly);
        }

        foreach (DescribedConfig unknown in Unknown(ConfigCatalog.Topic, own, ConfigSource.Topic))
            yield return unknown;
    }

    /// <summary>
    /// Returns the policy of a topic, for callers that may not read the configs of the cluster; null if it has none. The text has the
    /// policy's name in front, and spells out each default.
    /// </summary>
    public DescribedConfig? PolicyOf(string topic)
    {
        if ((policies ??= TopicPolicies.Of(layers.Cluster)).For(topic) is not { Unreadable: null } policy)
            return null;
        var inherited = new TopicValues(ImmutableDictionary<string, string>.Empty, key => layers.Fallback(key)?.Text ?? key.DefaultText);
        string text = PolicyText.Of(policy with { Defaults = policy.DefaultsFor(topic, inherited) });
        return Describe(PolicyKeys.Policy, $"{policy.Name}: {text}", [], isReadOnly: true);
    }

    /// <summary>Returns the keys of the node.</summary>
    public IEnumerable<DescribedConfig> Broker()
    {
        IReadOnlyDictionary<string, string> merged = layers.Merged();
        ConfigValues values = layers.Node();
        foreach (ConfigKey key in Shown(layers.Catalog, merged))
        {
            yield return Describe(
                key,
                values.Text(key),
                Synonyms(SynonymLookup.Of(key.Name), key.Name),
                key.UpdateMode == UpdateMode.ReadOnly
            );
        }

        foreach (string name in merged.Keys.Where(name => !layers.Catalog.TryGet(name, out _)).Order(StringComparer.Ordinal))
        {
            // Without the key of a listener, the one for all listeners applies.
            IReadOnlyList<string> names = ListenerPrefix.TryGetKey(name, out ConfigKey? general) ? [name, general.Name] : [name];
            yield return DescribeOther(name, merged[name], Synonyms(names, name));
        }
    }

    /// <summary>Returns the keys that are set dynamically for all brokers.</summary>
    public IEnumerable<DescribedConfig> ClusterDefault()
    {
        foreach ((string name, string text) in layers.Cluster.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            bool isKnown = layers.Catalog.TryGet(name, out ConfigKey? key);
            IReadOnlyList<ConfigSynonym> synonyms =
            [
                new(name, DynamicKeys.Find(name) is { IsSensitive: false } ? text : null, ConfigSource.ClusterDefault),
            ];
            yield return isKnown
                ? Describe(key!, text, synonyms, key!.UpdateMode == UpdateMode.ReadOnly)
                : DescribeOther(name, text, synonyms);
        }
    }

    /// <summary>Returns the keys of a group.</summary>
    /// <param name="own">The values set on the group.</param>
    public IEnumerable<DescribedConfig> Group(IReadOnlyDictionary<string, string> own)
    {
        ConfigValues values = layers.Group(own);
        foreach (ConfigKey key in Shown(ConfigCatalog.Group, own))
        {
            IReadOnlyList<ConfigSynonym> fallback =
                key.BrokerKeys.Count > 0 ? Synonyms(key.BrokerKeys, key.BrokerKeys[0])
                : key.DefaultText is { } text ? [new(key.Name, text, ConfigSource.Default)]
                : [];
            string? value =
                values.Has(key) || fallback.Count == 0
                    ? values.Text(key)
                    : SynonymLookup.Convert(key, fallback[0].Name, fallback[0].Value!);
            yield return Describe(key, Stored(key, own) ?? value, WithOwn(key, own, ConfigSource.Group, fallback), false);
        }

        foreach (DescribedConfig unknown in Unknown(ConfigCatalog.Group, own, ConfigSource.Group))
            yield return unknown;
    }

    /// <summary>Returns the keys of a client metrics subscription.</summary>
    /// <param name="own">The values set on the subscription.</param>
    public static IEnumerable<DescribedConfig> ClientMetrics(IReadOnlyDictionary<string, string> own)
    {
        ConfigValues values = ConfigValues.ParseValid(ConfigCatalog.ClientMetrics, own);
        foreach (ConfigKey key in ConfigCatalog.ClientMetrics.Keys)
        {
            yield return Describe(key, values.Text(key), WithOwn(key, own, ConfigSource.ClientMetrics, []), false);
        }

        foreach (DescribedConfig unknown in Unknown(ConfigCatalog.ClientMetrics, own, ConfigSource.ClientMetrics))
            yield return unknown;
    }

    // A value that cannot be parsed is shown as stored. The fallback that is in effect would look like the user's value.
    private static string? Stored(ConfigKey key, IReadOnlyDictionary<string, string> own) =>
        own.TryGetValue(key.Name, out string? text) ? key.Normalize(text) : null;

    private static IEnumerable<ConfigKey> Shown(ConfigCatalog catalog, IReadOnlyDictionary<string, string> given) =>
        catalog.Keys.Where(key => !key.IsListedOnlyIfSet || given.ContainsKey(key.Name));

    private static IReadOnlyList<ConfigSynonym> WithOwn(
        ConfigKey key,
        IReadOnlyDictionary<string, string> own,
        ConfigSource source,
        IReadOnlyList<ConfigSynonym> fallback
    ) =>
        own.TryGetValue(key.Name, out string? text)
            ? [new(key.Name, key.IsSensitive ? null : key.Normalize(text), source), .. fallback]
            : fallback;

    // Ordered by source, then by precedence of the name. As in Kafka, entries before the first one under the requested name are left out.
    private IReadOnlyList<ConfigSynonym> Synonyms(IReadOnlyList<string> names, string requested)
    {
        var all = new List<ConfigSynonym>();
        foreach ((ConfigSource source, IReadOnlyDictionary<string, string> values) in layers.Places)
        {
            foreach (string name in names)
            {
                if (values.TryGetValue(name, out string? text))
                    all.Add(Synonym(name, text, source));
            }
        }

        foreach (string name in names)
        {
            if (layers.Catalog.TryGet(name, out ConfigKey? key) && key.DefaultText is { } text)
                all.Add(Synonym(name, text, ConfigSource.Default));
        }

        return [.. all.SkipWhile(synonym => synonym.Name != requested)];
    }

    private ConfigSynonym Synonym(string name, string text, ConfigSource source) =>
        new(name, DynamicKeys.Find(name, layers.Catalog) is { IsSensitive: false } key ? key.Normalize(text) : null, source);

    private static DescribedConfig Describe(ConfigKey key, string? value, IReadOnlyList<ConfigSynonym> synonyms, bool isReadOnly) =>
        new(
            key.Name,
            key.IsSensitive ? null : value,
            synonyms.Count > 0 ? synonyms[0].Source : ConfigSource.Default,
            isReadOnly,
            key.IsSensitive,
            key.Type,
            key.Documentation,
            synonyms
        );

    private static DescribedConfig DescribeOther(string name, string value, IReadOnlyList<ConfigSynonym> synonyms)
    {
        ConfigKey? key = DynamicKeys.Find(name);
        bool isSensitive = key is null || key.IsSensitive;
        return new DescribedConfig(
            name,
            isSensitive ? null : value,
            synonyms.Count > 0 ? synonyms[0].Source : ConfigSource.Default,
            // As in Kafka, keys with the prefix of a listener are reported as read-only although they can be changed.
            !ThrottleKeys.TryGet(name, out _) && !PolicyKeys.IsKey(name),
            isSensitive,
            key?.Type ?? ConfigType.Unknown,
            key?.Documentation,
            synonyms
        );
    }

    private static IEnumerable<DescribedConfig> Unknown(
        ConfigCatalog catalog,
        IReadOnlyDictionary<string, string> own,
        ConfigSource source
    ) =>
        own
            .Keys.Where(name => !catalog.TryGet(name, out _))
            .Order(StringComparer.Ordinal)
            .Select(name => new DescribedConfig(name, null, source, false, true, ConfigType.Unknown, null, [new(name, null, source)]));
}
