using Moldau.Client.Admin;

namespace Moldau.Operations.AutoBalancing;

/// <summary>Finds the broker that balances a cluster: the one with the lowest id among those that have the setting.</summary>
internal static class BalancingBroker
{
    /// <summary>Returns the first of some brokers that has automatic balancing turned on; null if none has.</summary>
    public static async Task<int?> FindAsync(IClusterAccess cluster, IEnumerable<int> brokers)
    {
        foreach (int broker in brokers.Order())
        {
            IReadOnlyList<ConfigEntry> entries = await cluster.Admin.Configs.DescribeAsync(
                new ConfigResource(ConfigResourceType.Broker, $"{broker}"),
                cancellation: cluster.Cancellation
            );
            if (entries.Any(static each => each.Name == AutoBalanceOptions.EnableKey && bool.TryParse(each.Value, out bool isOn) && isOn))
                return broker;
        }

        return null;
    }
}
