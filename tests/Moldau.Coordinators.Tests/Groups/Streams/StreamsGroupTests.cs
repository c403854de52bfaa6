using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Streams;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups.Streams;

public sealed class StreamsGroupTests
{
    private const int StaleTopology = 0,
        MissingSourceTopics = 1,
        MissingInternalTopics = 3,
        Shutdown = 4,
        AssignmentDelayed = 5,
        MissingClientTags = 6;

    private readonly ShardDriver driver = new(Config(new StreamsGroupSettings { InitialRebalanceDelayMs = 0 }));
    private readonly GroupClient group;
    private readonly StreamsClient a,
        b;

    public StreamsGroupTests()
    {
        CreateTopics(driver);
        group = new GroupClient(driver, "g");
        (a, b) = (new StreamsClient(driver, "a"), new StreamsClient(driver, "b"));
    }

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
    public void Unknown_groups_and_members_are_refused()
    {
        a.Epoch = 3;
        Assert.Equal(ErrorCode.GroupIdNotFound, a.Beat());
        Assert.Equal(ErrorCode.GroupIdNotFound, a.Leave());
        a.Beat();
        b.Epoch = 3;
        Assert.Equal(ErrorCode.UnknownMemberId, b.Beat());
        Assert.Equal(ErrorCode.UnknownMemberId, b.Leave());
    }

    [Fact]
    public void A_group_has_one_protocol_as_long_as_it_has_members()
    {
        group.Join();
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, (ErrorCode)group.Joined(group.Join()).ErrorCode);
        var consumer = new Consumer.ConsumerClient(driver, "c");
        Assert.Equal(ErrorCode.GroupIdNotFound, consumer.Beat());

        // The other way round.
        new Consumer.ConsumerClient(driver, "c", groupId: "other").Beat();
        Assert.Equal(ErrorCode.GroupIdNotFound, new StreamsClient(driver, "d", groupId: "other").Beat());
    }

    [Fact]
    public void A_member_in_another_epoch_is_fenced()
    {
        a.Beat();
        a.Epoch++;
        Assert.Equal(ErrorCode.FencedMemberEpoch, a.Beat());
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal("0_0,0_1,0_2,0_3", a.Active);
    }

    [Fact]
    public void A_member_that_has_lost_the_last_response_continues()
    {
        a.Beat();
        (int epoch, HashSet<TaskInRole> owned) = (a.Epoch, a.Owned);
        driver.Advance(5_000);
        StreamsClient.Settle(a, b);
        Assert.Equal("0_0,0_1", a.Active);
        driver.Advance(5_000);
        b.Leave();
        a.Beat();
        Assert.True(a.Epoch > epoch);
        Assert.Equal(owned, a.Owned);
        (a.Epoch, a.Owned) = (a.Epoch - 1, [new TaskInRole(new TaskId("0", 0), TaskRole.Active)]);
        Assert.Equal(ErrorCode.None, a.Beat(isComplete: true));
        Assert.Equal(owned, a.Owned);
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
        Assert.Equal("g:streams:Stable", Listed());
    }

    [Fact]
    public void A_heartbeat_without_news_writes_nothing()
    {
        a.Beat();
        a.Beat();
        int before = driver.Log.Count;
        a.Beat();
        Assert.Null(a.Answer!.Response.ActiveTasks);
        Assert.Equal(before, driver.Log.Count);
    }

    [Fact]
    public void A_task_is_assigned_after_its_owner_has_given_it_up()
    {
        a.Beat();
        driver.Advance(5_000);
        b.Beat();
        Assert.Equal("", b.Active);
        Assert.Equal("g:streams:Reconciling", Listed());
        a.Beat();
        Assert.Equal("0_0,0_1", a.Active);
        b.Beat();
        Assert.Equal("", b.Active);
        a.Beat();
        b.Beat();
        Assert.Equal("0_2,0_3", b.Active);
        Assert.Equal("g:streams:Stable", Listed());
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
    public void A_silent_member_loses_its_session()
    {
        StreamsClient.Settle(a, b);
        for (int i = 0; i < 10; i++)
        {
            driver.Advance(5_000);
            a.Beat();
        }

        Assert.Equal("0_0,0_1,0_2,0_3", a.Active);
        driver.Advance(45_000);
        Assert.Equal("g:streams:Empty", Listed());
        Assert.Equal(driver.Durable(), driver.Reload().Durable());
    }

    [Fact]
    public void Sessions_begin_again_after_a_load()
    {
        a.Beat();
        driver.Advance(40_000);
        ShardDriver loaded = driver.Reload();
        loaded.Advance(40_000);
        a.Driver = loaded;
        Assert.Equal(ErrorCode.None, a.Beat());
        loaded.Advance(45_000);
        Assert.Equal(ErrorCode.UnknownMemberId, a.Beat());
    }

    [Fact]
    public void The_first_assignment_waits_for_more_members()
    {
        var delayed = new ShardDriver(Config(new StreamsGroupSettings { InitialRebalanceDelayMs = 3_000 }));
        CreateTopics(delayed);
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
        var delayed = new ShardDriver(Config(new StreamsGroupSettings { InitialRebalanceDelayMs = 3_000 }));
        CreateTopics(delayed);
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
        var delayed = new ShardDriver(Config(new StreamsGroupSettings { InitialRebalanceDelayMs = 3_000 }));
        CreateTopics(delayed);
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
        var replicated = new ShardDriver(Config(new StreamsGroupSettings { InitialRebalanceDelayMs = 0, StandbyReplicas = 1 }));
        CreateTopics(replicated);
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
    public void Missing_source_topics_are_reported_until_they_exist()
    {
        a.Topology = static () => StreamsClient.Counting(source: "later");
        a.Beat();
        Assert.Equal(("", MissingSourceTopics), (a.Active, Assert.Single(a.Statuses)));
        Assert.Equal("g:streams:NotReady", Listed());
        driver.Change(driver.Cluster.SetTopic("later", 4));
        driver.Advance(5_000);
        a.Beat();
        Assert.Equal("0_0,0_1,0_2,0_3", a.Active);
    }

    [Fact]
    public void Missing_internal_topics_are_to_be_created()
    {
        driver.Change(driver.Cluster.DeleteTopic("app-count-changelog"));
        a.Beat();
        Assert.Equal(MissingInternalTopics, Assert.Single(a.Statuses));
        CreateTopicsRequest.CreatableTopic missing = Assert.Single(a.Answer!.MissingTopics);
        Assert.Equal(("app-count-changelog", 4, -1), (missing.Name, missing.NumPartitions, missing.ReplicationFactor));
    }

    [Fact]
    public void Tasks_follow_the_partitions_of_the_source_topic()
    {
        a.Beat();
        driver.Advance(5_000);
        driver.Change(driver.Cluster.SetTopic("in", 6));
        a.Beat();
        Assert.Equal("g:streams:NotReady", Listed());
        driver.Change(driver.Cluster.SetTopic("app-count-changelog", 6));
        driver.Advance(5_000);
        StreamsClient.Settle(a);
        Assert.Equal(6, a.Owned.Count);
    }

    [Fact]
    public void Another_topology_is_refused_and_an_older_one_reported()
    {
        a.Topology = static () => StreamsClient.Counting(epoch: 1);
        a.Beat();
        b.Topology = static () => StreamsClient.Counting(epoch: 1, source: "other");
        Assert.Equal(ErrorCode.InvalidRequest, b.Beat());
        b.Topology = static () => StreamsClient.Counting(epoch: 0, source: "other");
        Assert.Equal(ErrorCode.None, b.Beat());
        Assert.Contains(StaleTopology, b.Statuses);
    }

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

    [Fact]
    public void A_member_learns_which_tags_it_lacks()
    {
        var tagged = new ShardDriver(
            Config(new StreamsGroupSettings { InitialRebalanceDelayMs = 0, RackAwareAssignmentTags = ["zone", "cluster"] })
        );
        CreateTopics(tagged);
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

    [Fact]
    public void A_static_member_keeps_its_tasks_while_it_is_away()
    {
        var one = new StreamsClient(driver, "one", "i");
        StreamsClient.Settle(one, b);
        string tasks = one.Active;
        var two = new StreamsClient(driver, "two", "i") { ProcessId = one.ProcessId };
        Assert.Equal(ErrorCode.UnreleasedInstanceId, two.Beat());
        Assert.Equal(ErrorCode.None, one.Leave(-2));
        StreamsClient.Settle(b);
        Assert.Equal(2, b.Owned.Count);
        Assert.Equal(ErrorCode.None, two.Beat());
        Assert.Equal(tasks, two.Active);
        one.Epoch = 3;
        Assert.Equal(ErrorCode.FencedInstanceId, one.Beat());
        Assert.Equal(driver.Durable(), driver.Reload().Durable());
    }

    [Fact]
    public void A_static_member_that_leaves_during_the_computation_releases_its_instance_id()
    {
        a.Beat();
        driver.Advance(5_000);
        driver.ComputesAtOnce = false;
        var one = new StreamsClient(driver, "one", "i");
        ReplyToken token = one.Send();
        Assert.Equal(ErrorCode.None, one.Leave(-2));
        Assert.Equal(ErrorCode.FencedMemberEpoch, (ErrorCode)driver.Answer<StreamsHeartbeatAnswer>(token).Response.ErrorCode);
        driver.Compute();
        driver.ComputesAtOnce = true;
        var two = new StreamsClient(driver, "two", "i") { ProcessId = one.ProcessId };
        Assert.Equal(ErrorCode.None, two.Beat());
        StreamsClient.Settle(a, two);
        Assert.Equal((2, 2), (a.Owned.Count, two.Owned.Count));
    }

    [Fact]
    public void A_full_group_refuses_new_members_only()
    {
        StreamsGroupConfig streams = Config(new StreamsGroupSettings { InitialRebalanceDelayMs = 0 }).Streams;
        var full = new ShardDriver(new GroupConfig { Streams = streams with { MaxSize = 1 } });
        CreateTopics(full);
        (a.Driver, b.Driver) = (full, full);
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal(ErrorCode.GroupMaxSizeReached, b.Beat());
        (a.Epoch, a.Owned) = (0, []);
        Assert.Equal(ErrorCode.None, a.Beat());
    }

    [Fact]
    public void Offsets_are_committed_with_the_member_epoch()
    {
        StreamsClient.Settle(a, b);
        Assert.Equal(ErrorCode.UnknownMemberId, group.CommitError(group.Commit(1)));
        Assert.Equal(ErrorCode.StaleMemberEpoch, group.CommitError(group.Commit(1, "a", a.Epoch + 1)));
        Assert.Equal(ErrorCode.None, group.CommitError(group.Commit(7, "a", a.Epoch)));
        Assert.Equal(ErrorCode.StaleMemberEpoch, (ErrorCode)group.FetchAll(memberId: "a", epoch: 1).ErrorCode);
        Assert.Single(group.FetchAll(memberId: "a", epoch: a.Epoch).Topics);
        Assert.Equal(ErrorCode.NonEmptyGroup, group.Delete());
    }

    [Fact]
    public void A_commit_that_the_epoch_overtakes_counts_for_tasks_that_the_member_keeps()
    {
        StreamsClient.Settle(a, b);
        int epoch = a.Epoch;
        b.Leave();
        a.Beat();
        Assert.True(a.Epoch > epoch);
        Assert.Equal(ErrorCode.None, group.CommitError(group.Commit(7, "a", epoch)));
        Assert.Equal(ErrorCode.StaleMemberEpoch, group.CommitError(group.Commit(7, "a", epoch, partition: 3)));
    }

    [Fact]
    public void A_classic_group_replaces_an_empty_one_and_keeps_its_offsets()
    {
        a.Beat();
        Assert.Equal(ErrorCode.None, group.CommitError(group.Commit(5, "a", a.Epoch)));
        a.Leave();
        Assert.Equal(ErrorCode.MemberIdRequired, (ErrorCode)group.Joined(group.Join()).ErrorCode);
        Assert.Equal("Empty", group.Describe().GroupState);
        Assert.Equal(5, group.Fetch().CommittedOffset);
        Assert.Equal(driver.Durable(), driver.Reload().Durable());
    }

    [Fact]
    public void An_empty_group_expires_with_its_last_offset()
    {
        a.Beat();
        group.Commit(5, "a", a.Epoch);
        a.Leave();
        driver.Advance(8L * 24 * 3600 * 1000);
        Assert.Equal("", driver.Durable());
    }

    // KAFKA-19862.
    [Fact]
    public void The_record_with_which_the_former_owner_gave_up_a_task_may_be_missing()
    {
        a.Beat();
        b.Beat();
        Assign("b", 11, 0);
        Assign("a", 12, 1);
        var loaded = (StreamsGroup)driver.Reload().Shard.Directory.Find("g")!;
        Assert.Equal((false, true), (IsFree(0, "a"), IsFree(0, "b")));
        Assert.Equal((true, false), (IsFree(1, "a"), IsFree(1, "b")));
        Assert.Equal((true, true), (IsFree(2, "a"), IsFree(2, "b")));

        void Assign(string memberId, int epoch, int partition)
        {
            var holdings = new TaskHoldings
            {
                Epoch = epoch,
                Assigned = new Dictionary<TaskInRole, int> { [Active(partition)] = epoch },
            };
            driver.AppendTransactional(StreamsRecords.Holdings("g", memberId, holdings), ProducerId.None);
        }

        bool IsFree(int partition, string memberId) => loaded.IsFree(Active(partition), loaded.Find(memberId)!);

        static TaskInRole Active(int partition) => new(new TaskId("0", partition), TaskRole.Active);
    }

    // KAFKA-20254.
    [Fact]
    public void Offsets_of_a_former_classic_group_may_precede_the_first_record_of_the_group()
    {
        group.Commit(5);
        a.Beat();

        // Compaction has removed the records of the classic group, and then their tombstone.
        ShardDriver loaded = driver.Load([
            .. driver.Log.Where(static record => ShardDriver.Codec.Decode(record.Key, record.Value)!.Value.Key is not GroupMetadataKey),
        ]);
        Assert.IsType<StreamsGroup>(loaded.Shard.Directory.Find("g"));
        Assert.Equal(5, new GroupClient(loaded, "g").Fetch().CommittedOffset);
        a.Driver = loaded;
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal("0_0,0_1,0_2,0_3", a.Active);
    }

    [Fact]
    public void Tombstones_may_have_no_record_before_them()
    {
        foreach (
            IMessage key in (IMessage[])
                [
                    new StreamsGroupCurrentMemberAssignmentKey { GroupId = "g", MemberId = "a" },
                    new StreamsGroupTargetAssignmentMemberKey { GroupId = "g", MemberId = "a" },
                    new StreamsGroupTargetAssignmentMetadataKey { GroupId = "g" },
                    new StreamsGroupMemberMetadataKey { GroupId = "g", MemberId = "a" },
                    new StreamsGroupTopologyKey { GroupId = "g" },
                    new StreamsGroupMetadataKey { GroupId = "g" },
                ]
        )
            driver.AppendTransactional(CoordinatorRecord.Tombstone(key), ProducerId.None);
        Assert.Equal("", driver.Reload().Durable());
    }

    [Fact]
    public void Deletion_leaves_nothing_in_the_log()
    {
        StreamsClient.Settle(a, b);
        a.Leave();
        b.Leave();
        Assert.Equal(ErrorCode.None, group.Delete());
        Assert.Equal("", driver.Reload().Durable());
        Assert.All(driver.Log.GroupBy(static record => Convert.ToHexString(record.Key)), static key => Assert.Null(key.Last().Value));
    }

    [Fact]
    public void A_failed_write_leaves_no_trace()
    {
        driver.NextAppend = ErrorCode.NotEnoughReplicas;
        Assert.NotEqual(ErrorCode.None, a.Beat());
        Assert.Equal("", driver.Durable());
        Assert.Equal(ErrorCode.None, a.Beat());
        Assert.Equal(4, a.Owned.Count);
    }

    [Fact]
    public void Waiting_heartbeats_are_answered_when_the_shard_is_unloaded()
    {
        driver.ComputesAtOnce = false;
        ReplyToken first = a.Send(),
            second = a.Send();
        Assert.True(driver.IsAnswered(first));
        driver.Run(static (shard, now) => shard.OnUnloaded(now));
        Assert.Equal(ErrorCode.NotCoordinator, (ErrorCode)driver.Answer<StreamsHeartbeatAnswer>(second).Response.ErrorCode);
    }

    [Fact]
    public void A_group_is_described_with_its_topology_and_tasks()
    {
        StreamsClient.Settle(a, b);
        StreamsGroupDescribeResponse.DescribedGroup described = Describe("g");
        Assert.Equal(
            (ErrorCode.None, "Stable", a.Epoch, a.Epoch, "sticky"),
            ((ErrorCode)described.ErrorCode, described.GroupState, described.GroupEpoch, described.AssignmentEpoch, described.AssignorName)
        );
        StreamsGroupDescribeResponse.Subtopology subtopology = Assert.Single(described.Topology!.Subtopologies!);
        Assert.Equal(("in", 4), (Assert.Single(subtopology.SourceTopics), Assert.Single(subtopology.StateChangelogTopics).Partitions));
        Assert.Equal(["a", "b"], described.Members.Select(static member => member.MemberId));
        Assert.All(described.Members, static member =>
        {
            Assert.Equal(2, Assert.Single(member.Assignment.ActiveTasks).Partitions.Count);
            Assert.Equal(2, Assert.Single(member.TargetAssignment.ActiveTasks).Partitions.Count);
        });
        Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)Describe("none").ErrorCode);
    }

    private static GroupConfig Config(StreamsGroupSettings settings) => new() { Streams = new StreamsGroupConfig { Of = _ => settings } };

    private static void CreateTopics(ShardDriver driver)
    {
        driver.Cluster.SetTopic("in", 4);
        driver.Cluster.SetTopic("app-count-changelog", 4);
    }

    private StreamsGroupDescribeResponse.DescribedGroup Describe(string groupId)
    {
        ReplyToken token = driver.Ask((shard, now, token) => shard.Streams.StreamsGroupDescribe(now, [groupId], token));
        return Assert.Single(driver.Answer<List<StreamsGroupDescribeResponse.DescribedGroup>>(token));
    }

    private string Listed()
    {
        ReplyToken token = driver.Ask((shard, now, token) => shard.ListGroups(now, [], ["streams"], token));
        ListGroupsResponse.ListedGroup listed = Assert.Single(driver.Answer<ShardListing>(token).Groups);
        return $"{listed.GroupId}:{listed.GroupType}:{listed.GroupState}";
    }
}
