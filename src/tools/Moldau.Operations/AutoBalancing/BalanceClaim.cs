using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Moldau.Client.Admin;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Protocol;

namespace Moldau.Operations.AutoBalancing;

/// <summary>
/// Represents which limits and moves belong to automatic balancing. It is stored in the configuration of the cluster before they are
/// made, so that any broker can take them back after a crash, and tell them from those of an operator.
/// </summary>
/// <param name="Node">The broker that balances.</param>
/// <param name="Rates">The rates that it has set: the latest, and the one before, which brokers may still have.</param>
/// <param name="Moves">A hash for each move. The names of 100 topics can exceed the length of a value.</param>
internal sealed record BalanceClaim(int Node, IReadOnlyList<string> Rates, IReadOnlyList<string> Moves)
{
    /// <summary>The key that holds it.</summary>
    public const string Key = OwnKeys.BalanceRun;

    private const int HashBytes = 6;

    private static readonly ConfigResource AllBrokers = new(ConfigResourceType.Broker, "");

    /// <summary>Returns the claim that a broker knows; null if there is none. One that is malformed owns nothing.</summary>
    public static async Task<BalanceClaim?> ReadAsync(IClusterAccess cluster, int broker)
    {
        IReadOnlyList<ConfigEntry> entries = await BrokerSettings.EntriesAsync(cluster, broker);
        if (entries.FirstOrDefault(static each => each is { Name: Key, Source: ConfigSource.DynamicDefaultBroker })?.Value is not { } text)
            return null;
        return text.Split(';') is [var node, var rates, var moves] && int.TryParse(node, CultureInfo.InvariantCulture, out int id)
            ? new BalanceClaim(id, rates.Split(','), moves.Split(','))
            : new BalanceClaim(broker, [], []);
    }

    /// <summary>Returns the end of an event that says why the claimed moves were taken back.</summary>
    public static string ExplainCancellation(string reason) => $"the remaining moves are cancelled, because {reason}";

    /// <summary>Returns the claim for the next moves, or for the same ones at another rate.</summary>
    public BalanceClaim For(IEnumerable<PlannedMove> moves, long rate) =>
        this with
        {
            Rates = [.. Rates.Where(each => each != $"{rate}").TakeLast(1), $"{rate}"],
            Moves = [.. moves.Select(static move => HashOf(move.Partition, move.To))],
        };

    /// <summary>Returns whether a move in progress is one of these. Somebody may have given its partition another target.</summary>
    public bool Owns(PartitionReassignment move) =>
        Moves.Contains(HashOf(move.Partition, OngoingReassignments.Remaining(move.Replicas, move)));

    /// <summary>Returns whether all rates of the brokers are among these.</summary>
    public bool Owns(IEnumerable<string?> rates) => rates.All(rate => Rates.Contains(rate));

    /// <summary>Stores this claim.</summary>
    public Task StoreAsync(IClusterAccess cluster) =>
        AlterAsync(cluster, new ConfigChange(Key, ConfigOperation.Set, $"{Node};{string.Join(',', Rates)};{string.Join(',', Moves)}"));

    /// <summary>
    /// Removes the limits and the stored claim, as far as that is possible now. Limits stay while any move runs, and a broker that is down
    /// may keep its own: then the claim stays too.
    /// </summary>
    public async Task ReleaseAsync(IClusterAccess cluster, ReplicationThrottle throttle)
    {
        if (Owns(await throttle.RatesAsync()))
        {
            if ((await cluster.Admin.Replicas.ListReassignmentsAsync(cluster.Cancellation)).Count > 0)
                return;
            if ((await throttle.ClearAsync()).Count > 0)
                return;
        }

        await AlterAsync(cluster, new ConfigChange(Key, ConfigOperation.Delete, null));
    }

    private static Task AlterAsync(IClusterAccess cluster, ConfigChange change) =>
        cluster.Admin.Configs.AlterAsync(AllBrokers, [change], cancellation: cluster.Cancellation);

    private static string HashOf(TopicPartition partition, IEnumerable<int> target) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{partition} {string.Join(',', target.Order())}")), 0, HashBytes);
}
