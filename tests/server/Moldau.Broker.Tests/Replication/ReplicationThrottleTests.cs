using Moldau.Broker.Quotas;
using Moldau.Broker.Replication;
using Moldau.Broker.Tests.Scheduling;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Replication;

public sealed class ReplicationThrottleTests
{
    private const sbyte Topic = 2,
        Broker = 4;

    [Fact]
    public void The_rate_is_that_of_the_last_windows()
    {
        var scheduler = new ManualScheduler();
        var rate = new TransferRate(scheduler.Time, 3, TimeSpan.FromSeconds(1));
        rate.Record(1000);
        Assert.Equal(1000, rate.BytesPerSecond);
        Assert.Equal(TimeSpan.FromSeconds(1), rate.TimeAbove(500));
        scheduler.Advance(2000);
        Assert.Equal((500, TimeSpan.Zero), (rate.BytesPerSecond, rate.TimeAbove(500)));
        scheduler.Advance(1000);
        Assert.Equal(0, rate.BytesPerSecond);
    }

    [Theory]
    [InlineData("*", true, true)]
    [InlineData("0:7,1:8", true, false)]
    [InlineData("0:8", false, false)]
    public void A_leader_is_throttled_for_its_own_replicas(string replicas, bool isFirstDelayed, bool isSecondDelayed)
    {
        var scheduler = new ManualScheduler();
        var throttles = new ReplicationThrottleUpdater(7, ConfigValues.Parse(ConfigCatalog.Broker, []), scheduler.Time);
        var delta = new MetadataDelta(MetadataImage.Empty);
        delta.Replay(
            new ConfigRecord
            {
                ResourceType = Topic,
                ResourceName = "t",
                Name = "leader.replication.throttled.replicas",
                Value = replicas,
            }
        );
        delta.Replay(
            new ConfigRecord
            {
                ResourceType = Broker,
                ResourceName = "7",
                Name = "leader.replication.throttled.rate",
                Value = "1000",
            }
        );
        throttles.MetadataChanged(delta, delta.Apply(MetadataProvenance.Empty));
        TopicPartition first = new("t", 0),
            second = new("t", 1);
        Assert.False(throttles.Leader.IsDelayed(first));
        throttles.Leader.Record(first, 5000);
        throttles.Leader.Record(second, 5000);
        Assert.Equal((isFirstDelayed, isSecondDelayed), (throttles.Leader.IsDelayed(first), throttles.Leader.IsDelayed(second)));
    }

    [Theory]
    [InlineData("follower", "0:2,0:3")]
    [InlineData("leader", "0:1")]
    public void A_reassigned_replica_is_copied_at_the_rate_of_the_throttle_while_replicas_in_sync_are_not_delayed(
        string side,
        string replicas
    )
    {
        using var cluster = new ReplicaCluster(2, ("replica.fetch.max.bytes", "5000"));
        cluster.CreateTopic(1, 1, 2);
        cluster.Append(1, 0, [.. Enumerable.Repeat(new string('x', 900), 200)]);
        cluster.WaitFor(() => cluster.PartitionOf(1).HighWatermark == 200);
        cluster.Publish(
            new ConfigRecord
            {
                ResourceType = Topic,
                ResourceName = "t",
                Name = $"{side}.replication.throttled.replicas",
                Value = replicas,
            },
            new ConfigRecord
            {
                ResourceType = Broker,
                ResourceName = "",
                Name = $"{side}.replication.throttled.rate",
                Value = "10000",
            },
            new PartitionChangeRecord
            {
                TopicId = ReplicaCluster.Topic,
                PartitionId = 0,
                Replicas = [1, 2, 3],
                Directories = [Uuid.Zero, Uuid.Zero, Uuid.Zero],
                AddingReplicas = [3],
            }
        );
        cluster.Pass(TimeSpan.FromSeconds(8));
        Assert.InRange((long)cluster.PartitionOf(3).Log.LogEndOffset, 60, 110);
        cluster.Append(1, 0, "new");
        TimeSpan begun = cluster.Now;
        cluster.WaitFor(() => cluster.PartitionOf(1).HighWatermark == 201);
        Assert.InRange(cluster.Now - begun, TimeSpan.Zero, TimeSpan.FromMilliseconds(500));

        cluster.Publish(
            new ConfigRecord
            {
                ResourceType = Topic,
                ResourceName = "t",
                Name = $"{side}.replication.throttled.replicas",
                Value = null,
            }
        );
        cluster.WaitFor(() => cluster.PartitionOf(3).Log.LogEndOffset == 201);
        // With the throttle it would take ten seconds.
        Assert.InRange(cluster.Now - begun, TimeSpan.Zero, TimeSpan.FromSeconds(6));
    }
}
