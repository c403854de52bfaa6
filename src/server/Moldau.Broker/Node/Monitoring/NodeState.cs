namespace Moldau.Broker.Node.Monitoring;

/// <summary>Specifies how far a node is in its life. The numbers are those of Kafka's BrokerState.</summary>
internal enum NodeState
{
    /// <summary>The node opens its logs and joins the cluster.</summary>
    Starting = 1,

    /// <summary>The node serves clients.</summary>
    Running = 3,

    /// <summary>The node gives up its leaderships and ends.</summary>
    Stopping = 7,
}
