using System.Diagnostics;
using System.Diagnostics.Metrics;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Telemetry;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Tests;

[Collection(nameof(Listeners))]
public sealed class ConsumerTelemetryTests
{
    [Fact]
    public void Records_are_counted_and_their_processing_is_measured_and_traced()
    {
        string topic = Names.New("measured");
        long consumed = 0;
        List<double> took = [];
        List<Activity> activities = [];
        using var meters = new MeterListener
        {
            InstrumentPublished = static (instrument, listener) =>
                _ = instrument.Meter.Name == ClientTelemetry.Name && Enable(listener, instrument),
        };
        meters.SetMeasurementEventCallback<long>(
            (instrument, value, tags, _) =>
                consumed += instrument.Name == "messaging.client.consumed.messages" && IsOf(topic, tags) ? value : 0
        );
        meters.SetMeasurementEventCallback<double>(
            (instrument, value, tags, _) =>
            {
                if (instrument.Name == "messaging.process.duration" && IsOf(topic, tags))
                    took.Add(value);
            }
        );
        meters.Start();
        using var source = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == ClientTelemetry.Name,
            Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = activity => _ = activity.OperationName == $"process {topic}" && Add(activities, activity),
        };
        ActivitySource.AddActivityListener(source);
        SimulatedCluster.Run(cluster => ReadThreeAsync(cluster, topic));
        Assert.Equal((3, 3, 3), (consumed, took.Count, activities.Count));
        Assert.All(took, static seconds => Assert.InRange(seconds, 2, 2.1));
        Assert.All(activities, static activity => Assert.Equal("0af7651916cd43dd8448eb211c80319c", activity.TraceId.ToHexString()));
        Assert.Equal("workers", activities[0].GetTagItem("messaging.consumer.group.name"));
    }

    [Fact]
    public void Exceptions_of_listeners_do_not_reach_the_caller_and_skip_no_records()
    {
        string topic = Names.New("thrown");
        HashSet<string> thrown = [];
        using var meters = new MeterListener
        {
            InstrumentPublished = static (instrument, listener) =>
                _ = instrument.Meter.Name == ClientTelemetry.Name && Enable(listener, instrument),
        };
        meters.SetMeasurementEventCallback<long>((instrument, _, tags, _) => Throw(instrument.Name, IsOf(topic, tags)));
        meters.SetMeasurementEventCallback<double>((instrument, _, tags, _) => Throw(instrument.Name, IsOf(topic, tags)));
        meters.Start();
        using var source = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == ClientTelemetry.Name,
            Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStarted = activity => Throw("start", activity.OperationName == $"process {topic}" && !thrown.Contains("start")),
            ActivityStopped = activity => Throw("stop", activity.OperationName == $"process {topic}"),
        };
        ActivitySource.AddActivityListener(source);
        SimulatedCluster.Run(cluster => ReadThreeAsync(cluster, topic));
        Assert.Superset(
            new HashSet<string> { "messaging.client.consumed.messages", "messaging.process.duration", "start", "stop" },
            thrown
        );

        void Throw(string what, bool isOwn)
        {
            if (!isOwn)
                return;
            thrown.Add(what);
            throw new InvalidOperationException("the listener is broken");
        }
    }

    private static async Task ReadThreeAsync(SimulatedCluster cluster, string topic)
    {
        await using KafkaClient client = cluster.Client();
        await using var producer = new Producer(client);
        var parent = new RecordHeader("traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"u8.ToArray());
        for (int i = 0; i < 3; i++)
            await producer.ProduceAsync(new ProducerRecord(topic, "any"u8.ToArray()) { Headers = new[] { parent } });
        await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = "workers", OffsetReset = OffsetReset.Earliest });
        consumer.Subscribe([topic]);
        int read = 0;
        await foreach (ConsumedRecord record in consumer.ReadAsync())
        {
            await cluster.Delay(TimeSpan.FromSeconds(2));
            if (++read == 3)
                break;
        }
    }

    private static bool IsOf(string topic, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        foreach (KeyValuePair<string, object?> tag in tags)
        {
            if (tag.Key == "messaging.destination.name")
                return topic.Equals(tag.Value);
        }

        return false;
    }

    private static bool Enable(MeterListener listener, Instrument instrument)
    {
        listener.EnableMeasurementEvents(instrument);
        return true;
    }

    private static bool Add(List<Activity> activities, Activity activity)
    {
        lock (activities)
            activities.Add(activity);
        return true;
    }
}
