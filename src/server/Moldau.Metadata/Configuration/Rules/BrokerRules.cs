using Moldau.Configuration;
using Moldau.Metadata.Policies;
using Moldau.Protocol;

namespace Moldau.Metadata.Configuration.Rules;

/// <summary>Checks changes of the dynamic configuration of brokers. The error is always INVALID_REQUEST, as in Kafka.</summary>
internal static class BrokerRules
{
    /// <summary>
    /// Checks values that are new or changed. Values that were accepted before, perhaps by another version, do not block other changes.
    /// </summary>
    public static ApiError Check(
        string broker,
        IReadOnlyDictionary<string, string> proposed,
        IReadOnlyDictionary<string, string> current,
        ConfigLayers atStart
    )
    {
        bool isPerBroker = broker.Length > 0;
        if (isPerBroker && !ConfigResource.TryParseId(broker, out _))
        {
            return Invalid("Unable to parse broker name as a base 10 number.");
        }

        if (broker.StartsWith('-'))
            return Invalid("Invalid negative broker ID.");
        foreach ((string name, string value) in proposed)
        {
            if (current.TryGetValue(name, out string? before) && before == value)
                continue;
            string? reason = DynamicKeys.Objection(name, value, isPerBroker, atStart.Catalog)
                ?? ListenerObjection(name, value, atStart.File)
                ?? ProtectionObjection(name, value)
                ?? PolicyObjection(name, value, isPerBroker, proposed);
            if (reason is not null)
                return Invalid(reason);
        }

        return CheckTogether(proposed, atStart, isPerBroker);
    }

    // If the file itself is inconsistent, it was not checked at the start either, and a dynamic change is not to blame.
    private static ApiError CheckTogether(IReadOnlyDictionary<string, string> proposed, ConfigLayers atStart, bool isPerBroker)
    {
        if (CrossChecks.Objection(atStart) is not null)
            return ApiError.None;
        var layers = new ConfigLayers(atStart.File, isPerBroker ? null : proposed, isPerBroker ? proposed : null);
        // Kafka checks the copy lags of a change, but not those of the file.
        ConfigException? lag = TierRules.LagObjection(atStart) is null ? TierRules.LagObjection(layers) : null;
        return (CrossChecks.Objection(layers) ?? lag) is { } reason ? Invalid(reason.Message) : ApiError.None;
    }

    private static string? ProtectionObjection(string name, string value) =>
        (GuardClasses.Objection(name, value) ?? SchemaKeys.ObjectionForBrokers(name, value)) is { } reason
            ? new ConfigException(name, value, reason).Message
            : null;

    private static string? PolicyObjection(string name, string value, bool isPerBroker, IReadOnlyDictionary<string, string> proposed)
    {
        if (!PolicyKeys.IsKey(name))
            return null;
        if (isPerBroker)
            return $"{name} cannot be set for one broker: a topic policy is a config of the whole cluster";
        if (PolicyKeys.PolicyIn(name) is not { } prefix)
            return $"{name} names no prefix: write {PolicyKeys.KeyOf("PREFIX")}, or {PolicyKeys.KeyOf(PolicyKeys.AllTopics)} for all topics";
        TopicPolicy policy = TopicPolicies.Read(prefix, value);
        string? reason = policy.Unreadable ?? (policy.Team is null ? null : TopicPolicies.Of(proposed).OverlapOf(policy));
        return reason is null ? null : $"Invalid topic policy {name}: {reason}";
    }

    private static string? ListenerObjection(string name, string value, IReadOnlyDictionary<string, string> file)
    {
        ConfigKey? key =
            name == ListenerKeys.Listeners.Name ? ListenerKeys.Listeners
            : name == ListenerKeys.ListenerSecurityProtocolMap.Name ? ListenerKeys.ListenerSecurityProtocolMap
            : null;
        if (key is null)
            return null;
        string? now = file.TryGetValue(name, out string? text) ? key.Normalize(text) : key.DefaultText;
        return key.Normalize(value) == now
            ? null
            : $"{name} cannot be changed while the node runs: change it in the node's configuration and restart it";
    }

    private static ApiError Invalid(string reason) => new(ErrorCode.InvalidRequest, reason);
}
