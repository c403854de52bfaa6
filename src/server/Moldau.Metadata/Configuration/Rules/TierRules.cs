using System.Collections.Frozen;
using Moldau.Configuration;
using Moldau.Protocol;

namespace Moldau.Metadata.Configuration.Rules;

/// <summary>Checks the keys of tiered storage against each other, with Kafka's rules and messages (KIP-405, KIP-950).</summary>
public static class TierRules
{
    private const long Unlimited = -1,
        AsRetention = -2;

    private static readonly RetentionMeasure[] Measures =
    [
        new(TopicKeys.RetentionBytes, TopicKeys.LocalRetentionBytes, TopicKeys.RemoteCopyLagBytes),
        new(TopicKeys.RetentionMs, TopicKeys.LocalRetentionMs, TopicKeys.RemoteCopyLagMs),
    ];

    /// <summary>Returns whether the file of a node switches tiered storage on. As in Kafka, that of a controller must do so too.</summary>
    public static bool HasStore(IReadOnlyDictionary<string, string> file) =>
        IsSet(file, RemoteStorageKeys.RemoteLogStorageSystemEnable)
        || !string.IsNullOrWhiteSpace(file.GetValueOrDefault(MoldauKeys.Store.Name));

    /// <summary>Returns whether the values that are set on a topic make it tiered.</summary>
    public static bool IsTiered(IReadOnlyDictionary<string, string> topic) => IsSet(topic, TopicKeys.RemoteStorageEnable);

    /// <summary>Checks the values of a topic, each of which is valid by itself. The error is INVALID_CONFIG.</summary>
    internal static ApiError CheckTopic(
        IReadOnlyDictionary<string, string> proposed,
        IReadOnlyDictionary<string, string> current,
        ConfigLayers layers
    )
    {
        string? reason =
            IsTiered(proposed) ? TieredObjection(layers.Topic(proposed), HasStore(layers.File))
            : IsTiered(current) && !IsSet(proposed, TopicKeys.RemoteLogDeleteOnDisable)
                ? "It is invalid to disable remote storage without deleting remote data. If you want to keep the remote data and turn to "
                    + "read only, please set `remote.storage.enable=true,remote.log.copy.disable=true`. If you want to disable remote "
                    + "storage and delete all remote data, please set `remote.storage.enable=false,remote.log.delete.on.disable=true`."
            : null;
        return reason is null ? ApiError.None : new ApiError(ErrorCode.InvalidConfig, reason);
    }

    /// <summary>Returns why a node with a store cannot have its defaults for local retention; null if it can.</summary>
    internal static ConfigException? RetentionObjection(ConfigLayers layers) => DefaultsObjection(layers, RetentionObjection);

    /// <summary>Returns why a node with a store cannot have its defaults for copy lags; null if it can.</summary>
    internal static ConfigException? LagObjection(ConfigLayers layers) => DefaultsObjection(layers, LagObjection);

    private static bool IsSet(IReadOnlyDictionary<string, string> values, ConfigKey<bool> key) =>
        values.TryGetValue(key.Name, out string? text) && key.Takes(text) && key.Parse(text);

    private static ConfigException? DefaultsObjection(ConfigLayers layers, Rule rule) =>
        HasStore(layers.File) ? First(rule, layers.Topic(FrozenDictionary<string, string>.Empty), static key => key.BrokerKeys[0]) : null;

    private static ConfigException? First(Rule rule, ConfigValues topic, Func<ConfigKey, string> name) =>
        Measures.Select(measure => rule(topic, measure, name)).FirstOrDefault(static objection => objection is not null);

    private static string? TieredObjection(ConfigValues topic, bool hasStore)
    {
        if (!hasStore)
        {
            return "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage. "
                + $"Start the brokers and the controllers with {MoldauKeys.Store.Name} or {RemoteStorageKeys.RemoteLogStorageSystemEnable.Name}=true.";
        }

        if (topic.Get(TopicKeys.CleanupPolicy)?.Any(static policy => policy != "delete") == true)
            return "Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy being an empty list.";
        if (
            (First(RetentionObjection, topic, static key => key.Name) ?? First(LagObjection, topic, static key => key.Name)) is
            { } objection
        )
            return objection.Message;
        return
            topic.Get(TopicKeys.RemoteLogCopyDisable)
            && Measures.FirstOrDefault(measure => measure.LocalOf(topic) != topic.Get(measure.Whole)) is { } shorter
            ? $"When `remote.log.copy.disable` is set to true, the `{shorter.Local.Name}` and `{shorter.Whole.Name}` must be set to the "
                + "identical value because there will be no more logs copied to the remote storage."
            : null;
    }

    private static ConfigException? RetentionObjection(ConfigValues topic, RetentionMeasure measure, Func<ConfigKey, string> name)
    {
        long whole = topic.Get(measure.Whole),
            local = topic.Get(measure.Local);
        string? reason =
            whole <= Unlimited ? null
            : local == Unlimited ? $"Value must not be -1 as {name(measure.Whole)} value is set as {whole}."
            : local > whole ? $"Value must not be more than {name(measure.Whole)} property value: {whole}"
            : null;
        return reason is null ? null : new ConfigException(name(measure.Local), $"{local}", reason);
    }

    private static ConfigException? LagObjection(ConfigValues topic, RetentionMeasure measure, Func<ConfigKey, string> name)
    {
        long local = measure.LocalOf(topic),
            lag = topic.Get(measure.Lag);
        return local >= 0 && lag > local
            ? new ConfigException(name(measure.Lag), $"{lag}", $"Value must not exceed {name(measure.Local)} (effective value: {local})")
            : null;
    }

    private delegate ConfigException? Rule(ConfigValues topic, RetentionMeasure measure, Func<ConfigKey, string> name);

    /// <summary>Represents the keys that limit a log by size, or those that limit it by time.</summary>
    private sealed record RetentionMeasure(ConfigKey<long> Whole, ConfigKey<long> Local, ConfigKey<long> Lag)
    {
        public long LocalOf(ConfigValues topic) => topic.Get(Local) is not AsRetention and var local ? local : topic.Get(Whole);
    }
}
