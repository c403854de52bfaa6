using System.Buffers.Binary;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Requests;

/// <summary>Activity for <c>connections.max.idle.ms</c> is bytes in either direction, and a request that is being handled.</summary>
public sealed class IdleConnectionTests
{
    private static readonly (string, string) MaxIdle = ("connections.max.idle.ms", "20000");

    [Fact]
    public void A_client_that_does_not_read_its_response_is_disconnected() =>
        NodeWorld.Run(
            async world =>
            {
                RawClient client = await LargeAnswerAsync(world);
                await world.Scheduler.Delay(TimeSpan.FromSeconds(60));
                Assert.Null(await client.ReadFrameAsync());
            },
            MaxIdle
        );

    [Fact]
    public void A_client_that_reads_its_response_slowly_gets_all_of_it() =>
        NodeWorld.Run(
            async world =>
            {
                RawClient client = await LargeAnswerAsync(world);
                byte[]? answer = await client.ReadFrameAsync(pause: TimeSpan.FromSeconds(5));
                Assert.InRange(answer!.Length, AnswerBytes, int.MaxValue);
            },
            MaxIdle
        );

    [Fact]
    public void A_request_whose_upload_takes_longer_than_the_limit_is_handled() =>
        NodeWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync();
                byte[] request = RawClient.Encode(new MetadataRequest(), 1, 0);
                foreach (byte one in request)
                {
                    await client.SendBytesAsync([one]);
                    await world.Scheduler.Delay(TimeSpan.FromSeconds(5));
                }

                await client.AnswerAsync<MetadataResponse>(ApiKey.Metadata, 1, 0);
            },
            MaxIdle
        );

    [Fact]
    public void A_client_that_stops_in_the_middle_of_a_request_is_disconnected() =>
        NodeWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync();
                byte[] size = new byte[4];
                BinaryPrimitives.WriteInt32BigEndian(size, 1000);
                await client.SendBytesAsync(size);
                Assert.Null(await client.ReadFrameAsync());
            },
            MaxIdle
        );

    [Fact]
    public void A_connection_is_kept_while_its_request_waits_in_the_node() =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("empty");
                RawClient client = await world.ConnectAsync();
                FetchRequest request = Batches.Fetch("empty", 0, 0);
                (request.MinBytes, request.MaxWaitMs) = (1, 90_000);
                await client.AskAsync(request, 11);
            },
            MaxIdle
        );

    private const int AnswerBytes = 900_000;

    // More than the network buffers hold.
    private static async Task<RawClient> LargeAnswerAsync(NodeWorld world)
    {
        world.World.Weather.WindowBytes = 64 * 1024;
        await world.CreateTopicAsync("large");
        RawClient client = await world.ConnectAsync();
        await client.AskAsync(Batches.Produce("large", 0, Batches.Of(world.Now(), new string('x', AnswerBytes))), 9);
        await client.SendAsync(Batches.Fetch("large", 0, 0), 11);
        return client;
    }
}
