using System.Diagnostics;
using System.Text;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Telemetry;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol.Batches;
using static Moldau.Client.Tests.Hosting.OrderTopics;

namespace Moldau.Client.Tests.Hosting;

[Collection(nameof(Listeners))]
public sealed class WorkerTraceTests
{
    private const string Trace = "0af7651916cd43dd8448eb211c80319c";

    [Theory]
    [InlineData(ActivitySamplingResult.AllDataAndRecorded, "01")]
    [InlineData(ActivitySamplingResult.None, "00")]
    [InlineData(null, "00")]
    public void All_attempts_and_the_dead_letter_have_the_context_of_the_record_once(ActivitySamplingResult? sampling, string flags)
    {
        using ActivityListener? listener = sampling is null ? null : Listen(sampling.Value);
        string parent = $"00-{Trace}-b7ad6b7169203331-{flags}";
        (List<Activity?> attempts, ConsumedRecord dead) = Fail(
            ("traceparent", "00-11111111111111111111111111111111-1111111111111111-01"),
            ("traceparent", parent),
            ("tracestate", "shop=1"),
            ("baggage", "tenant=blue")
        );
        Assert.Equal(4, attempts.Count);
        Assert.All(attempts, attempt =>
            Assert.Equal(
                (Trace, flags == "01", "shop=1", "blue"),
                (attempt?.TraceId.ToString(), attempt?.Recorded, attempt?.TraceStateString, attempt?.GetBaggageItem("tenant"))
            )
        );
        Assert.Equal([parent], HeadersOf(dead, "traceparent"));
        Assert.Equal(["shop=1"], HeadersOf(dead, "tracestate"));
        Assert.Equal(["tenant=blue"], HeadersOf(dead, "baggage"));
    }

    [Fact]
    public void A_record_without_a_context_stays_in_the_trace_of_its_first_attempt()
    {
        List<Activity> sends = [];
        using ActivityListener listener = Listen(ActivitySamplingResult.AllDataAndRecorded, sends.Add);
        (List<Activity?> attempts, ConsumedRecord dead) = Fail();
        ActivityTraceId trace = Assert.Single(attempts.Select(static attempt => attempt!.TraceId).Distinct());
        Assert.Equal(trace, ActivityContext.Parse(Assert.Single(HeadersOf(dead, "traceparent")), null).TraceId);
        Assert.Equal(trace, Assert.Single(sends, static each => each.OperationName == "send failed").TraceId);
    }

    [Fact]
    public void A_record_with_only_baggage_has_it_in_all_attempts()
    {
        (List<Activity?> attempts, ConsumedRecord dead) = Fail(("baggage", "tenant=blue"));
        Assert.Equal(["blue", "blue", "blue", "blue"], attempts.Select(static attempt => attempt?.GetBaggageItem("tenant")));
        Assert.Single(attempts.Select(static attempt => attempt!.TraceId).Distinct());
        Assert.Equal(["tenant=blue"], HeadersOf(dead, "baggage"));
    }

    private static ActivityListener Listen(ActivitySamplingResult sampling, Action<Activity>? started = null)
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == ClientTelemetry.Name,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => sampling,
            ActivityStarted = started,
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    // Returns the current activities of a handler that fails twice in the topic and twice in a retry topic, and the dead letter.
    private static (List<Activity?> Attempts, ConsumedRecord Dead) Fail(params (string Name, string Value)[] headers)
    {
        List<Activity?> attempts = [];
        ConsumedRecord dead = default;
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log);
            await using var producer = new Producer(client);
            RecordHeader[] written = [.. headers.Select(static each => new RecordHeader(each.Name, Encoding.UTF8.GetBytes(each.Value)))];
            await producer.ProduceAsync(new ProducerRecord("orders", """{"number":1}"""u8.ToArray()) { Headers = written });
            await using var worker = new RunningWorker(
                cluster,
                workers,
                (_, _) =>
                {
                    attempts.Add(Activity.Current);
                    throw new InvalidOperationException("no stock");
                },
                static worker => worker.Retry(1, TimeSpan.Zero).RetryTopic("later", TimeSpan.Zero).DeadLetters("failed")
            );
            dead = (await ReadAsync(client, "failed", 1))[0];
        });
        return (attempts, dead);
    }
}
