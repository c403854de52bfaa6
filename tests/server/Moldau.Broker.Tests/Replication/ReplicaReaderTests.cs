using Moldau.Broker.Controllers;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Broker.Replication;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Storage.Epochs;

namespace Moldau.Broker.Tests.Replication;

/// <summary>Tests Fetch with replica id -3 between whole nodes.</summary>
public sealed class ReplicaReaderTests
{
    private static readonly TopicPartition Partition = new("t", 0);

    [Fact]
    public void A_broker_reads_leaders_and_followers_up_to_their_log_ends() => ClusterWorld.Run(1, async cluster =>
        {
            Uuid id = await WriteUncommittedAsync(cluster);
            var range = new ReplicaRange(Partition, id, From: 1, LastEpoch: 0, MaxBytes: 1000);

            ReplicaRecords follower = (await ReadAsync(cluster, 1, 2, range))[0],
                leader = (await ReadAsync(cluster, 2, 1, range))[0];

            Assert.Equal(["uncommitted"], Batches.Values(new RecordBytes(follower.Records)));
            Assert.Equal(follower.Records.ToArray(), leader.Records.ToArray());
            Assert.Equal((ErrorCode.None, 0, 1, (LeaderEpoch)0), (leader.Error, leader.LogStart, leader.HighWatermark, leader.LeadsIn));
            Assert.Equal((ErrorCode.None, null, (LeaderEpoch)0), (follower.Error, follower.LeadsIn, follower.FollowsIn));
        });

    [Fact]
    public void A_replica_that_does_not_continue_the_log_of_the_reader_says_why() => ClusterWorld.Run(2, async cluster =>
        {
            Uuid id = await WriteUncommittedAsync(cluster);
            var range = new ReplicaRange(Partition, id, From: 3, LastEpoch: 0, MaxBytes: 1000);

            ReplicaRecords[] reads = await ReadAsync(
                cluster,
                1,
                2,
                range,
                range with
                {
                    Name = new TopicPartition("t", 1),
                },
                range with
                {
                    TopicId = new Uuid(9, 9),
                }
            );
            ReplicaRecords beyond = (await ReadAsync(cluster, 1, 2, range with { LastEpoch = -1 }))[0];

            Assert.Equal(
                [ErrorCode.None, ErrorCode.NotLeaderOrFollower, ErrorCode.UnknownTopicId],
                reads.Select(static read => read.Error)
            );
            Assert.Equal(new EpochStart((LeaderEpoch)0, 2), reads[0].Divergence);
            Assert.Equal((ErrorCode.OffsetOutOfRange, 0), (beyond.Error, beyond.LogStart));
        });

    [Fact]
    public void Without_ClusterAction_the_replica_id_is_that_of_a_consumer() =>
        ClusterWorld.Run(
            3,
            async cluster =>
            {
                await WriteUncommittedAsync(cluster);
                FetchRequest request = Batches.Fetch("t", 0, 0);
                request.ReplicaId = SpecialReplicaId.AnyReplica;
                Assert.Equal(["committed", "uncommitted"], await ValuesAsync());

                var deny = new CreateAclsRequest();
                CreateAclsRequest.AclCreation entry = deny.Creations.Add();
                // ClusterAction is allowed for another user, and so for nobody else.
                (entry.ResourceType, entry.ResourceName, entry.ResourcePatternType) = (4, "kafka-cluster", 3);
                (entry.Principal, entry.Host, entry.Operation, entry.PermissionType) = ("User:broker", "*", 9, 3);
                await cluster.Node(1).Context.Controller.SendOwnAsync(deny);
                await cluster.UntilAsync(() => cluster.Node(1).Context.Metadata.Image.Acls.Entries.Count == 1);
                Assert.Equal(["committed"], await ValuesAsync());

                async Task<List<string>> ValuesAsync() =>
                    Batches.Values((await cluster.AskAsync(1, request, 12)).Responses[0].Partitions[0].Records);
            },
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            ("allow.everyone.if.no.acl.found", "true"),
            ("super.users", "User:node"),
            ("listener.name.controller.moldau.anonymous.principal", "User:node")
        );

    // Node 3 stops fetching, and stays in the ISR for some seconds.
    private static async Task<Uuid> WriteUncommittedAsync(ClusterWorld cluster)
    {
        cluster.Calm();
        Uuid id = await cluster.CreateTopicAsync(
            "t",
            [
                [1, 2, 3],
            ]
        );
        long now = cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
        await cluster.AskAsync(1, Batches.Produce("t", 0, Batches.Of(now, "committed")), 9);
        await cluster.Machines[2].Process!.Scheduler.Start("stop", cluster.Node(3).Part<ReplicationPart>().Fetchers.StopAsync);
        await cluster.AskAsync(1, Batches.Produce("t", 0, Batches.Of(now, "uncommitted"), acks: 1), 9);
        await cluster.UntilAsync(() => cluster.Replica(2, "t")!.Log.LogEndOffset == 2);
        return id;
    }

    private static async Task<ReplicaRecords[]> ReadAsync(ClusterWorld cluster, int node, int source, params ReplicaRange[] ranges)
    {
        ReplicaRecords[] reads = [];
        await cluster
            .Machines[node - 1]
            .Process!.Scheduler.Start("read", async () =>
            {
                var reader = new ReplicaReader(cluster.Node(node).Part<ReplicationPart>().ConnectTo((BrokerId)source));
                reads = await reader.ReadAsync(ranges);
                await reader.CloseAsync();
            });
        return reads;
    }
}
