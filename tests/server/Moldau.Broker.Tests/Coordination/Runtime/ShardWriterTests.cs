using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Coordination.Runtime;

public sealed class ShardWriterTests
{
    private const int BatchBytesMax = 100_000,
        CachedBytes = 600_000;

    [Theory]
    [InlineData(CompressionType.None, ErrorCode.MessageTooLarge)]
    [InlineData(CompressionType.Gzip, ErrorCode.None)]
    [InlineData(CompressionType.Zstd, ErrorCode.None)]
    public void A_write_may_be_too_large_for_a_batch_if_it_is_not_when_compressed(CompressionType codec, ErrorCode expected) =>
        Run(codec, (writer, log) =>
        {
            Assert.Equal(expected, writer.Append(Commits(10)));
            if (expected != ErrorCode.None)
                return;
            ReadOnlyMemory<byte> batch = log.Read(0, int.MaxValue).Batches;
            var header = new RecordBatchHeader(batch.Span);
            Assert.Equal((codec, 10), (header.Compression, header.Count));
        });

    [Fact]
    public void A_single_record_that_is_too_large_is_not_even_buffered() => Run(CompressionType.None, (writer, _) =>
        {
            var result = new CoordinatorResult(1);
            var group = new GroupMetadataValue { ProtocolType = "consumer", Generation = 1 };
            group.Members.Add().Subscription = new byte[10 * CachedBytes];
            result.Append(new CoordinatorRecord(new GroupMetadataKey { Group = "g" }, group, 3));
            Assert.Equal(ErrorCode.MessageTooLarge, writer.Append(result));
            Assert.InRange(writer.BufferBytes, 0, BatchBytesMax);
        });

    [Fact]
    public void The_buffer_of_a_large_write_is_released() => Run(CompressionType.Lz4, (writer, _) =>
        {
            Assert.Equal(ErrorCode.None, writer.Append(Commits(1)));
            Assert.InRange(writer.BufferBytes, 30_000, CachedBytes);
            Assert.Equal(ErrorCode.None, writer.Append(Commits(100)));
            Assert.InRange(writer.BufferBytes, 0, CachedBytes);
            Assert.Equal(ErrorCode.None, writer.Append(Commits(1)));
        });

    private static void Run(CompressionType codec, Action<ShardWriter, MemoryCoordinatorLog> scenario)
    {
        using var world = new SimulatedWorld(1);
        CoordinatorOptions options = new GroupCoordinatorOptions().Runtime with
        {
            Compression = codec,
            CachedBufferBytes = static () => CachedBytes,
        };
        var log = new MemoryCoordinatorLog(world.Driver.Scheduler) { BatchBytesMax = BatchBytesMax, Commits = false };
        using var writer = new ShardWriter(new GroupShard(new GroupConfig(), new NoCluster()), log, options, 0, static failure =>
            throw failure
        );
        scenario(writer, log);
    }

    private sealed class NoCluster : IShardContext
    {
        public int Partition => 0;

        public int LeaderEpoch => 0;

        public IClusterView Cluster => PublishedCluster.Empty;
    }

    /// <summary>Returns the commits of some offsets, each with 30 KB of metadata.</summary>
    private static CoordinatorResult Commits(int count)
    {
        var result = new CoordinatorResult(1);
        for (int partition = 0; partition < count; partition++)
        {
            result.Append(
                new CoordinatorRecord(
                    new OffsetCommitKey
                    {
                        Group = "g",
                        Topic = "t",
                        Partition = partition,
                    },
                    new OffsetCommitValue { Offset = 1, Metadata = new string('m', 30_000) },
                    3
                )
            );
        }

        return result;
    }
}
