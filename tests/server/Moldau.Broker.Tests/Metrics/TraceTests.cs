using System.Diagnostics;
using Moldau.Broker.Metrics.Tracing;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Metrics;

/// <summary>Tests the spans of requests.</summary>
public sealed class TraceTests
{
    private const string TraceId = "0af7651916cd43dd8448eb211c80319c",
        SpanId = "b7ad6b7169203331";

    [Fact]
    public void A_write_of_a_traced_producer_continues_its_trace() =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t");
            RawClient client = await world.ConnectAsync();
            // The first write of a partition has to wait until the topic id is on the disk.
            await client.AskAsync(Batches.Produce("t", 0, Batches.Of(1000, "first")), 9);
            List<Activity> spans = [];
            using ActivityListener listener = Listen(world.Node.Context.Requests.Traces, spans);
            foreach (string flags in (string[])["01", "00"])
            {
                byte[] batch = Traced($"00-{TraceId}-{SpanId}-{flags}");
                Assert.Equal(
                    ErrorCode.None,
                    (ErrorCode)(await client.AskAsync(Batches.Produce("t", 0, batch), 9)).Responses[0].PartitionResponses[0].ErrorCode
                );
            }

            await client.AskAsync(Batches.Fetch("t", 0, 3, maxWaitMs: 2000), 12);
            await world.Scheduler.Delay(TimeSpan.FromMilliseconds(1));
            Activity span = Assert.Single(spans);
            Assert.Equal(("Produce", TraceId, SpanId), (span.OperationName, span.TraceId.ToHexString(), span.ParentSpanId.ToHexString()));
            Assert.Equal("t", span.GetTagItem("messaging.destination.name"));
            Assert.Equal(["received", "appended", "synced", "replicated", "answered"], span.Events.Select(static each => each.Name));
            Assert.Equal(span.Events.Select(static each => each.Timestamp).Order(), span.Events.Select(static each => each.Timestamp));
        });

    [Fact]
    public void A_slow_request_gets_a_span_without_a_trace_of_the_client() =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t");
                RawClient client = await world.ConnectAsync();
                List<Activity> spans = [];
                using ActivityListener listener = Listen(world.Node.Context.Requests.Traces, spans);
                await client.AskAsync(Batches.Produce("t", 0, Batches.Of(1000, "a")), 9);
                await world.Scheduler.Delay(TimeSpan.FromMilliseconds(1));
                Assert.Contains(spans, static span => span.OperationName == "Produce" && span.ParentSpanId == default);
            },
            ("moldau.trace.slow.ms", "0")
        );

    private static byte[] Traced(string context)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        builder.Append(
            1000,
            NullableBytes.Null,
            "v"u8.ToArray(),
            [new RecordHeader("traceparent", System.Text.Encoding.ASCII.GetBytes(context))]
        );
        return builder.BuildArray();
    }

    private static ActivityListener Listen(RequestTracer traces, List<Activity> spans)
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = traces.Owns,
            Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = spans.Add,
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }
}
