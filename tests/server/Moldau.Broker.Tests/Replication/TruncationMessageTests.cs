using Moldau.Broker.Partitions;
using Moldau.Protocol;

namespace Moldau.Broker.Tests.Replication;

/// <summary>Tests what the log says when a follower changes its log to match that of its leader.</summary>
public sealed class TruncationMessageTests
{
    // Broker 1 knows an epoch in which nothing was written, and the next leader does not.
    [Fact]
    public void A_log_from_which_nothing_is_removed_is_not_mentioned()
    {
        using var cluster = new ReplicaCluster(1);
        cluster.CreateTopic(1, 1, 2);
        cluster.Append(1, 0, "a");
        cluster.WaitFor(() => cluster.PartitionOf(2).HighWatermark == 1);
        cluster.Elect(1);
        cluster.Elect(2);
        cluster.Append(2, 0, "b");
        cluster.WaitFor(() => cluster.PartitionOf(2).HighWatermark == 2);
        Assert.Equal(["a", "b"], cluster.ValuesOf(1));
        Assert.Empty(Messages(cluster));
    }

    [Fact]
    public void Removed_records_are_named_by_their_offsets()
    {
        using var cluster = new ReplicaCluster(1);
        cluster.CreateTopic(1, 1, 2);
        cluster.Append(1, 0, "a");
        cluster.WaitFor(() => cluster.PartitionOf(2).HighWatermark == 1);
        cluster.Isolate(1);
        cluster.Append(1, 0, "lost", "lost too");
        cluster.Elect(2, 0, 2);
        cluster.Heal();
        cluster.Append(2, 0, "b");
        cluster.WaitFor(() => cluster.PartitionOf(1).Log.LogEndOffset == 2);
        Assert.Contains("removes the records from offset 1 to 2, which broker 2 does not have", Assert.Single(Messages(cluster)));
    }

    [Fact]
    public void A_log_that_begins_again_names_its_new_start()
    {
        using var cluster = new ReplicaCluster(1);
        cluster.CreateTopic(1, 1, 2, 3);
        cluster.Append(1, 0, "a");
        cluster.WaitFor(() => cluster.PartitionOf(3).HighWatermark == 1);
        cluster.Kill(3);
        cluster.Elect(1, 0, 1, 2);
        cluster.Append(1, 0, "b", "c", "d");
        cluster.WaitFor(() => cluster.PartitionOf(1).HighWatermark == 4);
        Assert.Equal(ErrorCode.None, cluster.PartitionOf(1).Writer.DeleteRecords(3));
        cluster.Start(3);
        cluster.WaitFor(() => cluster.PartitionOf(3).HighWatermark == 4);
        Assert.Contains("begins again at offset 3", Assert.Single(Messages(cluster)));
    }

    private static IEnumerable<string> Messages(ReplicaCluster cluster) =>
        cluster.Lines.Where(static line => line[3..6] is "73:" or "74:" or "75:");
}
