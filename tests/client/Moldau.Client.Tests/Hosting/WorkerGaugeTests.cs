using System.Diagnostics.Metrics;
using Moldau.Client.Consuming;
using Moldau.Client.Telemetry;
using Moldau.Client.Tests.Simulated;

namespace Moldau.Client.Tests.Hosting;

[Collection(nameof(Listeners))]
public sealed class WorkerGaugeTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private readonly MeterListener meters = new();
    private readonly Dictionary<string, long> measured = [];
    private readonly string group = Names.New("watchers");

    public WorkerGaugeTests()
    {
        meters.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument is { IsObservable: true, Meter.Name: ClientTelemetry.Name })
                listener.EnableMeasurementEvents(instrument);
        };
        meters.SetMeasurementEventCallback<long>(
            (instrument, value, tags, _) =>
            {
                if (tags.ToArray().Any(tag => group.Equals(tag.Value)))
                    measured.Add(instrument.Name, value);
            }
        );
        meters.Start();
    }

    [Theory, InlineData("kafka.worker.hung", "kafka.worker.paused"), InlineData("kafka.worker.paused", "kafka.worker.hung")]
    public void The_lag_of_a_worker_without_progress_counts_from_its_record_and_grows(string raised, string other) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            using var log = new LogCollector();
            await using var workers = new SimulatedWorkers(cluster, log);
            await cluster.FillAsync(client, "orders", partitions: 1, records: 2000);
            using var stopping = new CancellationTokenSource();
            bool isStuck = true;
            Task running = workers.Start<string, string>(
                "orders",
                group,
                async (_, records, cancellation) =>
                {
                    while (isStuck && records[0].Offset >= 10)
                        await (
                            raised == "kafka.worker.hung"
                                ? cluster.Delay(Second, cancellation)
                                : throw new KafkaTimeoutException("no answer")
                        );
                },
                stopping.Token
            );
            await cluster.Delay(40 * Second);
            Assert.Equal((1990, 1, 0), (Read("kafka.consumer.lag"), Read(raised), Read(other)));
            await cluster.ProduceAsync(client, "orders", partitions: 1, records: 500);
            await cluster.Delay(5 * Second);
            Assert.Equal(2490, Read("kafka.consumer.lag"));
            isStuck = false;
            await cluster.Delay(60 * Second);
            Assert.Equal((0, 0), (Read("kafka.consumer.lag"), Read(raised)));
            stopping.Cancel();
            await running;
            Assert.Equal((null, null), (Read("kafka.consumer.lag"), Read(raised)));
        });

    [Fact]
    public void The_lag_of_a_consumer_grows_while_its_loop_hangs() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, "orders", partitions: 1, records: 100);
            await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = group, OffsetReset = OffsetReset.Earliest });
            consumer.Subscribe(["orders"]);
            await foreach (ConsumedRecord record in consumer.ReadAsync())
            {
                if (record.Offset < 10)
                    continue;
                Assert.Equal(90, Read("kafka.consumer.lag"));
                await cluster.ProduceAsync(client, "orders", partitions: 1, records: 50);
                await cluster.Delay(5 * Second);
                Assert.Equal(140, Read("kafka.consumer.lag"));
                break;
            }

            await consumer.UnsubscribeAsync();
            Assert.Null(Read("kafka.consumer.lag"));
        });

    public void Dispose() => meters.Dispose();

    private int? Read(string gauge)
    {
        measured.Clear();
        meters.RecordObservableInstruments();
        return measured.TryGetValue(gauge, out long value) ? (int)value : null;
    }
}
