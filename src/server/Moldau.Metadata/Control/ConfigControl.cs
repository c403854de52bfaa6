using System.Collections.Immutable;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Configuration.Rules;
using Moldau.Metadata.Features;
using Moldau.Metadata.Policies;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Control;

/// <summary>Specifies where a change of configs comes from.</summary>
internal enum ConfigOrigin
{
    /// <summary>The request of a user.</summary>
    User,

    /// <summary>The request of a node.</summary>
    Node,

    /// <summary>The creation of the resource, which does not exist yet.</summary>
    Creation,
}

/// <summary>Changes the dynamic configurations of topics, brokers, groups and client metrics subscriptions.</summary>
internal sealed class ConfigControl(ControllerOptions options, ControllerState state, MetadataQuorum quorum)
{
    internal const string MinInsyncReplicas = "min.insync.replicas";
    private const string UncleanElection = "unclean.leader.election.enable";
    private const string CordonedLogDirs = "cordoned.log.dirs";
    private readonly ConfigResource node = ConfigResource.Broker(options.NodeId);

    /// <summary>Validates the changes of a resource and appends their records.</summary>
    /// <param name="resource">The resource.</param>
    /// <param name="changes">The changes. If a key occurs several times, the last change counts.</param>
    /// <param name="origin">Who asks, and whether the resource exists.</param>
    /// <param name="judge">The judge of the request. A new topic is judged by the caller, together with its partitions.</param>
    /// <param name="records">The list to which the records are appended.</param>
    internal ApiError Alter(
        ConfigResource resource,
        ImmutableArray<ConfigChange> changes,
        ConfigOrigin origin,
        PolicyJudge judge,
        List<MetadataRecord> records
    )
    {
        ImmutableSortedDictionary<string, string> current = state.Image.Configs.Of(resource);
        var values = new SortedDictionary<string, string?>(StringComparer.Ordinal);
        foreach (ConfigChange change in changes)
        {
            if (change.Operation is < ConfigOperation.Set or > ConfigOperation.Subtract)
            {
                return new ApiError(ErrorCode.InvalidRequest, $"Unknown operation {(sbyte)change.Operation} for key {change.Name}.");
            }

            if (change.Operation != ConfigOperation.Delete && change.Value is null)
            {
                return new ApiError(ErrorCode.InvalidRequest, $"Null value not supported for : {change.Name}");
            }

            if (
                change.Operation is ConfigOperation.Append or ConfigOperation.Subtract
                && !options.ConfigRules.IsList(resource.Type, change.Name)
            )
            {
                return new ApiError(
                    ErrorCode.InvalidConfig,
                    $"Can't {change.Operation.ToString().ToUpperInvariant()} to key {change.Name} because its type is not LIST."
                );
            }

            values[change.Name] = change.Operation switch
            {
                ConfigOperation.Set => change.Value,
                ConfigOperation.Delete => null,
                _ => EditList(current.GetValueOrDefault(change.Name) ?? options.ConfigRules.Default(resource.Type, change.Name), change),
            };
        }

        if (PolicyOf(resource, judge) is { } policy)
            FillRemoved(values, current, key => ReturnsToDefault(key, policy, judge), own => judge.DefaultsFor(resource.Name, own));
        return Apply(resource, current, values, origin, judge, records);
    }

    /// <summary>
    /// Returns the min.insync.replicas of a topic: its own value, else that of this node, of all brokers, or of the node's file.
    /// </summary>
    internal int MinIsr(string topic) => int.TryParse(TopicConfig(topic, MinInsyncReplicas), out int value) ? value : 1;

    /// <summary>
    /// Returns the size down to which a demotion may shrink an ISR. It may not at all if an unclean election could then choose the replica
    /// that lags, or if the brokers' files may ask for more replicas than that of a dedicated controller does.
    /// </summary>
    internal int DemotionMinIsr(string topic) =>
        AllowsUncleanElection(topic) || (options.LocalBroker is null && DynamicConfig(topic, MinInsyncReplicas) is null)
            ? int.MaxValue
            : MinIsr(topic);

    /// <summary>Returns whether a topic allows unclean leader elections.</summary>
    internal bool AllowsUncleanElection(string topic) => bool.TryParse(TopicConfig(topic, UncleanElection), out bool allows) && allows;

    /// <summary>
    /// Returns the record that sets min.insync.replicas for all brokers. With ELR enabled it must always be set, because every change must
    /// clear the ELRs.
    /// </summary>
    internal MetadataRecord MinIsrRecord() =>
        ConfigResource.ClusterDefault.RecordOf(MinInsyncReplicas, options.ConfigRules.StaticTopicConfig(MinInsyncReplicas) ?? "1");

    /// <summary>
    /// Returns the records that must precede the enabling of ELR: min.insync.replicas must be set for all brokers, and for no single one.
    /// </summary>
    internal IEnumerable<MetadataRecord> ElrSafetyRecords()
    {
        if (!state.Image.Configs.Of(ConfigResource.ClusterDefault).ContainsKey(MinInsyncReplicas))
            yield return MinIsrRecord();
        foreach ((ConfigResource resource, var values) in state.Image.Configs.Resources)
        {
            if (resource is { Type: ConfigResourceType.Broker, Name.Length: > 0 } && values.ContainsKey(MinInsyncReplicas))
                yield return resource.RecordOf(MinInsyncReplicas, null);
        }
    }

    /// <summary>Returns the record that lifts the cordon of a broker, if it has one.</summary>
    internal static IEnumerable<MetadataRecord> Uncordon(ControllerState state, int broker)
    {
        ConfigResource resource = ConfigResource.Broker(broker);
        return state.Image.Configs.Of(resource).ContainsKey(CordonedLogDirs) ? [resource.RecordOf(CordonedLogDirs, null)] : [];
    }

    private static string EditList(string? current, ConfigChange change)
    {
        List<string> parts = [.. (current ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries)];
        foreach (string part in change.Value!.Split(','))
        {
            if (change.Operation == ConfigOperation.Subtract)
                parts.Remove(part);
            else if (!parts.Contains(part))
                parts.Add(part);
        }

        return string.Join(',', parts);
    }

    /// <summary>
    /// Validates a new configuration that replaces the whole one of a resource, and appends its records. A mirror topic stays one.
    /// </summary>
    internal ApiError Replace(
        ConfigResource resource,
        ImmutableArray<ConfigChange> changes,
        PolicyJudge judge,
        List<MetadataRecord> records
    )
    {
        ImmutableSortedDictionary<string, string> current = state.Image.Configs.Of(resource);
        var values = new SortedDictionary<string, string?>(StringComparer.Ordinal);
        foreach (string name in current.Keys.Where(name => resource.Type != ConfigResourceType.Topic || !MirrorRules.IsKey(name)))
            values[name] = null;
        foreach (ConfigChange change in changes)
        {
            if (change.Value is null)
                return new ApiError(ErrorCode.InvalidRequest, $"Null value not supported for : {change.Name}");
            values[change.Name] = change.Value;
        }

        if (PolicyOf(resource, judge) is { } policy)
            FillRemoved(values, current, policy.Governs, own => judge.DefaultsFor(resource.Name, own));
        return Apply(resource, current, values, ConfigOrigin.User, judge, records);
    }

    private static TopicPolicy? PolicyOf(ConfigResource resource, PolicyJudge judge) =>
        resource.Type == ConfigResourceType.Topic ? judge.Policies.For(resource.Name) : null;

    // An inherited value that the bound allows is stored, because the defaults of the brokers may differ or change. Any other is refused.
    private static bool ReturnsToDefault(string deleted, TopicPolicy policy, PolicyJudge judge) =>
        policy.Defaults.ContainsKey(deleted)
        || !policy.Bounds.TryGetValue(deleted, out ConfigBound? bound)
        || bound.Allows(judge.ValuesOf(ImmutableDictionary<string, string>.Empty)[bound.Key]);

    // Only keys that the topic has lose their value. A default for any other could delete records of a topic that is older than its policy.
    private static void FillRemoved(
        SortedDictionary<string, string?> values,
        ImmutableSortedDictionary<string, string> current,
        Predicate<string> isFilled,
        Func<ImmutableSortedDictionary<string, string>, IReadOnlyDictionary<string, string>> defaultsFor
    )
    {
        ImmutableSortedDictionary<string, string> left = current;
        foreach ((string name, string? value) in values)
            left = value is null ? left.Remove(name) : left.SetItem(name, value);
        foreach ((string name, string value) in defaultsFor(left))
        {
            if (current.ContainsKey(name) && isFilled(name))
                values[name] = value;
        }
    }

    private ApiError Apply(
        ConfigResource resource,
        ImmutableSortedDictionary<string, string> current,
        SortedDictionary<string, string?> values,
        ConfigOrigin origin,
        PolicyJudge judge,
        List<MetadataRecord> records
    )
    {
        ImmutableSortedDictionary<string, string> proposed = current;
        var changed = new List<MetadataRecord>();
        foreach ((string name, string? given) in values)
        {
            string? value = given is null || MirrorRules.IsDefault(name, given) ? null : ReadableByKafka(resource.Type, name, given);
            if (CheckValue(resource, name, value, current) is { IsFailure: true } error)
                return error;
            proposed = value is null ? proposed.Remove(name) : proposed.SetItem(name, value);

            // Brokers reload files such as key stores when their configuration is set, so an unchanged value must be written too
            // (KAFKA-14136).
            if (value != current.GetValueOrDefault(name) || resource.Type == ConfigResourceType.Broker)
                changed.Add(resource.RecordOf(name, value));
        }

        ApiError invalid = options.ConfigRules.Validate(resource, proposed, current);
        if (!invalid.IsFailure && resource.Type == ConfigResourceType.Topic)
            invalid = CheckTiering(resource.Name, proposed, current);
        if (!invalid.IsFailure && origin != ConfigOrigin.Creation)
            invalid = CheckExists(resource);
        if (!invalid.IsFailure && origin != ConfigOrigin.Creation && resource.Type == ConfigResourceType.Topic)
            invalid = MirrorRules.CheckChange(current, proposed, origin == ConfigOrigin.Node);
        if (!invalid.IsFailure)
            invalid = CheckEnforced(resource, current, proposed);
        // No policy holds up the failover of a mirror.
        if (
            !invalid.IsFailure
            && origin != ConfigOrigin.Creation
            && PolicyOf(resource, judge) is not null
            && !values.Keys.All(MirrorRules.IsKey)
        )
            invalid = Judge(resource.Name, proposed, judge);
        if (!invalid.IsFailure)
            records.AddRange(changed);
        return invalid;
    }

    private ApiError Judge(string topic, ImmutableSortedDictionary<string, string> proposed, PolicyJudge judge)
    {
        TopicShape before = judge.ShapeOf(topic, state.Topics.Find(topic)!.Partitions.Values);
        return judge.Admit(before, before with { Values = judge.ValuesOf(proposed) });
    }

    private ApiError CheckEnforced(
        ConfigResource resource,
        ImmutableSortedDictionary<string, string> current,
        ImmutableSortedDictionary<string, string> proposed
    )
    {
        if (ProtectionRules.FindKey(resource.Type, proposed.Except(current)) is not { } key)
            return ApiError.None;
        if (ProtectionRules.FindLaxController(state.Cluster, quorum.NodeIds.Remove(options.NodeId)) is { } controller)
            return ProtectionRules.Refusal(key, controller);
        if (resource.Type != ConfigResourceType.Topic || state.Topics.Find(resource.Name) is not { } topic)
            return ApiError.None;
        ReplicaDemand demand = ReplicaDemand.Of(proposed)!;
        IEnumerable<int> holders = topic.Partitions.Values.SelectMany(static each => each.Replicas).Distinct();
        return holders.Select(state.Cluster.Broker).FirstOrDefault(broker => broker is not null && !demand.IsMetBy(broker)) is { } lacking
            ? new ApiError(ErrorCode.InvalidConfig, $"{demand.Explain(lacking.Id)} Upgrade it, or move its replicas of {topic.Name} away.")
            : ApiError.None;
    }

    private ApiError CheckTiering(
        string topic,
        ImmutableSortedDictionary<string, string> proposed,
        ImmutableSortedDictionary<string, string> current
    )
    {
        if (!TierRules.IsTiered(proposed) && !TierRules.IsTiered(current))
            return ApiError.None;
        ApiError error = options.ConfigRules.ValidateTiering(proposed, current, state.Image.Configs.Of(ConfigResource.ClusterDefault));
        if (error.IsFailure || TierRules.IsTiered(current))
            return error;
        // Kafka accepts the key for these topics, and ignores it.
        if (TopicNames.IsInternal(topic) || topic == TopicNames.RemoteLogMetadata)
            return new ApiError(ErrorCode.InvalidConfig, $"The internal topic {topic} cannot have remote log storage.");
        return ApiError.None;
    }

    // Apache Kafka's controller cannot parse min.insync.replicas with whitespace around it, and fails when it elects a leader. Its brokers
    // trim values, but not of Unicode whitespace such as no-break spaces, and do not start while a topic has a value they cannot parse.
    private string ReadableByKafka(ConfigResourceType type, string name, string value)
    {
        if (name != MinInsyncReplicas && !value.Any(static character => character > ' ' && char.IsWhiteSpace(character)))
            return value;
        return options.ConfigRules.IsList(type, name) ? string.Join(',', ConfigText.List(value)) : ConfigText.Trim(value);
    }

    private ApiError CheckValue(ConfigResource resource, string name, string? value, ImmutableSortedDictionary<string, string> current)
    {
        if (value is { Length: > Limits.ConfigValueLength })
        {
            return new ApiError(
                ErrorCode.InvalidConfig,
                $"The configuration value cannot be added because it exceeds the maximum value size of {Limits.ConfigValueLength} bytes."
            );
        }

        if (resource.Type != ConfigResourceType.Broker)
            return ApiError.None;
        bool clusterWide = resource.Name.Length == 0;
        if (name == MinInsyncReplicas && state.ElrEnabled)
        {
            if (!clusterWide)
                return new ApiError(ErrorCode.InvalidConfig, "Broker-level min.insync.replicas cannot be altered while ELR is enabled.");
            if (value is null)
                return new ApiError(ErrorCode.InvalidConfig, "Cluster-level min.insync.replicas cannot be removed while ELR is enabled.");
        }

        if (
            name == CordonedLogDirs
            && value is not null
            && value != current.GetValueOrDefault(name)
            && !state.MetadataVersion.SupportsCordonedDirectories
        )
        {
            return new ApiError(
                ErrorCode.InvalidConfig,
                "The cordoned.log.dirs configuration value cannot be set because it requires metadata.version >= 4.3-IV0"
            );
        }

        return ApiError.None;
    }

    private ApiError CheckExists(ConfigResource resource)
    {
        switch (resource.Type)
        {
            case ConfigResourceType.Topic when state.Topics.Find(resource.Name) is null:
                return new ApiError(ErrorCode.UnknownTopicOrPartition, $"The topic '{resource.Name}' does not exist.");
            case ConfigResourceType.Broker when resource.Name.Length > 0:
                if (!ConfigResource.TryParseId(resource.Name, out int id))
                    return new ApiError(ErrorCode.InvalidRequest, $"Invalid broker name {resource.Name}");
                if (state.Cluster.Broker(id) is null && !quorum.NodeIds.Contains(id))
                    return new ApiError(ErrorCode.BrokerIdNotRegistered, $"No node with id {id} found.");
                return ApiError.None;
            default:
                return ApiError.None;
        }
    }

    private string? TopicConfig(string topic, string name) => DynamicConfig(topic, name) ?? options.ConfigRules.StaticTopicConfig(name);

    private string? DynamicConfig(string topic, string name) =>
        state.Image.Configs.Of(ConfigResource.Topic(topic)).GetValueOrDefault(name)
        ?? state.Image.Configs.Of(node).GetValueOrDefault(name)
        ?? state.Image.Configs.Of(ConfigResource.ClusterDefault).GetValueOrDefault(name);
}
