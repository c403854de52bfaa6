using Moldau.Broker.Node.Parts;
using Moldau.Broker.Quorum.Messages;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Tests.Quorum;

/// <summary>Tests the APIs between replicas on the controller listener of a whole node.</summary>
public sealed class QuorumApiTests
{
    private static readonly ReplicaKey Other = new(2, new Uuid(7, 2));

    private static void Run(Func<NodeWorld, RawClient, Task> scenario) =>
        NodeWorld.Run(
            async world => await scenario(world, await world.ConnectAsync(9093)),
            ("process.roles", "broker,controller"),
            ("listeners", "PLAINTEXT://node:9092,CONTROLLER://node:9093"),
            ("controller.listener.names", "CONTROLLER")
        );

    [Fact]
    public void A_request_of_another_cluster_is_refused() =>
        Run(
            async (_, client) =>
            {
                VoteRequest vote = VoteMessages.Write(new RaftVoteRequest(null, Other, 9, new OffsetAndEpoch(100, 8), false), "another");
                Assert.Equal(ErrorCode.InconsistentClusterId, (ErrorCode)(await client.AskAsync(vote, 2)).ErrorCode);
            }
        );

    [Fact]
    public void Only_the_metadata_log_can_be_fetched() =>
        Run(
            async (world, client) =>
            {
                FetchRequest fetch = FetchMessages.Write(new RaftFetchRequest(Other, 1, 0, 0, 0, -1), world.Node.ClusterId);
                fetch.Topics[0].TopicId = await world.CreateTopicAsync("t");
                Assert.Equal(ErrorCode.InvalidRequest, (ErrorCode)(await client.AskAsync(fetch, 18)).ErrorCode);
            }
        );

    [Fact]
    public void Another_replica_can_fetch_the_metadata_log() =>
        Run(
            async (world, client) =>
            {
                int epoch = world.Node.Part<QuorumPart>().Raft.Status.Epoch;
                FetchRequest fetch = FetchMessages.Write(new RaftFetchRequest(Other, epoch, 0, 0, 0, -1), world.Node.ClusterId);
                RaftFetchResponse response = FetchMessages.Read(await client.AskAsync(fetch, 18), "CONTROLLER")!;
                Assert.Equal((ErrorCode.None, 1, epoch), (response.Error, response.LeaderId, response.Epoch));
                Assert.Equal([new VoterEndpoint("CONTROLLER", "node", 9093)], response.LeaderEndpoints);
                Assert.Equal(0, response.Records!.Batches[0].BaseOffset);
                Assert.True(response.HighWatermark > 0);
            }
        );

    [Fact]
    public void A_fetch_returns_one_batch_and_no_more_than_it_asks_for() =>
        Run(
            async (world, client) =>
            {
                var fetch = new RaftFetchRequest(Other, world.Node.Part<QuorumPart>().Raft.Status.Epoch, 0, 0, 0, -1);
                Assert.True(await CountAsync(fetch) > 1);
                Assert.Equal(1, await CountAsync(fetch with { MaxBytes = 1 }));

                async Task<int> CountAsync(RaftFetchRequest asked) =>
                    FetchMessages
                        .Read(await client.AskAsync(FetchMessages.Write(asked, world.Node.ClusterId), 18), "CONTROLLER")!
                        .Records!.Batches.Length;
            }
        );
}
