using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Moldau.Broker.Configuration;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Storage;

namespace Moldau.Broker;

/// <summary>
/// Represents the configuration of a node, with Kafka's keys and defaults. There are properties for keys that several parts use; other keys
/// are read from <see cref="Values"/>. Immutable.
/// </summary>
/// <param name="Values">The configured values; other keys have their defaults.</param>
public sealed record NodeOptions(ConfigValues Values)
{
    /// <summary>Parses the keys and values of a properties file.</summary>
    /// <exception cref="ConfigException">A value is invalid.</exception>
    public static NodeOptions Parse(IEnumerable<KeyValuePair<string, string>> given) =>
        new(ConfigValues.Parse(ConfigCatalog.Broker, given));

    /// <summary>
    /// Gets the maximum number of unused log files that stay open; null for the default of the log store. Set by processes that know
    /// their limit of descriptors.
    /// </summary>
    public int? CachedLogFilesMax { get; init; }

    /// <summary>Gets the minimum level of the node's log messages at the start. Administrators can change it while the node runs.</summary>
    public LogLevel LogLevel { get; init; } = LogLevel.Information;

    /// <summary>Gets the built-in services that the host knows, whether it contains them or not.</summary>
    internal IReadOnlyList<ServiceSettings> Services { get; init; } = [];

    /// <summary>Gets the groups of cluster-wide settings, each after those that it needs.</summary>
    internal IEnumerable<SettingGroup> SettingGroups =>
        SettingGroup.OfNode.Concat(Services.Select(static each => each.Inherited).OfType<SettingGroup>());

    /// <summary>Gets <c>node.id</c>.</summary>
    public int NodeId => Values.Get(NodeKeys.NodeId);

    /// <summary>Gets whether the start formats log directories that are not formatted.</summary>
    public bool FormatsOnStart { get; init; } = true;

    /// <summary>Gets <c>broker.rack</c>.</summary>
    public string? Rack => Values.Get(NodeKeys.BrokerRack) is { Length: > 0 } rack ? rack : null;

    /// <summary>
    /// Gets <c>log.dirs</c>, or <c>log.dir</c> if it is not set. A node that is only a controller needs neither with
    /// <c>metadata.log.dir</c>.
    /// </summary>
    public IReadOnlyList<string> LogDirs =>
        NeedsOnlyMetadataLogDir
            ? [Values.Get(QuorumKeys.MetadataLogDir)!]
            : Values.Get(LogKeys.LogDirs) ?? Values.Get(LogKeys.LogDir) ?? [];

    /// <summary>Returns whether <c>cordoned.log.dirs</c> contains the directory or <c>*</c>.</summary>
    public bool IsCordoned(string directory) =>
        (Values.Get(LogKeys.CordonedLogDirs) ?? []).Any(named => named == "*" || Path.GetFullPath(named) == Path.GetFullPath(directory));

    /// <summary>Gets <c>metadata.log.dir</c>, or the first of <see cref="LogDirs"/> if it is not set.</summary>
    public string MetadataLogDir =>
        Values.Get(QuorumKeys.MetadataLogDir) is { } apart
            ? LogDirs.FirstOrDefault(directory => FullPath(directory) == FullPath(apart)) ?? apart
            : LogDirs[0];

    /// <summary>Gets <c>moldau.durability</c>.</summary>
    public FlushPolicy Durability => Values.Get(MoldauKeys.Durability) == "pagecache" ? FlushPolicy.PageCache : FlushPolicy.Fsync;

    /// <summary>Gets <c>socket.send.buffer.bytes</c>.</summary>
    public int SocketSendBufferBytes => Values.Get(ListenerKeys.SocketSendBufferBytes);

    /// <summary>
    /// Gets <c>socket.receive.buffer.bytes</c>; 0 if it is not set, because a fixed size would disable the automatic sizing of the
    /// operating system.
    /// </summary>
    public int SocketReceiveBufferBytes =>
        Values.Has(ListenerKeys.SocketReceiveBufferBytes) ? Values.Get(ListenerKeys.SocketReceiveBufferBytes) : 0;

    /// <summary>Gets <c>socket.listen.backlog.size</c>; null if it is not set.</summary>
    public int? SocketListenBacklogSize =>
        Values.Has(ListenerKeys.SocketListenBacklogSize) ? Values.Get(ListenerKeys.SocketListenBacklogSize) : null;

    /// <summary>Gets the listeners, from <c>listeners</c> and the keys that refer to them.</summary>
    public ImmutableArray<ListenerOptions> Listeners => ListenerOptions.From(Values);

    /// <summary>
    /// Gets the listeners at which other nodes reach the controller, in the order of <c>controller.listener.names</c>. They prefer the
    /// first.
    /// </summary>
    public IReadOnlyList<ListenerOptions> ControllerListeners
    {
        get
        {
            IEnumerable<ListenerOptions> serving = Listeners.Where(static listener => listener.ServesController);
            return Values.Get(ListenerKeys.ControllerListenerNames) is { Count: > 0 } names
                ?
                [
                    .. serving.OrderBy(listener =>
                        names.TakeWhile(name => !name.Equals(listener.Name, StringComparison.OrdinalIgnoreCase)).Count()
                    ),
                ]
                : [.. serving.Take(1)];
        }
    }

    private bool NeedsOnlyMetadataLogDir =>
        !Values.Has(LogKeys.LogDirs)
        && !Values.Has(LogKeys.LogDir)
        && Values.Get(QuorumKeys.MetadataLogDir) is not null
        && NodeRoles.OrBoth(Values).IsControllerAlone;

    private static string FullPath(string directory) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));

    /// <summary>Returns all configured keys and values, including those of single listeners and of plugins.</summary>
    internal IReadOnlyDictionary<string, string> FileValues() =>
        new Dictionary<string, string>(Values.Given.Concat(Values.Others), StringComparer.Ordinal);
}
