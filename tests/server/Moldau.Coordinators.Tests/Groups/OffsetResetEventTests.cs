using Moldau.Coordinators.Groups;
using Moldau.Insight;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups;

/// <summary>Tests which commits count as a reset of offsets.</summary>
public sealed class OffsetResetEventTests
{
    private readonly ShardDriver driver = new(new GroupConfig());

    public OffsetResetEventTests() => driver.Cluster.SetTopic("in", 4);

    private IEnumerable<Occurrence> Resets => driver.Events.Where(static each => each.Kind == EventCatalog.OffsetsReset);

    [Fact]
    public void A_consumer_that_assigns_its_partitions_makes_an_event_only_when_it_goes_back()
    {
        Commit("g", "flink", -1, 10);
        Commit("g", "flink", -1, 20);
        Commit("g", "flink", -1, 20);
        Assert.Empty(Resets);
        Commit("g", "flink", -1, 5);
        Assert.Equal("15", Assert.Single(Resets).Fields[EventField.Repeated]);
    }

    [Fact]
    public void A_reset_by_a_tool_counts_what_it_skips_and_repeats()
    {
        Commit("g", "reader", 0, 100, 100, 100);
        Commit("g", "adminclient-1", -1, 130, 90, 100, 7);
        Assert.Equal(
            "Group g: client adminclient-1 (user alice, 10.0.0.7) reset the offsets of in (partitions: 3, records skipped: 30, records repeated: 10)",
            Assert.Single(Resets).ToString()
        );
    }

    [Fact]
    public void In_a_group_that_had_members_any_client_resets_unless_it_has_read_the_records()
    {
        var member = new Consumer.ConsumerClient(driver, "a");
        member.Beat();
        member.Leave();
        Commit("g", "reader", 0, 10);
        Assert.Empty(Resets);
        Commit("g", "rdkafka", -1, 50);
        Assert.Equal("40", Assert.Single(Resets).Fields[EventField.Skipped]);
    }

    [Fact]
    public void Huge_distances_do_not_overflow()
    {
        Commit("g", "reader", 0, 0, 0);
        Commit("g", "moldau-cli", -1, long.MaxValue, long.MaxValue);
        Assert.Equal($"{long.MaxValue}", Assert.Single(Resets).Fields[EventField.Skipped]);
    }

    [Fact]
    public void The_progress_of_a_copy_is_no_reset()
    {
        Commit("moldau-copy-cluster-in", "moldau-cli", -1, 10);
        Commit("moldau-copy-cluster-in", "moldau-cli", -1, 20);
        Assert.Empty(Resets);
    }

    private void Commit(string group, string client, int leaderEpoch, params long[] offsets)
    {
        var request = new OffsetCommitRequest { GroupId = group, Topics = [new() { Name = "in" }] };
        foreach ((int partition, long offset) in offsets.Index())
        {
            request
                .Topics[0]
                .Partitions.Add(
                    new()
                    {
                        PartitionIndex = partition,
                        CommittedOffset = offset,
                        CommittedLeaderEpoch = leaderEpoch,
                    }
                );
        }

        var origin = new RequestOrigin(client, "/10.0.0.7", 9) { User = "alice" };
        OffsetCommitResponse response = driver.Answer<OffsetCommitResponse>(
            driver.Ask((shard, now, token) => shard.Offsets.OffsetCommit(now, request, origin, token))
        );
        Assert.All(response.Topics[0].Partitions, static each => Assert.Equal(0, each.ErrorCode));
    }
}
