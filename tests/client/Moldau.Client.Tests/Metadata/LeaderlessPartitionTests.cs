using Moldau.Client.Admin;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Metadata;

public sealed class LeaderlessPartitionTests
{
    [Fact]
    public void A_partition_without_a_leader_does_not_fail_the_look_up_of_others()
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        cluster.Add("t", partitions: 2).Partitions[1].Leader = -1;
        world.Weather.LatencyMax = TimeSpan.FromMilliseconds(50);
        world.Run(async () =>
        {
            // In some of the runs, the time is over during a metadata request.
            for (int timeoutMs = 1000; timeoutMs < 2000; timeoutMs += 20)
            {
                var timeout = TimeSpan.FromMilliseconds(timeoutMs);
                await using KafkaClient client = cluster.Client(world, options => options with { OperationTimeout = timeout });
                IReadOnlyList<ListedOffset> found = await client.Admin.Partitions.ListOffsetsAsync(
                    [new TopicPartition("t", 0), new TopicPartition("t", 1)],
                    OffsetSpec.Latest
                );
                Assert.Equal([ErrorCode.None, ErrorCode.LeaderNotAvailable], found.Select(static each => each.Error));
            }
        });
    }
}
