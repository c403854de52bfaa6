using Moldau.Broker.Replication;
using Moldau.Broker.Tests.Partitions;
using Moldau.Protocol;

namespace Moldau.Broker.Tests.Replication;

public sealed class FollowedPartitionsTests
{
    [Fact]
    public async Task A_partition_that_is_removed_while_a_response_is_applied_does_not_wait_for_a_flush()
    {
        await using LedPartition log = await LedPartition.CreateAsync(1);
        var throttles = new ReplicationThrottleUpdater(
            1,
            NodeOptions.Parse([new("node.id", "1"), new("log.dirs", "/data")]).Values,
            log.Scheduler.Time
        );
        var partitions = new FetchablePartitions(countsFlushedOnly: true, throttles.Follower, static () => 0);
        var followed = new FollowedPartition(log.Partition, new BrokerId(2), new LeaderEpoch(1)) { Fetcher = null! };
        partitions.Add(followed);
        log.Append("a");
        partitions.AwaitFlush(followed, isRequested: true);
        Assert.True(partitions.AreFlushing);
        partitions.Remove(followed);
        Assert.False(partitions.AreFlushing);
        partitions.AwaitFlush(followed, isRequested: true);
        Assert.False(partitions.AreFlushing);
    }
}
