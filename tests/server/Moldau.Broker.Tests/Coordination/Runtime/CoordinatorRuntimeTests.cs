using Moldau.Protocol;

namespace Moldau.Broker.Tests.Coordination.Runtime;

/// <summary>Tests the runtime with a coordinator that has nothing to do with groups.</summary>
public sealed class CoordinatorRuntimeTests
{
    [Fact]
    public void Each_key_has_its_partition() =>
        CounterWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            string[] keys = [.. Enumerable.Range(0, 30).Select(i => $"key{i}")];
            foreach (string key in keys)
                Assert.Equal(5, await world.AddAsync(key, 5));
            Assert.Equal(keys.Length, world.Logs.Sum(log => log.BatchCount));
            Assert.All(world.Logs, log => Assert.InRange(log.BatchCount, 1, keys.Length - 1));
        });

    [Fact]
    public void State_survives_a_reload() =>
        CounterWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            for (int i = 0; i < 50; i++)
                await world.AddAsync($"key{i % 5}", 1);
            await world.LeadAsync(3);
            for (int i = 0; i < 5; i++)
                Assert.Equal(11, await world.AddAsync($"key{i}", 1));
        });

    [Fact]
    public void Timers_fire_before_and_after_a_reload() =>
        CounterWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            await world.AddAsync("a", 5);
            await world.Delay(CounterShard.IdleMs - 1_000);
            Assert.Equal(6, await world.AddAsync("a", 1));
            await world.Delay(CounterShard.IdleMs + 1_000);
            Assert.Equal(1, await world.AddAsync("a", 1));
            await world.LeadAsync(3);
            await world.Delay(CounterShard.IdleMs + 1_000);
            Assert.Equal(1, await world.AddAsync("a", 1));
        });

    [Fact]
    public void A_newer_leader_epoch_fences_the_older_one() =>
        CounterWorld.Run(async world =>
        {
            await world.LeadAsync(2);
            world.LogOf("a").Commits = false;
            Task<long> pending = world.AddAsync("a", 1);
            await world.Delay(10);
            await world.LeadAsync(4);
            Assert.Equal(CounterWorld.Failure(ErrorCode.NotCoordinator), await pending);
            world.LogOf("a").Commits = true;
            Assert.Equal(2, await world.AddAsync("a", 1));
            await world.LeadAsync(1);
            Assert.Equal(3, await world.AddAsync("a", 1));
        });

    [Fact]
    public void A_record_that_cannot_be_replayed_does_not_reach_the_log() =>
        CounterWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            await world.AddAsync("a", 5);
            Assert.Equal(CounterWorld.Failure(ErrorCode.UnknownServerError), await world.AddAsync("a", -6));
            Assert.Equal(1, world.LogOf("a").BatchCount);
            Assert.Equal(6, await world.AddAsync("a", 1));
        });

    [Fact]
    public void A_write_that_cannot_be_appended_changes_nothing() =>
        CounterWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            await world.AddAsync("a", 5);
            world.LogOf("a").AppendError = ErrorCode.NotEnoughReplicas;
            Assert.Equal(CounterWorld.Failure(ErrorCode.CoordinatorNotAvailable), await world.AddAsync("a", 1));
            Assert.Equal(CounterWorld.Failure(ErrorCode.CoordinatorNotAvailable), await world.AddAsync("a", 1));
            world.LogOf("a").AppendError = ErrorCode.None;
            Assert.Equal(6, await world.AddAsync("a", 1));
        });

    [Fact]
    public void A_partition_that_another_producer_has_written_to_is_loaded_again() =>
        CounterWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            await world.AddAsync("a", 5);
            world.Produce("a", 100);
            Assert.Equal(CounterWorld.Failure(ErrorCode.NotCoordinator), await world.AddAsync("a", 1));
            await world.Delay(100);
            Assert.Equal(7, await world.AddAsync("a", 1));
        });

    [Fact]
    public void A_record_that_is_produced_while_the_partition_is_loaded_is_not_missed() =>
        CounterWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            await world.AddAsync("a", 5);
            world.LogOf("a").AfterRead = () => world.Produce("a", 100);
            await world.LeadAsync(3);
            Assert.Equal(CounterWorld.Failure(ErrorCode.NotCoordinator), await world.AddAsync("a", 1));
        });
}
