using Moldau.Streams.Instances;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

public sealed class TaskTurnTests
{
    [Theory]
    [InlineData(1000, 2000, 1, true)]
    [InlineData(10, 2000, 8, true)]
    [InlineData(0, 2000, 1024, true)]
    [InlineData(0, 100, 100, false)]
    public void A_turn_ends_with_its_time_or_its_records(int recordMs, int buffered, int processed, bool hasMore)
    {
        var clock = new SetClock();
        TopologyDriver driver = Drive(app => app.Stream<string, string>("in").Peek((_, _) => clock.NowMs += recordMs));
        driver.Append([.. Enumerable.Repeat("in a x", buffered)]);
        MemoryTask task = driver.Application.Tasks[0];
        task.Poll();
        Assert.Equal(hasMore, TaskTurn.Run(task.Core, clock));
        Assert.Equal(processed, task.Core.Counters.Processed);
    }

    private sealed class SetClock : TimeProvider
    {
        public long NowMs { get; set; }

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => NowMs;
    }
}
