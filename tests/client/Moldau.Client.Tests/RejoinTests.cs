using Moldau.Client.Consuming;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests;

public sealed class RejoinTests
{
    /// <summary>
    /// A coordinator can store a generation and move before the members have their assignment. A member that its successor does not know
    /// yet joins with another id. Heartbeats for the first one would keep it in the group once the successor has loaded it, and everybody
    /// would wait for it until the rebalance timeout.
    /// </summary>
    [Fact]
    public void A_member_that_joins_again_sends_no_heartbeats_for_its_former_generation()
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        cluster.Add("t").Partitions[0].Append();
        bool hasMoved = false;
        DateTimeOffset loaded = default;
        cluster.Special = (_, request) =>
        {
            if (request is SyncGroupRequest && !hasMoved)
            {
                hasMoved = true;
                loaded = world.Driver.Scheduler.Time.GetUtcNow() + TimeSpan.FromSeconds(30);
                return new SyncGroupResponse { ErrorCode = (short)ErrorCode.NotCoordinator };
            }

            if (request is not JoinGroupRequest join || !hasMoved || world.Driver.Scheduler.Time.GetUtcNow() > loaded)
                return null;
            return new JoinGroupResponse
            {
                ErrorCode = (short)(join.MemberId.Length > 0 ? ErrorCode.UnknownMemberId : ErrorCode.CoordinatorLoadInProgress),
            };
        };
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = "g", OffsetReset = OffsetReset.Earliest });
            consumer.Subscribe(["t"]);
            Assert.Single(await consumer.PollAsync(TimeSpan.FromMinutes(1)));
            Assert.True(hasMoved);
            Assert.DoesNotContain(cluster.Asked, static asked => asked.Request is HeartbeatRequest { GenerationId: 1 });
        });
    }
}
