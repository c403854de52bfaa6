namespace Moldau.Hosting;

/// <summary>Represents where a node of a cluster listens.</summary>
/// <param name="Host">The host.</param>
/// <param name="Port">The port for clients and brokers.</param>
/// <param name="ControllerPort">The port for the quorum, which only voters use.</param>
internal readonly record struct NodeAddress(string Host, int Port, int ControllerPort);
