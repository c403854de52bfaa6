using System.Diagnostics.Metrics;
using Moldau.Broker.Metrics;
using Moldau.Broker.Requests;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Requests.Pipeline;

public sealed class RequestMetricsTests
{
    private const string Prefix = "kafka.network.RequestMetrics.";

    [Fact]
    public void Requests_are_measured_by_api_and_time()
    {
        ServerWorld? running = null;
        RequestMetrics? metrics = null;
        ServerWorld.Run(
            async world =>
            {
                running = world;
                RawClient client = await world.ConnectAsync();
                await client.AskAsync(new HeartbeatRequest(), 4);
                using var listener = new Recorder(metrics!);
                await client.AskAsync(new HeartbeatRequest(), 3);
                await client.AskAsync(new HeartbeatRequest(), 4);
                await client.AskAsync(new ListOffsetsRequest(), 1);
                // The server notes a request when its response has left.
                await world.Scheduler.Delay(TimeSpan.FromMilliseconds(1));

                Assert.Equal([("Heartbeat/3", 1), ("Heartbeat/4", 1), ("ListOffsets/1", 1)], listener.Take("RequestsPerSec"));
                Assert.Equal(
                    [("Heartbeat/NONE", 1), ("Heartbeat/NONE", 1), ("ListOffsets/NONE", 1), ("ListOffsets/OFFSET_OUT_OF_RANGE", 2)],
                    listener.Take("ErrorsPerSec")
                );
                Assert.All(listener.Take("RequestBytes"), value => Assert.InRange(value.Value, 20, 60));
                double[] total = Times("TotalTimeMs"),
                    local = Times("LocalTimeMs"),
                    remote = Times("RemoteTimeMs"),
                    queue = Times("ResponseQueueTimeMs"),
                    send = Times("ResponseSendTimeMs");
                Assert.InRange(remote[0], 500, 501);
                for (int i = 0; i < total.Length; i++)
                    Assert.Equal(total[i], local[i] + remote[i] + queue[i] + send[i], 0.001);
                Assert.Equal([0, 0, 0], Times("ThrottleTimeMs"));

                double[] Times(string name) => [.. listener.Take(name).Select(value => value.Value)];
            },
            [
                new ScriptedHandler<HeartbeatRequest, HeartbeatResponse>(ApiKey.Heartbeat, async context =>
                    await running!.Scheduler.Delay(TimeSpan.FromMilliseconds(500), context.Cancellation)
                ),
                new ScriptedHandler<ListOffsetsRequest, ListOffsetsResponse>(ApiKey.ListOffsets, Offsets),
            ],
            parts =>
            {
                metrics = parts.Metrics;
                return parts;
            }
        );
    }

    private static ValueTask Offsets(RequestContext<ListOffsetsRequest, ListOffsetsResponse> context)
    {
        ListOffsetsResponse.ListOffsetsTopicResponse topic = context.Response.Topics.Add();
        foreach (ErrorCode error in (ReadOnlySpan<ErrorCode>)[ErrorCode.OffsetOutOfRange, ErrorCode.None, ErrorCode.OffsetOutOfRange])
            topic.Partitions.Add().ErrorCode = (short)error;
        return ValueTask.CompletedTask;
    }

    // Hears one server only, as others run in parallel.
    private sealed class Recorder : IDisposable
    {
        private readonly MeterListener listener = new();
        private readonly List<(string Name, string Tags, double Value)> values = [];

        public Recorder(RequestMetrics metrics)
        {
            listener.InstrumentPublished = (instrument, self) =>
            {
                if (metrics.Owns(instrument))
                    self.EnableMeasurementEvents(instrument);
            };
            listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Add(instrument, value, tags));
            listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Add(instrument, value, tags));
            listener.Start();
        }

        public IReadOnlyList<(string Tags, double Value)> Take(string name) =>
            [.. values.Where(value => value.Name == Prefix + name).Select(value => (value.Tags, value.Value))];

        public void Dispose() => listener.Dispose();

        private void Add(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags) =>
            values.Add((instrument.Name, string.Join('/', tags.ToArray().Select(tag => tag.Value)), value));
    }
}
