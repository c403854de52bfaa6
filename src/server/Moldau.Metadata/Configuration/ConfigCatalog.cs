using System.Diagnostics.CodeAnalysis;
using Moldau.Protocol;

namespace Moldau.Metadata.Configuration;

/// <summary>Represents all configuration keys of one resource type. Immutable.</summary>
public sealed class ConfigCatalog
{
    private readonly Dictionary<string, ConfigKey> byName;

    /// <summary>Initializes a catalog with the keys of sections.</summary>
    public ConfigCatalog(string scope, params IReadOnlyList<KeySection> sections)
    {
        Scope = scope;
        Sections = sections;
        Keys = [.. sections.SelectMany(section => section.Keys).OrderBy(key => key.Name, StringComparer.Ordinal)];
        byName = Keys.ToDictionary(key => key.Name, StringComparer.Ordinal);
    }

    /// <summary>
    /// Gets the keys of a node, without those that its host adds for built-in services. They are set in its file, or dynamically for one
    /// broker or for all.
    /// </summary>
    public static ConfigCatalog Broker { get; } =
        new(
            "broker",
            NodeKeys.Section,
            ListenerKeys.Section,
            QuorumKeys.Section,
            TopicDefaultKeys.Section,
            LogKeys.Section,
            RetentionKeys.Section,
            ReplicationKeys.Section,
            OffsetKeys.Section,
            GroupKeys.Section,
            StreamsGroupKeys.Section,
            ShareGroupKeys.Section,
            TransactionKeys.Section,
            QuotaKeys.Section,
            RemoteStorageKeys.Section,
            SslKeys.Section,
            SaslKeys.Section,
            OAuthKeys.Section,
            MoldauKeys.Section,
            BackupConfigKeys.Section
        );

    /// <summary>Gets the keys of the authorizer, which are set in the file of a node.</summary>
    public static ConfigCatalog Authorizer { get; } = new("authorizer", AuthorizerKeys.Section);

    /// <summary>Gets the keys of <c>__remote_log_metadata</c>, which are set in the file of a node with a prefix.</summary>
    public static ConfigCatalog RemoteLogTopic { get; } = new("remote log metadata", RemoteLogTopicKeys.Section);

    /// <summary>Gets the keys of a topic.</summary>
    public static ConfigCatalog Topic { get; } = new("topic", TopicKeys.Section);

    /// <summary>Gets the keys of a group.</summary>
    public static ConfigCatalog Group { get; } = new("group", GroupConfigKeys.Section);

    /// <summary>Gets the keys of a client metrics subscription.</summary>
    public static ConfigCatalog ClientMetrics { get; } = new("client-metrics", ClientMetricsKeys.Section);

    /// <summary>Gets the name of the resource type for error messages.</summary>
    public string Scope { get; }

    /// <summary>Gets the keys by subject, in order of declaration.</summary>
    public IReadOnlyList<KeySection> Sections { get; }

    /// <summary>Gets the keys in ordinal order of their names.</summary>
    public IReadOnlyList<ConfigKey> Keys { get; }

    /// <summary>Returns a catalog with further sections.</summary>
    public ConfigCatalog With(IEnumerable<KeySection> sections) => new(Scope, [.. Sections, .. sections]);

    /// <summary>Returns whether a name has one of the <see cref="KeySection.OpenPrefixes"/>.</summary>
    public bool IsOpen(string name) =>
        Sections.Any(section => section.OpenPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)));

    /// <summary>Gets the key with a name.</summary>
    public bool TryGet(string name, [NotNullWhen(true)] out ConfigKey? key) => byName.TryGetValue(name, out key);

    /// <summary>Returns the key name that is most similar to an unknown name, for error messages; null when none is similar.</summary>
    public string? Nearest(string unknown) => NearestName.Among(Keys.Select(key => key.Name), unknown);
}
