using Moldau.Protocol;

namespace Moldau.Broker.Peers;

/// <summary>Identifies one of the connections of a <see cref="BrokerChannel"/> to a broker.</summary>
/// <param name="Broker">The broker.</param>
/// <param name="Connection">The number of the connection.</param>
internal readonly record struct Route(BrokerId Broker, int Connection);
