using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Disk;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Budget;

/// <summary>Tests compaction with a key map of 3 MB, which holds about 106,000 keys, and background work without memory.</summary>
public sealed class CleanerBudgetTests
{
    private const long HourMs = 3_600_000;

    [Fact]
    public void More_keys_than_the_budget_holds_are_compacted_in_several_passes() =>
        SmallNode.Run(
            static async (world, lines) =>
            {
                const int Keys = 120_000;
                byte[][] batches = [.. Enumerable.Range(0, Keys).Chunk(20_000).Select(keys => Keyed(world.Now() - HourMs, keys))];
                long largestMap = 0;
                world.Machine.Disk.Faults.Rule = _ =>
                {
                    largestMap = Math.Max(largestMap, world.Node.Memory.Cleaner.Used);
                    return null;
                };
                RawClient client = await WriteAsync(world, [.. batches, batches[0]]);
                await world.PassAsync(60);
                Assert.Equal(20_000, (await OffsetsAsync(client))[0]);
                Assert.InRange(largestMap, 2_000_000, world.Node.Memory.Cleaner.Limit);
                Assert.Contains("The memory for cleaner is short", Assert.Single(lines.Of(SmallNode.Shortage)), StringComparison.Ordinal);
            }
        );

    [Fact]
    public void Batches_that_are_large_when_decompressed_are_compacted_without_a_loss() =>
        SmallNode.Run(
            static async (world, _) =>
            {
                byte[] From(int key) => DecompressionBudgetTests.Inflating(CompressionType.Gzip, world.Now() - HourMs, megabytes: 3, key);
                RawClient client = await WriteAsync(world, [From(0), From(2), From(10)]);
                await world.PassAsync(60);
                long[] kept = [0, 1, 3, 4, 5, 6, 7, 8];
                Assert.Equal(kept, await OffsetsAsync(client));
            }
        );

    [Theory]
    [InlineData(2, true)]
    [InlineData(int.MaxValue, false)]
    public void A_compaction_that_runs_out_of_memory_is_repeated_and_never_ends_the_node(int failures, bool isCompacted) =>
        SmallNode.Run(
            async (world, lines) =>
            {
                world.Machine.Disk.Faults.Rule = operation =>
                    operation.Kind == DiskOperationKind.Write
                    && operation.Path.EndsWith(".log.cleaned", StringComparison.Ordinal)
                    && failures-- > 0
                        ? throw new OutOfMemoryException()
                        : null;
                RawClient client = await WriteAsync(world, [Keyed(world.Now() - HourMs, [1, 1])]);
                await world.PassAsync(120);
                long[] kept = isCompacted ? [1] : [0, 1];
                Assert.Equal(kept, await OffsetsAsync(client));
                Assert.Equal(isCompacted ? (2L, 0) : (3L, 1), (world.Node.Memory.OutOfMemoryCount, lines.Of(9110).Count()));
                Assert.Contains("the compaction of t-0", lines.Of(SmallNode.OutOfMemory).First(), StringComparison.Ordinal);
                Assert.DoesNotContain(world.Machine.Disk.ListFiles("/data/t-0"), static name =>
                    name.EndsWith(".cleaned", StringComparison.Ordinal)
                    && !name.EndsWith(".moldau-journal.cleaned", StringComparison.Ordinal)
                );
                Assert.Null(world.Node.Failure);
            }
        );

    [Fact]
    public void Retention_that_runs_out_of_memory_while_it_removes_a_segment_stops_the_node_and_is_repeated_after_the_start() =>
        SmallNode.Run(
            static async (world, _) =>
            {
                int failures = 1;
                await WriteAsync(world, [Keyed(world.Now() - HourMs, [1])], ("cleanup.policy", "delete"), ("retention.ms", "1800000"));
                world.Machine.Disk.Faults.Rule = operation =>
                    operation.Kind == DiskOperationKind.Rename
                    && operation.Path.Contains("t-0/00000000000000000000.", StringComparison.Ordinal)
                    && failures-- > 0
                        ? throw new OutOfMemoryException()
                        : null;
                Assert.Equal(NodeExit.Failed, await world.Node.Completion);
                Assert.IsType<OutOfMemoryException>(world.Node.Failure);
                await world.StartNodeAsync();
                await world.PassAsync(400);
                PartitionLog log = world.Node.Services.Store.Find(new TopicPartition("t", 0))!;
                Assert.Equal((1L, 1), (log.LogStartOffset.Value, log.SegmentCount));
                Assert.Null(world.Node.Failure);
            }
        );

    private static byte[] Keyed(long timestampMs, int[] keys)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        foreach (int key in keys)
            builder.Append(timestampMs, BitConverter.GetBytes(key), Array.Empty<byte>());
        return builder.BuildArray();
    }

    // A last batch of the present time closes the segment of the others.
    private static async Task<RawClient> WriteAsync(NodeWorld world, byte[][] batches, params (string, string)[] configs)
    {
        await world.CreateTopicAsync(
            "t",
            1,
            [
                ("segment.ms", "60000"),
                .. configs.Length > 0 ? configs : [("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0.01")],
            ]
        );
        RawClient client = await world.ConnectAsync();
        foreach (byte[] batch in batches.Append(Keyed(world.Now(), [-1])))
            await client.WriteAsync("t", 0, batch);
        return client;
    }

    // Of the first segment.
    private static async Task<long[]> OffsetsAsync(RawClient client)
    {
        FetchResponse response = await client.AskAsync(Batches.Fetch("t", 0, 0), 12);
        return [.. Batches.Decode(response.Responses[0].Partitions[0].Records).Select(static record => record.Offset.Value)];
    }
}
