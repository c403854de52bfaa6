using Moldau.Broker;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Configuration;
using Moldau.Broker.Quorum;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.ObjectStores;

namespace Moldau.Starting;

/// <summary>
/// Fits the options of <c>moldau start</c> to a restored directory. Its file may be that of the original node: a drill then leaves out all
/// that would write where the original does.
/// </summary>
/// <param name="restored">What the restore has left in the directory.</param>
/// <param name="given">The configuration as the options describe it.</param>
internal sealed class RestoredStart(RestoredSettings restored, NodeOptions given)
{
    private readonly ConfigValues values = given.Values;
    private readonly List<KeyValuePair<string, string>> defaults = [];
    private readonly HashSet<string> ignored = [];
    private readonly List<string> warnings = [];

    /// <summary>Returns the configuration.</summary>
    /// <exception cref="ConfigException">It is invalid.</exception>
    public NodeConfiguration Load(StartSettings settings)
    {
        if (restored.DrillOf is { } origin)
            settings = Isolate(settings, origin);
        if (restored.Cluster is not null && settings is { ConfigFile: null, Cluster: null, HasKafkaDefaults: false })
            settings = settings with { Cluster = restored.Cluster, Node = restored.Node };
        else if (restored is { Cluster: not null, OriginId: not null })
            NameVoters();
        defaults.AddRange(restored.Besides([.. values.Given.Keys.Concat(values.Others.Keys).Except(ignored)]));
        NodeConfiguration loaded = (
            settings with
            {
                Sets = [.. defaults.Select(static each => $"{each.Key}={each.Value}"), .. settings.Sets],
            }
        ).Load();
        return loaded with { Warnings = [.. loaded.Warnings, .. warnings], IsDrill = restored.DrillOf is not null };
    }

    private static bool IsOfIdleService(string key) => ProgramServices.All.Any(service => !service.RunsInDrill && service.Owns(key));

    private static bool IsOfStore(string key) =>
        key.StartsWith(MoldauKeys.Store.Name, StringComparison.Ordinal)
        || key.StartsWith("moldau.backup.", StringComparison.Ordinal)
        || key.EndsWith("storage.backend.class", StringComparison.Ordinal);

    private static bool IsLocalPath(string key) =>
        key == MoldauKeys.AuditFile.Name || key.EndsWith(".cache.path", StringComparison.Ordinal);

    private StartSettings Isolate(StartSettings settings, string origin)
    {
        IReadOnlyList<KeyValuePair<string, string>> file = settings.ReadKeys();
        StoreSettings? store = StoreOptions.Find(values);
        bool namesOrigin = store is not null && store.IsSamePlace(StoreSettings.ParseOther(origin, StoreOptions.PluginKeys(values))),
            lacksStore = store is null || namesOrigin;
        ignored.UnionWith(
            file.Select(static each => each.Key).Where(key => IsOfIdleService(key) || IsLocalPath(key) || (lacksStore && IsOfStore(key)))
        );
        // The restore's own list follows, and replaces this one.
        if (lacksStore && values.Get(RemoteStorageKeys.RemoteLogStorageSystemEnable))
            defaults.Add(new(BackupConfigKeys.Origins.Name, origin));
        if (ignored.Contains(MoldauKeys.AuditFile.Name))
            defaults.Add(new(MoldauKeys.AuditFile.Name, Path.Join(given.MetadataLogDir, "audit.log")));
        SortedSet<string> named = new(ignored, StringComparer.Ordinal);
        named.UnionWith(values.Given.Keys.Concat(values.Others.Keys).Where(IsOfIdleService));
        if (TelemetryExport.IsWanted)
            named.Add(TelemetryExport.Endpoint);
        if (named.Count > 0)
        {
            warnings.Add(
                $"a drill writes nothing outside its cluster, and ignores {string.Join(", ", named)}. To keep the cluster for good, give "
                    + $"it an object store of its own and remove the line '{RestoredSettings.DrillKey}' from "
                    + $"{Path.Join(given.MetadataLogDir, RestoredSettings.FileName)}"
            );
        }

        return settings with
        {
            FileKeys = [.. file.Where(each => !ignored.Contains(each.Key))],
            IgnoresOption = IsOfIdleService,
        };
    }

    // The file of a dynamic quorum names no voters, and neither does a snapshot that was made for --cluster. In the files of
    // 'moldau security init' the bootstrap servers are the nodes 1, 2 and so on.
    private void NameVoters()
    {
        if (values.Get(QuorumKeys.ControllerQuorumVoters) is { Count: > 0 } || !NodeRoles.OrBoth(values).IsController)
            return;
        IReadOnlyList<string> servers = values.Get(QuorumKeys.ControllerQuorumBootstrapServers) ?? [];
        ListenerOptions own = given.ControllerListeners[0];
        if (
            servers.ElementAtOrDefault(given.NodeId - 1) is { } entry
            && ControllerAddress.ParseServer(entry) is var server
            && (server.Host, server.Port) == (own.AdvertisedHost, own.AdvertisedPort)
        )
            defaults.Add(
                new(QuorumKeys.ControllerQuorumVoters.Name, string.Join(',', servers.Select(static (each, index) => $"{index + 1}@{each}")))
            );
        else
        {
            warnings.Add(
                $"this directory was restored for a quorum with {QuorumKeys.ControllerQuorumVoters.Name}, which is not set. If the node "
                    + "finds no controller, set that key, or restore again with --node-config and the file of each node"
            );
        }
    }
}
