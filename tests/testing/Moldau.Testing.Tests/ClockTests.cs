using Moldau.Client;
using Moldau.Client.Consuming;

namespace Moldau.Testing.Tests;

public sealed class ClockTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Retention_deletes_records_of_the_last_week()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.CreateTopicAsync("orders", configuration: new Dictionary<string, string> { ["retention.ms"] = "604800000" });
        await kafka.ProduceAsync("orders", null, "old");
        await kafka.AdvanceAsync(TimeSpan.FromDays(6));
        Assert.Single(await kafka.ReadAllAsync("orders"));
        await kafka.AdvanceAsync(TimeSpan.FromDays(2));
        Assert.True(await Poll.Real.UntilAsync(async () => (await kafka.ReadAllAsync("orders")).Count == 0, Patience));
    }

    [Fact]
    public async Task A_member_that_is_silent_on_the_clock_loses_its_partitions()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.ProduceAsync("orders", null, "x");
        await using KafkaClient client = KafkaClient.Create(ClientOptions.For(kafka.BootstrapServers));
        var options = new ConsumerOptions
        {
            GroupId = "billing",
            OffsetReset = OffsetReset.Earliest,
            // The consumer has the real clock, and sends no heartbeat during the test.
            HeartbeatInterval = TimeSpan.FromMinutes(2),
            SessionTimeout = TimeSpan.FromMinutes(4),
        };
        await using var consumer = new Consumer(client, options);
        consumer.Subscribe(["orders"]);
        Assert.Single(await consumer.PollAsync(Patience, TestContext.Current.CancellationToken));
        Assert.Equal(1, await MembersAsync());
        await kafka.AdvanceAsync(TimeSpan.FromMinutes(10));
        Assert.True(await Poll.Real.UntilAsync(async () => await MembersAsync() == 0, Patience));

        async Task<int> MembersAsync() =>
            (await kafka.Client.Admin.Groups.DescribeAsync("billing", TestContext.Current.CancellationToken)).Members.Count;
    }

    [Fact]
    public async Task Timers_fire_when_the_clock_has_passed_them()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        DateTimeOffset before = kafka.Clock.GetUtcNow();
        Task retry = Task.Delay(TimeSpan.FromHours(1), kafka.Clock, TestContext.Current.CancellationToken);
        await kafka.AdvanceAsync(TimeSpan.FromMinutes(50));
        Assert.False(retry.IsCompleted);
        await kafka.AdvanceAsync(TimeSpan.FromMinutes(11));
        await retry.WaitAsync(Patience, TestContext.Current.CancellationToken);
        Assert.InRange(kafka.Clock.GetUtcNow() - before, TimeSpan.FromMinutes(61), TimeSpan.FromMinutes(70));
    }

    [Fact]
    public async Task Periodic_timers_continue_after_the_clock_was_moved()
    {
        var clock = new TestClock();
        int ticks = 0;
        await using (clock.CreateTimer(_ => Interlocked.Increment(ref ticks), null, TimeSpan.FromHours(1), TimeSpan.FromHours(1)))
        {
            for (int hours = 1; hours <= 3; hours++)
            {
                clock.Skip(TimeSpan.FromHours(1));
                Assert.True(await Poll.Real.UntilAsync(() => Volatile.Read(ref ticks) == hours, Patience));
            }
        }

        clock.Skip(TimeSpan.FromHours(5));
        await Task.Delay(50, TestContext.Current.CancellationToken);
        Assert.Equal(3, ticks);
    }
}
