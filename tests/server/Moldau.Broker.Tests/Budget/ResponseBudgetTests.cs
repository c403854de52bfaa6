using Moldau.Broker.Tests.Node;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Tests.Budget;

/// <summary>Tests responses that grow with the cluster. The share holds three for the metadata of 2,000 partitions.</summary>
public sealed class ResponseBudgetTests
{
    private const int Partitions = 2000;

    private static readonly MetadataRequest All = new() { Topics = null };

    [Fact]
    public void Many_clients_that_ask_for_all_metadata_at_once_take_turns_and_none_is_closed() =>
        SmallNode.Run(
            static async (world, lines) =>
            {
                await world.CreateTopicAsync("t", Partitions);
                MemoryShare share = world.Node.Memory.Responses;
                long most = 0;
                world.Node.Memory.Exhausted += _ => most = Math.Max(most, share.Used);
                Task<MetadataResponse>[] asked = [.. Enumerable.Range(0, 30).Select(AskAsync)];
                foreach (Task<MetadataResponse> answer in asked)
                    Assert.Equal(Partitions, (await answer).Topics[0].Partitions.Count);
                Assert.InRange(most, share.Limit / 2, share.Limit);
                Assert.Empty(lines.Of(SmallNode.Closed));

                async Task<MetadataResponse> AskAsync(int number) =>
                    await (await SmallNode.ClientAsync(world, $"{number}")).AskAsync(All, 8, $"{number}");
            }
        );

    [Fact]
    public void A_response_that_outgrows_its_estimate_and_the_share_is_sent() =>
        SmallNode.Run(
            static async (world, lines) =>
            {
                await world.CreateTopicAsync("t", 300);
                RawClient client = await StateRequests.CoordinatorAsync(world);
                for (int first = 0; first < 300; first += 100)
                    await StateRequests.CommitAsync(client, "g", partitions: 100, offset: 7, new string('x', 4000), first);
                Assert.Equal(Enumerable.Repeat(7L, 300), await StateRequests.OffsetsAsync(client, "g"));
                Assert.Empty(lines.Of(SmallNode.Closed));
            }
        );

    [Fact]
    public void Clients_that_do_not_read_their_metadata_delay_no_small_request_and_are_closed_when_others_wait() =>
        SmallNode.Run(
            static async (world, lines) =>
            {
                await world.CreateTopicAsync("t", Partitions);
                await world.CreateTopicAsync("small");
                foreach (string id in (string[])["a", "b", "c"])
                    await (await SmallNode.ClientAsync(world, id)).SendAsync(All, 8, id);
                await world.PassAsync(1);
                RawClient client = await SmallNode.ClientAsync(world, "test");
                Assert.InRange(
                    await world.SecondsOfAsync(() => client.AskAsync(new MetadataRequest { Topics = [new() { Name = "small" }] }, 8)),
                    0,
                    0.5
                );
                Assert.InRange(await world.SecondsOfAsync(() => client.AskAsync(All, 8)), 2, 5);
                Assert.Contains("too slow to read a response", lines.Of(SmallNode.Closed).First(), StringComparison.Ordinal);
            }
        );
}
