using Moldau.Client.Admin;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests;

public sealed class ShorterReplicasTests
{
    private static readonly TopicPartition Lines = new("lines", 0);

    [Theory]
    [InlineData(0, "1 2 5")]
    [InlineData(50, "1 2 5")]
    [InlineData(51, "2 5")]
    public void The_last_epoch_counts_before_the_end_and_an_empty_replica_is_as_long_as_the_backup(long savedEnd, string expected)
    {
        (int, long)[] ends = [(-1, 0), (1, 900), (2, 50), (2, 50), (2, 49)];
        IEnumerable<(TopicPartition Partition, int Broker)> shorter = ShorterReplicas.Among(
            ends.Select(static (end, index) => new ShorterReplicas.Replica(Lines, index + 1, end)),
            new[] { savedEnd }.ToLookup(static _ => Lines)
        );
        Assert.Equal(expected, string.Join(' ', shorter.Select(static each => each.Broker)));
    }

    [Fact]
    public void An_unclean_election_names_the_broker_that_has_not_told_its_end()
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world, brokers: 3);
        cluster.Add(Lines.Topic).Partitions[0].Leader = -1;
        cluster.Special = static (broker, request) =>
            request switch
            {
                ListOffsetsRequest asked => EndOf(asked, isMoldau: broker < 3),
                ElectLeadersRequest => new ElectLeadersResponse
                {
                    ReplicaElectionResults = [new() { Topic = Lines.Topic, PartitionResult = [new()] }],
                },
                _ => null,
            };
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            PartitionResult result = Assert.Single(await client.Admin.Replicas.ElectLeadersAsync(ElectionType.Unclean));
            Assert.Equal(ErrorCode.None, result.Error);
            Assert.Equal("The longest replica may not be the leader: broker 3 did not tell how far its log reaches.", result.Message);
        });
    }

    private static ListOffsetsResponse EndOf(ListOffsetsRequest request, bool isMoldau)
    {
        var end = new ListOffsetsResponse.ListOffsetsPartitionResponse { Offset = 10 };
        if (isMoldau && request.IncludeLastEpoch)
            end.LastEpoch = 0;
        return new ListOffsetsResponse { Topics = [new() { Name = Lines.Topic, Partitions = [end] }] };
    }
}
