using System.Globalization;
using Moldau.Client.Admin;

namespace Moldau.Operations.Clusters;

/// <summary>Represents a setting in which a broker differs from most.</summary>
/// <param name="Broker">The id of the broker.</param>
/// <param name="Key">The key.</param>
/// <param name="Value">Its value there.</param>
/// <param name="Usual">The first of the brokers that have the usual value.</param>
/// <param name="UsualValue">That value.</param>
/// <param name="Concern">What the difference means.</param>
internal sealed record UnequalSetting(int Broker, string Key, string Value, int Usual, string UsualValue, SettingConcern Concern);

/// <summary>Represents what it means if brokers differ in some settings.</summary>
/// <param name="Effect">The consequence, as a clause.</param>
/// <param name="IsHarmful">Whether clients get errors or lose records by it.</param>
/// <param name="Prefixes">The beginnings of the keys.</param>
internal sealed record SettingConcern(string Effect, bool IsHarmful, string[] Prefixes);

/// <summary>
/// Compares the settings that decide how a broker treats clients and records, as DescribeConfigs returns them, which has no secrets. Those
/// of a machine, such as addresses, paths, threads and buffers, may differ. <see cref="SettingComparison"/> has those of cluster-wide
/// features.
/// </summary>
internal static class SharedSettings
{
    private const string Unset = "(not set)";

    // The default of both keys in hours, which Kafka's sample files also spell out.
    private const long DefaultMs = 168 * 3_600_000;

    private static readonly SettingConcern[] Concerns =
    [
        new(
            "how long records are kept depends on the broker, and a change of the leader deletes some",
            true,
            [
                "log.retention.ms",
                "log.retention.bytes",
                "log.local.retention.",
                "log.cleanup.policy",
                "log.cleaner.enable",
                "log.cleaner.delete.retention.ms",
                "log.cleaner.min.compaction.lag.ms",
                "log.cleaner.max.compaction.lag.ms",
            ]
        ),
        new(
            "whether a write is accepted, and how safe it is, depends on the leader",
            true,
            [
                "message.max.bytes",
                "max.decompressed.message.bytes",
                "socket.request.max.bytes",
                "log.message.timestamp.",
                "min.insync.replicas",
                "unclean.leader.election.enable",
                "producer.id.expiration.ms",
                "moldau.durability",
            ]
        ),
        new(
            "how a group or transaction is treated depends on its coordinator",
            true,
            [
                "offsets.retention.minutes",
                "offset.metadata.max.bytes",
                "group.min.session",
                "group.max.",
                "group.consumer.max.size",
                "group.consumer.assignors",
                "group.coordinator.rebalance.protocols",
                "group.share.delivery.count.limit",
                "transaction.max.timeout.ms",
                "transaction.partition.verification.enable",
                "transaction.two.phase.commit.enable",
                "transactional.id.expiration.ms",
            ]
        ),
        new(
            "who a client is, and what it may do, depends on the broker",
            true,
            [
                "authorizer.class.name",
                "allow.everyone.if.no.acl.found",
                "super.users",
                "principal.builder.class",
                "ssl.client.auth",
                "ssl.principal.mapping.rules",
                "sasl.enabled.mechanisms",
                "sasl.kerberos.principal.to.local.rules",
                "sasl.oauthbearer.expected.",
                "sasl.oauthbearer.sub.claim.name",
                "inter.broker.listener.name",
                "security.inter.broker.protocol",
            ]
        ),
        new(
            "whether and how a topic is created or deleted depends on the node that is asked",
            false,
            ["auto.create.topics.enable", "num.partitions", "default.replication.factor", "delete.topic.enable"]
        ),
        new(
            "partitions and clients are treated differently from broker to broker",
            false,
            [
                "auto.leader.",
                "broker.session.",
                "compression.",
                "connections.",
                "delegation.token.",
                "fetch.",
                "group.",
                "leader.imbalance.",
                "log.",
                "max.",
                "offsets.",
                "producer.",
                "quota.",
                "replica.",
                "sasl.mechanism.",
                "share.",
                "ssl.cipher.suites",
                "ssl.enabled.protocols",
                "transaction.",
            ]
        ),
    ];

    // Within those families, these depend on the machine, or on the moves of the moment.
    private static readonly string[] LocalWords = ["log.dir", "threads", "buffer"];

    // The keys that say the same in other units, by precedence.
    private static readonly Dictionary<string, (string Key, long Ms)[]> Units = new()
    {
        ["log.retention.ms"] = [("log.retention.ms", 1), ("log.retention.minutes", 60_000), ("log.retention.hours", 3_600_000)],
        ["log.roll.ms"] = [("log.roll.ms", 1), ("log.roll.hours", 3_600_000)],
    };

    /// <summary>Returns the differences, by broker. The value of most brokers is the usual one; among equally many, the default.</summary>
    public static IEnumerable<UnequalSetting> Compare(IReadOnlyList<BrokerSettings> brokers) =>
        from broker in brokers
        from entry in broker.Entries
        let concern = ConcernOf(entry.Name)
        where concern is not null && !entry.IsSensitive
        group (broker.Broker, Value: ValueOf(broker, entry), IsDefault: entry.Source == ConfigSource.Default) by (
            entry.Name,
            concern
        ) into key
        // Releases may differ in their defaults.
        where Units.ContainsKey(key.Key.Name) || key.Any(static each => !each.IsDefault)
        let usual = key.GroupBy(static each => each.Value).MaxBy(static same => (same.Count(), same.Any(static each => each.IsDefault)))!
        from each in key
        where each.Value != usual.Key
        orderby each.Broker
        select new UnequalSetting(each.Broker, key.Key.Name, each.Value, usual.First().Broker, usual.Key, key.Key.concern);

    /// <summary>Returns the keys that a broker ignores, each with the key that says the same in a finer unit.</summary>
    public static IEnumerable<(string Ignored, string Effective)> Overridden(BrokerSettings broker) =>
        from keys in Units.Values
        let set = keys.Select(each => (each.Key, Ms: broker.NumberOf(each.Key) * each.Ms)).Where(static each => each.Ms is not null)
        from each in set.Skip(1)
        where each.Ms != DefaultMs && Math.Max(-1, each.Ms!.Value) != Math.Max(-1, set.First().Ms!.Value)
        select (each.Key, set.First().Key);

    /// <summary>Returns a value in the finest unit of its key.</summary>
    public static string? Comparable(ConfigSynonym setting) =>
        Units.Values.SelectMany(static keys => keys).FirstOrDefault(each => each.Key == setting.Name) is { Ms: > 0 } unit
        && long.TryParse(setting.Value, CultureInfo.InvariantCulture, out long number)
            ? Math.Max(-1, number * unit.Ms).ToString(CultureInfo.InvariantCulture)
            : setting.Value;

    private static SettingConcern? ConcernOf(string key) =>
        Array.Exists(LocalWords, word => key.Contains(word, StringComparison.Ordinal))
        || Units.Values.Any(keys => keys.Skip(1).Any(each => each.Key == key))
            ? null
            : Array.Find(Concerns, each => Array.Exists(each.Prefixes, prefix => key.StartsWith(prefix, StringComparison.Ordinal)));

    private static string ValueOf(BrokerSettings broker, ConfigEntry entry)
    {
        if (Units.TryGetValue(entry.Name, out (string Key, long Ms)[]? keys))
            return keys.Select(each => broker.NumberOf(each.Key) * each.Ms).FirstOrDefault(static ms => ms is not null) is { } first
                ? Math.Max(-1, first).ToString(CultureInfo.InvariantCulture)
                : Unset;
        if (entry.Value is not { Length: > 0 } text)
            return Unset;
        // The order of rules matters, and that of other lists does not.
        char separator = entry.Name == "super.users" ? ';' : ',';
        return entry.Name.EndsWith("rules", StringComparison.Ordinal)
            ? text
            : string.Join(separator, text.Split(separator, StringSplitOptions.TrimEntries).Order(StringComparer.Ordinal));
    }
}
