using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Client.Waiting;
using Moldau.Runtime;

namespace Moldau.Client.Producing;

/// <summary>
/// Represents a producer's connection to one broker and counts the requests in flight. Used by the sender's loop only, except for
/// <see cref="Completed"/>.
/// </summary>
internal sealed class ProducerConnection(BrokerEndpoint broker, Cluster cluster, int owner, Signal work, CancellationToken stopping)
{
    private readonly BackgroundTask connecting = new(cluster.Scheduler, work);
    private KafkaConnection? connection;
    private KafkaException? lastFailure;
    private bool isReported;
    private int inFlight;

    public BrokerEndpoint Broker => broker;

    public int InFlight => Volatile.Read(ref inFlight);

    /// <summary>
    /// Returns the open connection. Otherwise starts to open it in the background, which wakes the sender, and returns null.
    /// </summary>
    /// <param name="failure">The failure of the last attempt; null if there was none.</param>
    public KafkaConnection? TryConnect(out KafkaException? failure)
    {
        failure = null;
        if (connecting.IsRunning)
            return null;
        if (connection is { IsClosed: false })
            return connection;
        failure = lastFailure;
        lastFailure = null;
        connecting.Start("producer connection", ConnectAsync);
        return null;
    }

    public void Sent() => Interlocked.Increment(ref inFlight);

    public void Completed() => Interlocked.Decrement(ref inFlight);

    private async Task ConnectAsync()
    {
        // The producer has already closed its connections: a new one would stay open.
        if (stopping.IsCancellationRequested)
            return;
        try
        {
            connection = await cluster.Links.ConnectAsync(broker, LinkPurpose.Produce, owner, CancellationToken.None);
            if (isReported)
                cluster.Logger.ProducerHasReconnected(broker.Id, broker.Host, broker.Port);
            isReported = false;
        }
        catch (KafkaException e)
        {
            lastFailure = e;
            if (!isReported && !stopping.IsCancellationRequested)
                cluster.Logger.ProducerCannotConnect(broker.Id, broker.Host, broker.Port, e.Message);
            isReported = true;
        }
    }
}
