using Moldau.Broker.Metrics.Tracing;

namespace Moldau.Broker.Metrics;

/// <summary>The timestamps of a request that is measured.</summary>
internal struct RequestTimes
{
    /// <summary>The request was decoded; 0: the request is not measured.</summary>
    public long Begun;

    /// <summary>Its handler returned, with the response or with a task that waits.</summary>
    public long LeftThread;

    /// <summary>The response was complete.</summary>
    public long Completed;

    /// <summary>How long the request had waited before it was decoded, in ms.</summary>
    public double WaitedMs;

    /// <summary>For how many requests this one stands in <see cref="RequestStatistics"/>.</summary>
    public int Weight;

    /// <summary>What a trace needs to know about a write; null if nobody traces the node.</summary>
    public RequestTrace? Trace;
}
