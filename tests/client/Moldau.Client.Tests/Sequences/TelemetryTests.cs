using System.Diagnostics;
using System.Diagnostics.Metrics;
using Moldau.Client.Producing;
using Moldau.Client.Telemetry;
using Moldau.Protocol;

namespace Moldau.Client.Tests.Sequences;

/// <summary>What a listener learns of a producer. Listeners hear every test of the process, so each test has a topic of its own.</summary>
[Collection(nameof(Listeners))]
public sealed class TelemetryTests
{
    [Fact]
    public void Counts_and_times_records_by_topic_and_error()
    {
        List<(string Instrument, double Value, string? Error)> measured = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, self) =>
        {
            if (instrument.Meter.Name == ClientTelemetry.Name)
                self.EnableMeasurementEvents(instrument);
        };
        void Add(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            Dictionary<string, object?> known = new(tags.ToArray());
            if (known.GetValueOrDefault("messaging.destination.name") is not "measured")
                return;
            Assert.Equal(("kafka", "send"), (known["messaging.system"], known["messaging.operation.name"]));
            measured.Add((instrument.Name, value, known.GetValueOrDefault("error.type") as string));
        }

        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Add(instrument, value, tags));
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Add(instrument, value, tags));
        listener.Start();
        Produce("measured", headers: false);
        Assert.Equal(
            ["messaging.client.operation.duration", "messaging.client.sent.messages"],
            measured.Select(static each => each.Instrument).Distinct().Order()
        );
        Assert.Equal(
            [(2, null), (1, "INVALID_RECORD")],
            measured
                .Where(static each => each.Instrument == "messaging.client.sent.messages")
                .Select(static each => ((int)each.Value, each.Error))
        );
    }

    [Fact]
    public void An_exception_of_a_listener_does_not_end_the_producer()
    {
        int thrown = 0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, self) =>
        {
            if (instrument.Meter.Name == ClientTelemetry.Name)
                self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>(
            (_, _, tags, _) =>
            {
                if (!tags.Contains(new("messaging.destination.name", "thrown")))
                    return;
                thrown++;
                throw new InvalidOperationException("the listener is broken");
            }
        );
        listener.Start();
        Produce("thrown", headers: false);
        Assert.Equal(2, thrown);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void An_exception_of_a_listener_for_activities_does_not_refuse_records(bool isStart)
    {
        int thrown = 0;
        string name = $"send thrown-{isStart}";
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == ClientTelemetry.Name,
            Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStarted = activity => Throw(activity, isStart),
            ActivityStopped = activity => Throw(activity, !isStart),
        };
        ActivitySource.AddActivityListener(listener);
        Produce($"thrown-{isStart}", headers: true);
        Assert.Equal(3, thrown);

        void Throw(Activity activity, bool isBroken)
        {
            if (!isBroken || activity.DisplayName != name)
                return;
            thrown++;
            throw new InvalidOperationException("the listener is broken");
        }
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Traces_a_record_to_the_log_and_adds_the_context_to_its_headers_if_enabled(bool headers)
    {
        string topic = $"traced-{headers}";
        List<Activity> stopped = [];
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == ClientTelemetry.Name,
            Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = activity =>
            {
                if (activity.DisplayName == $"send {topic}")
                    stopped.Add(activity);
            },
        };
        ActivitySource.AddActivityListener(listener);
        Dictionary<string, string> written = Produce(topic, headers);
        Assert.Equal(
            [ActivityStatusCode.Unset, ActivityStatusCode.Unset, ActivityStatusCode.Error],
            stopped.Select(static activity => activity.Status)
        );
        Assert.All(stopped, static activity => Assert.Equal(ActivityKind.Producer, activity.Kind));
        Assert.Equal(1L, stopped[1].GetTagItem("messaging.kafka.offset"));
        Assert.Equal(headers ? stopped[1].Id : null, written.GetValueOrDefault("traceparent"));
    }

    /// <summary>Sends two records in one batch and one that is refused, and returns the headers in the log.</summary>
    private static Dictionary<string, string> Produce(string topic, bool headers)
    {
        using var play = new ProducerPlay(1, partitions: 1);
        play.Broker.Refuses = static (_, values) => values.Contains("bad") ? ErrorCode.InvalidRecord : ErrorCode.None;
        play.World.Run(async () =>
        {
            await using KafkaClient client = play.Client();
            await using var producer = new Producer(
                client,
                new ProducerOptions { TraceHeaders = headers, Linger = TimeSpan.FromSeconds(1) }
            );
            for (int i = 0; i < 2; i++)
                await producer.EnqueueAsync(new ProducerRecord(topic, "good"u8.ToArray()));
            Assert.Null(Activity.Current);
            await producer.FlushAsync();
            await Assert.ThrowsAsync<KafkaException>(() => producer.ProduceAsync(new ProducerRecord(topic, "bad"u8.ToArray())));
            Assert.Null(Activity.Current);
        });
        return play.Broker.Logs[0].LastHeaders;
    }
}
