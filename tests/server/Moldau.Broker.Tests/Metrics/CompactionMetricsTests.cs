using Moldau.Broker.Node.Parts;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;

namespace Moldau.Broker.Tests.Metrics;

/// <summary>Tests that a damaged log, which the cleaner excludes until it is repaired, can be seen from outside.</summary>
public sealed class CompactionMetricsTests
{
    private const string Segment = "/data/t-0/00000000000000000000.log",
        Excluded = """kafka_log_logcleanermanager_uncleanable_partitions_count{logDirectory="/data"}""",
        Bytes = """kafka_log_logcleanermanager_uncleanable_bytes{logDirectory="/data"}""";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_log_that_is_excluded_from_compaction_is_counted_until_it_is_intact_and_scrubbed(bool hasRightChecksum) =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync(
                    "t",
                    1,
                    ("cleanup.policy", "compact"),
                    ("segment.ms", "1000"),
                    ("min.cleanable.dirty.ratio", "0.01")
                );
                RawClient client = await world.ConnectAsync();
                ScrapedMetrics before = await ScrapeAsync(world);
                Assert.Equal((0, 0), (before[Excluded], before[Bytes]));
                for (int i = 0; i < 3; i++)
                {
                    await ProduceAsync(client, world.Now());
                    await world.Scheduler.Delay(TimeSpan.FromSeconds(2));
                }

                byte[] intact = world.Machine.Disk.Damage.Read(Segment);
                Write(world, Damaged(intact, hasRightChecksum));
                await world.Scheduler.Delay(TimeSpan.FromMinutes(2));
                ScrapedMetrics after = await ScrapeAsync(world);
                Assert.Equal(1, after[Excluded]);
                Assert.InRange(after[Bytes], intact.Length, 3 * intact.Length);
                await RestoreAsync(world, intact, hasRightChecksum);
                Assert.Equal(0, (await ScrapeAsync(world))[Excluded]);
            },
            ("moldau.metrics.listener", "node:9404")
        );

    // With a right checksum, only the cleaner notices that the records cannot be decoded.
    private static byte[] Damaged(byte[] intact, bool hasRightChecksum)
    {
        byte[] batch = intact[..new RecordBatchHeader(intact).SizeInBytes];
        batch.AsSpan(RecordBatchLayout.HeaderBytes, 8).Clear();
        if (hasRightChecksum)
            RecordBatch.WriteCrc(batch);
        return batch;
    }

    private static void Write(NodeWorld world, byte[] bytes)
    {
        using IFile file = world.Machine.Process!.Files.Open(Segment, FileOpen.ReadWrite);
        file.Write(0, bytes);
    }

    private static async Task RestoreAsync(NodeWorld world, byte[] intact, bool needsScrub)
    {
        Write(world, intact);
        if (needsScrub)
            await world.Machine.Process!.Scheduler.RunBlocking(() => world.Node.Part<StoragePart>().Store.Scrubber.StartPass(0));
        await world.Scheduler.Delay(TimeSpan.FromMinutes(1));
    }

    private static async Task ProduceAsync(RawClient client, long now)
    {
        using var batch = new RecordBatchBuilder(new RecordBatchOptions());
        for (int i = 0; i < 3; i++)
            batch.Append(now, "key"u8.ToArray(), "value"u8.ToArray());
        ProduceResponse response = await client.AskAsync(Batches.Produce("t", 0, batch.BuildArray()), 9);
        Assert.Equal(ErrorCode.None, (ErrorCode)response.Responses[0].PartitionResponses[0].ErrorCode);
    }

    private static async Task<ScrapedMetrics> ScrapeAsync(NodeWorld world) =>
        new((await new HttpClientOfWorld(world.World.Driver.Transport, "node", 9404).GetAsync("/metrics")).Body);
}
