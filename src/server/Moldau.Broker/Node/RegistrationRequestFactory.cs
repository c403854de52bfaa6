using Moldau.Broker.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Storage;

namespace Moldau.Broker.Node;

/// <summary>Creates the requests with which a node registers with the active controller.</summary>
/// <param name="options">The configuration of the node.</param>
/// <param name="listeners">The listeners with their actual ports.</param>
/// <param name="clusterId">The cluster id from the log directories.</param>
/// <param name="incarnation">The random id of this run.</param>
internal sealed class RegistrationRequestFactory(
    NodeOptions options,
    IReadOnlyList<ListenerOptions> listeners,
    string clusterId,
    Uuid incarnation
)
{
    private static readonly KeyValuePair<string, LevelRange> Failover = new(FeatureCatalog.FastFailover, new LevelRange(0, 1));

    private static readonly KeyValuePair<string, LevelRange> Points = new(
        FeatureCatalog.RestorePoints,
        new LevelRange(0, FeatureCatalog.GapRecordsLevel)
    );

    private static IEnumerable<KeyValuePair<string, LevelRange>> Features =>
        FeatureCatalog.Supported.Append(
            KeyValuePair.Create(FeatureCatalog.MoldauVersion, new LevelRange(0, FeatureCatalog.MoldauWithPolicies))
        );

    private IEnumerable<KeyValuePair<string, LevelRange>> Demotion =>
        options.Values.Get(MoldauKeys.DemotionEnable) ? [new(FeatureCatalog.Demotion, new LevelRange(0, 1))] : [];

    // They tell new brokers whom to ask for cluster-wide settings. Controllers store them as features that are not in use.
    private IEnumerable<KeyValuePair<string, LevelRange>> UsedGroups =>
        options
            .SettingGroups.Where(each => each.IsOn(options.Values))
            .Select(static each => KeyValuePair.Create(each.Feature, new LevelRange(0, 1)));

    private IEnumerable<KeyValuePair<string, LevelRange>> BrokerFeatures =>
        Features
            .Concat(UsedGroups)
            .Concat(Demotion)
            .Concat(FastFailover.MayBeFencedEarly(options.Values) ? [Failover] : [])
            .Concat(BackupOptions.From(options.Values)?.WindowMs > 0 ? [Points] : []);

    /// <summary>Returns the registration as a broker, with the log directories that are online.</summary>
    public BrokerRegistrationRequest ForBroker(LogStore store)
    {
        var request = new BrokerRegistrationRequest
        {
            BrokerId = options.NodeId,
            ClusterId = clusterId,
            IncarnationId = incarnation,
            Rack = options.Rack,
        };
        foreach (ListenerOptions listener in listeners.Where(listener => listener is { ServesBroker: true, IsAdvertised: true }))
        {
            BrokerRegistrationRequest.Listener entry = request.Listeners.Add();
            entry.Name = listener.Name;
            entry.Host = listener.AdvertisedHost;
            entry.Port = (ushort)listener.AdvertisedPort;
            entry.SecurityProtocol = ProtocolIdOf(listener.SecurityProtocol);
        }

        foreach ((string name, LevelRange range) in BrokerFeatures)
        {
            BrokerRegistrationRequest.Feature feature = request.Features.Add();
            feature.Name = name;
            feature.MinSupportedVersion = range.Min;
            feature.MaxSupportedVersion = range.Max;
        }

        // Directories that fail after this are reported by the first heartbeat.
        foreach (LogDirectory directory in store.Directories.Where(static each => each.Id != Uuid.Zero && !each.IsOffline))
            request.LogDirs.Add(directory.Id);
        return request;
    }

    /// <summary>Returns the registration as a controller (KIP-919).</summary>
    public ControllerRegistrationRequest ForController()
    {
        var request = new ControllerRegistrationRequest { ControllerId = options.NodeId, IncarnationId = incarnation };
        foreach (ListenerOptions listener in listeners.Where(listener => listener.ServesController))
        {
            ControllerRegistrationRequest.Listener entry = request.Listeners.Add();
            entry.Name = listener.Name;
            entry.Host = listener.AdvertisedHost;
            entry.Port = (ushort)listener.AdvertisedPort;
            entry.SecurityProtocol = ProtocolIdOf(listener.SecurityProtocol);
        }

        foreach ((string name, LevelRange range) in Features.Append(Failover).Concat(Demotion))
        {
            ControllerRegistrationRequest.Feature feature = request.Features.Add();
            feature.Name = name;
            feature.MinSupportedVersion = range.Min;
            feature.MaxSupportedVersion = range.Max;
        }

        return request;
    }

    private static short ProtocolIdOf(string name) =>
        name switch
        {
            "PLAINTEXT" => 0,
            "SSL" => 1,
            "SASL_PLAINTEXT" => 2,
            "SASL_SSL" => 3,
            _ => throw new NodeStartException($"security protocol {name} is unknown; expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"),
        };
}
