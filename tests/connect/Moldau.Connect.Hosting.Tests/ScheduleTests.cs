using System.Globalization;
using System.Text;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Testing;

namespace Moldau.Connect.Hosting.Tests;

/// <summary>Tests scheduled records: on a worker, and by the clock of <see cref="TestKafka"/>.</summary>
public sealed class ScheduleTests
{
    private static readonly string[] Scheduler =
    [
        "connector.class=ScheduleSourceConnector",
        "schedules.topic=schedules",
        "schedules.targets=out",
    ];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_schedule_is_delivered_once_although_its_task_moves_and_not_if_it_was_cancelled_meanwhile()
    {
        await using Scene scene = await Scene.WithoutWorkerAsync();
        scene.Plugins.AddScheduler();
        await scene.Kafka.CreateTopicAsync("schedules", partitions: 3);
        await scene.Kafka.CreateTopicAsync("out");
        await scene.AddWorkerAsync("exactly.once.source.support=enabled");
        await scene.RunAsync("s", [.. Scheduler, "tasks.max=2", "exactly.once.support=required"]);
        await ScheduleAsync(scene, "tomorrow", TimeSpan.FromDays(1));
        for (int i = 0; i < 20; i++)
            await ScheduleAsync(scene, $"{i}", TimeSpan.FromMilliseconds(50 * i));
        await Scene.UntilAsync(async () => (await scene.ValuesAsync("out")).Count > 0);
        await scene.Worker.DisposeAsync();
        await ScheduleAsync(scene, "cancelled", TimeSpan.FromMilliseconds(100));
        await scene.Kafka.ProduceAsync(Schedule.Cancellation("schedules", "cancelled"));
        await ScheduleAsync(scene, "tomorrow", TimeSpan.FromSeconds(2));

        await scene.AddWorkerAsync("exactly.once.source.support=enabled");

        await Scene.UntilAsync(async () => (await scene.ValuesAsync("out")).Count >= 21);
        Assert.Equal(
            Enumerable.Range(0, 20).Select(static i => $"{i}").Append("tomorrow").Order(),
            (await scene.ValuesAsync("out")).Order()
        );
    }

    [Theory]
    [InlineData("exactly.once.source.support=enabled", "transaction.boundary=poll")]
    [InlineData("exactly.once.source.support=enabled", "transaction.boundary=interval")]
    [InlineData("exactly.once.source.support=disabled", "errors.tolerance=none")]
    [InlineData("exactly.once.source.support=disabled", "errors.tolerance=all")]
    public async Task Schedules_that_their_target_refuses_become_dead_letters_and_the_others_arrive_once(string guarantee, string setting)
    {
        await using Scene scene = await Scene.WithoutWorkerAsync();
        scene.Plugins.AddScheduler();
        await scene.Kafka.CreateTopicAsync("schedules");
        await scene.Kafka.CreateTopicAsync("out");
        await scene.Kafka.CreateTopicAsync("strict", 1, Scene.Pairs("confluent.key.schema.validation=true"));
        // A key without a schema id is invalid, and a missing key is not. The padding fills several batches.
        await using (var producer = new Producer(scene.Kafka.Client))
        {
            var schedule = new Schedule("schedules", scene.Kafka.Clock.GetUtcNow());
            RecordHeader[] padding = [new("padding", new byte[1000])];
            for (int i = 0; i < 200; i++)
            {
                NullableBytes key = i % 50 == 7 ? "plain"u8.ToArray() : NullableBytes.Null;
                var record = new ProducerRecord(i % 2 == 0 ? "out" : "strict", key, Encoding.UTF8.GetBytes($"{i}")) { Headers = padding };
                await producer.EnqueueAsync(schedule.Wrap(record), Cancellation);
            }
        }

        await scene.AddWorkerAsync(guarantee, "offset.flush.interval.ms=200");
        await scene.RunAsync("s", [.. Scheduler, "schedules.targets=out,strict", setting]);

        await scene.UntilOffsetsAsync("s", "\"start\":200");
        Assert.Equal(100, (await scene.ValuesAsync("out")).Count);
        Assert.Equal(
            Enumerable.Range(0, 200).Where(static i => i % 2 == 1 && i % 50 != 7),
            (await scene.ValuesAsync("strict")).Select(static text => int.Parse(text, CultureInfo.InvariantCulture)).Order()
        );
        Assert.Equal(["107", "157", "57", "7"], (await scene.ValuesAsync("dlq.schedules")).Order(StringComparer.Ordinal));
        Assert.StartsWith("its topic refuses it: ", CauseOf(await scene.Kafka.NextAsync("dlq.schedules")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_schedule_that_retention_would_remove_is_reported_at_once_and_again_when_it_is_gone()
    {
        await using Scene scene = await Scene.WithoutWorkerAsync();
        scene.Plugins.AddScheduler();
        await scene.Kafka.CreateTopicAsync("schedules", 1, Scene.Pairs("retention.ms=3600000"));
        await scene.AddWorkerAsync();
        await scene.RunAsync("s", Scheduler);

        await ScheduleAsync(scene, "late", TimeSpan.FromDays(1));

        await Scene.UntilAsync(() => scene.Log.Any(static line => line.Contains("has retention.ms=3600000", StringComparison.Ordinal)));
        await scene.UntilOffsetsAsync("s", "\"read\":1");
        await scene.Worker.DisposeAsync();
        await scene.Kafka.Client.Admin.Partitions.DeleteRecordsAsync(
            new Dictionary<TopicPartition, long> { [new("schedules", 0)] = 1 },
            Cancellation
        );
        await scene.AddWorkerAsync();
        Assert.Equal(
            "offsets 0 to 0 were deleted. At least the first of them was pending",
            CauseOf(await scene.Kafka.NextAsync("dlq.schedules"))
        );
    }

    [Fact]
    public async Task The_status_counts_the_schedules_and_too_many_fail_the_task()
    {
        await using Scene scene = await Scene.WithoutWorkerAsync();
        scene.Plugins.AddScheduler();
        await scene.Kafka.CreateTopicAsync("schedules", 1, Scene.Pairs("retention.ms=3600000"));
        await scene.AddWorkerAsync();
        await scene.RunAsync("s", [.. Scheduler, "schedules.pending.max=2"]);

        await ScheduleAsync(scene, "soon", TimeSpan.FromMinutes(30));
        await ScheduleAsync(scene, "late", TimeSpan.FromDays(1));
        await scene.Kafka.ProduceAsync("schedules", null, "no headers");

        string[] gauges = ["\"pending_schedules\":2", "\"endangered_schedules\":1", "\"dead_schedules\":1", "\"overdue_seconds\":0"];
        await Scene.UntilAsync(async () => gauges.All((await scene.SendAsync("GET", "/connectors/s/status")).Text.Contains));
        await ScheduleAsync(scene, "third", TimeSpan.FromMinutes(30));
        Assert.Contains("more than 2 schedules are pending", await scene.TraceAsync("s", "FAILED"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("schedules.targets=out,schedules", "must not write to its topic of schedules")]
    [InlineData("schedules.dead.letter.topic=schedules", "is the topic of schedules or a target")]
    [InlineData("value.converter=JsonConverter", "needs no converter")]
    public async Task A_configuration_that_would_change_or_lose_schedules_is_refused(string setting, string reason)
    {
        await using Scene scene = await Scene.WithoutWorkerAsync();
        scene.Plugins.AddScheduler();
        await scene.AddWorkerAsync();
        Assert.Contains(reason, (await scene.PutAsync("s", [.. Scheduler, setting])).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_record_arrives_unchanged_when_the_clock_reaches_its_time()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.CreateTopicAsync("reminders", partitions: 3);
        await kafka.StartSchedulerAsync("schedules", "reminders");
        await using var producer = new Producer(kafka.Client);
        var schedule = new Schedule("schedules", kafka.Clock.GetUtcNow().AddHours(9));
        var record = new ProducerRecord("reminders", new byte[] { 0xFF }, "second"u8.ToArray())
        {
            Partition = 2,
            Headers = new[] { new RecordHeader("flag", NullableBytes.Null) },
        };
        await new Producer<string, string>(producer, "reminders").ScheduleAsync(
            new("a", "first"),
            schedule with
            {
                Id = "a",
            },
            Cancellation
        );
        await producer.ScheduleAsync(record, schedule with { Id = "a" }, Cancellation);
        await producer.ScheduleAsync(record, schedule with { Id = "b" }, Cancellation);
        await producer.ProduceAsync(Schedule.Cancellation("schedules", "b"), Cancellation);

        await kafka.AdvanceAsync(TimeSpan.FromHours(8.9));
        Assert.Empty(await kafka.ReadAllAsync("reminders"));
        await kafka.AdvanceAsync(TimeSpan.FromHours(0.1));

        TestRecord arrived = Assert.Single(await kafka.ReadAllAsync("reminders"));
        Assert.Equal((2, "second"), (arrived.Partition.Partition, arrived.Value));
        Assert.Equal([0xFF], arrived.KeyBytes);
        Assert.Equal(KeyValuePair.Create("flag", (byte[]?)null), Assert.Single(arrived.Headers));
        Assert.Equal(4, (await kafka.ReadAllAsync("schedules")).Count);
    }

    [Fact]
    public async Task Schedules_that_cannot_be_delivered_become_dead_letters_and_hold_back_no_others()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.CreateTopicAsync("reminders", 1, new Dictionary<string, string> { ["max.message.bytes"] = "2000" });
        await kafka.CreateTopicAsync("strict", 1, Scene.Pairs("confluent.value.schema.validation=true"));
        await kafka.StartSchedulerAsync("schedules", "reminders", "strict");
        var schedule = new Schedule("schedules", kafka.Clock.GetUtcNow().AddMinutes(5));
        DeliveryReport deleted = await kafka.ProduceAsync(schedule.Wrap(new ProducerRecord("reminders", "deleted"u8.ToArray())));
        await kafka.ProduceAsync("schedules", null, "no headers");
        await kafka.ProduceAsync(schedule.Wrap(new ProducerRecord("payments", "forged"u8.ToArray())));
        await kafka.ProduceAsync(schedule.Wrap(new ProducerRecord("reminders", new byte[3000])));
        await kafka.ProduceAsync(schedule.Wrap(new ProducerRecord("reminders", default) { Partition = 1 }));
        await kafka.ProduceAsync(schedule.Wrap(new ProducerRecord("strict", "plain"u8.ToArray())));
        await kafka.ProduceAsync(schedule.Wrap(new ProducerRecord("reminders", "fine"u8.ToArray())));
        Assert.Equal("no headers", (await kafka.NextAsync("dlq.schedules")).Value);
        await kafka.Client.Admin.Partitions.DeleteRecordsAsync(
            new Dictionary<TopicPartition, long> { [deleted.Partition] = 1 },
            Cancellation
        );

        await kafka.AdvanceAsync(TimeSpan.FromMinutes(5));

        Assert.Equal("fine", Assert.Single(await kafka.ReadAllAsync("reminders")).Value);
        Assert.Collection(
            (await kafka.ReadAllAsync("dlq.schedules")).Select(CauseOf),
            static cause => Assert.Equal("it has no header __schedule.at", cause),
            static cause => Assert.Equal("it was deleted before it was due", cause),
            static cause => Assert.Equal("its topic 'payments' is not in schedules.targets", cause),
            static cause => Assert.Contains("exceed max.message.bytes", cause, StringComparison.Ordinal),
            static cause => Assert.Equal("topic 'reminders' has no partition 1", cause),
            static cause => Assert.StartsWith("its topic refuses it: ", cause, StringComparison.Ordinal)
        );
    }

    private static string CauseOf(TestRecord letter) =>
        Encoding.UTF8.GetString(letter.Headers.Single(static header => header.Key == "__dlq.errors.message").Value!);

    private static Task<DeliveryReport> ScheduleAsync(Scene scene, string id, TimeSpan delay) =>
        scene.Kafka.ProduceAsync(
            new Schedule("schedules", scene.Kafka.Clock.GetUtcNow() + delay) { Id = id }.Wrap(
                new ProducerRecord("out", Encoding.UTF8.GetBytes(id))
            )
        );
}
