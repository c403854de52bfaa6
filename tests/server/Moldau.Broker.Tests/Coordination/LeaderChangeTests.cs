using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Coordination;

/// <summary>Tests what becomes of a shard when the leader epoch of its partition changes.</summary>
public sealed class LeaderChangeTests
{
    [Fact]
    public void A_leader_that_stays_keeps_parked_joins_and_pending_commits() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            Task<JoinGroupResponse> join = world.JoinAsync();
            await world.Delay(10);
            world.Log.Commits = false;
            Task<ErrorCode> commit = world.CommitAsync(1, group: "other");
            int reads = world.Log.Reads;
            world.Shards.BecomeLeader(0, 2, world.Log);
            await world.Delay(10);
            Assert.False(join.IsCompleted);
            Assert.False(commit.IsCompleted);
            world.Log.Commits = true;
            world.Log.Commit();
            Assert.Equal(ErrorCode.None, await commit);
            Assert.Equal(ErrorCode.None, (ErrorCode)(await join).ErrorCode);
            world.Shards.BecomeLeader(0, 3, world.Log);
            Assert.Equal((1L, ErrorCode.None), await world.FetchAsync("other"));
            Assert.Equal(reads, world.Log.Reads);
        });

    [Fact]
    public void A_corrupt_partition_is_loaded_again_in_the_next_leader_epoch() =>
        ShardWorld.Run(async world =>
        {
            world.Log.AppendRaw([0, 2, 0, 1], [0, 3, 9]);
            await world.LeadAsync(1);
            Assert.Equal(1, world.Log.Reads);
            Assert.False(world.Shards.IsInService(0));
            await world.LeadAsync(2);
            Assert.Equal(2, world.Log.Reads);
        });

    [Fact]
    public void Requests_get_load_in_progress_while_the_partition_is_loaded() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            await world.CommitAsync(1);
            world.Shards.BecomeLeader(0, 3, world.Log);
            Assert.Equal(ErrorCode.CoordinatorLoadInProgress, await world.CommitAsync(1));
            Assert.Equal(ErrorCode.CoordinatorLoadInProgress, (await world.FetchAsync()).Error);
        });

    [Fact]
    public void A_partition_is_in_service_from_its_loading_to_the_end_of_the_leadership() =>
        ShardWorld.Run(async world =>
        {
            Assert.False(world.Shards.IsInService(0));
            await world.LeadAsync(1);
            await world.CommitAsync(1);
            world.Shards.BecomeLeader(0, 3, world.Log);
            Assert.Equal(ErrorCode.CoordinatorLoadInProgress, await world.CommitAsync(1));
            Assert.True(world.Shards.IsInService(0));
            await world.LeadAsync(3);
            Assert.True(world.Shards.IsInService(0));

            // The partition knows of the next leader, or of the failure of its disk, before the runtime does.
            world.Log.IsLed = false;
            Assert.False(world.Shards.IsInService(0));
            world.Shards.Resign(0);
            Assert.False(world.Shards.IsInService(0));
        });

    [Fact]
    public void Offsets_survive_another_leader() =>
        ShardWorld.Run(
            async world =>
            {
                await world.LeadAsync(1);
                for (int i = 0; i < 30; i++)
                    Assert.Equal(ErrorCode.None, await world.CommitAsync(i, topic: $"t{i % 3}"));
                await world.LeadAsync(3);
                Assert.Equal((27L, ErrorCode.None), await world.FetchAsync(topic: "t0"));
                Assert.Equal((29L, ErrorCode.None), await world.FetchAsync(topic: "t2"));
            },
            loadBufferBytes: 400
        );

    [Fact]
    public void A_write_is_not_acknowledged_by_a_former_leader() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            world.Log.Commits = false;
            Task<ErrorCode> commit = world.CommitAsync(1);
            Task<(long, ErrorCode)> fetch = world.FetchAsync();
            await world.Delay(10);

            // The high watermark may pass records of the next leader before this one is told to stop.
            world.Log.IsLed = false;
            world.Log.Commit();
            Assert.Equal(ErrorCode.NotCoordinator, await commit);
            Assert.Equal((-1L, ErrorCode.NotCoordinator), await fetch);
            Assert.Equal(ErrorCode.NotCoordinator, await world.CommitAsync(2));
        });

    [Fact]
    public void No_member_is_removed_by_a_former_leader() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            JoinGroupResponse joined = await world.JoinAsync();
            Task<JoinGroupResponse> parked = world.JoinAsync();
            await world.Delay(10);
            world.Log.IsLed = false;
            await world.Delay(60_000);
            Assert.Equal(ErrorCode.NotCoordinator, await world.HeartbeatAsync(joined.MemberId, 1));
            Assert.False(parked.IsCompleted);
            world.Shards.Resign(0);
            Assert.Equal(ErrorCode.NotCoordinator, (ErrorCode)(await parked).ErrorCode);
        });

    [Fact]
    public void A_load_ends_with_the_leadership() =>
        ShardWorld.Run(
            async world =>
            {
                await world.LeadAsync(1);
                for (int i = 0; i < 20; i++)
                    await world.CommitAsync(i);
                world.Log.AfterRead = () => world.Log.IsLed = false;
                await world.LeadAsync(3);
                Assert.Equal(ErrorCode.NotCoordinator, await world.CommitAsync(20));
                world.Log.IsLed = true;
                await world.LeadAsync(5);
                Assert.Equal((19L, ErrorCode.None), await world.FetchAsync());
            },
            loadBufferBytes: 400
        );

    [Fact]
    public void Changes_of_the_leader_epoch_lose_no_acknowledged_offset()
    {
        for (ulong seed = 1; seed <= 60; seed++)
        {
            ShardWorld.Run(
                async world =>
                {
                    await world.LeadAsync(1);
                    long acknowledged = -1;
                    int epoch = 1;
                    Task<ErrorCode>? last = null;
                    for (int i = 0; i < 40; i++)
                    {
                        last = world.CommitAsync(i);
                        if (world.World.Random.Below(5) == 0)
                            world.Shards.BecomeLeader(0, epoch += 1 + world.World.Random.Below(2), world.Log);
                        if (await last == ErrorCode.None)
                            acknowledged = i;
                        await world.Delay(world.World.Random.Below(3));
                    }

                    await world.LeadAsync(epoch + 2);
                    (long offset, ErrorCode error) = await world.FetchAsync();
                    Assert.Equal(ErrorCode.None, error);
                    Assert.True(offset >= acknowledged, $"{offset} after {acknowledged} was acknowledged");
                },
                seed
            );
        }
    }
}
