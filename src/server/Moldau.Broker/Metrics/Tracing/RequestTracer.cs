using System.Diagnostics;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Metrics.Tracing;

/// <summary>
/// Creates spans for slow requests, and for writes whose producer is traced, on the source <see cref="RequestMetrics.MeterName"/>. The
/// events of a span tell where the time went. While nobody listens to the source a request costs the read of a field. Thread-safe.
/// </summary>
internal sealed class RequestTracer(TimeProvider time) : IDisposable
{
    /// <summary>
    /// Maximum number of traced writes whose flush is awaited. The spans of further ones do not tell when their records were on the disk.
    /// </summary>
    private const int TracedWrites = 256;

    private readonly ActivitySource source = new(RequestMetrics.MeterName);
    private readonly Lock gate = new();
    private readonly List<RequestTrace> unflushed = [];

    /// <summary>Gets whether anybody listens.</summary>
    public bool IsListened => source.HasListeners();

    /// <summary>Gets or sets the time from which a request is slow.</summary>
    public TimeSpan Slow { get; set; } = TimeSpan.FromMilliseconds(500);

    public void Dispose() => source.Dispose();

    /// <summary>Returns whether a source is that of this node: several nodes of one process have sources of the same name.</summary>
    public bool Owns(ActivitySource other) => other == source;

    /// <summary>Notes a write that was appended, so that its flush is noticed.</summary>
    public void Appended(RequestTrace trace, IResponse response)
    {
        if (response is not ProduceResponse { Responses: [{ PartitionResponses: [{ BaseOffset: >= 0 } first, ..] }, ..] })
            return;
        trace.End = first.BaseOffset + trace.Records;
        lock (gate)
        {
            if (unflushed.Count < TracedWrites)
                unflushed.Add(trace);
        }
    }

    /// <summary>Notes the flush of a log.</summary>
    public void Flushed(TopicPartition partition, Uuid topicId, long offset)
    {
        if (!IsListened)
            return;
        long now = time.GetTimestamp();
        lock (gate)
            unflushed.RemoveAll(trace => trace.Flushed(partition, topicId, offset, now));
    }

    /// <summary>Creates the span of a request that has been answered, if it is worth one.</summary>
    /// <param name="request">The request.</param>
    /// <param name="now">The present timestamp.</param>
    public void Sent(IMeasuredRequest request, long now)
    {
        RequestTimes times = request.Times;
        if (times.Trace is { } done)
        {
            lock (gate)
                unflushed.Remove(done);
        }

        ActivityContext parent = times.Trace?.Parent ?? default;
        bool isTraced = (parent.TraceFlags & ActivityTraceFlags.Recorded) != 0;
        // Fetches and members of groups wait on purpose.
        long waited = request.Key is ApiKey.Fetch or ApiKey.ShareFetch or ApiKey.JoinGroup or ApiKey.SyncGroup
            ? times.Completed - times.LeftThread
            : 0;
        if (!isTraced && time.GetElapsedTime(times.Begun + waited, now) < Slow)
            return;
        DateTimeOffset end = time.GetUtcNow();
        using Activity? span = source.StartActivity(
            request.ApiName,
            ActivityKind.Server,
            parent,
            startTime: end - time.GetElapsedTime(times.Begun, now)
        );
        if (span is null)
            return;
        span.SetTag("messaging.system", "kafka")
            .SetTag("kafka.api.version", request.Version)
            .SetTag("messaging.message.body.size", request.FrameBytes);
        if (times.Trace is { Topic.Length: > 0 } write)
            span.SetTag("messaging.destination.name", write.Topic);
        bool isWrite = times.Trace is { End: >= 0 };
        Add("received", times.Begun);
        Add(isWrite ? "appended" : "handled", times.LeftThread);
        if (times.Trace is { SyncedAt: > 0 and var synced })
            Add("synced", synced);
        Add(isWrite ? "replicated" : "completed", times.Completed);
        Add("answered", now);
        span.SetEndTime(end.UtcDateTime);

        void Add(string name, long at) => span.AddEvent(new ActivityEvent(name, end - time.GetElapsedTime(at, now)));
    }
}
