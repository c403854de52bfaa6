using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Tiering.Cache;
using Moldau.Broker.Tests.Tiering.Objects;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Cache;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Tests.Budget;

/// <summary>Tests consumers that hold the cache of cold reads with responses that they do not read.</summary>
public sealed class ColdCacheBudgetTests
{
    private const int Partitions = 4,
        PausedConsumers = 8;

    [Fact]
    public void Paused_consumers_that_hold_all_of_the_cache_give_way_to_one_that_reads() =>
        SmallNode.Run(
            static async (world, lines) =>
            {
                await OffloadAsync(world);
                for (int offset = 0; offset < PausedConsumers; offset++)
                    await (await world.ConnectAsync()).SendAsync(FetchAt(offset), 12, "paused");
                await world.PassAsync(0.2);
                RawClient reader = await world.ConnectAsync();
                int read = 0;
                for (int i = 0; i < 20 && read == 0; i++)
                    read = (await reader.AskAsync(FetchAt(PausedConsumers), 12)).Responses.Sum(static each =>
                        each.Partitions[0].Records.Length
                    );
                Assert.NotEqual(0, read);
                Assert.Matches("'paused' .* too slow to read a response .* cache of cold reads", lines.Of(SmallNode.Closed).First());
            },
            ("remote.log.storage.system.enable", "true"),
            ("rlmm.config.remote.log.metadata.topic.num.partitions", "1"),
            ("rlmm.config.remote.log.metadata.topic.replication.factor", "1"),
            ("log.retention.check.interval.ms", "10000"),
            ("rsm.config.fetch.chunk.cache.size", "400000")
        );

    [Fact]
    public void A_fetch_reads_fewer_partitions_the_more_of_the_cache_is_held() =>
        ColdWorld.Run(static async cold =>
        {
            cold.Options = cold.Options with { MaxFiles = 16 };
            Assert.Equal(4, cold.Reads.ReadsAllowed(64));
            List<ColdBatches> held = [];
            for (int i = 0; i < 8; i++)
                held.Add(await cold.ReadAsync(await cold.AddAsync(2, partition: i), 1000));
            Assert.Equal(2, cold.Reads.ReadsAllowed(64));
            held.ForEach(static batches => ColdWorld.Take(batches));
            Assert.Equal(4, cold.Reads.ReadsAllowed(64));
        });

    [Fact]
    public void A_read_that_fails_because_the_cache_is_held_does_not_blame_the_store() =>
        ColdWorld.Run(static async cold =>
        {
            cold.Options = cold.Options with { MaxFiles = 1, MaxPendingReads = 1 };
            SampleSegment sample = await cold.AddAsync(100);
            ColdBatches held = await cold.ReadAsync(sample, 1000);
            ValueTask<ColdBatches> waiting = cold.ReadAsync(sample, 1100);
            TierException failure = await Assert.ThrowsAsync<TierException>(() => cold.ReadAsync(sample, 1180).AsTask());
            Assert.True(failure.IsCacheFull);
            Assert.DoesNotContain("store", failure.Message, StringComparison.Ordinal);
            ColdWorld.Take(held);
            ColdWorld.Take(await waiting);
        });

    [Fact]
    public void Downloads_take_turns_within_their_share() =>
        ColdWorld.Run(static async cold =>
        {
            var memory = new MemoryBudget(2_000_000);
            cold.Options = cold.Options with { Memory = memory };
            List<SampleSegment> samples = [];
            for (int i = 0; i < 8; i++)
                samples.Add(await cold.AddAsync(200, partition: i));
            cold.Store.BeforeRequest = _ =>
            {
                Assert.InRange(memory.ColdReads.Used, 0, (memory.ColdReads.Limit / 2) + (2 * ColdWorld.BlockBytes));
                return Task.CompletedTask;
            };
            await ColdWorld.AllAsync(samples.Select(sample => cold.ConsumeAsync([sample])));
            Assert.NotEqual(0, memory.ColdReads.Shortages);
        });

    private static FetchRequest FetchAt(long offset)
    {
        FetchRequest request = Batches.Fetch("t", 0, offset, maxWaitMs: 500);
        for (int partition = 1; partition < Partitions; partition++)
            Batches.Add(request, "t", partition, offset);
        return request;
    }

    // Each record fills a segment, and is larger than a socket.
    private static async Task OffloadAsync(NodeWorld world)
    {
        await world.CreateTopicAsync(
            "t",
            Partitions,
            ("remote.storage.enable", "true"),
            ("local.retention.bytes", "1"),
            ("internal.segment.bytes", "50000")
        );
        RawClient client = await world.ConnectAsync();
        byte[] batch = Batches.Of(world.Now(), new string('x', 40_000));
        for (int i = 0; i < Partitions * (PausedConsumers + 2); i++)
            await client.WriteAsync("t", i % Partitions, batch);
        while (world.Node.Services.Store.Logs.Any(static log => log.Partition.Topic == "t" && log.LocalStartOffset <= PausedConsumers))
            await world.PassAsync(10);
    }
}
