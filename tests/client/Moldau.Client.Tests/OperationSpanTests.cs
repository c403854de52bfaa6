using System.Diagnostics;
using System.Diagnostics.Metrics;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Client.Telemetry;
using Moldau.Protocol;
using Moldau.Testing;

namespace Moldau.Client.Tests;

/// <summary>Tests the spans and durations of polls, commits and acknowledgements against OpenTelemetry's conventions for Kafka.</summary>
[Collection(nameof(Listeners))]
public sealed class OperationSpanTests : IDisposable
{
    private readonly string name = Names.New("traced");
    private readonly List<Activity> spans = [];
    private readonly List<string> measured = [];
    private readonly MeterListener meters = new();
    private readonly ActivityListener listener;
    private bool throws;

    public OperationSpanTests()
    {
        meters.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Name == "messaging.client.operation.duration")
                listener.EnableMeasurementEvents(instrument);
        };
        meters.SetMeasurementEventCallback<double>((_, _, tags, _) => Measure(new(tags.ToArray())));
        meters.Start();
        listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == ClientTelemetry.Name,
            Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = Keep,
        };
        ActivitySource.AddActivityListener(listener);
    }

    private ConsumerOptions Options =>
        new()
        {
            GroupId = name,
            OffsetReset = OffsetReset.Earliest,
            AutoCommit = false,
            CommitStart = false,
        };

    public void Dispose()
    {
        listener.Dispose();
        meters.Dispose();
    }

    [Theory, InlineData(false), InlineData(true)]
    public Task A_poll_links_to_its_records_and_a_commit_is_a_child_of_their_processing(bool listenerThrows) =>
        RunAsync(async kafka =>
        {
            throws = listenerThrows;
            await using var consumer = new Consumer(kafka.Client, Options);
            consumer.Subscribe([name]);
            IReadOnlyList<ConsumedRecord> records = await consumer.PollAsync(TimeSpan.FromMinutes(1));
            using (consumer.BeginProcessing(records[0]))
                await consumer.CommitAsync(records[0]);
            Assert.Empty(await consumer.PollAsync(TimeSpan.FromSeconds(1)));

            Activity poll = Check("poll", "receive");
            Assert.Equal(2, poll.GetTagItem("messaging.batch.message_count"));
            Assert.Equal(SpansOf("send").Select(static send => send.SpanId), poll.Links.Select(static link => link.Context.SpanId));
            Activity process = Assert.Single(SpansOf("process"));
            Assert.Equal(SpansOf("send").First().SpanId, Assert.Single(process.Links).Context.SpanId);
            Assert.Equal(process.SpanId, Check("commit", "settle").ParentSpanId);
            Assert.Null(Activity.Current);
            Assert.Equal(listenerThrows ? [] : ["poll", "commit"], measured);
        });

    [Fact]
    public Task A_loop_has_no_span_for_the_records_that_it_holds_back_and_an_automatic_commit_has_one() =>
        RunAsync(async kafka =>
        {
            await using (
                var consumer = new Consumer(kafka.Client, Options with { AutoCommit = true, AutoCommitInterval = TimeSpan.FromHours(1) })
            )
            {
                consumer.Subscribe([name]);
                await foreach (ConsumedRecord record in consumer.ReadAsync())
                {
                    if (record.Offset == 1)
                        break;
                }
            }

            Assert.Empty(SpansOf("poll"));
            Check("commit", "settle");
        });

    [Fact]
    public Task Failed_polls_and_commits_name_their_error() =>
        RunAsync(async kafka =>
        {
            await using var consumer = new Consumer(kafka.Client, Options with { OffsetReset = OffsetReset.None });
            consumer.Assign([new(name, 0)]);
            consumer.Seek(new(name, 0), 9);
            await Assert.ThrowsAnyAsync<KafkaException>(() => consumer.PollAsync(TimeSpan.FromMinutes(1)));
            kafka.FailNext(ApiKey.OffsetCommit, ErrorCode.GroupAuthorizationFailed);
            await Assert.ThrowsAnyAsync<KafkaException>(() => consumer.CommitAsync([new CommittedOffset(new(name, 0), 1)]));

            Assert.Equal(
                [("poll", "OFFSET_OUT_OF_RANGE"), ($"commit {name}", "GROUP_AUTHORIZATION_FAILED")],
                spans
                    .Where(static span => span.Status == ActivityStatusCode.Error)
                    .Select(static span => (span.DisplayName, $"{span.GetTagItem("error.type")}"))
            );
        });

    [Fact]
    public Task A_share_consumer_has_spans_for_its_polls_and_acknowledgements() =>
        RunAsync(async kafka =>
        {
            await kafka.Client.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Group, name),
                [new("share.auto.offset.reset", ConfigOperation.Set, "earliest")]
            );
            await using var consumer = new ShareConsumer(kafka.Client, new ShareConsumerOptions { GroupId = name });
            consumer.Subscribe([name]);
            Assert.Equal(2, (await consumer.PollAsync(TimeSpan.FromMinutes(1))).Count);
            await consumer.CommitAsync();

            Assert.Equal(2, Check("poll", "receive").Links.Count());
            Assert.Equal(2, Check("ack", "settle").GetTagItem("messaging.batch.message_count"));
            Assert.Equal(["poll", "ack"], measured);
        });

    private Task RunAsync(Func<SimulatedKafka, Task> test) =>
        SimulatedKafka.RunAsync(
            seed: 1,
            async kafka =>
            {
                await using var producer = new Producer(kafka.Client, new ProducerOptions { TraceHeaders = true });
                await producer.ProduceAsync(new ProducerRecord(name, "a"u8.ToArray()));
                await producer.ProduceAsync(new ProducerRecord(name, "b"u8.ToArray()));
                await test(kafka);
            },
            new SimulatedKafkaOptions { Nodes = 1, LosesConnections = false }
        );

    private IEnumerable<Activity> SpansOf(string operation) => spans.Where(span => span.DisplayName == $"{operation} {name}");

    private Activity Check(string operation, string type)
    {
        Activity span = Assert.Single(SpansOf(operation));
        string[] keys =
        [
            "system",
            "operation.name",
            "operation.type",
            "destination.name",
            "destination.partition.id",
            "consumer.group.name",
        ];
        Assert.Equal(["kafka", operation, type, name, "0", name], keys.Select(key => span.GetTagItem($"messaging.{key}")));
        Assert.Equal((ActivityKind.Client, ActivityStatusCode.Unset), (span.Kind, span.Status));
        return span;
    }

    private void Keep(Activity span)
    {
        if (!span.Tags.Any(tag => tag.Value == name))
            return;
        spans.Add(span);
        if (throws)
            throw new InvalidOperationException("the listener is broken");
    }

    private void Measure(Dictionary<string, object?> tags)
    {
        if (name.Equals(tags.GetValueOrDefault("messaging.consumer.group.name")))
            measured.Add((string)tags["messaging.operation.name"]!);
    }
}
