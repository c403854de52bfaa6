using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Quorum;

/// <summary>Tests <c>controller.quorum.voters</c>, and its replacement by <c>controller.quorum.bootstrap.servers</c>.</summary>
public sealed class StaticVoterTests
{
    private static readonly (string, string)[] WithoutVoters =
    [
        ("controller.quorum.voters", ""),
        ("controller.quorum.bootstrap.servers", "node1:9093,node2:9093,node3:9093"),
    ];

    [Fact]
    public void A_static_voter_refuses_to_start_without_the_voters_until_its_log_has_them() => ClusterWorld.Run(1, static async cluster =>
        {
            List<NodeStartException> refusals = [];
            cluster.StartRefused = refusals.Add;
            await cluster.StopAsync(1);

            await cluster.StartWithAsync(1, WithoutVoters);

            NodeStartException refusal = Assert.Single(refusals);
            Assert.Contains("one of the static voters 1, 2, 3", refusal.Message, StringComparison.Ordinal);
            Assert.Contains("set-feature kraft.version=1", refusal.Message, StringComparison.Ordinal);

            await cluster.StartAsync(1);
            await UpgradeAsync(cluster);
            for (int id = 1; id <= 3; id++)
            {
                await cluster.StopAsync(id);
                await cluster.StartWithAsync(id, WithoutVoters);
            }

            Assert.Single(refusals);
            await cluster.CreateTopicAsync(
                "orders",
                [
                    [1, 2, 3],
                ]
            );
        });

    [Fact]
    public void A_dynamic_voter_refuses_to_start_as_a_broker_until_it_is_removed() => ClusterWorld.Run(1, static async cluster =>
        {
            (string, string)[] asBroker = [.. WithoutVoters, ("process.roles", "broker"), ("listeners", "PLAINTEXT://node1:9092")];
            List<NodeStartException> refusals = [];
            cluster.StartRefused = refusals.Add;
            await UpgradeAsync(cluster);
            var describe = new DescribeQuorumRequest { Topics = [new() { TopicName = "__cluster_metadata", Partitions = [new()] }] };
            DescribeQuorumResponse quorum = await (await cluster.ConnectAsync(2)).AskAsync(describe, 2);
            Uuid directory = quorum.Topics[0].Partitions[0].CurrentVoters.Single(static voter => voter.ReplicaId == 1).ReplicaDirectoryId;
            await cluster.StopAsync(1);

            await cluster.StartWithAsync(1, asBroker);

            Assert.Contains("'moldau cluster voters remove 1'", Assert.Single(refusals).Message, StringComparison.Ordinal);

            // Its own log still has it as a voter.
            var removal = new RemoveRaftVoterRequest
            {
                ClusterId = null,
                VoterId = 1,
                VoterDirectoryId = directory,
            };
            Assert.Equal(ErrorCode.None, (ErrorCode)(await (await cluster.ConnectAsync(2)).AskAsync(removal, 0)).ErrorCode);
            await cluster.StartWithAsync(1, asBroker);
            Assert.Single(refusals);
            Assert.True(cluster.Node(1).Context.Metadata.Image.Cluster.IsActive(1));
        });

    [Fact]
    public void A_broker_finds_a_static_quorum_by_its_bootstrap_servers() => ClusterWorld.RunSeparate(1, static async cluster =>
        {
            await cluster.StopAsync(1);

            await cluster.StartWithAsync(
                1,
                WithoutVoters[0],
                ("controller.quorum.bootstrap.servers", $"node{cluster.Machines.Count}:9093")
            );

            await cluster.Node(1).Context.Metadata.WaitUntilAsync(static image => image.Cluster.IsActive(1));
        });

    [Fact]
    public void A_new_broker_takes_the_cluster_id_of_the_only_voter() => ClusterWorld.Run(1, 1, 1, static async cluster =>
        {
            await cluster.StartAllAsync(1, 2);

            Assert.Equal(cluster.Node(2).ClusterId, cluster.Node(1).ClusterId);
        });

    private static async Task UpgradeAsync(ClusterWorld cluster)
    {
        // Followers report their versions every 4 s, and the leader takes one report at a time.
        await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(15));
        var upgrade = new UpdateFeaturesRequest { FeatureUpdates = [new() { Feature = "kraft.version", MaxVersionLevel = 1 }] };
        Assert.Equal(ErrorCode.None, (ErrorCode)(await (await cluster.ConnectAsync(2)).AskAsync(upgrade, 2)).ErrorCode);
        await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(2));
    }
}
