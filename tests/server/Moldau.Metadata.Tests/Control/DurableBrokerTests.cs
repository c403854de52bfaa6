using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

/// <summary>
/// Brokers that know the epoch of their last registration after a crash: they still have every record that they have acknowledged.
/// </summary>
public sealed class DurableBrokerTests
{
    private readonly TestCluster cluster = new TestCluster().With(1, 2, 3);

    private ErrorCode Restart(int broker) =>
        cluster.Register(broker, incarnation: cluster.NextOffset, previousEpoch: cluster.Epoch(broker));

    private void CutPower()
    {
        cluster.Controller.Deactivate();
        cluster.Controller.Activate(cluster.NowMs, cluster.NextOffset, []);
    }

    private void Pass(long ms, params int[] running)
    {
        for (long end = cluster.NowMs + ms; cluster.NowMs < end; cluster.NowMs += 100)
        {
            foreach (int broker in running)
                cluster.Heartbeat(broker);
            while (cluster.Run(cluster.Controller.Tick(cluster.NowMs)) != PeriodicTask.None) { }
        }
    }

    /// <summary>The process of the last run had locked the directories that contain the epoch.</summary>
    [Fact]
    public void A_broker_that_knows_its_last_epoch_registers_before_its_old_session_ends()
    {
        Assert.Equal(ErrorCode.DuplicateBrokerRegistration, cluster.Register(1, incarnation: 2));
        Assert.Equal(ErrorCode.None, Restart(1));
    }

    [Theory]
    [InlineData("1", 1, 2)]
    [InlineData("1", 2, 3)]
    [InlineData("1", 3, 1)]
    [InlineData("2", 1, 2)]
    [InlineData("2", 2, 3)]
    [InlineData("2", 3, 1)]
    [InlineData("1", 1)]
    [InlineData("1", 3)]
    [InlineData("2", 1)]
    [InlineData("2", 3)]
    [InlineData("3", 2)]
    public void After_a_power_failure_any_replica_that_was_in_sync_becomes_the_leader(string minIsr, params int[] returning)
    {
        cluster.CreateManually("t", [1, 2, 3], [2, 3, 1], [3, 1, 2]);
        cluster.Set("t", "min.insync.replicas", minIsr);
        CutPower();
        foreach (int broker in returning)
            Assert.Equal(ErrorCode.None, Restart(broker));
        Pass(9_200, returning);
        for (int number = 0; number < 3; number++)
        {
            PartitionRegistration partition = cluster.Partition("t", number);
            Assert.Contains(partition.Leader, returning);
            Assert.Equal(LeaderRecoveryState.Recovered, partition.RecoveryState);
            Assert.All(partition.Isr, replica => Assert.Contains(replica, returning));
        }
    }

    [Fact]
    public void A_broker_that_waits_for_others_keeps_its_place_and_takes_none()
    {
        cluster.CreateManually("t", [1, 2, 3]);
        CutPower();
        Pass(8_000);
        var starting = new BrokerHeartbeatRequest
        {
            BrokerId = 1,
            BrokerEpoch = cluster.Epoch(1),
            CurrentMetadataOffset = -1,
            IsStarting = true,
        };
        Assert.Equal(0, cluster.Run(cluster.Controller.BrokerHeartbeat(cluster.Context(2), starting)).ErrorCode);
        Assert.Equal(ErrorCode.None, Restart(2));

        Pass(8_900);
        Assert.Equal([1, 2], cluster.Partition("t", 0).Isr.ToArray());
        Pass(300);
        Assert.Equal([2], cluster.Partition("t", 0).Isr.ToArray());
    }

    /// <summary>The power may fail again before a broker has sent its first heartbeat.</summary>
    [Fact]
    public void A_second_power_failure_during_the_start_changes_nothing()
    {
        cluster.CreateManually("t", [1, 2, 3]);
        cluster.Set("t", "min.insync.replicas", "2");
        for (int i = 0; i < 3; i++)
        {
            CutPower();
            foreach (int broker in (int[])[3, 2, 1])
                Assert.Equal(ErrorCode.None, Restart(broker));
        }

        Pass(9_200, 2);
        Assert.Equal(2, cluster.Partition("t").Leader);
    }

    [Fact]
    public void A_replica_that_restarts_leaves_the_ISR_while_others_are_there()
    {
        cluster.CreateManually("t", [1, 2, 3]);
        Assert.Equal(ErrorCode.None, Restart(1));
        Assert.Equal((2, 2), (cluster.Partition("t").Leader, cluster.Partition("t").Isr.Length));
        Assert.DoesNotContain(1, cluster.Partition("t").Isr);
    }

    /// <summary>The log of the leader may have lost records that were not acknowledged, and that followers have.</summary>
    [Fact]
    public void A_leader_that_restarts_gets_a_new_leader_epoch()
    {
        cluster.CreateManually("t", [1]);
        int epoch = cluster.Partition("t").LeaderEpoch;
        CutPower();
        Assert.Equal(ErrorCode.None, Restart(1));
        Assert.False(cluster.Partition("t").HasLeader);
        cluster.Heartbeat(1);
        Assert.Equal(1, cluster.Partition("t").Leader);
        Assert.True(cluster.Partition("t").LeaderEpoch > epoch);
    }
}
