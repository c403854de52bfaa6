using System.Diagnostics;
using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Client.Telemetry;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Tests;

/// <summary>Tests how the trace context travels with records. Runs alone, because the listeners of other tests would sample its activities.</summary>
[Collection(nameof(TraceContextTests))]
[CollectionDefinition(nameof(TraceContextTests), DisableParallelization = true)]
public sealed class TraceContextTests
{
    private const string Topic = "traced",
        TraceId = "0af7651916cd43dd8448eb211c80319c",
        Unsampled = $"00-{TraceId}-b7ad6b7169203331-00",
        Stale = "00-11111111111111111111111111111111-1111111111111111-01";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    // Null is no listener.
    private static readonly ActivitySamplingResult?[] Samplers =
    [
        null,
        ActivitySamplingResult.None,
        ActivitySamplingResult.PropagationData,
    ];

    public static TheoryData<ActivitySamplingResult?> Listeners => new(Samplers);

    public static MatrixTheoryData<ActivitySamplingResult?, string> Readers =>
        new(Samplers, ["loop", "poll", "share loop", "typed share loop", "share poll"]);

    [Theory, MemberData(nameof(Listeners))]
    public void The_context_of_the_caller_replaces_that_in_the_headers(ActivitySamplingResult? sampling) =>
        Run(sampling, async (client, producer) =>
        {
            RecordHeader[] given =
            [
                Header("traceparent", Stale),
                Header("own", "1"),
                Header("TraceParent", Stale),
                Header("tracestate", "old=1"),
                Header("baggage", "old=1"),
            ];
            RecordHeader[] before = [.. given];
            using (Activity caller = new Activity("request").SetParentId(Unsampled).AddBaggage("tenant", "7").Start())
            {
                await producer.ProduceAsync(new ProducerRecord(Topic, "a"u8.ToArray()) { Headers = given });
                Assert.Same(caller, Activity.Current);
            }

            Assert.Equal(before, given);
            Assert.Matches($"^own:1 traceparent:00-{TraceId}-[0-9a-f]{{16}}-00 baggage:tenant=7$", await ReadHeadersAsync(client));
        });

    [Theory, MemberData(nameof(Listeners))]
    public void A_record_that_is_passed_on_without_an_activity_stays_in_its_trace(ActivitySamplingResult? sampling) =>
        Run(sampling, async (client, producer) =>
        {
            await ProduceTracedAsync(producer);
            Assert.Matches($"^traceparent:00-{TraceId}-[0-9a-f]{{16}}-00 tracestate:a=b baggage:tenant=7$", await ReadHeadersAsync(client));
        });

    [Theory, MemberData(nameof(Readers))]
    public void Context_and_baggage_of_a_record_are_current_while_it_is_handled(ActivitySamplingResult? sampling, string reader) =>
        Run(sampling, async (client, producer) =>
        {
            await ProduceTracedAsync(producer);
            await producer.ProduceAsync(new ProducerRecord(Topic, "untraced"u8.ToArray()));
            List<Activity?> seen = [];
            await (
                reader.Contains("share", StringComparison.Ordinal) ? ShareAsync(client, reader, seen) : ConsumeAsync(client, reader, seen)
            );
            Activity first = Assert.IsType<Activity>(seen[0]);
            Assert.Equal(
                (TraceId, "a=b", "7", false),
                (first.TraceId.ToHexString(), first.TraceStateString, first.GetBaggageItem("tenant"), first.Recorded)
            );
            Assert.True(first.IsStopped);
            Assert.NotEqual(TraceId, seen[1]?.TraceId.ToHexString());
            Assert.Null(seen[1]?.GetBaggageItem("tenant"));
        });

    private static async Task ConsumeAsync(KafkaClient client, string reader, List<Activity?> seen)
    {
        await using Consumer consumer = Assigned(client);
        if (reader == "loop")
            await LoopAsync(consumer.ReadAsync(), seen);
        while (seen.Count < 2)
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(Patience))
            {
                using RecordProcessing processing = consumer.BeginProcessing(record);
                seen.Add(Activity.Current);
            }
        }
    }

    private static async Task ShareAsync(KafkaClient client, string reader, List<Activity?> seen)
    {
        await client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Group, "g"),
            [new ConfigChange("share.auto.offset.reset", ConfigOperation.Set, "earliest")]
        );
        await using var consumer = new ShareConsumer<string, string>(client, new ShareConsumerOptions { GroupId = "g" });
        consumer.Subscribe([Topic]);
        if (reader != "share poll")
            await (reader == "share loop" ? LoopAsync(consumer.Untyped.ReadAsync(), seen) : LoopAsync(consumer.ReadAsync(), seen));
        while (seen.Count < 2)
        {
            foreach (SharedRecord<string, string> record in await consumer.PollAsync(Patience))
            {
                using RecordProcessing processing = consumer.BeginProcessing(record);
                seen.Add(Activity.Current);
            }
        }
    }

    private static async Task LoopAsync<T>(IAsyncEnumerable<T> records, List<Activity?> seen)
    {
        await foreach (T record in records)
        {
            seen.Add(Activity.Current);
            if (seen.Count == 2)
                break;
        }

        Assert.Null(Activity.Current);
    }

    private static void Run(ActivitySamplingResult? sampling, Func<KafkaClient, Producer, Task> scenario)
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => sampling is not null && source.Name == ClientTelemetry.Name,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => sampling!.Value,
        };
        ActivitySource.AddActivityListener(listener);
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var producer = new Producer(client, new ProducerOptions { TraceHeaders = true });
            await scenario(client, producer);
        });
    }

    private static Task<DeliveryReport> ProduceTracedAsync(Producer producer) =>
        producer.ProduceAsync(
            new ProducerRecord(Topic, "a"u8.ToArray())
            {
                Headers = new[] { Header("traceparent", Unsampled), Header("tracestate", "a=b"), Header("baggage", "tenant=7") },
            }
        );

    private static async Task<string> ReadHeadersAsync(KafkaClient client)
    {
        await using Consumer consumer = Assigned(client);
        RecordHeader[] headers = Assert.Single(await consumer.PollAsync(Patience)).Headers.ToArray();
        // .NET writes blanks around the equals signs of baggage.
        return string.Join(
            ' ',
            headers.Select(static header =>
                $"{header.KeyText}:{Encoding.UTF8.GetString(header.Value.Span).Replace(" ", "", StringComparison.Ordinal)}"
            )
        );
    }

    private static Consumer Assigned(KafkaClient client)
    {
        var consumer = new Consumer(client, new ConsumerOptions { OffsetReset = OffsetReset.Earliest });
        consumer.Assign([new TopicPartition(Topic, 0)]);
        return consumer;
    }

    private static RecordHeader Header(string name, string value) => new(name, Encoding.UTF8.GetBytes(value));
}
