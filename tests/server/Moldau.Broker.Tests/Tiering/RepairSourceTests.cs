using Moldau.Broker.Partitions;
using Moldau.Broker.Recovery.Sources;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Simulation;
using Moldau.Storage.Tiers;

namespace Moldau.Broker.Tests.Tiering;

/// <summary>Tests the tier and the backup as sources of repairs. The log has five segments of one record each.</summary>
public sealed class RepairSourceTests
{
    private const string Tier = "tiered storage",
        Backup = "the backup";

    private static readonly byte[] Value = new byte[2000];
    private static readonly (string, string) Tiered = ("remote.storage.enable", "true");

    [Theory]
    [InlineData(Tier, 1024, 4)]
    [InlineData(Backup, 1024, 5)]
    [InlineData(Backup, 1 << 20, 5)]
    public void A_source_returns_the_batches_of_the_log_and_lacks_what_it_has_not_stored(string source, int segmentBytes, int end) =>
        Run(
            async world =>
            {
                await FillAsync(world, source == Tier ? [Tiered] : []);
                for (int offset = 0; offset < end; offset++)
                    Assert.Equal(Segment(world, offset), (await ReadAsync(world, source, offset)).Batches.ToArray());
                Assert.Equal(RepairOutcome.Absent, (await ReadAsync(world, source, end)).Outcome);
            },
            segmentBytes
        );

    [Theory]
    [InlineData(Tier, 7)]
    [InlineData(Tier, RecordBatchLayout.Magic)]
    [InlineData(Tier, 150)]
    [InlineData(Backup, 7)]
    [InlineData(Backup, 150)]
    public void A_damaged_object_is_named_and_neither_returned_nor_passed_over(string source, int position) =>
        Run(async world =>
        {
            await FillAsync(world, source == Tier ? [Tiered] : []);
            string key = world.Store!.Memory.Keys.Single(static key =>
                key.StartsWith("t-", StringComparison.Ordinal)
                && key.Contains($"/{0:D20}-", StringComparison.Ordinal)
                && key.EndsWith(".log", StringComparison.Ordinal)
            );
            world.Store.Memory.Find(key)![position] ^= 2;

            RepairRead read = await ReadAsync(world, source, 0);

            Assert.Equal(RepairOutcome.Absent, read.Outcome);
            Assert.Contains(key, read.Reason, StringComparison.Ordinal);
            Assert.Equal(Segment(world, 1), (await ReadAsync(world, source, 1)).Batches.ToArray());
        });

    [Theory]
    [InlineData(Tier)]
    [InlineData(Backup)]
    public void A_store_that_is_down_may_still_have_a_copy(string source) =>
        Run(async world =>
        {
            await FillAsync(world, source == Tier ? [Tiered] : []);
            world.Store!.IsDown = true;
            Assert.Equal(RepairOutcome.Unreachable, (await ReadAsync(world, source, 0)).Outcome);

            world.Store.IsDown = false;
            await world.Scheduler.Delay(TimeSpan.FromSeconds(10));
            Assert.Equal(Segment(world, 0), (await ReadAsync(world, source, 0)).Batches.ToArray());
        });

    [Fact]
    public void The_backup_does_not_return_what_compaction_has_removed() =>
        Run(static async world =>
        {
            await FillAsync(world, [("cleanup.policy", "compact"), ("min.compaction.lag.ms", "90000"), ("min.cleanable.dirty.ratio", "0")]);
            Assert.Equal(Segment(world, 0), (await ReadAsync(world, Backup, 0)).Batches.ToArray());

            await world.Scheduler.Delay(TimeSpan.FromMinutes(1));

            Assert.Equal(4, new LocalPart(PartitionOf(world).Log).CleanedTo);
            Assert.Equal(RepairOutcome.Absent, (await ReadAsync(world, Backup, 0)).Outcome);
        });

    private static void Run(Func<NodeWorld, Task> test, int backupSegmentBytes = 1024) =>
        NodeWorld.Prepare(async world =>
        {
            world.Store = new SimulatedObjectStore(world.Scheduler);
            await world.StartNodeAsync(
                ("remote.log.storage.system.enable", "true"),
                ("rlmm.config.remote.log.metadata.topic.num.partitions", "1"),
                ("rlmm.config.remote.log.metadata.topic.replication.factor", "1"),
                ("remote.log.manager.task.interval.ms", "1000"),
                ("moldau.backup.enable", "true"),
                ("moldau.backup.age.ms", "30000"),
                ("moldau.backup.segment.bytes", $"{backupSegmentBytes}")
            );
            await test(world);
        });

    private static async Task FillAsync(NodeWorld world, (string, string)[] configs)
    {
        await world.CreateTopicAsync("t", 1, [("internal.segment.bytes", "2800"), .. configs]);
        RawClient client = await world.ConnectAsync();
        for (int i = 0; i < 5; i++)
            await client.AskAsync(Batches.Produce("t", 0, Batch(world.Now())), 9);
        await world.Scheduler.Delay(TimeSpan.FromMinutes(1));
    }

    private static byte[] Batch(long timestampMs)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        builder.Append(timestampMs, "key"u8.ToArray(), Value);
        return builder.BuildArray();
    }

    private static HostedPartition PartitionOf(NodeWorld world) => world.Node.Services.Partitions.Of(new TopicPartition("t", 0))!;

    private static byte[] Segment(NodeWorld world, long offset)
    {
        using IFile file = world.Machine.Disk.Open($"/data/t-0/{offset:D20}.log", FileOpen.Read);
        return new FileRegion(file, 0, (int)file.Length).ReadAll();
    }

    private static async Task<RepairRead> ReadAsync(NodeWorld world, string name, long offset)
    {
        IRepairSource source = world.Node.Context.RepairSources.Single(each => each.Name == name);
        RepairRead read = default;
        await world.Machine.Process!.Scheduler.Start("repair", async () =>
            read = await source.ReadAsync(PartitionOf(world), offset, maxBytes: 1, CancellationToken.None)
        );
        return read;
    }
}
