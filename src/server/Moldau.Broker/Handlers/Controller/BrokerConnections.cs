using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Connections;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>Reports brokers whose connection was closed and that have not sent a heartbeat on another one. Thread-safe.</summary>
internal sealed class BrokerConnections(Action<int> closed)
{
    private readonly Lock gate = new();

    // Only registered brokers are added.
    private readonly Dictionary<int, ClientConnection> current = [];

    /// <summary>Called when a heartbeat has been handled.</summary>
    public void Handled(RequestContext<BrokerHeartbeatRequest, BrokerHeartbeatResponse> context)
    {
        if (context.Response.ErrorCode != (short)ErrorCode.None)
            return;
        (int broker, ClientConnection connection) = (context.Request.BrokerId, context.Connection);
        lock (gate)
        {
            if (current.GetValueOrDefault(broker) == connection)
                return;
            current[broker] = connection;
        }

        connection.Closed.Register(() => Closed(broker, connection));
    }

    private void Closed(int broker, ClientConnection connection)
    {
        lock (gate)
        {
            if (current.GetValueOrDefault(broker) != connection)
                return;
            current.Remove(broker);
        }

        closed(broker);
    }
}
