using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Moldau.Client.Producing;
using Moldau.Client.Telemetry;
using Moldau.Client.Tests.Simulated;

namespace Moldau.Client.Tests.Hosting;

[Collection(nameof(Listeners))]
public sealed class WorkerTelemetryTests
{
    [Fact]
    public void The_current_activity_of_a_handler_is_that_of_its_record_and_gauges_show_the_state_of_the_client()
    {
        string topic = Names.New("watched"),
            group = Names.New("watchers");
        ConcurrentDictionary<string, long> measured = new();
        using var meters = new MeterListener
        {
            InstrumentPublished = static (instrument, listener) =>
            {
                if (instrument.Meter.Name == ClientTelemetry.Name && instrument.Name.StartsWith("kafka.", StringComparison.Ordinal))
                    listener.EnableMeasurementEvents(instrument);
            },
        };
        // What has no group is the sum of all clients.
        meters.SetMeasurementEventCallback<long>(
            (instrument, value, tags, _) =>
            {
                if (tags.IsEmpty || tags.ToArray().Any(tag => group.Equals(tag.Value)))
                    measured.AddOrUpdate(instrument.Name, value, (_, last) => Math.Max(last, value));
            }
        );
        meters.Start();
        using var source = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == ClientTelemetry.Name,
            Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
        };
        ActivitySource.AddActivityListener(source);
        List<(string?, object?)> activities = [];
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var workers = new SimulatedWorkers(cluster);
            await cluster.FillAsync(client, topic, partitions: 1, records: 600);
            await using var producer = new Producer(client, new ProducerOptions { Linger = TimeSpan.FromMinutes(1) });
            Delivery lingering = await producer.EnqueueAsync(new ProducerRecord(topic, "x"u8.ToArray()));
            using var stopping = new CancellationTokenSource();
            await workers.Start<string, string>(
                topic,
                group,
                async (_, records, ended) =>
                {
                    await cluster.Delay(TimeSpan.FromMilliseconds(1), ended);
                    activities.Add((Activity.Current?.OperationName, Activity.Current?.GetTagItem("messaging.kafka.offset")));
                    if (records[0].Offset == 1)
                    {
                        meters.RecordObservableInstruments();
                        stopping.Cancel();
                    }
                },
                stopping.Token
            );
            Assert.False(lingering.IsCompleted);
        });
        Assert.Equal([($"process {topic}", 0L), ($"process {topic}", 1L)], activities);
        // One of the 600 records is done.
        Assert.Equal((599, 1), (measured["kafka.consumer.lag"], measured["kafka.consumer.rebalances"]));
        Assert.True(measured["kafka.client.connections"] > 0 && measured["kafka.producer.buffer.used"] > 0);
    }
}
