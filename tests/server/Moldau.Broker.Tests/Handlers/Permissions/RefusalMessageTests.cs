using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Network;
using Moldau.Broker.Tests.Replication;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Tests.Handlers.Permissions;

/// <summary>Whoever is refused learns which permission is missing.</summary>
public sealed class RefusalMessageTests
{
    [Fact]
    public void Responses_name_the_missing_operation_and_the_resource() =>
        GuardedNode.Run(async node =>
        {
            var acls = (DescribeAclsResponse)await node.AskAsync(new DescribeAclsRequest(), 3);
            Assert.Equal("Cluster authorization failed: Describe on the cluster is needed", acls.ErrorMessage);

            var topics = new CreateTopicsRequest { TimeoutMs = 10_000 };
            (topics.Topics.Add().Name, topics.Topics[0].NumPartitions, topics.Topics[0].ReplicationFactor) = ("t", 1, 1);
            var created = (CreateTopicsResponse)await node.AskAsync(topics, 5);
            Assert.Equal(
                "Topic authorization failed: Create on topic t, or Create on the cluster, is needed",
                created.Topics[0].ErrorMessage
            );

            var added = (UnregisterBrokerResponse)await node.AskAsync(new UnregisterBrokerRequest { BrokerId = 7 }, 0);
            Assert.Equal("Cluster authorization failed: Alter on the cluster is needed", added.ErrorMessage);
        });

    [Fact]
    public void The_client_names_the_permission_where_responses_have_no_message() =>
        GuardedNode.Run(async node =>
        {
            await using var client = new KafkaClient(
                new ClientOptions { BootstrapServers = ["node:9092"] },
                node.World.World.Driver.Transport,
                node.World.Scheduler
            );
            KafkaException refused = await Assert.ThrowsAsync<KafkaException>(() => client.Admin.Cluster.DescribeLogDirsAsync(1));
            Assert.Equal("log directories of broker 1: CLUSTER_AUTHORIZATION_FAILED (Describe on the cluster is needed)", refused.Message);
            await using var producer = new Producer(client);
            refused = await Assert.ThrowsAsync<KafkaException>(() => producer.ProduceAsync(new ProducerRecord("t", "x"u8.ToArray())));
            Assert.Contains("TOPIC_AUTHORIZATION_FAILED (Describe on the topic is needed)", refused.Message);
        });

    [Fact]
    public void A_missing_permission_does_not_suggest_a_wrong_address() =>
        GuardedNode.Run(async node =>
        {
            List<string> lines = [];
            var endpoint = new VoterEndpoint("CONTROLLER", "node", 9093);
            var voters = new VoterConnections(
                new RaftNodeOptions
                {
                    NodeId = (BrokerId)2,
                    MetadataDirectory = "",
                    DirectoryId = Uuid.Zero,
                    ControllerListener = "CONTROLLER",
                },
                node.World.World.Driver.Transport,
                node.World.Scheduler,
                new BrokerLines(lines, "node 2")
            );
            var request = new RaftVoteRequest(null, new ReplicaKey(2, Uuid.Zero), 1, new OffsetAndEpoch(0, 0), PreVote: false);
            for (int i = 0; i < 2; i++)
                Assert.Null(await voters.SendAsync(new VoterNode(new ReplicaKey(1, Uuid.Zero), [endpoint], 0, 1), request));
            await voters.CloseAsync();
            string line = Assert.Single(lines);
            Assert.Contains("the user of this node needs ClusterAction on the cluster; add it to super.users", line);
            Assert.DoesNotContain("address", line);
        });
}
