using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Metadata;

/// <summary>Tests requests to a former leader whose response names the new one (KIP-951), while the metadata is still outdated.</summary>
public sealed class LeaderHintTests
{
    [Fact]
    public void A_producer_goes_to_the_leader_that_the_former_one_names_without_a_pause() =>
        Run(
            static (broker, request) => broker == 1 && request is ProduceRequest produce ? Refuse(produce) : null,
            async (world, cluster, client) =>
            {
                await using var producer = new Producer(client, new ProducerOptions { Idempotence = false });
                DateTimeOffset begun = world.Driver.Scheduler.Time.GetUtcNow();
                await producer.ProduceAsync(new ProducerRecord("a", "x"u8.ToArray()));
                Assert.InRange(world.Driver.Scheduler.Time.GetUtcNow() - begun, TimeSpan.Zero, TimeSpan.FromMilliseconds(60));
                Assert.Equal(
                    [1, 2],
                    cluster.Asked.Where(static asked => asked.Request is ProduceRequest).Select(static asked => asked.Broker)
                );
            }
        );

    [Fact]
    public void A_consumer_goes_to_the_leader_that_the_former_one_names_without_a_pause() =>
        Run(
            static (broker, request) => broker == 1 && request is FetchRequest fetch ? Refuse(fetch) : null,
            async (_, cluster, client) =>
            {
                cluster.Topics["a"].Partitions[0].Append();
                await using var consumer = new Consumer(client, new ConsumerOptions { OffsetReset = OffsetReset.Earliest });
                consumer.Assign([new TopicPartition("a", 0)]);
                Assert.Single(await consumer.PollAsync(TimeSpan.FromMilliseconds(60)));
                Assert.Equal(
                    [1, 2],
                    cluster.Asked.Where(static asked => asked.Request is FetchRequest).Select(static asked => asked.Broker).Take(2)
                );
            }
        );

    private static ProduceResponse Refuse(ProduceRequest request)
    {
        var response = new ProduceResponse();
        ProduceResponse.TopicProduceResponse topic = response.Responses.Add();
        topic.Name = request.TopicData[0].Name;
        topic.TopicId = request.TopicData[0].TopicId;
        ProduceResponse.PartitionProduceResponse partition = topic.PartitionResponses.Add();
        partition.ErrorCode = (short)ErrorCode.NotLeaderOrFollower;
        (partition.CurrentLeader.LeaderId, partition.CurrentLeader.LeaderEpoch) = (2, 5);
        ProduceResponse.NodeEndpoint node = response.NodeEndpoints.Add();
        (node.NodeId, node.Host, node.Port) = (2, "broker-2", ScriptedCluster.Port);
        return response;
    }

    private static FetchResponse Refuse(FetchRequest request)
    {
        var response = new FetchResponse();
        FetchResponse.FetchableTopicResponse topic = response.Responses.Add();
        topic.TopicId = request.Topics[0].TopicId;
        FetchResponse.PartitionData partition = topic.Partitions.Add();
        partition.ErrorCode = (short)ErrorCode.NotLeaderOrFollower;
        partition.Records = RecordBytes.Empty;
        (partition.CurrentLeader.LeaderId, partition.CurrentLeader.LeaderEpoch) = (2, 5);
        FetchResponse.NodeEndpoint node = response.NodeEndpoints.Add();
        (node.NodeId, node.Host, node.Port) = (2, "broker-2", ScriptedCluster.Port);
        return response;
    }

    private static void Run(Func<int, IRequest, IResponse?> special, Func<SimulatedWorld, ScriptedCluster, KafkaClient, Task> scenario)
    {
        using var world = new SimulatedWorld(1);
        var cluster = new ScriptedCluster(world, brokers: 2) { Special = special };
        cluster.Add("a");
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            // The metadata names the former leader, in an older epoch, during the whole test.
            await scenario(world, cluster, client);
        });
    }
}
