using Moldau.Broker.Handlers;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Tests.Insight;
using Moldau.Broker.Tests.Metrics;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Quotas;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Tests.Budget;

/// <summary>Tests clients that stop in the middle of a request, or do not read. Two requests of 1 MiB fit the share for Produce.</summary>
public sealed class ConnectionBudgetTests
{
    private static readonly string LargeValue = new('x', 900_000);

    [Fact]
    public void A_client_with_many_unfinished_requests_delays_no_other_and_is_named_by_a_metric() =>
        SmallNode.Run(
            static async (world, _) =>
            {
                await world.CreateTopicAsync("t");
                await StallAsync(world, Enumerable.Repeat("stalled", 20));
                var metrics = new ScrapedMetrics((await world.ReportAsync(InsightParts.Metrics)).Metrics!);
                Assert.Equal(1 << 20, metrics["moldau_memory_client_bytes{user=\"ANONYMOUS\",client_id=\"stalled\"}"]);
                Assert.Equal(1 << 20, metrics["moldau_memory_used_bytes{share=\"produce\"}"]);
                Assert.Equal(19, metrics["moldau_memory_waiting{share=\"produce\"}"]);
                Assert.InRange(await SecondsToWriteAsync(world, "other", LargeValue), 0, 0.5);
            }
        );

    [Fact]
    public void Stalled_clients_delay_neither_small_requests_nor_nodes_and_are_closed_when_others_wait() =>
        SmallNode.Run(
            static async (world, lines) =>
            {
                await world.CreateTopicAsync("t");
                List<RawClient> stalled = await StallAsync(world, ["a", "b"]);
                await world.PassAsync(60);
                Assert.InRange(await SecondsToWriteAsync(world, "small", "value"), 0, 0.5);
                Assert.InRange(await SecondsToWriteAsync(world, "broker-2-test", LargeValue), 0, 0.5);
                Assert.Empty(lines.Of(SmallNode.Closed));

                Assert.InRange(await SecondsToWriteAsync(world, "large", LargeValue), 2, 3);
                Assert.Null(await stalled[0].ReadFrameAsync());
                Assert.Contains("The memory for produce is short", Assert.Single(lines.Of(SmallNode.Shortage)), StringComparison.Ordinal);
                Assert.Matches("client 'a' .* too slow to send the rest of a request", lines.Of(SmallNode.Closed).First());
            }
        );

    [Fact]
    public void Producers_that_together_exceed_the_share_take_turns_and_none_is_closed() =>
        SmallNode.Run(
            static async (world, lines) =>
            {
                await world.CreateTopicAsync("t", 1, ("max.message.bytes", "8000000"));
                byte[][] batches =
                [
                    Batches.Of(world.Now(), LargeValue),
                    Batches.Of(world.Now(), LargeValue, LargeValue, LargeValue, LargeValue),
                ];
                Task[] producers = [.. Enumerable.Range(0, 6).Select(WriteAsync)];
                foreach (Task producer in producers)
                    await producer;
                Assert.NotEqual(0, world.Node.Memory.Produce.Shortages);
                Assert.Empty(lines.Of(SmallNode.Closed));

                async Task WriteAsync(int number)
                {
                    RawClient client = await SmallNode.ClientAsync(world, $"{number}");
                    foreach (byte[] batch in batches)
                        await client.WriteAsync("t", 0, batch, $"{number}");
                }
            }
        );

    [Fact]
    public void A_producer_that_is_muted_in_the_middle_of_a_request_returns_its_memory_first() =>
        SmallNode.Run(
            static async (world, _) =>
            {
                RawClient client = await ThrottledAsync(world);
                // The second request must begin before the first is handled, which a slow first append would prevent.
                RawClient other = await world.ConnectAsync();
                await other.SendBytesAsync(Encoded(world, 1, 1));
                await other.AnswerAsync<ProduceResponse>(ApiKey.Produce, 9, 1);
                world.World.Weather.FlushMax = TimeSpan.FromMilliseconds(100);
                byte[] large = Encoded(world, LargeValue.Length, 2);
                await client.SendBytesAsync([.. Encoded(world, 5000, 1), .. large[..20_000]]);
                Assert.InRange((await client.AnswerAsync<ProduceResponse>(ApiKey.Produce, 9, 1)).ThrottleTimeMs, 20_000, int.MaxValue);
                Assert.Equal(1 << 20, world.Node.Memory.Produce.Used);
                Assert.InRange(await world.SecondsOfAsync(() => client.SendBytesAsync(large[20_000..])), 0, 1);
                await client.AnswerAsync<ProduceResponse>(ApiKey.Produce, 9, 2);
                Assert.Equal(0, world.Node.Memory.Produce.Used);

                await client.SendBytesAsync(Encoded(world, 1, 3));
                Assert.True(await client.IsSilentForAsync(TimeSpan.FromMinutes(1)));
            }
        );

    [Fact]
    public void A_muted_producer_keeps_no_large_buffer_for_a_few_bytes() =>
        SmallNode.Run(
            static async (world, _) =>
            {
                RawClient client = await ThrottledAsync(world, bytesPerSecond: 10_000);
                // After this request the connection receives into a large buffer.
                await client.SendBytesAsync(Encoded(world, 90_000, 1, acks: 1));
                Assert.Equal(0, (await client.AnswerAsync<ProduceResponse>(ApiKey.Produce, 9, 1)).ThrottleTimeMs);
                await client.SendBytesAsync([.. Encoded(world, 90_000, 2, acks: 1), .. Encoded(world, 100, 3, acks: 1)]);
                Assert.NotEqual(0, (await client.AnswerAsync<ProduceResponse>(ApiKey.Produce, 9, 2)).ThrottleTimeMs);
                await world.PassAsync(1);
                Assert.Equal(world.Node.Memory.Buffers.IdleBytes, world.Node.Memory.SocketBuffers.Used);
                Assert.Equal(
                    2,
                    (await client.AnswerAsync<ProduceResponse>(ApiKey.Produce, 9, 3)).Responses[0].PartitionResponses[0].BaseOffset
                );
            }
        );

    [Fact]
    public void A_large_fetch_without_a_session_waits_only_with_memory() =>
        SmallNode.Run(
            static async (world, _) =>
            {
                const int Partitions = 210;
                await world.CreateTopicAsync("t", Partitions);
                RawClient client = await world.ConnectAsync();
                FetchRequest request = Batches.Fetch("t", 0, 0, maxWaitMs: 5000);
                for (int partition = 1; partition < Partitions; partition++)
                    Batches.Add(request, "t", partition, 0);
                await world.PassAsync(5);
                Assert.InRange(await world.SecondsOfAsync(() => client.AskAsync(request, 12)), 5, 6);
                MemoryShare share = world.Node.Memory.FetchSessions;
                using MemoryLease all = share.Take(share.Limit);
                Assert.InRange(await world.SecondsOfAsync(() => client.AskAsync(request, 12)), 0, 1);
            }
        );

    [Theory, InlineData("huge"), InlineData("broker-2-huge")]
    public void A_request_that_the_heap_cannot_hold_closes_its_connection_with_the_reason(string id) =>
        SmallNode.Run(
            async (world, lines) =>
            {
                RawClient client = await SmallNode.ClientAsync(world, id);
                await client.SendBytesAsync(RawClient.Encode(Batches.Produce("t", 0, new byte[9 << 20]), 9, 1, id)[..10_000]);
                Assert.Null(await client.ReadFrameAsync());
                Assert.Matches($"'{id}' .* Produce request .* allows {8 << 20}", Assert.Single(lines.Of(SmallNode.Closed)));
            }
        );

    [Fact]
    public void A_client_that_does_not_read_gets_one_fetch_answered_at_a_time() =>
        SmallNode.Run(
            static async (world, _) =>
            {
                await world.CreateTopicAsync("t");
                RawClient client = await world.ConnectAsync();
                await client.WriteAsync("t", 0, Batches.Of(world.Now(), new string('x', 100_000)));
                await client.SendBytesAsync([
                    .. Enumerable.Range(0, 20).SelectMany(static i => RawClient.Encode(Batches.Fetch("t", 0, 0), 12, i)),
                ]);
                await world.PassAsync(1);
                Assert.Equal(1, world.Node.Part<ListenersPart>().Network.Connections.Sum(static each => each.WaitingResponses));
                for (int i = 0; i < 20; i++)
                    Assert.NotEqual(
                        0,
                        (await client.AnswerAsync<FetchResponse>(ApiKey.Fetch, 12, i)).Responses[0].Partitions[0].Records.Length
                    );
            }
        );

    [Fact]
    public void Large_responses_that_nobody_reads_stay_within_twice_their_share_and_give_way() =>
        SmallNode.Run(
            static async (world, lines) =>
            {
                for (int i = 0; i < 10; i++)
                    await (await SmallNode.ClientAsync(world, $"{i}")).SendAsync(FetchOf(3000), 12, $"{i}");
                await world.PassAsync(1);
                Assert.InRange(world.Node.Memory.Responses.Used, 1, 2 * world.Node.Memory.Responses.Limit);
                Assert.Contains("the memory for responses has no room", lines.Of(SmallNode.Closed).First(), StringComparison.Ordinal);

                await world.PassAsync(3);
                Assert.Equal(3000, (await (await world.ConnectAsync()).AskAsync(FetchOf(3000), 12)).Responses[0].Partitions.Count);
                Assert.Equal(10, world.Node.Part<ListenersPart>().Network.Evictions.Count);
            }
        );

    [Fact]
    public void A_consumer_gets_no_fetch_session_while_their_memory_is_used_up() =>
        SmallNode.Run(
            static async (world, _) =>
            {
                RawClient client = await world.ConnectAsync();
                async Task<int> SessionAsync(int replica = -1) =>
                    (await client.AskAsync(FetchOf(1200, sessionEpoch: 0, replica), 12)).SessionId;

                Assert.NotEqual(0, await SessionAsync());
                Assert.Equal(0, await SessionAsync());
                Assert.NotEqual(0, await SessionAsync(replica: 2));
                await world.PassAsync(121);
                Assert.NotEqual(0, await SessionAsync());
                Assert.Equal(1200 * FetchSessionCache.PartitionBytes, world.Node.Memory.FetchSessions.Used);
            }
        );

    [Fact]
    public void A_configured_size_that_the_budget_lowers_is_logged() =>
        SmallNode.Run(
            static (_, lines) =>
            {
                Assert.StartsWith("log.cleaner.dedupe.buffer.size=100000000: ", Assert.Single(lines.Of(9103)), StringComparison.Ordinal);
                return Task.CompletedTask;
            },
            ("log.cleaner.dedupe.buffer.size", "100000000")
        );

    private static FetchRequest FetchOf(int partitions, int sessionEpoch = -1, int replica = -1)
    {
        var request = new FetchRequest { SessionEpoch = sessionEpoch, ReplicaId = replica };
        FetchRequest.FetchTopic topic = request.Topics.Add();
        topic.Topic = "unknown";
        for (int i = 0; i < partitions; i++)
            topic.Partitions.Add().Partition = i;
        return request;
    }

    private static async Task<RawClient> ThrottledAsync(NodeWorld world, int bytesPerSecond = 100)
    {
        await world.CreateTopicAsync("t");
        await ClientQuotaTests.SetAsync(await world.ConnectAsync(), "producer_byte_rate", bytesPerSecond, ("client-id", "muted"));
        await world.PassAsync(1);
        return await SmallNode.ClientAsync(world, "muted");
    }

    private static byte[] Encoded(NodeWorld world, int valueBytes, int correlation, short acks = -1) =>
        RawClient.Encode(Batches.Produce("t", 0, Batches.Of(world.Now(), new string('x', valueBytes)), acks), 9, correlation, "muted");

    // Each client sends the first 20 KB of a large request.
    private static async Task<List<RawClient>> StallAsync(NodeWorld world, IEnumerable<string> ids)
    {
        List<RawClient> clients = [];
        ProduceRequest request = Batches.Produce("t", 0, Batches.Of(world.Now(), LargeValue));
        foreach (string id in ids)
        {
            clients.Add(await SmallNode.ClientAsync(world, id));
            await clients[^1].SendBytesAsync(RawClient.Encode(request, 9, 1, id)[..20_000]);
        }

        await world.PassAsync(0.1);
        return clients;
    }

    private static async Task<double> SecondsToWriteAsync(NodeWorld world, string id, string value)
    {
        RawClient client = await SmallNode.ClientAsync(world, id);
        return await world.SecondsOfAsync(() => client.WriteAsync("t", 0, Batches.Of(world.Now(), value), id));
    }
}
