using Moldau.Configuration;
using Moldau.Protocol;

namespace Moldau.Metadata.Configuration.Rules;

/// <summary>Checks the configuration of groups.</summary>
internal static class GroupRules
{
    /// <summary>Returns INVALID_REQUEST for an empty name and INVALID_CONFIG for an invalid key or value.</summary>
    public static ApiError Check(
        string group,
        IReadOnlyDictionary<string, string> proposed,
        IReadOnlyDictionary<string, string> current,
        ConfigLayers layers
    )
    {
        if (group.Length == 0)
            return new ApiError(ErrorCode.InvalidRequest, "Default group resources are not allowed.");
        ApiError error = CatalogRules.Check(ConfigCatalog.Group, proposed);
        if (error.IsFailure)
            return error;
        ConfigKey reset = GroupConfigKeys.ShareAutoOffsetReset;
        if (
            proposed.TryGetValue(reset.Name, out string? value)
            && value != current.GetValueOrDefault(reset.Name)
            && !ShareOffsetReset.CanBeSet(reset.Normalize(value))
        )
            return new ApiError(ErrorCode.InvalidConfig, new ConfigException(reset.Name, value, ShareOffsetReset.Objection).Message);
        ConfigValues node = layers.Node();
        foreach (ConfigKey key in ConfigCatalog.Group.Keys)
        {
            if (key.BrokerKeys.Count == 0 || !proposed.TryGetValue(key.Name, out string? text))
                continue;
            if (GroupBounds.Objection(key.Name, key.BrokerKeys[0], text, node) is { } reason)
                return new ApiError(ErrorCode.InvalidConfig, reason);
        }

        ConfigValues values = layers.Group(proposed);
        return (GroupBounds.HeartbeatObjection(values, "") ?? BackoffObjection(proposed, values, node)) is { } objection
            ? new ApiError(ErrorCode.InvalidConfig, objection)
            : ApiError.None;
    }

    private static string? BackoffObjection(IReadOnlyDictionary<string, string> proposed, ConfigValues values, ConfigValues node)
    {
        ConfigKey<int> first = GroupConfigKeys.ShareReleaseBackoffMs;
        ConfigKey<int> longest = GroupConfigKeys.ShareReleaseBackoffMaxMs;
        ConfigKey<int> bound = ShareGroupKeys.GroupShareMaxReleaseBackoffMs;
        foreach (ConfigKey<int> key in (ConfigKey<int>[])[first, longest])
        {
            if (proposed.ContainsKey(key.Name) && values.Get(key) > node.Get(bound))
                return $"{key.Name} must be less than or equal to {bound.Name}, which is {node.Get(bound)}";
        }

        return values.Get(GroupConfigKeys.ShareReleaseBackoffMode) == "exponential" && values.Get(first) > values.Get(longest)
            ? $"{first.Name} must be less than or equal to {longest.Name}, which is {values.Get(longest)}"
            : null;
    }
}
