using Moldau.Coordinators.Groups;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using static Moldau.Coordinators.Tests.Groups.Streams.StreamsShards;

namespace Moldau.Coordinators.Tests.Groups.Streams;

/// <summary>Tests how the tasks of a streams group are assigned and move, and what members learn of them.</summary>
public sealed class StreamsTaskTests
{
    private readonly ShardDriver driver = NewShard();
    private readonly StreamsClient a,
        b;

    public StreamsTaskTests() => (a, b) = (new StreamsClient(driver, "a"), new StreamsClient(driver, "b"));

    [Fact]
    public void A_thousand_threads_share_ten_thousand_tasks()
    {
        driver.Cluster.SetTopic("in", 10_000);
        driver.Cluster.SetTopic("app-count-changelog", 10_000);
        StreamsClient[] members =
        [
            .. Enumerable
                .Range(0, 1_000)
                .Select(index => new StreamsClient(driver, $"m{index}")
                {
                    ProcessId = $"p{index / 4}",
                    Endpoint = new() { Host = $"host-{index / 4}", Port = 7000 },
                }),
        ];
        for (int i = 0; i < 3; i++)
        {
            foreach (StreamsClient member in members)
                member.Beat();
            driver.Advance(5_000);
        }

        Assert.All(members, static member => Assert.Equal(10, member.Owned.Count));
    }

    [Fact]
    public void The_first_heartbeat_returns_the_tasks()
    {
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal((2, "0_0,0_1,0_2,0_3", ""), (a.Epoch, a.Active, a.Standby));
        Assert.Empty(a.Statuses);
        Assert.Equal(
            [
                nameof(StreamsGroupMemberMetadataKey),
                nameof(StreamsGroupCurrentMemberAssignmentKey),
                nameof(StreamsGroupTopologyKey),
                nameof(StreamsGroupMetadataKey),
                nameof(StreamsGroupTargetAssignmentMemberKey),
                nameof(StreamsGroupTargetAssignmentMetadataKey),
                nameof(StreamsGroupCurrentMemberAssignmentKey),
            ],
            driver.Log.Select(static record => ShardDriver.Codec.Decode(record.Key, record.Value)!.Value.Key.GetType().Name)
        );
        Assert.Equal(driver.Durable(), driver.Reload().Durable());
        Assert.Equal("g:streams:Stable", Listed(driver));
    }

    [Fact]
    public void A_task_is_assigned_after_its_owner_has_given_it_up()
    {
        a.Beat();
        driver.Advance(5_000);
        b.Beat();
        Assert.Equal("", b.Active);
        Assert.Equal("g:streams:Reconciling", Listed(driver));
        a.Beat();
        Assert.Equal("0_0,0_1", a.Active);
        b.Beat();
        Assert.Equal("", b.Active);
        a.Beat();
        b.Beat();
        Assert.Equal("0_2,0_3", b.Active);
        Assert.Equal("g:streams:Stable", Listed(driver));
    }

    [Fact]
    public void A_member_that_does_not_give_up_its_tasks_is_removed()
    {
        a.RebalanceTimeoutMs = 20_000;
        a.Beat();
        driver.Advance(5_000);
        b.Beat();
        a.Send();
        for (int i = 0; i < 5; i++)
        {
            // Only tells that it is alive.
            driver.Advance(5_000);
            b.Beat();
            a.Send(
                new StreamsGroupHeartbeatRequest
                {
                    GroupId = "g",
                    MemberId = "a",
                    MemberEpoch = a.Epoch,
                }
            );
        }

        b.Beat();
        Assert.Equal("0_0,0_1,0_2,0_3", b.Active);
        Assert.Equal(ErrorCode.UnknownMemberId, a.Beat());
    }

    [Fact]
    public void The_first_assignment_waits_for_more_members()
    {
        ShardDriver delayed = NewShard(new StreamsGroupSettings { InitialRebalanceDelayMs = 3_000 });
        (a.Driver, b.Driver) = (delayed, delayed);
        a.Beat();
        Assert.Equal(("", AssignmentDelayed), (a.Active, Assert.Single(a.Statuses)));
        delayed.Advance(1_000);
        b.Beat();
        delayed.Advance(2_000);
        a.Beat();
        b.Beat();
        Assert.Equal((2, 2), (a.Owned.Count, b.Owned.Count));
        Assert.Empty(b.Statuses);
    }

    [Fact]
    public void The_first_assignment_is_ready_when_the_wait_for_members_ends()
    {
        ShardDriver delayed = NewShard(new StreamsGroupSettings { InitialRebalanceDelayMs = 3_000 });
        delayed.Change(delayed.Cluster.DeleteTopic("app-count-changelog"));
        (a.Driver, b.Driver) = (delayed, delayed);
        a.Beat();
        b.Beat();
        delayed.Change(delayed.Cluster.SetTopic("app-count-changelog", 4));
        delayed.Advance(3_000);
        // No heartbeat has to wait for a computation any more.
        delayed.ComputesAtOnce = false;
        a.Beat();
        b.Beat();
        Assert.Equal((2, 2), (a.Owned.Count, b.Owned.Count));
        Assert.Empty(a.Statuses);
    }

    [Fact]
    public void A_group_that_is_empty_when_the_wait_for_members_ends_has_no_assignment()
    {
        ShardDriver delayed = NewShard(new StreamsGroupSettings { InitialRebalanceDelayMs = 3_000 });
        a.Driver = delayed;
        a.Beat();
        a.Leave();
        int before = delayed.Log.Count;
        delayed.Advance(3_000);
        Assert.Equal(before, delayed.Log.Count);
        a.Beat();
        Assert.Equal(("", AssignmentDelayed), (a.Active, Assert.Single(a.Statuses)));
        delayed.Advance(3_000);
        a.Beat();
        Assert.Equal("0_0,0_1,0_2,0_3", a.Active);
    }

    [Fact]
    public void Standby_replicas_are_on_other_processes()
    {
        ShardDriver replicated = NewShard(new StreamsGroupSettings { InitialRebalanceDelayMs = 0, StandbyReplicas = 1 });
        (a.Driver, b.Driver) = (replicated, replicated);
        StreamsClient.Settle(a, b);
        Assert.Equal((a.Active, b.Active), (b.Standby, a.Standby));
        Assert.Equal(4, a.Owned.Count);

        // The replica takes over.
        b.Leave();
        StreamsClient.Settle(a);
        Assert.Equal(("0_0,0_1,0_2,0_3", ""), (a.Active, a.Standby));
    }

    [Fact]
    public void A_member_learns_which_tags_it_lacks()
    {
        ShardDriver tagged = NewShard(
            new StreamsGroupSettings { InitialRebalanceDelayMs = 0, RackAwareAssignmentTags = ["zone", "cluster"] }
        );
        a.Driver = tagged;
        a.Tags["zone"] = "1";
        a.Beat();
        Assert.Equal(MissingClientTags, Assert.Single(a.Statuses));
        Assert.Contains(": cluster.", a.Answer!.Response.Status![0].StatusDetail, StringComparison.Ordinal);
        a.ApiVersion = 0;
        a.Beat();
        Assert.Empty(a.Statuses);
    }

    [Fact]
    public void Members_learn_where_the_partitions_are()
    {
        a.Endpoint = new() { Host = "host-a", Port = 7000 };
        StreamsClient.Settle(a, b);
        b.EndpointEpoch = -1;
        b.Beat();
        StreamsGroupHeartbeatResponse.EndpointToPartitions of = Assert.Single(b.Answer!.Response.PartitionsByUserEndpoint!);
        Assert.Equal(("host-a", 7000), (of.UserEndpoint.Host, (int)of.UserEndpoint.Port));
        Assert.Equal([0, 1], Assert.Single(of.ActivePartitions).Partitions);
        b.Beat();
        Assert.Null(b.Answer!.Response.PartitionsByUserEndpoint);
    }

    [Fact]
    public void Threads_with_one_endpoint_have_one_entry()
    {
        a.Endpoint = b.Endpoint = new() { Host = "host", Port = 7000 };
        StreamsClient.Settle(a, b);
        b.EndpointEpoch = -1;
        b.Beat();
        Assert.Equal([0, 1, 2, 3], Assert.Single(Assert.Single(b.Answer!.Response.PartitionsByUserEndpoint!).ActivePartitions).Partitions);
    }
}
