using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

/// <summary>AlterPartition and elections.</summary>
public sealed class PartitionTests
{
    private readonly TestCluster cluster = new TestCluster().With(1, 2, 3);

    public PartitionTests()
    {
        cluster.CreateManually("t", [1, 2, 3]);
        cluster.Log.Clear();
    }

    private AlterPartitionRequest.PartitionData Data(params int[] isr)
    {
        PartitionRegistration partition = cluster.Partition("t");
        return new AlterPartitionRequest.PartitionData
        {
            LeaderEpoch = partition.LeaderEpoch,
            PartitionEpoch = partition.PartitionEpoch,
            NewIsrWithEpochs =
            [
                .. isr.Select(id => new AlterPartitionRequest.BrokerState { BrokerId = id, BrokerEpoch = cluster.Epoch(id) }),
            ],
        };
    }

    private AlterPartitionResponse.PartitionData Alter(int broker, AlterPartitionRequest.PartitionData data) =>
        cluster.AlterPartition("t", broker, data);

    private ErrorCode AlterError(int broker, AlterPartitionRequest.PartitionData data) => (ErrorCode)Alter(broker, data).ErrorCode;

    private static AlterPartitionRequest.PartitionData With(
        AlterPartitionRequest.PartitionData data,
        Action<AlterPartitionRequest.PartitionData> change
    )
    {
        change(data);
        return data;
    }

    [Fact]
    public void AlterPartition_refuses_stale_brokers_topics_and_epochs()
    {
        var stale = new AlterPartitionRequest { BrokerId = 1, BrokerEpoch = 0 };
        Assert.Equal(
            (short)ErrorCode.StaleBrokerEpoch,
            cluster.Run(cluster.Controller.AlterPartition(cluster.Context(3), stale)).ErrorCode
        );
        var unknown = new AlterPartitionRequest
        {
            BrokerId = 1,
            BrokerEpoch = cluster.Epoch(1),
            Topics = [new() { TopicId = new Uuid(9, 9), Partitions = [new()] }],
        };
        Assert.Equal(
            (short)ErrorCode.UnknownTopicId,
            cluster.Run(cluster.Controller.AlterPartition(cluster.Context(3), unknown)).Topics[0].Partitions[0].ErrorCode
        );

        Assert.Equal(ErrorCode.UnknownTopicOrPartition, AlterError(1, With(Data(1), d => d.PartitionIndex = 5)));
        Assert.Equal(ErrorCode.NotController, AlterError(1, With(Data(1), d => d.LeaderEpoch++)));
        Assert.Equal(ErrorCode.NotController, AlterError(1, With(Data(1), d => d.PartitionEpoch++)));
        Assert.Equal(ErrorCode.FencedLeaderEpoch, AlterError(1, With(Data(1), d => d.LeaderEpoch--)));
        Assert.Equal(ErrorCode.InvalidUpdateVersion, AlterError(1, With(Data(1), d => d.PartitionEpoch--)));
        Assert.Empty(cluster.Log);
    }

    [Fact]
    public void AlterPartition_refuses_an_invalid_ISR()
    {
        Assert.Equal(ErrorCode.InvalidRequest, AlterError(2, Data(1, 2)));
        Assert.Equal(ErrorCode.InvalidRequest, AlterError(1, Data(2)));
        Assert.Equal(ErrorCode.InvalidRequest, AlterError(1, Data(1, 1)));
        Assert.Equal(
            ErrorCode.InvalidRequest,
            AlterError(1, With(Data(1), d => d.NewIsrWithEpochs.Add(new AlterPartitionRequest.BrokerState { BrokerId = 9 })))
        );
        Assert.Equal(ErrorCode.InvalidRequest, AlterError(1, With(Data(1), d => d.LeaderRecoveryState = 1)));
        Assert.Equal(ErrorCode.InvalidRequest, AlterError(1, With(Data(1), d => d.LeaderRecoveryState = 7)));
    }

    [Fact]
    public void AlterPartition_refuses_replicas_that_are_fenced_or_of_another_epoch()
    {
        Assert.Equal(ErrorCode.IneligibleReplica, AlterError(1, With(Data(1, 2), d => d.NewIsrWithEpochs[1].BrokerEpoch--)));
        cluster.Heartbeat(2, wantFence: true);
        Assert.Equal(ErrorCode.IneligibleReplica, AlterError(1, Data(1, 2)));
    }

    /// <summary>As the last one in the ISR, it could not be elected, and neither could an eligible one.</summary>
    [Fact]
    public void AlterPartition_refuses_a_replica_whose_directory_is_not_online()
    {
        cluster.Register(4, directories: 2);
        cluster.Heartbeat(4);
        cluster.CreateManually("u", [1, 4]);
        cluster.AssignDirectory(4, TestCluster.Directory(4, 1), "u");
        cluster.Heartbeat(4, offline: TestCluster.Directory(4, 1));
        Assert.Equal([1], cluster.Partition("u").Isr);
        Assert.Equal((short)ErrorCode.IneligibleReplica, cluster.AlterIsr("u", 1, 4).ErrorCode);
        cluster.AssignDirectory(4, TestCluster.Directory(4), "u");
        Assert.Equal(0, cluster.AlterIsr("u", 1, 4).ErrorCode);
    }

    [Fact]
    public void AlterPartition_shrinks_and_expands_without_a_new_leader_epoch()
    {
        AlterPartitionResponse.PartitionData shrunk = Alter(1, Data(1, 3));
        Assert.Equal((0, 1, 0, 1), (shrunk.ErrorCode, shrunk.LeaderId, shrunk.LeaderEpoch, shrunk.PartitionEpoch));
        Assert.Equal([1, 3], cluster.Partition("t").Isr);
        Assert.Equal([1, 3, 2], Alter(1, With(Data(1, 3, 2), d => d.NewIsrWithEpochs[2].BrokerEpoch = -1)).Isr);
    }

    [Fact]
    public void Below_3_6_a_shrink_raises_the_leader_epoch()
    {
        TestCluster older = new TestCluster(11).With(1, 2);
        older.CreateManually("t", [1, 2]);
        var request = new AlterPartitionRequest { BrokerId = 1, BrokerEpoch = older.Epoch(1) };
        request.Topics.Add(
            new AlterPartitionRequest.TopicData { TopicId = older.Image.Topics.Find("t")!.Id, Partitions = [new() { NewIsr = [1] }] }
        );
        Assert.Equal(1, older.Run(older.Controller.AlterPartition(older.Context(2), request)).Topics[0].Partitions[0].LeaderEpoch);
    }

    [Fact]
    public void A_replica_that_leaves_the_ISR_below_min_insync_replicas_stays_eligible()
    {
        Set("min.insync.replicas", "2");
        Alter(1, Data(1));
        Assert.Equal([2, 3], cluster.Partition("t").Elr);
        cluster.Heartbeat(1, wantFence: true);
        PartitionRegistration partition = cluster.Partition("t");
        Assert.Equal((2, 2), (partition.Leader, Assert.Single(partition.Isr)));
        Assert.Equal([1, 3], partition.Elr);
    }

    [Fact]
    public void Reaching_min_isr_clears_the_elr()
    {
        Set("min.insync.replicas", "2");
        Alter(1, Data(1));
        Alter(1, Data(1, 2));
        Assert.Empty(cluster.Partition("t").Elr);
    }

    [Fact]
    public void Changing_min_isr_clears_every_elr_of_the_topic()
    {
        Set("min.insync.replicas", "2");
        Alter(1, Data(1));
        int epoch = cluster.Partition("t").PartitionEpoch;
        cluster.Log.Clear();
        Set("min.insync.replicas", "3");
        Assert.Equal("""ClearElr v0 {"topicName":"t"}""", cluster.Lines()[^1]);
        Assert.Empty(cluster.Partition("t").Elr);
        Assert.Equal(epoch + 1, cluster.Partition("t").PartitionEpoch);
    }

    [Fact]
    public void ElectLeaders_returns_why_there_was_no_election()
    {
        Assert.Equal(
            (short)ErrorCode.InvalidRequest,
            cluster.Run(cluster.Controller.ElectLeaders(new ElectLeadersRequest { ElectionType = 2 })).ErrorCode
        );
        Assert.Equal((ErrorCode.UnknownTopicOrPartition, "No such topic as x"), Elect(0, "x", 0));
        Assert.Equal((ErrorCode.UnknownTopicOrPartition, "No such partition as t-9"), Elect(0, "t", 9));
        Assert.Equal(ErrorCode.ElectionNotNeeded, Elect(0, "t", 0).Item1);
        Assert.Equal(ErrorCode.ElectionNotNeeded, Elect(1, "t", 0).Item1);
        cluster.Heartbeat(1, wantFence: true);
        Assert.Equal(ErrorCode.PreferredLeaderNotAvailable, Elect(0, "t", 0).Item1);
    }

    [Fact]
    public void ElectLeaders_elects_the_preferred_replica()
    {
        MoveTo2();
        Assert.Equal((ErrorCode.None, null), Elect(0, "t", 0));
        Assert.Equal((1, 2), (cluster.Partition("t").Leader, cluster.Partition("t").LeaderEpoch));
    }

    [Fact]
    public void ElectLeaders_for_all_partitions_leaves_out_those_that_need_no_election()
    {
        cluster.CreateManually("u", [2], [3]);
        MoveTo2();
        ElectLeadersResponse response = cluster.Run(
            cluster.Controller.ElectLeaders(new ElectLeadersRequest { ElectionType = 0, TopicPartitions = null })
        );
        Assert.Equal([("t", 1), ("u", 0)], response.ReplicaElectionResults.Select(r => (r.Topic, r.PartitionResult.Count)));
    }

    [Fact]
    public void An_unclean_election_takes_any_live_replica_and_marks_it_recovering()
    {
        LoseAllBut3();
        Assert.Equal((ErrorCode.None, null), Elect(1, "t", 0));
        PartitionRegistration partition = cluster.Partition("t");
        Assert.Equal((3, 3, LeaderRecoveryState.Recovering), (partition.Leader, Assert.Single(partition.Isr), partition.RecoveryState));
        AlterPartitionRequest.PartitionData recovered = Data(3);
        Assert.Equal(0, Alter(3, recovered).ErrorCode);
        Assert.Equal(LeaderRecoveryState.Recovered, cluster.Partition("t").RecoveryState);
    }

    [Fact]
    public void Topics_that_allow_it_get_an_unclean_leader_at_the_next_interval()
    {
        LoseAllBut3();
        Set("unclean.leader.election.enable", "true");
        Assert.Equal(-1, cluster.Partition("t").Leader);
        cluster.NowMs += 300_000;
        cluster.Heartbeat(3);
        while (cluster.Run(cluster.Controller.Tick(cluster.NowMs)) is not PeriodicTask.ElectUncleanLeaders and var task)
            Assert.NotEqual(PeriodicTask.None, task);
        Assert.Equal(3, cluster.Partition("t").Leader);
    }

    [Fact]
    public void Preferred_replicas_are_elected_at_the_next_interval()
    {
        MoveTo2();
        cluster.NowMs += 300_000;
        foreach (int id in (int[])[1, 2, 3])
            cluster.Heartbeat(id);
        Assert.Equal(PeriodicTask.RebalanceLeaders, cluster.Run(cluster.Controller.Tick(cluster.NowMs)));
        Assert.Equal(1, cluster.Partition("t").Leader);
        Assert.Equal(PeriodicTask.None, cluster.Run(cluster.Controller.Tick(cluster.NowMs)));
    }

    private void Set(string name, string value) => cluster.Set("t", name, value);

    private (ErrorCode, string?) Elect(sbyte type, string topic, int partition) => cluster.Elect(type, topic, partition);

    private void MoveTo2()
    {
        cluster.Heartbeat(1, wantFence: true);
        cluster.Heartbeat(1);
        Alter(2, Data(1, 2, 3));
        Assert.Equal(2, cluster.Partition("t").Leader);
    }

    /// <summary>Creates a partition whose in-sync replicas 1 and 2 are fenced, while 3, which was not in sync, is active.</summary>
    private void LoseAllBut3()
    {
        Alter(1, Data(1, 2));
        cluster.Heartbeat(2, wantFence: true);
        cluster.Heartbeat(1, wantFence: true);
        Assert.Equal(-1, cluster.Partition("t").Leader);
    }
}
