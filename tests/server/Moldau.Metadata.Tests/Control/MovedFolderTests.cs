using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

/// <summary>The folder of a log was moved to another directory while the node was stopped, and its old directory is gone.</summary>
public sealed class MovedFolderTests
{
    private readonly TestCluster cluster = new TestCluster().With(1, 2);

    private void RestartWithoutFirstDirectory(int broker, bool isIntact)
    {
        cluster.NowMs += 9_001;
        BrokerRegistrationRequest request = cluster.Registration(
            broker,
            incarnation: cluster.NextOffset,
            previousEpoch: isIntact ? cluster.Epoch(broker) : -1
        );
        request.LogDirs = [TestCluster.Directory(broker, 1)];
        Assert.Equal(0, cluster.Run(cluster.Controller.RegisterBroker(cluster.Context(4), request)).ErrorCode);
        cluster.Heartbeat(broker);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_last_leader_leads_again_with_its_records(bool isIntact)
    {
        cluster.CreateManually("t", [1, 2]);
        cluster.AlterIsr("t", 1);
        cluster.Heartbeat(2, wantFence: true);
        cluster.Heartbeat(2);
        cluster.Heartbeat(1, wantFence: true);
        RestartWithoutFirstDirectory(1, isIntact);
        Assert.False(cluster.Partition("t").HasLeader);

        // The log is in a directory that the controller has yet to learn.
        cluster.AssignDirectory(1, Uuid.UnassignedDirectory, "t");
        cluster.AssignDirectory(1, TestCluster.Directory(1, 1), "t");
        PartitionRegistration partition = cluster.Partition("t");
        Assert.Equal((1, TestCluster.Directory(1, 1)), (partition.Leader, partition.DirectoryOf(1)));
    }

    [Fact]
    public void A_new_log_in_place_of_a_missing_one_does_not_lead()
    {
        cluster.CreateManually("t", [1, 2]);
        cluster.AlterIsr("t", 1);
        cluster.Heartbeat(1, wantFence: true);
        RestartWithoutFirstDirectory(1, isIntact: true);
        cluster.AssignDirectory(1, TestCluster.Directory(1, 1), "t");
        Assert.False(cluster.Partition("t").HasLeader);
    }

    /// <summary>After a power failure, several replicas can be in the ISR of a partition without a leader.</summary>
    [Fact]
    public void A_new_log_in_place_of_a_missing_one_leaves_the_ISR()
    {
        cluster.CreateManually("t", [1, 2]);
        cluster.Controller.Deactivate();
        cluster.Controller.Activate(cluster.NowMs, cluster.NextOffset, []);
        BrokerRegistrationRequest request = cluster.Registration(1, incarnation: 2, previousEpoch: cluster.Epoch(1));
        request.LogDirs = [TestCluster.Directory(1, 1)];
        Assert.Equal(0, cluster.Run(cluster.Controller.RegisterBroker(cluster.Context(4), request)).ErrorCode);
        Assert.Contains(1, cluster.Partition("t").Isr);
        cluster.Heartbeat(1);
        cluster.AssignDirectory(1, TestCluster.Directory(1, 1), "t");
        Assert.Equal([2], cluster.Partition("t").Isr);
    }
}
