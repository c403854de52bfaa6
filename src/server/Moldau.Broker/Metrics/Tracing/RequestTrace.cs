using System.Diagnostics;
using Moldau.Protocol;

namespace Moldau.Broker.Metrics.Tracing;

/// <summary>Represents what a trace needs to know about a Produce request beyond its times: that of its first batch.</summary>
/// <param name="parent">The span of the producer that the first record names; default if there is none.</param>
/// <param name="topic">The topic; empty if the request names its id only.</param>
/// <param name="topicId">The id of the topic; zero if the request has its name only.</param>
/// <param name="partition">The number of the partition.</param>
/// <param name="records">The number of records in the batch.</param>
internal sealed class RequestTrace(ActivityContext parent, string topic, Uuid topicId, int partition, int records)
{
    private long syncedAt;

    /// <summary>Gets the span of the producer.</summary>
    public ActivityContext Parent => parent;

    /// <summary>Gets the topic; empty if the request names its id only.</summary>
    public string Topic => topic;

    /// <summary>Gets or sets the offset after the batch; -1 until it is appended.</summary>
    public long End { get; set; } = -1;

    /// <summary>Gets the number of records in the batch.</summary>
    public int Records => records;

    /// <summary>Gets the timestamp at which this node had flushed the batch; 0 if it has not.</summary>
    public long SyncedAt => Volatile.Read(ref syncedAt);

    /// <summary>Notes that a log was flushed. Returns whether the batch was in it.</summary>
    public bool Flushed(TopicPartition name, Uuid id, long offset, long now)
    {
        if (partition != name.Partition || (topic != name.Topic && topicId != id) || End < 0 || offset < End)
            return false;
        Volatile.Write(ref syncedAt, now);
        return true;
    }
}
