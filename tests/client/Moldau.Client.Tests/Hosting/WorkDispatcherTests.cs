using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting.Workers;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Tests.Hosting;

public sealed class WorkDispatcherTests
{
    private static readonly TopicPartition Later = new("orders.later", 0);
    private static readonly TimeSpan Delay = TimeSpan.FromMinutes(1),
        Age = TimeSpan.FromSeconds(1);

    [Fact]
    public void A_record_that_is_due_does_not_hide_the_time_of_the_next_one()
    {
        var time = new FakeTimeProvider();
        WorkDispatcher dispatcher = Waiting(time, 0, 100);
        time.Advance(Delay - Age);
        Assert.Equal(TimeSpan.FromMilliseconds(100), dispatcher.TimeToNext());
    }

    /// <summary>A time of -1 ms would be infinite.</summary>
    [Fact]
    public void The_time_to_the_next_record_is_positive_although_it_passes_during_the_call()
    {
        var time = new FakeTimeProvider();
        WorkDispatcher dispatcher = Waiting(time, 1);
        time.Advance(Delay - Age);
        time.AutoAdvanceAmount = TimeSpan.FromMilliseconds(2);
        Assert.Equal(TimeSpan.FromMilliseconds(1), dispatcher.TimeToNext());
    }

    [Fact]
    public void A_record_from_a_clock_that_is_ahead_waits_for_the_time_of_its_stage_only() =>
        Assert.Equal(Delay, Waiting(new FakeTimeProvider(), 3_600_000).TimeToNext());

    [Fact]
    public async Task A_rewind_after_a_truncation_begins_at_the_first_record_of_the_new_log()
    {
        var time = new FakeTimeProvider();
        WorkDispatcher dispatcher = Waiting(time, 0, 0, 0);
        time.Advance(Delay);
        WorkSlot slot = dispatcher.AddSlot();
        for (int offset = 0; offset < 2; offset++)
        {
            Assert.True(await dispatcher.NextAsync(slot));
            slot.HasSucceeded = true;
        }

        Assert.True(await dispatcher.NextAsync(slot));
        dispatcher.AwaitOutput(slot);
        dispatcher.Finish(slot.Items[0]);
        dispatcher.Add([new ConsumedRecord(Later, 1, default, default, timestamp: time.GetUtcNow())]);
        dispatcher.Rewind(slot.Items[0].Partition);
        Assert.Equal([(Later, 1L)], dispatcher.TakeRewound());
    }

    // Returns a dispatcher with records of a retry topic, whose age is some milliseconds less than Age.
    private static WorkDispatcher Waiting(FakeTimeProvider time, params int[] laterMs)
    {
        var settings = new WorkerSettings("orders", "billing") { RetryTopics = [new RetryStage(Later.Topic, Delay)] };
        var pause = new WorkPause(settings, new ThreadPoolScheduler(time, static (_, _) => { }), time, NullLogger.Instance);
        var dispatcher = new WorkDispatcher(settings, time, pause, static () => { });
        dispatcher.Assign([Later]);
        List<ConsumedRecord> records = [];
        foreach (int each in laterMs)
            records.Add(new ConsumedRecord(Later, records.Count, default, default, timestamp: time.GetUtcNow().AddMilliseconds(each)));
        time.Advance(Age);
        dispatcher.Add(records);
        return dispatcher;
    }
}
