using Moldau.Broker.Handlers;
using Moldau.Broker.Partitions;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Scheduling;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Directories;

/// <summary>Tests that a disk that hangs stops the requests that need it, and no others.</summary>
public sealed class HangingDirectoryTests
{
    [Fact]
    public void Large_batches_searches_and_directory_sizes_do_not_wait_for_another_disk() =>
        NodeWorld.Prepare(async world =>
        {
            HangingScheduler disks = null!;
            world.Threads = threads => disks = new HangingScheduler(threads, "/hung");
            Task start = world.StartNodeAsync(("log.dirs", "/hung,/sound"));
            disks.Continue();
            await start;
            await world.CreateTopicAsync("t", 2);
            int hung = Enumerable.Range(0, 2).Single(partition => DirectoryOf(world, partition) == "/hung"),
                sound = 1 - hung;
            disks.Hang();

            RawClient stuck = await world.ConnectAsync(),
                client = await world.ConnectAsync();
            await stuck.SendAsync(Produce(hung), 9);
            Assert.Equal(
                ErrorCode.None,
                (ErrorCode)(await client.AskAsync(Produce(sound), 9)).Responses[0].PartitionResponses[0].ErrorCode
            );
            var search = new ListOffsetsRequest
            {
                ReplicaId = -1,
                Topics = [new() { Name = "t", Partitions = [new() { PartitionIndex = sound, Timestamp = 1 }] }],
            };
            Assert.Equal(0, (await client.AskAsync(search, 7)).Topics[0].Partitions[0].Offset);
            DescribeLogDirsResponse described = await client.AskAsync(new DescribeLogDirsRequest { Topics = null }, 4);
            Assert.Equal(
                [("/hung", true), ("/sound", false)],
                described.Results.Select(static result => (result.LogDir, result.TotalBytes < 0))
            );

            Assert.True(await stuck.IsSilentForAsync(TimeSpan.FromMinutes(1)));
            disks.Continue();
            Assert.NotNull(await stuck.ReadFrameAsync());
        });

    private static string DirectoryOf(NodeWorld world, int partition)
    {
        Assert.True(world.Node.Services.Partitions.TryGet("t", partition, out HostedPartition? hosted));
        return hosted.Log.Directory.Path;
    }

    // Larger than what the network threads decompress themselves.
    private static ProduceRequest Produce(int partition)
    {
        byte[] noise = new byte[2 * AppendThreads.InlineCompressedBytes];
        new Random(1).NextBytes(noise);
        return Batches.Produce(
            "t",
            partition,
            Batches.Of(new RecordBatchOptions { Compression = CompressionType.Gzip }, 1, Convert.ToBase64String(noise))
        );
    }
}
