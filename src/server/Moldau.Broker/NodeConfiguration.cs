using Moldau.Broker.Configuration;
using Moldau.Broker.Requests.Authentication;
using Moldau.Broker.Tiering.Objects;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.ServiceSupport.Providers;

namespace Moldau.Broker;

/// <summary>
/// Represents the configuration that a user gives a node: an Apache Kafka properties file, keys on the command line, both, or nothing.
/// </summary>
/// <param name="Options">The options of the node.</param>
/// <param name="Warnings">A sentence for each key that is accepted but has no effect.</param>
public sealed record NodeConfiguration(NodeOptions Options, IReadOnlyList<string> Warnings)
{
    /// <summary>
    /// Defaults of a node without a file: a combined broker and controller on the loopback address, with internal topics that need only one
    /// replica.
    /// </summary>
    private static readonly KeyValuePair<string, string>[] DefaultsWithoutFile =
    [
        new("node.id", "1"),
        new("process.roles", "broker,controller"),
        new("listeners", "PLAINTEXT://127.0.0.1:9092"),
        new("log.dirs", "moldau-data"),
        new("offsets.topic.replication.factor", "1"),
        new("transaction.state.log.replication.factor", "1"),
        new("transaction.state.log.min.isr", "1"),
        new("share.coordinator.state.topic.replication.factor", "1"),
        new("share.coordinator.state.topic.min.isr", "1"),
    ];

    /// <summary>Gets whether the node belongs to a drill: a restored cluster whose origin may still run.</summary>
    internal bool IsDrill { get; init; }

    /// <summary>Reads and validates the configuration of a node without built-in services.</summary>
    /// <exception cref="ConfigException">The configuration is invalid. The message lists all errors.</exception>
    public static NodeConfiguration Load(
        string? fileText,
        IEnumerable<KeyValuePair<string, string>> sets,
        IConfigSources? sources = null
    ) => Load(fileText, sets, sources, []);

    /// <summary>Reads and validates a configuration: names, values, and combinations of values.</summary>
    /// <param name="fileText">
    /// Text of a properties file; null if there is none. Without a file, the log directories are formatted on the first start; with a file,
    /// they must have been formatted before, as in Kafka.
    /// </param>
    /// <param name="sets">Keys that override those of the file. The last value of a key wins.</param>
    /// <param name="sources">The environment and files that <c>config.providers</c> can read; null for none.</param>
    /// <param name="services">The built-in services that the host knows.</param>
    /// <exception cref="ConfigException">The configuration is invalid. The message lists all errors.</exception>
    internal static NodeConfiguration Load(
        string? fileText,
        IEnumerable<KeyValuePair<string, string>> sets,
        IConfigSources? sources,
        IReadOnlyList<ServiceSettings> services
    )
    {
        sources ??= NoSources.Instance;
        ConfigCatalog catalog = ServiceSettings.CatalogOf(services);
        var complaints = new Complaints();
        Dictionary<string, string> given = fileText is null ? new(StringComparer.Ordinal) : ReadFile(fileText, complaints);
        foreach ((string name, string value) in sets)
            given[ListenerPrefix.Normalize(name)] = value;
        List<string> warnings = [.. RemoveUnknownKeys(given, catalog, complaints)];
        ConfigProviders.Resolve(given, sources, complaints);
        if (JaasFile.Find(sources, warnings) is { } jaas)
            given.TryAdd(MoldauKeys.JaasConfig.Name, jaas);
        bool hasAuthorizer = given.GetValueOrDefault(SaslKeys.AuthorizerClassName.Name) is { Length: > 0 };
        string[] named = [.. given.Keys];
        bool isTiered = StoreOptions.TurnOnForUrl(given);
        // Those who read these keys report the ones without effect.
        bool IsRead(string name) =>
            (hasAuthorizer && AuthorizerOptions.IsKey(name)) || (isTiered && StoreOptions.IsPluginKey(name, given)) || catalog.IsOpen(name);
        string[] forInheritedStore = ClusterWideSettings.MayInheritStore(given)
            ? [.. named.Where(name => StoreOptions.IsPluginKey(name, given))]
            : [];
        warnings.AddRange(
            forInheritedStore.Select(static name => $"{name} has no effect unless this broker inherits the object store of its cluster")
        );
        warnings.AddRange(
            EffectNotes.Each(
                named.Except(forInheritedStore).Select(name => (name, IsRead(name) ? KeyEffect.InForce : EffectOf(name, catalog)))
            )
        );
        foreach ((string name, string value) in fileText is null ? DefaultsWithoutFile : [])
            given.TryAdd(name, value);
        ConfigValues values = Parse(given, catalog, complaints);
        warnings.AddRange(
            from pair in values.Given.OrderBy(static pair => pair.Key, StringComparer.Ordinal)
            let note = catalog.TryGet(pair.Key, out ConfigKey? key) ? LimitedValues.Note(key, pair.Value, false) : null
            where note is not null
            select note
        );
        var options = new NodeOptions(values) { FormatsOnStart = fileText is null, Services = services };
        StartChecks.Run(options, warnings, complaints);
        if (isTiered)
            complaints.Check(() => warnings.AddRange(SegmentObjectOptions.From(values).Warnings));
        complaints.ThrowIfAny();
        return new NodeConfiguration(options, warnings);
    }

    /// <summary>Parses a setting in the form <c>key=value</c>.</summary>
    /// <exception cref="ConfigException">The equals sign or the key is missing.</exception>
    public static KeyValuePair<string, string> ParseSet(string text)
    {
        int equals = text.IndexOf('=');
        return equals > 0
            ? new KeyValuePair<string, string>(text[..equals].Trim(), text[(equals + 1)..])
            : throw new ConfigException(text, null, "expected key=value");
    }

    private static Dictionary<string, string> ReadFile(string text, Complaints complaints)
    {
        var given = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (
            IGrouping<string, KeyValuePair<string, string>> same in ParseFile(text)
                .GroupBy(static pair => ListenerPrefix.Normalize(pair.Key), StringComparer.Ordinal)
        )
        {
            given[same.Key] = same.Last().Value;
            if (same.Any(pair => pair.Value != same.Last().Value))
                complaints.Add(ConfigException.Contradiction(same.Key, same.Select(static pair => pair.Key)));
        }

        return given;
    }

    /// <summary>Returns the keys of a properties file.</summary>
    /// <exception cref="ConfigException">It is malformed.</exception>
    internal static IReadOnlyList<KeyValuePair<string, string>> ParseFile(string text)
    {
        try
        {
            return PropertiesText.Parse(text);
        }
        catch (FormatException e)
        {
            throw ConfigException.Malformed(e.Message);
        }
    }

    // Unknown keys are ignored with a warning, as in Kafka. Unlike in Kafka, a name that is similar to a key is an error, because it is
    // probably a typo.
    private static IEnumerable<string> RemoveUnknownKeys(Dictionary<string, string> given, ConfigCatalog catalog, Complaints complaints)
    {
        List<string> ignored = [];
        foreach (
            string name in given
                .Keys.Where(name => !IsKnown(name, catalog) && !StoreOptions.IsPluginKey(name, given))
                .Order(StringComparer.Ordinal)
        )
        {
            if (PolicyKeys.IsKey(name))
                complaints.Add(
                    new ConfigException(
                        name,
                        given[name],
                        "a topic policy is a dynamic config: set it with 'moldau apply' or 'moldau config set cluster'"
                    )
                );
            else if (SchemaKeys.ObjectionForBrokers(name, given[name]) is { } unenforced)
                complaints.Add(new ConfigException(name, given[name], unenforced));
            else if (ForeignKeys.LikelyMeant(name, catalog) is { } meant)
                complaints.Add(ConfigException.Unknown(name, meant));
            else
                ignored.Add(name);
            given.Remove(name);
        }

        return ForeignKeys.IgnoredNote(ignored) is { } note ? [note] : [];
    }

    /// <summary>Returns whether a node reads a name. Those for single listeners are checked when the listeners are known.</summary>
    internal static bool IsKnown(string name, ConfigCatalog catalog) =>
        catalog.TryGet(name, out _) || ListenerPrefix.IsOfListener(name) || ForeignKeys.IsOfPlugin(name) || catalog.IsOpen(name);

    private static ConfigValues Parse(Dictionary<string, string> given, ConfigCatalog catalog, Complaints complaints)
    {
        foreach ((string name, string text) in given.OrderBy(static pair => pair.Key, StringComparer.Ordinal).ToArray())
        {
            if (!complaints.Concern(name) && catalog.TryGet(name, out ConfigKey? key))
                complaints.CheckValue(() => key.Check(text));
            if (complaints.Concern(name))
                given.Remove(name);
        }

        AddSynonyms(given);
        return ConfigValues.Parse(catalog, given);
    }

    private static KeyEffect EffectOf(string name, ConfigCatalog catalog) =>
        catalog.TryGet(name, out ConfigKey? key) || ListenerValues.TryGetKey(name, out key) ? key.Effect
        : name.StartsWith(NodeKeys.ConfigProviders.Name, StringComparison.Ordinal)
        || NetworkOptions.IsListenerLimit(name)
        || PlaintextAuthenticator.IsListenerKey(name)
            ? KeyEffect.InForce
        : KeyEffect.None;

    // As in Kafka, broker.id is a synonym of node.id.
    private static void AddSynonyms(Dictionary<string, string> given)
    {
        if (given.TryGetValue(NodeKeys.NodeId.Name, out string? id))
            given.TryAdd(NodeKeys.BrokerId.Name, id);
        else if (given.TryGetValue(NodeKeys.BrokerId.Name, out id))
            given[NodeKeys.NodeId.Name] = id;
    }

    private sealed class NoSources : IConfigSources
    {
        public static NoSources Instance { get; } = new();

        public string? Variable(string name) => null;

        public byte[]? File(string path) => null;

        public string? RealPath(string path) => null;
    }
}
