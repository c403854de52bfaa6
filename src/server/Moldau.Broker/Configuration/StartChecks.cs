using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Configuration.Rules;

namespace Moldau.Broker.Configuration;

/// <summary>
/// Checks at the start that the values of a configuration fit together: node id, roles, quorum, listeners, and the rules that also apply to
/// dynamic changes.
/// </summary>
internal static class StartChecks
{
    // Keys that the checks of roles, quorum and listeners use. If one of them has an unreadable value, these checks would report errors
    // that only follow from it.
    private static readonly string[] TopologyKeys =
    [
        NodeKeys.NodeId.Name,
        NodeKeys.BrokerId.Name,
        NodeKeys.ProcessRoles.Name,
        QuorumKeys.ControllerQuorumVoters.Name,
        QuorumKeys.ControllerQuorumBootstrapServers.Name,
        ListenerKeys.Listeners.Name,
        ListenerKeys.AdvertisedListeners.Name,
        ListenerKeys.ControllerListenerNames.Name,
        ListenerKeys.ListenerSecurityProtocolMap.Name,
        ListenerKeys.InterBrokerListenerName.Name,
        ListenerKeys.SecurityInterBrokerProtocol.Name,
    ];

    /// <summary>Runs all checks.</summary>
    /// <param name="node">The configuration without unreadable values.</param>
    /// <param name="warnings">Receives a sentence for each value without effect.</param>
    /// <param name="complaints">Receives the errors.</param>
    public static void Run(NodeOptions node, ICollection<string> warnings, Complaints complaints)
    {
        ConfigValues values = node.Values;
        complaints.Check(() => CheckNodeId(values));
        complaints.Check(() => CheckDirectories(values));
        complaints.Check(() => StorageOptions.CheckJournalDirectory(node, warnings));
        if (!complaints.Concern(TopologyKeys))
            CheckTopology(values, warnings, complaints);
        complaints.Check(() => AuthorizerOptions.From(values));
        CheckGuardClasses(values, complaints);
        complaints.Check(() => StoreOptions.Check(values, warnings));
        complaints.Check(() => BackupOptions.Check(values, warnings));
        complaints.Check(() => CheckTieredStorage(values));
        complaints.Check(() => CheckOffsetsCodec(values));
        complaints.Check(() => NetworkOptions.From(values));
        complaints.Check(() => HttpAddress.From(values, MoldauKeys.MetricsListener));
        foreach (ServiceSettings service in node.Services)
            complaints.Check(() => service.Check?.Invoke(values, warnings));
        if (ServiceSettings.Objection(node, values.Get) is { } lacking)
            complaints.Add(lacking);
        foreach (ConfigException objection in CrossChecks.Objections(new ConfigLayers(values.Given)))
            complaints.Add(objection);
        if (CrossChecks.DirectoryObjection(values) is { } directories)
            complaints.Add(directories);
    }

    private static void CheckTopology(ConfigValues values, ICollection<string> warnings, Complaints complaints) =>
        complaints.Check(() =>
        {
            NodeRoles roles = NodeRoles.Of(values);
            complaints.Check(() => QuorumChecks.Run(values, roles));
            ListenerChecks.Run(values, roles, warnings, complaints);
            ListenerKeyChecks.Run(values, warnings, complaints);
            SecurityWarnings.Run(values, warnings);
        });

    private static void CheckGuardClasses(ConfigValues values, Complaints complaints)
    {
        foreach ((string name, string value) in values.Given.Concat(values.Others).OrderBy(static each => each.Key, StringComparer.Ordinal))
        {
            if (GuardClasses.Objection(name, value) is { } reason)
                complaints.Add(new ConfigException(name, value, reason));
        }
    }

    private static void CheckNodeId(ConfigValues values)
    {
        if (!values.Has(NodeKeys.NodeId))
            throw ConfigException.Missing(NodeKeys.NodeId.Name, "every node of a cluster needs a unique id");
        int nodeId = values.Get(NodeKeys.NodeId);
        if (values.Has(NodeKeys.BrokerId) && values.Get(NodeKeys.BrokerId) != nodeId)
            throw values.Invalid(NodeKeys.BrokerId, $"it must be the same as node.id, which is {nodeId}");
    }

    private static void CheckDirectories(ConfigValues values)
    {
        if ((values.Get(LogKeys.LogDirs) ?? values.Get(LogKeys.LogDir)) is not { Count: > 0 })
            throw values.Invalid(LogKeys.LogDirs, "at least one directory is required");
    }

    private static void CheckTieredStorage(ConfigValues values)
    {
        if (TierRules.HasStore(values.Given))
            RemoteLogTopicOptions.From(values);
    }

    // Kafka declares no rule for the key, and does not start either.
    private static void CheckOffsetsCodec(ConfigValues values)
    {
        if (values.Get(OffsetKeys.OffsetsTopicCompressionCodec) is < 0 or > 4)
            throw values.Invalid(OffsetKeys.OffsetsTopicCompressionCodec, "it must be 0 (none), 1 (gzip), 2 (snappy), 3 (lz4) or 4 (zstd)");
    }
}
