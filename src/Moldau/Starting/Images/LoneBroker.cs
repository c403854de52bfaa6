using System.Globalization;

namespace Moldau.Starting.Images;

/// <summary>
/// Checks the variables of a broker that is given no KRaft quorum, and is therefore a cluster of its own. Several such brokers would all
/// look healthy, each with other topics.
/// </summary>
internal sealed class LoneBroker
{
    /// <summary>What makes several brokers one cluster.</summary>
    public const string Quorum =
        "give each KAFKA_PROCESS_ROLES, KAFKA_NODE_ID, KAFKA_CONTROLLER_LISTENER_NAMES with such a listener, and the same "
        + "KAFKA_CONTROLLER_QUORUM_VOTERS and cluster id";

    private readonly (string Variable, string Value)[] replicated;
    private readonly bool hasOnlyBrokerId;

    /// <summary>Notes the variables that expect other brokers, also those that set no key.</summary>
    public LoneBroker(KafkaVariables variables)
    {
        replicated =
        [
            .. from each in variables.Settings
            where CountsReplicas(each.Key) && int.TryParse(each.Value, CultureInfo.InvariantCulture, out int replicas) && replicas > 1
            select (each.Origin.StartsWith("KAFKA_", StringComparison.Ordinal) ? each.Origin : each.Key, each.Value),
        ];
        hasOnlyBrokerId = variables["broker.id"] is not null && variables["process.roles"] is null;
    }

    /// <summary>Gets the settings that need several brokers, as a list; null if there are none.</summary>
    public string? Replication =>
        replicated.Length == 0 ? null : string.Join(", ", replicated.Select(static each => $"{each.Variable}={each.Value}"));

    /// <summary>Checks a broker that has no ZooKeeper either. Returns a warning if its variables look like those of one among several.</summary>
    /// <exception cref="Moldau.Configuration.ConfigException">A variable needs several brokers.</exception>
    public string[] Check()
    {
        if (replicated is [var first, ..])
        {
            throw KafkaVariables.Refuse(
                first.Variable,
                $"no variable names a KRaft quorum, so this broker would be alone, but {Replication} needs several. For one broker, set 1 "
                    + $"there. For several, {Quorum}"
            );
        }

        return hasOnlyBrokerId
            ?
            [
                $"no variable names a KRaft quorum, so this broker is alone. Other brokers of the same file form clusters of their own, with other topics. For several brokers, {Quorum}",
            ]
            : [];
    }

    private static bool CountsReplicas(string key) =>
        key.EndsWith("replication.factor", StringComparison.Ordinal)
        || key.EndsWith("min.isr", StringComparison.Ordinal)
        || key.EndsWith("min.insync.replicas", StringComparison.Ordinal);
}
