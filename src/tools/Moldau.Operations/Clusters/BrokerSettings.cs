using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Operations.Clusters;

/// <summary>Represents the configuration of one broker, for keys whose values tell something about the whole cluster.</summary>
/// <param name="Broker">The id of the broker.</param>
/// <param name="Entries">Its configuration.</param>
internal sealed record BrokerSettings(int Broker, IReadOnlyList<ConfigEntry> Entries)
{
    // Several, because a broker that has just died is still listed.
    private const int BrokersAsked = 3;

    /// <summary>Returns the value of a key; null if it has none.</summary>
    public string? ValueOf(string key) => Entries.FirstOrDefault(entry => entry.Name == key)?.Value;

    /// <summary>Returns the value of a key that is a whole number; null if it has none.</summary>
    public long? NumberOf(string key) => long.TryParse(ValueOf(key), CultureInfo.InvariantCulture, out long number) ? number : null;

    /// <summary>Returns the configuration of a broker.</summary>
    /// <exception cref="KafkaException">It does not answer, or the caller may not read it.</exception>
    public static Task<IReadOnlyList<ConfigEntry>> EntriesAsync(IClusterAccess cluster, int broker) =>
        cluster.Admin.Configs.DescribeAsync(new ConfigResource(ConfigResourceType.Broker, $"{broker}"), cancellation: cluster.Cancellation);

    /// <summary>Returns the configuration of the broker that answers first; null if the caller may not read it, or none answers.</summary>
    /// <exception cref="KafkaException">The cluster cannot be reached.</exception>
    public static async Task<BrokerSettings?> ReadAnyAsync(IClusterAccess cluster)
    {
        ClusterDescription described = await cluster.Admin.Cluster.DescribeAsync(cluster.Cancellation);
        using var answered = CancellationTokenSource.CreateLinkedTokenSource(cluster.Cancellation);
        BrokerSettings?[] answers = await Task.WhenAll(described.Brokers.Take(BrokersAsked).Select(broker => AskAsync(broker.Id)));
        cluster.Cancellation.ThrowIfCancellationRequested();
        return answers.OfType<BrokerSettings>().FirstOrDefault();

        async Task<BrokerSettings?> AskAsync(int broker)
        {
            try
            {
                var resource = new ConfigResource(ConfigResourceType.Broker, $"{broker}");
                IReadOnlyList<ConfigEntry> entries = await cluster.Admin.Configs.DescribeAsync(resource, cancellation: answered.Token);
                answered.Cancel();
                return new BrokerSettings(broker, entries);
            }
            catch (Exception e) when (e is KafkaException or OperationCanceledException)
            {
                // The others would refuse too. After any other failure, one of them may still answer.
                if (e is KafkaException { Code: ErrorCode.ClusterAuthorizationFailed })
                    answered.Cancel();
                return null;
            }
        }
    }
}
