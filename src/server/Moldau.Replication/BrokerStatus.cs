using Moldau.Protocol;

namespace Moldau.Replication;

/// <summary>
/// Represents what the published metadata contains about a broker. The default value stands for a broker that is not registered.
/// </summary>
/// <param name="Epoch">The epoch of the broker's registration.</param>
/// <param name="IsAlive">Whether the broker is registered and not fenced.</param>
/// <param name="IsShuttingDown">Whether the broker is in a controlled shutdown.</param>
/// <param name="Rack">The broker's rack; null if it has none.</param>
public readonly record struct BrokerStatus(long Epoch, bool IsAlive, bool IsShuttingDown, string? Rack = null);

/// <summary>Provides the status of the brokers of the cluster. Thread-safe.</summary>
public interface IBrokerStates
{
    /// <summary>Returns the current status of a broker.</summary>
    BrokerStatus StatusOf(BrokerId broker);

    /// <summary>Returns whether clients of a listener can reach a broker: it is registered and has the listener.</summary>
    bool HasListener(BrokerId broker, string listener);

    /// <summary>Returns whether a broker is registered, and not as a Moldau node.</summary>
    bool IsKafka(BrokerId broker);
}
