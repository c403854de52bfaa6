using System.Diagnostics.Metrics;
using Moldau.Broker.Metrics.Tracing;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Metrics;

/// <summary>
/// Measures requests under the names and with the meaning of Kafka's <c>kafka.network:type=RequestMetrics</c>, on the meter
/// <see cref="MeterName"/>. While nobody listens a request costs a few reads of memory and no clock. <see cref="Statistics"/> has the sums
/// for scrapes. Thread-safe.
/// </summary>
internal sealed class RequestMetrics : IDisposable
{
    public const string MeterName = "Moldau.Broker";

    private const string Prefix = "kafka.network.RequestMetrics.";

    private const int Measures = (int)RequestMeasure.RequestBytes + 1;

    [ThreadStatic]
    private static List<short>? errorCodes;

    private readonly TimeProvider time;
    private readonly Meter meter = new(MeterName);
    private readonly Counter<long> requests,
        errors;
    private readonly Histogram<long> requestBytes;

    // By RequestMeasure, without the size.
    private readonly Histogram<double>[] times;

    public RequestMetrics(TimeProvider time)
    {
        this.time = time;
        Traces = new RequestTracer(time);
        requests = meter.CreateCounter<long>(Prefix + "RequestsPerSec", "{request}", "Requests, by API and version.");
        errors = meter.CreateCounter<long>(
            Prefix + "ErrorsPerSec",
            "{error}",
            "Error codes in responses, by API and error; NONE included."
        );
        requestBytes = meter.CreateHistogram<long>(Prefix + "RequestBytes", "By", "Size of requests with their header.");
        times =
        [
            .. RequestTimeDescriptions.All.Select(each => meter.CreateHistogram<double>(Prefix + each.Measure, "ms", each.Description)),
        ];
    }

    // A listener enables all instruments of a meter, or the one that it needs.
    private bool IsEnabled
    {
        get
        {
            if (requests.Enabled || errors.Enabled || requestBytes.Enabled)
                return true;
            foreach (Histogram<double> each in times)
            {
                if (each.Enabled)
                    return true;
            }

            return false;
        }
    }

    public RequestTracer Traces { get; }

    public void Dispose()
    {
        meter.Dispose();
        Traces.Dispose();
    }

    /// <summary>Returns whether an instrument is one of this node: several nodes of one process have meters of the same name.</summary>
    public bool Owns(Instrument instrument) => instrument.Meter == meter;

    /// <summary>Gets or sets the sums for scrapes; null if nobody scrapes the node.</summary>
    public RequestStatistics? Statistics { get; set; }

    /// <summary>Begins to measure a request if anybody listens.</summary>
    public void Begin(IMeasuredRequest request)
    {
        ref RequestTimes times = ref request.Times;
        times.Begun = 0;
        times.Weight = Statistics?.WeightOfNext(request.Key) ?? 0;
        times.Trace = null;
        bool isTraced = Traces.IsListened;
        if (times.Weight == 0 && !isTraced && !IsEnabled)
            return;
        if (isTraced && request.RequestMessage is ProduceRequest write)
            times.Trace = TraceContext.Of(write);
        times.Begun = time.GetTimestamp();
        times.WaitedMs = request.Waited.TotalMilliseconds;
    }

    /// <summary>Notes that the handler has returned.</summary>
    public void LeftThread(IMeasuredRequest request)
    {
        if (request.Times.Begun == 0)
            return;
        request.Times.LeftThread = time.GetTimestamp();
        if (request.Times.Trace is { } trace)
            Traces.Appended(trace, request.ResponseMessage);
    }

    /// <summary>Notes that the response is complete.</summary>
    public void Completed(IMeasuredRequest request)
    {
        if (request.Times.Begun != 0)
            request.Times.Completed = time.GetTimestamp();
    }

    /// <summary>Returns the time at which responses begin to be sent; 0 while nobody listens.</summary>
    public long BeginSend() => Statistics is not null || Traces.IsListened || IsEnabled ? time.GetTimestamp() : 0;

    /// <summary>Records a request whose response has been sent.</summary>
    /// <param name="request">The request; its response is still there.</param>
    /// <param name="sendBegun">The result of <see cref="BeginSend"/>.</param>
    public void Sent(IMeasuredRequest request, long sendBegun)
    {
        RequestStatistics? statistics = Statistics;
        if (sendBegun == 0 || (statistics is null && request.Times.Begun == 0))
            return;
        List<short> codes = errorCodes ??= [];
        if (statistics is not null || errors.Enabled)
            request.ResponseMessage.CollectErrors(request.Version, codes);
        if (codes.Count > 1)
            codes.Sort();
        Span<double> measures = stackalloc double[Measures];
        if (request.Times.Begun != 0)
            Measure(request, sendBegun, measures);
        if (statistics is not null)
            Sum(statistics, request, codes, measures);
        if (request.Times.Begun != 0 && IsEnabled)
            Publish(request, codes, measures);
        if (request.Times.Begun != 0 && Traces.IsListened)
            Traces.Sent(request, time.GetTimestamp());
        codes.Clear();
    }

    private void Measure(IMeasuredRequest request, long sendBegun, Span<double> measures)
    {
        RequestTimes times = request.Times;
        long now = time.GetTimestamp();
        measures[(int)RequestMeasure.TotalTimeMs] = times.WaitedMs + Milliseconds(times.Begun, now);
        measures[(int)RequestMeasure.RequestQueueTimeMs] = times.WaitedMs;
        measures[(int)RequestMeasure.LocalTimeMs] = Milliseconds(times.Begun, times.LeftThread);
        measures[(int)RequestMeasure.RemoteTimeMs] = Milliseconds(times.LeftThread, times.Completed);
        measures[(int)RequestMeasure.ThrottleTimeMs] = request.ResponseMessage.ThrottleTimeMs;
        measures[(int)RequestMeasure.ResponseQueueTimeMs] = Milliseconds(times.Completed, sendBegun);
        measures[(int)RequestMeasure.ResponseSendTimeMs] = Milliseconds(sendBegun, now);
        measures[(int)RequestMeasure.RequestBytes] = request.FrameBytes;
    }

    private static void Sum(RequestStatistics statistics, IMeasuredRequest request, List<short> codes, ReadOnlySpan<double> measures)
    {
        int part =
            request.RequestMessage is not FetchRequest fetch ? -1
            : Math.Max(fetch.ReplicaId, fetch.ReplicaState.ReplicaId) >= 0 ? RequestStatistics.FetchFollower
            : RequestStatistics.FetchConsumer;
        statistics.Record(request.Key, part, request.Version, codes, request.Times.Weight > 0 ? measures : [], request.Times.Weight);
    }

    private void Publish(IMeasuredRequest request, List<short> codes, ReadOnlySpan<double> measures)
    {
        var api = new KeyValuePair<string, object?>("request", request.ApiName);
        requests.Add(1, api, new KeyValuePair<string, object?>("version", request.Version));
        requestBytes.Record(request.FrameBytes, api);
        for (int i = 0; i < times.Length; i++)
            times[i].Record(measures[i], api);
        // Sorted, so that a fetch of a thousand partitions is one call for each error and not for each partition.
        for (int from = 0, to; from < codes.Count; from = to)
        {
            for (to = from + 1; to < codes.Count && codes[to] == codes[from]; )
                to++;
            errors.Add(to - from, api, new KeyValuePair<string, object?>("error", ((ErrorCode)codes[from]).KafkaName()));
        }
    }

    private double Milliseconds(long from, long to) => time.GetElapsedTime(from, to).TotalMilliseconds;
}
