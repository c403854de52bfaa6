using System.Collections.Frozen;
using Moldau.Configuration;

namespace Moldau.Metadata.Configuration.Rules;

/// <summary>
/// Checks that the values of a node are consistent, at the start and before a dynamic change. Listeners, roles and quorum are checked only
/// at the start.
/// </summary>
public static class CrossChecks
{
    private const long BufferPerCleanerMin = 1024 * 1024;

    /// <summary>Returns the first inconsistency; null if there is none.</summary>
    public static ConfigException? Objection(ConfigLayers layers) => Objections(layers).FirstOrDefault();

    /// <summary>Returns the first inconsistency of each subject.</summary>
    public static IEnumerable<ConfigException> Objections(ConfigLayers layers)
    {
        ConfigValues node = layers.Node();
        foreach (
            Func<ConfigValues, ConfigException?> check in (Func<ConfigValues, ConfigException?>[])
                [LogObjection, ReplicationObjection, ConnectionObjection, GroupObjection]
        )
        {
            if (check(node) is { } objection)
                yield return objection;
        }

        if (TopicObjection(layers) is { } topics)
            yield return topics;
        if (TierRules.RetentionObjection(layers) is { } tier)
            yield return tier;
    }

    /// <summary>
    /// Returns why <c>cordoned.log.dirs</c> is invalid; null if it is valid. Only the node itself can check this, because each has its own
    /// directories.
    /// </summary>
    public static ConfigException? DirectoryObjection(ConfigValues node)
    {
        IReadOnlyList<string> present = node.Get(LogKeys.LogDirs) ?? node.Get(LogKeys.LogDir) ?? [];
        IReadOnlyList<string> cordoned = node.Get(LogKeys.CordonedLogDirs) ?? [];
        if (cordoned.Count > 1 && cordoned.Contains("*"))
            return Refuse(node, LogKeys.CordonedLogDirs, "* stands for all directories and goes with no other");
        string[] missing = [.. cordoned.Where(directory => directory != "*" && !present.Contains(directory))];
        return missing.Length == 0
            ? null
            : Refuse(
                node,
                LogKeys.CordonedLogDirs,
                $"{string.Join(", ", missing)} must be among the directories of {LogKeys.LogDirs.Name} or {LogKeys.LogDir.Name}"
            );
    }

    private static ConfigException? LogObjection(ConfigValues node)
    {
        foreach (
            ConfigKey key in (IReadOnlyList<ConfigKey>)
                [RetentionKeys.LogRetentionMs, RetentionKeys.LogRetentionMinutes, RetentionKeys.LogRetentionHours]
        )
        {
            if (node.Given.TryGetValue(key.Name, out string? text) && text == "0")
                return Refuse(node, key, "it must be at least 1, or -1 for no limit");
        }

        int threads = node.Get(RetentionKeys.LogCleanerThreads);
        // Kafka declares 0 as valid, but does not start with it.
        if (threads < 1)
            return Refuse(node, RetentionKeys.LogCleanerThreads, "it must be at least 1");
        return node.Get(RetentionKeys.LogCleanerDedupeBufferSize) / threads > BufferPerCleanerMin
            ? null
            : Refuse(
                node,
                RetentionKeys.LogCleanerDedupeBufferSize,
                $"it must be more than 1 MiB for each of {RetentionKeys.LogCleanerThreads.Name}, which is {threads}"
            );
    }

    private static ConfigException? ReplicationObjection(ConfigValues node)
    {
        int wait = node.Get(ReplicationKeys.ReplicaFetchWaitMaxMs);
        if (wait > node.Get(ReplicationKeys.ReplicaSocketTimeoutMs))
        {
            return Refuse(
                node,
                ReplicationKeys.ReplicaSocketTimeoutMs,
                $"it must be at least {ReplicationKeys.ReplicaFetchWaitMaxMs.Name}, which is {wait}, or waiting fetches time out"
            );
        }

        return wait > node.Get(ReplicationKeys.ReplicaLagTimeMaxMs)
            ? Refuse(
                node,
                ReplicationKeys.ReplicaLagTimeMaxMs,
                $"it must be at least {ReplicationKeys.ReplicaFetchWaitMaxMs.Name}, which is {wait}, or replicas leave the ISR while their fetches wait"
            )
            : null;
    }

    private static ConfigException? ConnectionObjection(ConfigValues node)
    {
        long queued = node.Get(NodeKeys.QueuedMaxRequestBytes);
        if (queued > 0 && queued < node.Get(ListenerKeys.SocketRequestMaxBytes))
        {
            return Refuse(node, NodeKeys.QueuedMaxRequestBytes, $"it must be at least {ListenerKeys.SocketRequestMaxBytes.Name}");
        }

        string overrides = node.Get(ListenerKeys.MaxConnectionsPerIpOverrides) ?? "";
        if (!ConnectionOverrides.TryParse(overrides, out _))
            return Refuse(
                node,
                ListenerKeys.MaxConnectionsPerIpOverrides,
                "it must be a list of hosts with counts, as host:count,host:count"
            );
        if (node.Get(ListenerKeys.MaxConnectionsPerIp) == 0 && overrides.Length == 0)
        {
            return Refuse(
                node,
                ListenerKeys.MaxConnectionsPerIp,
                $"it can be 0 only where {ListenerKeys.MaxConnectionsPerIpOverrides.Name} lets somebody in"
            );
        }

        long idle = node.Get(ListenerKeys.ConnectionsMaxIdleMs);
        return idle >= 0 && node.Get(ListenerKeys.ConnectionFailedAuthenticationDelayMs) >= idle
            ? Refuse(
                node,
                ListenerKeys.ConnectionFailedAuthenticationDelayMs,
                $"it must be less than {ListenerKeys.ConnectionsMaxIdleMs.Name}, which is {idle}"
            )
            : null;
    }

    private static ConfigException? GroupObjection(ConfigValues node)
    {
        foreach (ConfigKey key in node.Catalog.Keys)
        {
            if (
                key.Name.StartsWith("group.", StringComparison.Ordinal)
                && GroupBounds.Objection(key.Name, key.Name, node.Text(key), node) is { } reason
            )
            {
                return Refuse(node, key, reason);
            }
        }

        int shortest = node.Get(GroupKeys.GroupMinSessionTimeoutMs);
        if (shortest > node.Get(GroupKeys.GroupMaxSessionTimeoutMs))
        {
            return Refuse(
                node,
                GroupKeys.GroupMaxSessionTimeoutMs,
                $"it must be at least {GroupKeys.GroupMinSessionTimeoutMs.Name}, which is {shortest}"
            );
        }

        return GroupBounds.HeartbeatObjection(node, "group.") is { } heartbeat
            ? Refuse(node, GroupKeys.GroupConsumerSessionTimeoutMs, heartbeat)
            : null;
    }

    // Topics fall back to these broker values, so the rules of the topic keys apply.
    private static ConfigException? TopicObjection(ConfigLayers layers)
    {
        foreach (ConfigKey key in ConfigCatalog.Topic.Keys)
        {
            foreach ((_, IReadOnlyDictionary<string, string> values) in layers.Places)
            {
                foreach (string name in key.BrokerKeys)
                {
                    if (values.TryGetValue(name, out string? text) && key.Objection(SynonymLookup.Convert(key, name, text)) is { } reason)
                    {
                        return new ConfigException(name, text, $"{reason}, as the default of a topic's {key.Name}");
                    }
                }
            }
        }

        ApiError together = TopicRules.CheckTogether(layers.Topic(FrozenDictionary<string, string>.Empty));
        return together.IsFailure
            ? new ConfigException(
                RetentionKeys.LogCleanerMinCompactionLagMs.Name,
                layers.Node().Text(RetentionKeys.LogCleanerMinCompactionLagMs),
                together.Message!
            )
            : null;
    }

    private static ConfigException Refuse(ConfigValues node, ConfigKey key, string reason) => new(key.Name, node.Text(key), reason);
}
