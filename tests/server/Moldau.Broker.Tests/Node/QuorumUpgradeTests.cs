using Moldau.Broker.Node.Parts;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Node;

/// <summary>
/// Tests the move from configured voters to voters in the metadata log on a running cluster (KIP-853): node 1 is the broker, nodes 2 to 4
/// are the configured voters.
/// </summary>
public sealed class QuorumUpgradeTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_controller_joins_the_configured_voters_after_the_upgrade(ulong seed) =>
        ClusterWorld.Run(
            seed,
            1,
            4,
            async cluster =>
            {
                foreach (int id in (int[])[1, 2, 3, 4])
                    await cluster.FormatAsync(id, "4.3");
                await cluster.FormatAsync(5, InitialQuorum.NoInitialControllers);
                await cluster.StartAllAsync(1, 2, 3, 4);
                RawClient client = await cluster.ConnectAsync(1);
                // The voters report their directories to the leader after a few seconds.
                await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(10));
                Assert.Equal(ErrorCode.None, await UpgradeAsync(client, validateOnly: true));
                Assert.Null(await LevelAsync(client));
                Assert.Equal([Uuid.Zero, Uuid.Zero, Uuid.Zero], await DirectoriesAsync(client));
                Assert.Equal(ErrorCode.None, await UpgradeAsync(client));
                // The broker learns the level with the next records that it fetches.
                await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
                Assert.Equal((short?)1, await LevelAsync(client));
                Assert.DoesNotContain(Uuid.Zero, await DirectoriesAsync(client));
                Assert.Equal(ErrorCode.None, await UpgradeAsync(client));

                await cluster.StartWithAsync(
                    5,
                    ("controller.quorum.voters", ""),
                    ("controller.quorum.bootstrap.servers", "node2:9093,node3:9093")
                );
                // A voter must have caught up.
                await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(2));
                var join = new AddRaftVoterRequest
                {
                    ClusterId = null,
                    TimeoutMs = 60_000,
                    VoterId = 5,
                    VoterDirectoryId = cluster.Node(5).Part<StoragePart>().Identity.MetadataDirectoryId,
                    Listeners =
                    [
                        new()
                        {
                            Name = "CONTROLLER",
                            Host = "node5",
                            Port = 9093,
                        },
                    ],
                };
                Assert.Equal(ErrorCode.None, (ErrorCode)(await client.AskAsync(join, 0)).ErrorCode);
                await cluster.UntilAsync(() => cluster.Node(5).Part<QuorumPart>().Raft.Status.Voters.Nodes.Length == 4);
                Assert.Equal([2, 3, 4, 5], cluster.Node(5).Part<QuorumPart>().Raft.Status.Voters.Nodes.Select(static voter => voter.Id));
            },
            ("controller.quorum.voters", "2@node2:9093,3@node3:9093,4@node4:9093")
        );

    private static async Task<ErrorCode> UpgradeAsync(RawClient client, bool validateOnly = false)
    {
        var request = new UpdateFeaturesRequest
        {
            ValidateOnly = validateOnly,
            FeatureUpdates =
            [
                new()
                {
                    Feature = "kraft.version",
                    MaxVersionLevel = 1,
                    UpgradeType = 1,
                },
            ],
        };
        return (ErrorCode)(await client.AskAsync(request, 2)).ErrorCode;
    }

    private static async Task<short?> LevelAsync(RawClient client) =>
        (await client.AskAsync(new ApiVersionsRequest { ClientSoftwareName = "test", ClientSoftwareVersion = "1" }, 4))
            .FinalizedFeatures.SingleOrDefault(static feature => feature.Name == "kraft.version")
            ?.MaxVersionLevel;

    private static async Task<IEnumerable<Uuid>> DirectoriesAsync(RawClient client)
    {
        var request = new DescribeQuorumRequest
        {
            Topics = [new() { TopicName = "__cluster_metadata", Partitions = [new() { PartitionIndex = 0 }] }],
        };
        return (await client.AskAsync(request, 2)).Topics[0].Partitions[0].CurrentVoters.Select(static voter => voter.ReplicaDirectoryId);
    }
}
