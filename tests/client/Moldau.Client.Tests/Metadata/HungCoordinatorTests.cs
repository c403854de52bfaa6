using Moldau.Client.Consuming;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Metadata;

public sealed class HungCoordinatorTests
{
    [Theory, InlineData(false), InlineData(true)]
    public void A_member_that_waits_for_a_rebalance_moves_to_the_successor_of_a_coordinator_that_hangs(bool hasJoined)
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world, brokers: 3);
        ScriptedPartition log = cluster.Add("t").Partitions[0];
        log.Leader = 3;
        log.Append();
        cluster.Special = (broker, request) =>
        {
            if (broker != 1 || (hasJoined ? request is not SyncGroupRequest : request is not JoinGroupRequest))
                return null;
            cluster.Brokers[0].IsSilent = true;
            cluster.Group.Coordinator = cluster.Brokers[1];
            return null;
        };
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = "g", OffsetReset = OffsetReset.Earliest });
            consumer.Subscribe(["t"]);
            Assert.Single(await consumer.PollAsync(TimeSpan.FromMinutes(1)));
        });
    }
}
