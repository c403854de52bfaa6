using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Broker.Sharing;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Control;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Answers the resources of AlterConfigs and IncrementalAlterConfigs that do not go to the controller: malformed ones, configurations of
/// another broker, and log levels, which apply to this node until it restarts (KIP-412).
/// </summary>
internal sealed class NodeConfigChanges(int nodeId, NodeLogger logger, DynamicConfig config, MetadataCache metadata)
{
    /// <summary>
    /// Changes log levels, and returns the result for each resource in order; null for the resources that the controller answers.
    /// </summary>
    /// <param name="asked">The changes.</param>
    /// <param name="supportsLoggers">Whether the API can change log levels; AlterConfigs cannot.</param>
    /// <param name="validateOnly">Whether to change nothing.</param>
    /// <param name="origin">The request. On a listener for controllers only, the controller checks broker ids; it also checks the access to
    /// the resources that it answers.</param>
    public async ValueTask<ApiError?[]> ApplyAsync(
        IReadOnlyList<ResourceChanges> asked,
        bool supportsLoggers,
        bool validateOnly,
        RequestContext origin
    )
    {
        ApiError[] malformed = ConfigMessages.Check(asked);
        var results = new ApiError?[asked.Count];
        for (int i = 0; i < asked.Count; i++)
        {
            results[i] = malformed[i].IsFailure ? malformed[i] : Check(asked[i], supportsLoggers, origin);
            if (results[i] is null && await FindObjectionAsync(asked[i], replacesAll: !supportsLoggers, origin) is { } objection)
                results[i] = Invalid(objection);
            if (results[i] is { IsFailure: false } && !validateOnly)
                SetLevels(asked[i]);
            // A key that keeps its value changes no metadata, but its file may be new.
            if (results[i] is null && !validateOnly && asked[i].Changes.Any(IsOfListenerSecurity) && IsCheckedHere(asked[i], origin))
                await config.ReloadCertificates();
        }

        return results;
    }

    /// <summary>Returns the entries of a resource in a request that go to the controller.</summary>
    /// <param name="entries">An entry for each of the changes.</param>
    /// <param name="asked">The changes.</param>
    /// <param name="origin">The request.</param>
    public IEnumerable<T> ForController<T>(IEnumerable<T> entries, ResourceChanges asked, RequestContext origin) =>
        entries.Where((_, i) => !(config.RestatesTruststore(asked.Changes[i]) && IsCheckedHere(asked, origin)));

    /// <summary>Returns why a change that the controller has accepted does not work yet, and logs that; null if it works.</summary>
    public string? Warn(ResourceChanges asked, ApiError result, bool validateOnly, RequestContext origin)
    {
        if (
            result.IsFailure
            || !ServesBroker(origin)
            || ConfigAccess.DeadLetterTopicIn(asked) is not { } topic
            || DeadLetterTopics.Objection(topic, config.Current.Values, metadata.Image) is not { } objection
        )
            return null;
        if (!validateOnly)
            logger.DeadLetterTopicUnusable(asked.Resource.Name, objection);
        return $"the dead letter topic does not work yet: {objection}"
            + (ShareGroupSettings.HasDeadLetters(metadata.Image) ? ". Rejected records wait for it, and the group then stalls" : "");
    }

    private static bool ServesBroker(RequestContext origin) => (origin.Connection.Listener.Kind & ListenerKind.Broker) != 0;

    // Not for everybody: an objection can tell which files exist.
    private static bool IsCheckedHere(ResourceChanges asked, RequestContext origin) =>
        asked.Resource is { Type: ConfigResourceType.Broker, Name.Length: > 0 }
        && ServesBroker(origin)
        && origin.Access.AllowsOnCluster(AclOperation.AlterConfigs);

    private static bool IsOfListenerSecurity(ConfigChange change) => ListenerValues.TryGetKey(change.Name, out _);

    private Task<string?> FindObjectionAsync(ResourceChanges asked, bool replacesAll, RequestContext origin) =>
        IsCheckedHere(asked, origin) ? config.FindObjectionAsync(asked.Changes, replacesAll) : Task.FromResult<string?>(null);

    // Returns null for a resource that the controller answers, and no failure for valid log levels.
    private ApiError? Check(ResourceChanges asked, bool supportsLoggers, RequestContext origin)
    {
        ConfigResource resource = asked.Resource;
        return resource.Type switch
        {
            ConfigResourceType.Broker when ServiceSettings.Objection(config.AtStart, key => TurnsOn(asked, key)) is { } objection =>
                Invalid(objection.Message),
            ConfigResourceType.Broker when CheckEnforced(asked, origin) is { } unenforced => unenforced,
            ConfigResourceType.Broker when RemovesThrottle(asked) => null,
            ConfigResourceType.Broker when resource.Name.Length > 0 && ServesBroker(origin) => CheckNode(resource.Name, "broker"),
            ConfigResourceType.Broker when resource.Name.Length > 0 && !origin.IsForwarded => CheckCordoned(asked),
            ConfigResourceType.BrokerLogger when supportsLoggers => CheckAccess(resource, origin)
                ?? CheckNode(resource.Name, "node")
                ?? CheckLevels(asked),
            ConfigResourceType.Broker or ConfigResourceType.Topic or ConfigResourceType.ClientMetrics or ConfigResourceType.Group => null,
            _ => Invalid($"Unknown resource type {(sbyte)resource.Type}"),
        };
    }

    // A controller of Apache Kafka or of an earlier release would store a policy as the key of a plug-in.
    private ApiError? CheckEnforced(ResourceChanges asked, RequestContext origin)
    {
        IEnumerable<KeyValuePair<string, string>> set =
            from change in asked.Changes
            where change.Operation != ConfigOperation.Delete
            select KeyValuePair.Create(change.Name, change.Value ?? "");
        return
            ProtectionRules.FindKey(asked.Resource.Type, set) is { } key
            && origin.Access.AllowsOnCluster(AclOperation.AlterConfigs)
            && ProtectionRules.FindLaxController(metadata.Image.Cluster, voters: []) is { } controller
            ? ProtectionRules.Refusal(key, controller)
            : null;
    }

    // The broker itself has nothing to check in this, and may be down when its reassignments are cancelled.
    private static bool RemovesThrottle(ResourceChanges asked) =>
        asked.Changes.Any()
        && asked.Changes.All(static change =>
            change
                is { Operation: ConfigOperation.Delete, Name: "leader.replication.throttled.rate" or "follower.replication.throttled.rate" }
        );

    private static bool TurnsOn(ResourceChanges asked, ConfigKey key) =>
        asked.Changes.Any(change =>
            change.Name == key.Name && change.Operation == ConfigOperation.Set && bool.TryParse(change.Value, out bool isOn) && isOn
        );

    // The controllers do not know the paths of a broker. Apache Kafka's brokers ignore all dynamic configurations while one of these paths
    // is wrong.
    private ApiError? CheckCordoned(ResourceChanges asked)
    {
        string name = LogKeys.CordonedLogDirs.Name;
        string[] current = PathsIn(metadata.Image.Configs.Of(asked.Resource).GetValueOrDefault(name));
        bool adds = asked.Changes.Any(change =>
            change.Name == name
            && change.Operation is ConfigOperation.Set or ConfigOperation.Append
            && PathsIn(change.Value).Except(current).Any()
        );
        return adds
            ? new ApiError(ErrorCode.InvalidConfig, $"A controller can only remove directories from {name}; add them through a broker")
            : null;
    }

    private static string[] PathsIn(string? list) =>
        (list ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    // As in Kafka, controllers ask for another permission.
    private static ApiError? CheckAccess(ConfigResource logger, RequestContext origin)
    {
        if (ServesBroker(origin))
            return ConfigAccess.Check(origin.Access, ApiKey.IncrementalAlterConfigs, logger) is { IsFailure: true } refused
                ? refused
                : null;
        const ErrorCode refusal = ErrorCode.ClusterAuthorizationFailed;
        return origin.Access.AllowsOnCluster(AclOperation.ClusterAction) ? null : ApiError.Refused(refusal, ApiKey.Envelope);
    }

    private void SetLevels(ResourceChanges asked)
    {
        foreach ((string name, ConfigOperation operation, string? value) in asked.Changes)
            logger.SetLevel(name, operation == ConfigOperation.Set ? value : null);
    }

    private ApiError? CheckNode(string name, string role)
    {
        if (!ConfigResource.TryParseId(name, out int id))
            return Invalid($"Node id must be an integer, but it is: {name}");
        return id == nodeId ? null : Invalid($"Unexpected {role} id, expected {nodeId}, but received {name}");
    }

    private static ApiError CheckLevels(ResourceChanges asked)
    {
        foreach ((string name, ConfigOperation operation, string? value) in asked.Changes)
        {
            if (operation is not (ConfigOperation.Set or ConfigOperation.Delete))
                return Invalid($"Operation {operation.ToString().ToUpperInvariant()} is not allowed for the BROKER_LOGGER resource");
            if (!NodeLogger.Exists(name))
                return new ApiError(ErrorCode.InvalidConfig, $"Logger {name} does not exist!");
            if (operation == ConfigOperation.Delete && name == NodeLogger.Root)
                return Invalid($"Removing the log level of the {NodeLogger.Root} logger is not allowed");
            if (operation == ConfigOperation.Set && !NodeLogger.LevelNames.Contains(value))
            {
                return new ApiError(
                    ErrorCode.InvalidConfig,
                    $"Cannot set the log level of {name} to {value} as it is not a supported log level. Valid log levels are {string.Join(", ", NodeLogger.LevelNames)}"
                );
            }
        }

        return ApiError.None;
    }

    private static ApiError Invalid(string reason) => new(ErrorCode.InvalidRequest, reason);
}
