using System.Diagnostics;
using System.Diagnostics.Metrics;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Client.Telemetry;
using Moldau.Client.Tests.Hosting;
using Moldau.Client.Tests.Simulated;

namespace Moldau.Client.Tests;

/// <summary>Tests that failed records are in metrics, and that spans have the attributes of OpenTelemetry's conventions for Kafka.</summary>
[Collection(nameof(Listeners))]
public sealed class FailureMetricsTests : IDisposable
{
    private readonly string topic = Names.New("counted");
    private readonly Dictionary<string, long> failures = [];
    private readonly MeterListener meters = new();

    public FailureMetricsTests()
    {
        meters.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument is Counter<long> { Meter.Name: ClientTelemetry.Name })
                listener.EnableMeasurementEvents(instrument);
        };
        meters.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Count(instrument.Name, value, new(tags.ToArray())));
        meters.Start();
    }

    public void Dispose() => meters.Dispose();

    [Fact]
    public void Sends_that_fail_before_the_buffer_and_unreadable_records_count_once() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            var producer = new Producer(client);
            await producer.ProduceAsync(new ProducerRecord(topic, new byte[4]));
            await producer.ProduceAsync(new ProducerRecord(topic, new byte[3]));
            await Assert.ThrowsAsync<KafkaException>(() => producer.ProduceAsync(new ProducerRecord(topic, new byte[2 << 20])));
            await Assert.ThrowsAsync<KafkaException>(() => producer.ProduceAsync(new ProducerRecord(topic, default) { Partition = 9 }));
            await producer.DisposeAsync();
            await Assert.ThrowsAsync<ObjectDisposedException>(() => new Producer<int, int>(producer, topic).ProduceAsync(1, 1));
            await using var consumer = new Consumer<string, int>(client, new ConsumerOptions { OffsetReset = OffsetReset.Earliest });
            consumer.Untyped.Assign([new(topic, 0)]);
            Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(10)));
            for (int i = 0; i < 2; i++)
                await Assert.ThrowsAsync<SerializationException>(() => consumer.PollAsync(TimeSpan.FromSeconds(10)));
            Assert.Equal(new() { ["messaging.client.sent.messages"] = 3, ["kafka.consumer.unreadable.messages"] = 1 }, failures);
        });

    [Fact]
    public Task Workers_count_retries_and_dead_letters() =>
        WorkerFeatureTests.RunAsync(
            kafka =>
                kafka.AddWorker<string, int, WorkerFeatureTests.Recorder>(topic, "billing", static worker =>
                    worker.Retry(2, TimeSpan.FromSeconds(1)).DeadLetters("failed")
                ),
            async (kafka, _, _) =>
            {
                await kafka.ProduceAsync(topic, null, 7);
                await kafka.ProduceAsync(topic, null, "no number");
                await kafka.WaitUntilIdleAsync("billing");
                Assert.Equal(
                    new()
                    {
                        ["kafka.worker.retries"] = 2,
                        ["kafka.worker.dead_letters"] = 2,
                        ["kafka.consumer.unreadable.messages"] = 1,
                    },
                    failures
                );
            }
        );

    [Fact]
    public void A_sampler_sees_the_attributes_of_the_conventions()
    {
        Dictionary<string, Dictionary<string, object?>> spans = [];
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == ClientTelemetry.Name,
            Sample = Sample,
        };
        ActivitySource.AddActivityListener(listener);
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var producer = new Producer(client);
            await producer.ProduceAsync(new ProducerRecord(topic, new byte[1], default));
            await using var consumer = new Consumer(client, new ConsumerOptions { OffsetReset = OffsetReset.Earliest });
            consumer.Assign([new(topic, 0)]);
            consumer.BeginProcessing(await consumer.PollAsync(TimeSpan.FromSeconds(10))).Dispose();
        });
        foreach (string operation in (string[])["send", "process"])
        {
            string[] names = ["messaging.system", "messaging.operation.name", "messaging.operation.type", "messaging.destination.name"];
            Assert.Equal(["kafka", operation, operation, topic], names.Select(name => spans[$"{operation} {topic}"][name]));
            names = ["messaging.client.id", "messaging.kafka.message.tombstone", "server.address", "server.port"];
            Assert.Equal(["moldau", true, "front", 9092], names.Select(name => spans[$"{operation} {topic}"][name]));
        }

        ActivitySamplingResult Sample(ref ActivityCreationOptions<ActivityContext> span)
        {
            if (span.Name.EndsWith(topic, StringComparison.Ordinal))
                spans[span.Name] = new(span.Tags!);
            return ActivitySamplingResult.None;
        }
    }

    private void Count(string name, long value, Dictionary<string, object?> tags)
    {
        if (topic.Equals(tags.GetValueOrDefault("messaging.destination.name")) && tags.ContainsKey("error.type"))
            failures[name] = failures.GetValueOrDefault(name) + value;
    }
}
