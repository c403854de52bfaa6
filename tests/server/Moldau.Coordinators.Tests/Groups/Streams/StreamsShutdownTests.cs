using static Moldau.Coordinators.Tests.Groups.Streams.StreamsShards;

namespace Moldau.Coordinators.Tests.Groups.Streams;

/// <summary>Tests that a request to shut an application down reaches each member once.</summary>
public sealed class StreamsShutdownTests
{
    private readonly ShardDriver driver = NewShard();
    private readonly StreamsClient a,
        b;

    public StreamsShutdownTests() => (a, b) = (new StreamsClient(driver, "a"), new StreamsClient(driver, "b"));

    [Fact]
    public void A_shutdown_reaches_all_members_until_they_have_left()
    {
        StreamsClient.Settle(a, b);
        a.WantsShutdown = true;
        a.Leave();
        b.Beat();
        Assert.Contains(Shutdown, b.Statuses);
        b.Leave();
        driver.Advance(5_000);
        b.Beat();
        Assert.Empty(b.Statuses);
    }

    [Theory]
    [InlineData("first")]
    [InlineData("second")]
    public void A_static_member_that_has_asked_for_a_shutdown_runs_after_its_restart(string idAfterRestart)
    {
        var first = new StreamsClient(driver, "first", "instance");
        StreamsClient.Settle(first);
        first.WantsShutdown = true;
        first.Beat();
        Assert.Contains(Shutdown, first.Statuses);
        first.Leave(-2);
        var restarted = new StreamsClient(driver, idAfterRestart, "instance");
        StreamsClient.Settle(restarted, b);
        Assert.DoesNotContain(Shutdown, restarted.Statuses.Concat(b.Statuses));
    }

    [Fact]
    public void A_shutdown_reaches_each_static_member_once_however_soon_the_others_restart()
    {
        StreamsClient one = new(driver, "one", "1"),
            two = new(driver, "two", "2");
        StreamsClient.Settle(one, two);
        one.WantsShutdown = true;
        one.Beat();
        one.Leave(-2);
        one = new(driver, "one again", "1");
        one.Beat();
        two.Beat();
        Assert.Equal((false, true), (one.Statuses.Contains(Shutdown), two.Statuses.Contains(Shutdown)));
        two.Leave(-2);
        two = new(driver, "two again", "2");
        StreamsClient.Settle(one, two);
        Assert.DoesNotContain(Shutdown, one.Statuses.Concat(two.Statuses));

        one.WantsShutdown = true;
        one.Beat();
        two.Beat();
        Assert.Equal((true, true), (one.Statuses.Contains(Shutdown), two.Statuses.Contains(Shutdown)));
    }
}
