using Moldau.Broker.Partitions;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Directories;

/// <summary>Tests a disk that cannot read the records that are being sent to a client.</summary>
public sealed class UnreadableSectorTests
{
    [Fact]
    public void The_log_directory_goes_offline_and_clients_get_an_error() =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t", 2);
                RawClient client = await world.ConnectAsync();
                for (int i = 0; i < 2; i++)
                    await client.AskAsync(Batches.Produce("t", i, Batches.Of(world.Now(), new string('v', 100_000))), 9);
                Assert.True(world.Node.Services.Partitions.TryGet("t", 0, out HostedPartition? damaged));
                world.Machine.Disk.Faults.FailReads($"{damaged.Log.Directory.Path}/t-0/00000000000000000000.log", from: 50_000);

                await client.SendAsync(Batches.Fetch("t", 0, 0), 12);
                Assert.Null(await client.ReadFrameAsync());
                Assert.True(damaged.Log.Directory.IsOffline);
                client = await world.ConnectAsync();
                Assert.Equal(ErrorCode.KafkaStorageError, await FetchAsync(client, 0));
                Assert.Equal(ErrorCode.None, await FetchAsync(client, 1));
            },
            ("log.dirs", "/a,/b"),
            ("metadata.log.dir", "/m")
        );

    private static async Task<ErrorCode> FetchAsync(RawClient client, int partition) =>
        (ErrorCode)(await client.AskAsync(Batches.Fetch("t", partition, 0), 12)).Responses[0].Partitions[0].ErrorCode;
}
