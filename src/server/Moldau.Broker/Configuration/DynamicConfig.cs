using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Moldau.Broker.Publishing;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Configuration.Rules;
using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Metadata.Policies;
using Moldau.Protocol;

namespace Moldau.Broker.Configuration;

/// <summary>
/// Represents the current configuration of the node: its file, overridden by the dynamic configuration of all brokers and of this broker
/// (KIP-226). The metadata publisher updates it before requests see the new image. Users of a value read <see cref="Current"/> each time or
/// register with <see cref="WhenChanged"/>. Reads take no lock.
/// </summary>
internal sealed class DynamicConfig(NodeOptions atStart, ILogger logger) : IMetadataObserver
{
    private readonly IReadOnlyDictionary<string, string> file = atStart.FileValues();
    private readonly List<Action<NodeOptions>> listeners = [];
    private readonly List<Func<ConfigValues, Task<string?>>> checks = [];
    private volatile NodeOptions current = atStart;
    private volatile CachedLayers? cached;
    private ConfigLayers? inForce;
    private IReadOnlyList<string> withheld = [];
    private bool areLoginsFixed;

    /// <summary>Gets the configuration of the file, which was checked when the node started.</summary>
    public NodeOptions AtStart { get; } = atStart;

    public NodeOptions Current => current;

    /// <summary>
    /// Called after the image that has everything that was committed before the node started. Later changes of keys that decide who can
    /// log in are ignored until the next start.
    /// </summary>
    public void FixLogins() => areLoginsFixed = true;

    /// <summary>Registers an action that is called after every change. Not thread-safe: only called while the node starts.</summary>
    public void WhenChanged(Action<NodeOptions> apply) => listeners.Add(apply);

    /// <summary>
    /// Registers a check of what the security of listeners would become, which returns an objection or null: for values that only the node
    /// itself can check, such as the names of files. Not thread-safe: only called while the node starts.
    /// </summary>
    public void CheckChanges(Func<ConfigValues, Task<string?>> check) => checks.Add(check);

    /// <summary>Gets or sets the function that returns why the named listener cannot use its truststore's file, or null.</summary>
    public Func<string, Task<string?>> CheckTruststore { get; set; } = static _ => Task.FromResult<string?>(null);

    /// <summary>Gets or sets the function that reads the keystores and truststores of the listeners again.</summary>
    public Func<Task> ReloadCertificates { get; set; } = static () => Task.CompletedTask;

    /// <summary>
    /// Returns whether a change gives a key of a listener's truststore the value that it has from the file. That is how Kafka is told to
    /// read the truststore again. The controllers cannot tell it from a change of who is trusted, so it is not sent to them.
    /// </summary>
    public bool RestatesTruststore(ConfigChange change) =>
        change is { Operation: ConfigOperation.Set, Value: { } value }
        && ListenerPrefix.TryGetKey(change.Name, out ConfigKey? key)
        && key.Name.StartsWith("ssl.truststore.", StringComparison.Ordinal)
        && cached?.Broker.ContainsKey(change.Name) != true
        && key.Normalize(value)
            == (new ListenerValues(current.Values, ListenerPrefix.ListenerOf(change.Name)!).Text(key.Name) ?? key.DefaultText);

    /// <summary>Returns why the dynamic configuration of this broker must not be changed; null if it may be.</summary>
    /// <param name="changes">The changes.</param>
    /// <param name="replacesAll">Whether keys that are not among the changes are deleted.</param>
    public async Task<string?> FindObjectionAsync(IReadOnlyCollection<ConfigChange> changes, bool replacesAll)
    {
        if (!replacesAll && changes.All(RestatesTruststore))
            return await FindTruststoreObjectionAsync(changes);
        ConfigLayers now = cached?.Layers ?? new ConfigLayers(file);
        // The controller may be one of Apache Kafka, which stores these changes.
        string? refusal = changes
            .Where(change => IsNew(change, now) && !RestatesTruststore(change))
            .Select(static change => DynamicKeys.LoginObjection(change.Name))
            .FirstOrDefault(static reason => reason is not null);
        if (refusal is not null)
            return refusal;
        var broker = new Dictionary<string, string>(replacesAll ? [] : now.Broker, StringComparer.Ordinal);
        foreach ((string name, ConfigOperation operation, string? value) in changes)
        {
            if (operation == ConfigOperation.Delete)
                broker.Remove(name);
            else if (operation == ConfigOperation.Set && value is not null)
                broker[name] = value;
            else if (operation == ConfigOperation.Append)
                broker[name] = broker.TryGetValue(name, out string? before) ? $"{before},{value}" : value ?? "";
        }

        ConfigValues next = new ConfigLayers(file, now.Cluster, broker).Node();
        if (
            changes.Any(static change => change.Name == LogKeys.CordonedLogDirs.Name)
            && CrossChecks.DirectoryObjection(next) is { } directories
        )
            return directories.Message;

        // Other changes, such as the throttles of a reassignment, must be possible while a stored login is invalid or a certificate is
        // missing.
        if (!replacesAll && !changes.Any(static change => DynamicKeys.Find(change.Name) is { } key && ListenerOverrides.IsSecurity(key)))
            return null;
        foreach (Func<ConfigValues, Task<string?>> check in checks)
        {
            if (await check(next) is { } objection)
                return objection;
        }

        return null;
    }

    private async Task<string?> FindTruststoreObjectionAsync(IEnumerable<ConfigChange> restated)
    {
        foreach (string listener in restated.Select(static change => ListenerPrefix.ListenerOf(change.Name)!).Distinct())
        {
            if (await CheckTruststore(listener) is { } objection)
                return objection;
        }

        return null;
    }

    /// <summary>Returns a judge of the topics in an image, which inherit the defaults of this node.</summary>
    public PolicyJudge JudgeOf(MetadataImage image) =>
        new(image, TopicPolicies.Of(image), LayersOf(image.Configs).Topic(ImmutableDictionary<string, string>.Empty).Text);

    /// <summary>Returns the node's configuration in an image, by source.</summary>
    public ConfigLayers LayersOf(ConfigurationsImage image)
    {
        ImmutableSortedDictionary<string, string> cluster = image.Of(ConfigResource.ClusterDefault),
            broker = image.Of(ConfigResource.Broker(AtStart.NodeId));
        CachedLayers? last = cached;
        if (last is not null && ReferenceEquals(last.Cluster, cluster) && ReferenceEquals(last.Broker, broker))
            return last.Layers;
        var layers = new ConfigLayers(file, cluster, broker, AtStart.Values.Catalog);
        cached = new CachedLayers(cluster, broker, layers);
        return layers;
    }

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        ConfigResource self = ConfigResource.Broker(AtStart.NodeId);
        if (!delta.ChangedConfigs().Any(resource => resource == ConfigResource.ClusterDefault || resource == self))
            return;
        IReadOnlyList<string> ignoredBefore = LayersOf(delta.Image.Configs).Ignored;
        ConfigLayers layers = LayersOf(image.Configs);
        foreach (string reason in layers.Ignored.Except(ignoredBefore))
            logger.ConfigIgnored(reason);
        inForce = areLoginsFixed ? KeepLogins(layers) : layers;
        NodeOptions next = AtStart with { Values = inForce.Node() };
        // The program may have stored it, with the same data or as another node.
        if (ServiceSettings.Objection(next, key => next.Values.Get(key) && !current.Values.Get(key)) is { } objection)
            logger.ConfigIgnored(objection.Message);
        current = next;
        foreach (Action<NodeOptions> apply in listeners)
            Apply(apply, next);
    }

    private static bool IsNew(ConfigChange change, ConfigLayers now) =>
        change.Operation != ConfigOperation.Delete && now.Broker.GetValueOrDefault(change.Name) != change.Value;

    // The controllers refuse such changes, but one of Apache Kafka or of an earlier version may have stored them.
    private ConfigLayers KeepLogins(ConfigLayers next)
    {
        var reasons = new List<string>();
        var kept = new ConfigLayers(
            file,
            Keep(next.Cluster, inForce?.Cluster, reasons),
            Keep(next.Broker, inForce?.Broker, reasons),
            next.Catalog
        );
        foreach (string reason in reasons.Except(withheld))
            logger.ConfigIgnored(reason);
        withheld = reasons;
        return kept;
    }

    // A value that was deleted is no longer in effect: what the file says applies instead.
    private static Dictionary<string, string> Keep(
        IReadOnlyDictionary<string, string> next,
        IReadOnlyDictionary<string, string>? now,
        List<string> reasons
    )
    {
        var kept = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach ((string name, string value) in next)
        {
            string? before = now?.GetValueOrDefault(name);
            if (before == value || DynamicKeys.LoginObjection(name) is not { } reason)
            {
                kept[name] = value;
                continue;
            }

            reasons.Add(reason);
            if (before is not null)
                kept[name] = before;
        }

        return kept;
    }

    // A stored value must not end the node: it would end again at each start, and nobody could correct the value.
    private void Apply(Action<NodeOptions> apply, NodeOptions next)
    {
        try
        {
            apply(next);
        }
        catch (Exception e) when (e is not InvariantViolationException)
        {
            logger.ConfigNotApplied(e);
        }
    }

    private sealed record CachedLayers(
        ImmutableSortedDictionary<string, string> Cluster,
        ImmutableSortedDictionary<string, string> Broker,
        ConfigLayers Layers
    );
}
