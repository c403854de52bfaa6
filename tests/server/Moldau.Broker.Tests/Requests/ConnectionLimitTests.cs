using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Requests;

/// <summary>The limits on the number of connections, on their rate, and on the memory of their requests.</summary>
public sealed class ConnectionLimitTests
{
    private const int BrokersPort = 9094;

    private static readonly (string, string)[] TwoListeners =
    [
        ("listeners", $"PLAINTEXT://node:9092,BROKERS://node:{BrokersPort}"),
        ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,BROKERS:PLAINTEXT"),
        ("inter.broker.listener.name", "BROKERS"),
    ];

    [Fact]
    public void At_max_connections_a_new_connection_waits_until_another_ends() =>
        NodeWorld.Run(
            async world =>
            {
                RawClient first = await AnsweredAsync(world),
                    second = await AnsweredAsync(world);
                RawClient third = await world.ConnectAsync();
                int asked = await third.SendAsync(new ApiVersionsRequest(), 0);
                Assert.True(await third.IsSilentForAsync(TimeSpan.FromSeconds(60)));
                await first.CloseAsync();
                await third.AnswerAsync<ApiVersionsResponse>(ApiKey.ApiVersions, 0, asked);
                await second.AskAsync(new ApiVersionsRequest(), 0);
            },
            ("max.connections", "2")
        );

    [Fact]
    public void A_node_stops_while_new_connections_wait() =>
        NodeWorld.Run(
            async world =>
            {
                await AnsweredAsync(world);
                RawClient waiting = await world.ConnectAsync();
                await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
                await world.StopNodeAsync();
                Assert.Null(await waiting.ReadFrameAsync());
            },
            ("max.connections", "1")
        );

    [Fact]
    public void At_max_connections_a_broker_is_admitted_and_the_connection_idle_for_longest_is_closed() =>
        NodeWorld.Run(
            async world =>
            {
                RawClient idle = await AnsweredAsync(world),
                    busy = await AnsweredAsync(world);
                await world.Scheduler.Delay(TimeSpan.FromSeconds(45));
                await busy.AskAsync(new ApiVersionsRequest(), 0);
                RawClient broker = await AnsweredAsync(world, BrokersPort);
                Assert.Null(await idle.ReadFrameAsync());
                await busy.AskAsync(new ApiVersionsRequest(), 0);
                await broker.AskAsync(new ApiVersionsRequest(), 0);
            },
            [.. TwoListeners, ("max.connections", "2")]
        );

    [Fact]
    public void A_listener_has_a_limit_of_its_own() =>
        NodeWorld.Run(
            async world =>
            {
                await AnsweredAsync(world, BrokersPort);
                RawClient second = await world.ConnectAsync(BrokersPort);
                await second.SendAsync(new ApiVersionsRequest(), 0);
                Assert.True(await second.IsSilentForAsync(TimeSpan.FromSeconds(10)));
                for (int i = 0; i < 3; i++)
                    await AnsweredAsync(world);
            },
            [.. TwoListeners, ("listener.name.brokers.max.connections", "1")]
        );

    [Fact]
    public void A_host_has_a_limit_of_its_own_by_name() =>
        NodeWorld.Run(
            async world =>
            {
                await AnsweredAsync(world);
                Assert.Null(await (await world.ConnectAsync()).ReadFrameAsync());
            },
            ("max.connections.per.ip.overrides", "nowhere:5,driver:1")
        );

    [Fact]
    public void An_IPv4_client_has_its_limit_on_a_listener_for_both_address_families()
    {
        using var world = new SimulatedWorld(1);
        var parts = new ServerParts(
            new NetworkOptions { MaxConnectionsPerIpOverrides = new Dictionary<IPAddress, int> { [IPAddress.Parse("10.0.0.7")] = 1 } },
            new HandlerTable([]),
            world.Driver.Scheduler,
            new BufferPool(),
            new ResponseWriters(),
            NullLogger.Instance,
            failure => throw failure
        );
        var endpoint = new ListenerEndpoint("PLAINTEXT", "PLAINTEXT", "", 0, ListenerKind.Broker);
        var connections = new ConnectionTable(parts.Options, parts.Scheduler.Time);
        connections.Add(endpoint);
        Assert.True(connections.TryAdd(New()));
        Assert.False(connections.TryAdd(New()));

        ClientConnection New() =>
            new(new ScriptedConnection([], 0) { Remote = new IPEndPoint(IPAddress.Parse("::ffff:10.0.0.7"), 1) }, endpoint, parts);
    }

    [Theory]
    [InlineData("max.connection.creation.rate")]
    [InlineData("listener.name.plaintext.max.connection.creation.rate")]
    public void New_connections_beyond_the_rate_wait(string key) =>
        NodeWorld.Run(
            async world =>
            {
                long start = world.Time.GetTimestamp();
                for (int i = 0; i < 50; i++)
                    await AnsweredAsync(world);
                Assert.InRange(world.Time.GetElapsedTime(start).TotalSeconds, 0, 3);
                // The ten full windows allow 50 together. Until they have passed, a further connection waits for up to a second.
                for (int i = 0; i < 15; i++)
                    await AnsweredAsync(world);
                Assert.InRange(world.Time.GetElapsedTime(start).TotalSeconds, 10, 13);
            },
            (key, "5")
        );

    [Fact]
    public void Requests_beyond_the_memory_limit_are_received_when_others_are_done() =>
        NodeWorld.Run(
            async world =>
            {
                RawClient slow = await AnsweredAsync(world),
                    other = await AnsweredAsync(world);
                var request = new MetadataRequest { Topics = [] };
                for (int i = 0; i < 100; i++)
                    request.Topics.Add().Name = $"topic-{i}";
                byte[] large = RawClient.Encode(request, 1, 1);
                await slow.SendBytesAsync(large[..100]);
                await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
                int asked = await other.SendAsync(new ApiVersionsRequest(), 0);
                Assert.True(await other.IsSilentForAsync(TimeSpan.FromSeconds(10)));
                await slow.SendBytesAsync(large[100..]);
                await slow.AnswerAsync<MetadataResponse>(ApiKey.Metadata, 1, 1);
                await other.AnswerAsync<ApiVersionsResponse>(ApiKey.ApiVersions, 0, asked);
            },
            ("queued.max.request.bytes", "500"),
            ("auto.create.topics.enable", "false")
        );

    [Fact]
    public void A_response_does_not_wait_for_the_memory_of_the_next_request() =>
        NodeWorld.Run(
            async world =>
            {
                RawClient first = await AnsweredAsync(world),
                    pipelining = await AnsweredAsync(world),
                    last = await AnsweredAsync(world);
                var request = new MetadataRequest { Topics = [] };
                for (int i = 0; i < 100; i++)
                    request.Topics.Add().Name = $"topic-{i}";
                byte[] large = RawClient.Encode(request, 1, 1);
                // Each waits for the memory of the one before.
                foreach (
                    (RawClient client, byte[] bytes) in ((RawClient, byte[])[])
                        [
                            (first, large[..100]),
                            (
                                pipelining,
                                [.. RawClient.Encode(new ApiVersionsRequest(), 0, 1), .. RawClient.Encode(new ApiVersionsRequest(), 0, 2)]
                            ),
                            (last, large[..100]),
                        ]
                )
                {
                    await client.SendBytesAsync(bytes);
                    await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
                }

                await first.SendBytesAsync(large[100..]);
                await first.AnswerAsync<MetadataResponse>(ApiKey.Metadata, 1, 1);
                Assert.False(await pipelining.IsSilentForAsync(TimeSpan.FromSeconds(10)));
                await pipelining.AnswerAsync<ApiVersionsResponse>(ApiKey.ApiVersions, 0, 1);
                Assert.True(await pipelining.IsSilentForAsync(TimeSpan.FromSeconds(10)));
                await last.SendBytesAsync(large[100..]);
                await pipelining.AnswerAsync<ApiVersionsResponse>(ApiKey.ApiVersions, 0, 2);
            },
            ("queued.max.request.bytes", "500"),
            ("auto.create.topics.enable", "false")
        );

    [Fact]
    public void A_cancelled_wait_for_memory_takes_none()
    {
        using var world = new SimulatedWorld(1);
        world.Run(async () =>
        {
            var memory = new RequestMemory(100);
            await memory.TakeAsync(100, CancellationToken.None);
            using var gone = new CancellationTokenSource();
            Task first = memory.TakeAsync(50, gone.Token).AsTask(),
                second = memory.TakeAsync(1000, CancellationToken.None).AsTask();
            gone.Cancel();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
            Assert.False(second.IsCompleted);
            memory.Return(100);
            await second;
            Task third = memory.TakeAsync(1, CancellationToken.None).AsTask();
            Assert.False(third.IsCompleted);
            memory.Return(1000);
            await third;
        });
    }

    private static async Task<RawClient> AnsweredAsync(NodeWorld world, int port = 9092)
    {
        RawClient client = await world.ConnectAsync(port);
        await client.AskAsync(new ApiVersionsRequest(), 0);
        return client;
    }
}
