using Moldau.Protocol;

namespace Moldau.Replication.Tests;

/// <summary>Brokers that are alive with epoch 1, unless a test sets another status.</summary>
internal sealed class Brokers : IBrokerStates
{
    public const long Epoch = 1;

    private readonly Dictionary<BrokerId, BrokerStatus> known = [];

    public void Set(BrokerId broker, BrokerStatus status) => known[broker] = status;

    public HashSet<BrokerId> Kafka { get; } = [];

    public bool HasListener(BrokerId broker, string listener) => true;

    public bool IsKafka(BrokerId broker) => Kafka.Contains(broker);

    public BrokerStatus StatusOf(BrokerId broker) =>
        known.GetValueOrDefault(broker, new BrokerStatus(Epoch, IsAlive: true, IsShuttingDown: false));
}
