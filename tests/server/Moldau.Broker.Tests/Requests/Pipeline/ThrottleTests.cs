using Moldau.Broker.Configuration;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Requests.Pipeline;

public sealed class ThrottleTests
{
    private const int ThrottleMs = 3000;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_client_beyond_its_quota_is_answered_at_once_and_its_next_request_waits(bool handlerWaits) =>
        ServerWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync(),
                    other = await world.ConnectAsync();
                long start = world.Scheduler.Time.GetTimestamp();
                int first = await client.SendAsync(new HeartbeatRequest(), 4, "greedy"),
                    second = await client.SendAsync(new HeartbeatRequest(), 4, "greedy");
                Assert.Equal(ThrottleMs, (await client.AnswerAsync<HeartbeatResponse>(ApiKey.Heartbeat, 4, first)).ThrottleTimeMs);
                Assert.Equal(0, (await other.AskAsync(new HeartbeatRequest(), 4, "modest")).ThrottleTimeMs);
                Assert.InRange(world.Scheduler.Time.GetElapsedTime(start).TotalMilliseconds, 0, 100);
                await client.AnswerAsync<HeartbeatResponse>(ApiKey.Heartbeat, 4, second);
                Assert.InRange(world.Scheduler.Time.GetElapsedTime(start).TotalMilliseconds, ThrottleMs, ThrottleMs + 100);
            },
            [new ScriptedHandler<HeartbeatRequest, HeartbeatResponse>(ApiKey.Heartbeat, async _ =>
                {
                    if (handlerWaits)
                        await Task.Yield();
                })],
            parts => parts with { Quota = new QuotaOfGreedy() }
        );

    [Fact]
    public void A_server_stops_while_a_client_is_throttled() =>
        ServerWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync();
                await client.AskAsync(new HeartbeatRequest(), 4, "greedy");
                await client.SendAsync(new HeartbeatRequest(), 4, "greedy");
            },
            [new ScriptedHandler<HeartbeatRequest, HeartbeatResponse>(ApiKey.Heartbeat, _ => ValueTask.CompletedTask)],
            parts => parts with { Quota = new QuotaOfGreedy() }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_next_request_of_a_muted_client_takes_no_memory_from_others(bool isSentAtOnce) =>
        ServerWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync(),
                    other = await world.ConnectAsync();
                byte[] request = RawClient.Encode(new HeartbeatRequest { GroupId = new string('x', 200) }, 4, 1, "greedy");
                await client.SendBytesAsync(isSentAtOnce ? [.. request, .. request] : request);
                await client.AnswerAsync<HeartbeatResponse>(ApiKey.Heartbeat, 4, 1);
                if (!isSentAtOnce)
                    await client.SendBytesAsync(request);
                await world.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
                long start = world.Scheduler.Time.GetTimestamp();
                await other.AskAsync(new HeartbeatRequest(), 4, "modest");
                Assert.InRange(world.Scheduler.Time.GetElapsedTime(start).TotalMilliseconds, 0, 100);
                await client.AnswerAsync<HeartbeatResponse>(ApiKey.Heartbeat, 4, 1);
            },
            [new ScriptedHandler<HeartbeatRequest, HeartbeatResponse>(ApiKey.Heartbeat, _ => ValueTask.CompletedTask)],
            static parts => With(parts, new NetworkOptions { QueuedMaxRequestBytes = 100 })
        );

    [Fact]
    public void A_muted_client_that_leaves_makes_room_for_another() =>
        ServerWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync();
                await client.AskAsync(new HeartbeatRequest(), 4, "greedy");
                await client.CloseAsync();
                long start = world.Scheduler.Time.GetTimestamp();
                await (await world.ConnectAsync()).AskAsync(new HeartbeatRequest(), 4, "modest");
                Assert.InRange(world.Scheduler.Time.GetElapsedTime(start).TotalMilliseconds, 0, 100);
            },
            [new ScriptedHandler<HeartbeatRequest, HeartbeatResponse>(ApiKey.Heartbeat, _ => ValueTask.CompletedTask)],
            static parts => With(parts, new NetworkOptions { MaxConnections = 1 })
        );

    private static ServerParts With(ServerParts parts, NetworkOptions options) =>
        new(options, parts.Handlers, parts.Scheduler, parts.Buffers, parts.Writers, parts.Logger, parts.Fatal)
        {
            Quota = new QuotaOfGreedy(),
        };

    private sealed class QuotaOfGreedy : IClientQuota
    {
        public int Record(RequestContext context) => context.ClientId == "greedy" ? ThrottleMs : 0;
    }
}
