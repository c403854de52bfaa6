using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Metadata;

/// <summary>Tests clients whose first broker is cut off from the controllers: it goes on answering, with metadata from before.</summary>
public sealed class OutdatedBrokerTests
{
    private static readonly TopicPartition Partition = new("t", 0);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly ConsumerOptions FromTheStart = new() { OffsetReset = OffsetReset.Earliest };

    [Theory, InlineData(false), InlineData(true)]
    public void A_topic_that_an_outdated_broker_shows_as_its_deleted_predecessor_is_not_read_again(bool isLeaderDown) =>
        Run(
            async (cluster, client) =>
            {
                ScriptedTopic old = cluster.Add("t");
                ScriptedPartition log = cluster.Add("t").Partitions[0];
                log.Leader = 2;
                log.Append(5);
                await using Consumer consumer = await ReadFiveAsync(client);
                cluster.Brokers[0].OldTopics = new() { ["t"] = old };
                if (isLeaderDown)
                    cluster.Brokers[1].Host.Kill();
                await RefreshAsync(client, 5);
                Assert.Empty(await consumer.PollAsync(TimeSpan.FromSeconds(1)));
                (log.Leader, log.LeaderEpoch) = (3, 1);
                log.Append();
                Assert.Equal(5, Assert.Single(await consumer.PollAsync(Patience)).Offset);
            }
        );

    [Fact]
    public void A_topic_that_an_outdated_broker_does_not_know_yet_is_still_read_and_written() =>
        Run(
            async (cluster, client) =>
            {
                ScriptedPartition log = cluster.Add("t").Partitions[0];
                log.Leader = 2;
                log.Append(5);
                await using Consumer consumer = await ReadFiveAsync(client);
                cluster.Brokers[0].OldTopics = [];
                await RefreshAsync(client, 5);
                Assert.Equal(ErrorCode.None, client.Snapshot.Topic("t")!.Error);
                log.Append();
                Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(1)));
            }
        );

    [Fact]
    public void A_producer_does_not_write_to_the_deleted_predecessor_of_its_topic() =>
        Run(
            async (cluster, client) =>
            {
                ScriptedTopic old = cluster.Add("t");
                ScriptedTopic current = cluster.Add("t");
                current.Partitions[0].Leader = 2;
                await using var producer = new Producer(client, new ProducerOptions { Idempotence = false });
                await producer.ProduceAsync(new ProducerRecord("t", "v"u8.ToArray()));
                cluster.Brokers[0].OldTopics = new() { ["t"] = old };
                for (int i = 0; i < 5; i++)
                {
                    await RefreshAsync(client, 1);
                    await producer.ProduceAsync(new ProducerRecord("t", "v"u8.ToArray()));
                }

                Assert.All(cluster.Asked.Where(static asked => asked.Request is ProduceRequest), asked =>
                    Assert.Equal((2, current.Id), (asked.Broker, ((ProduceRequest)asked.Request).TopicData[0].TopicId))
                );
            }
        );

    [Fact]
    public void The_successor_of_a_dead_leader_is_found_although_the_first_broker_does_not_know_it() =>
        Run(
            async (cluster, client) =>
            {
                ScriptedTopic topic = cluster.Add("t");
                ScriptedPartition log = topic.Partitions[0];
                log.Leader = 2;
                log.Append();
                await using var consumer = new Consumer(client, FromTheStart);
                consumer.Assign([Partition]);
                Assert.Single(await consumer.PollAsync(Patience));
                cluster.Brokers[0].OldTopics = new() { ["t"] = new ScriptedTopic("t", topic.Id, [new ScriptedPartition { Leader = 2 }]) };
                cluster.Brokers[1].Host.Kill();
                (log.Leader, log.LeaderEpoch) = (3, 1);
                log.Append();
                Assert.Single(await consumer.PollAsync(Patience));
            }
        );

    [Fact]
    public void A_committed_offset_that_a_former_leader_does_not_have_is_not_reset() =>
        Run(
            async (cluster, client) =>
            {
                ScriptedTopic topic = cluster.Add("t");
                ScriptedPartition log = topic.Partitions[0];
                (log.Leader, log.LeaderEpoch) = (2, 7);
                log.Append(8);
                var old = new ScriptedPartition { Leader = 1, LeaderEpoch = 5 };
                old.Append(3);
                cluster.Brokers[0].OldTopics = new() { ["t"] = new ScriptedTopic("t", topic.Id, [old]) };
                cluster.Special = static (_, request) => request is OffsetFetchRequest fetch ? Committed(fetch, offset: 6, epoch: 7) : null;
                await using var consumer = new Consumer(client, FromTheStart with { GroupId = "g" });
                consumer.Assign([Partition]);
                Assert.Equal([6, 7], (await consumer.PollAsync(Patience)).Select(static record => record.Offset));
            }
        );

    [Fact]
    public void An_offset_with_an_epoch_that_no_leader_has_had_is_read_in_the_end() =>
        Run(
            async (cluster, client) =>
            {
                cluster.Add("t").Partitions[0].Append(8);
                cluster.Special = static (_, request) => request is OffsetFetchRequest fetch ? Committed(fetch, offset: 6, epoch: 7) : null;
                await using var consumer = new Consumer(client, FromTheStart with { GroupId = "g" });
                consumer.Assign([Partition]);
                Assert.Equal([6, 7], (await consumer.PollAsync(TimeSpan.FromMinutes(2))).Select(static record => record.Offset));
            }
        );

    [Fact]
    public void The_number_of_partitions_does_not_decrease() =>
        Run(
            async (cluster, client) =>
            {
                ScriptedTopic topic = cluster.Add("t", partitions: 3);
                client.Cluster.AddInterest("t", mayCreate: false, owner: 0);
                await RefreshAsync(client, 1);
                foreach (ScriptedBroker broker in cluster.Brokers)
                    broker.OldTopics = new() { ["t"] = topic with { Partitions = [topic.Partitions[0]] } };
                await RefreshAsync(client, 1);
                Assert.Equal([0, 1, 2], client.Snapshot.Topic("t")!.Partitions.Select(static partition => partition.Number));
            }
        );

    [Fact]
    public void An_admin_call_that_the_first_broker_cannot_forward_reaches_another_one()
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world, brokers: 3);
        cluster.Special = static (broker, request) =>
            request is CreateTopicsRequest ? Created(broker == 1 ? ErrorCode.NotController : ErrorCode.None) : null;
        world.Run(
            async () =>
            {
                await using KafkaClient client = cluster.Client(world, static options =>
                    options with
                    {
                        BootstrapServers = ["broker-1:9092", "broker-2:9092", "broker-3:9092"],
                    }
                );
                (await client.Admin.Topics.CreateAsync([new NewTopic("t")])).Single().ThrowIfFailed();
            },
            TimeSpan.FromMinutes(10)
        );
    }

    private static async Task<Consumer> ReadFiveAsync(KafkaClient client)
    {
        var consumer = new Consumer(client, FromTheStart);
        consumer.Assign([Partition]);
        // Without a look-up, the client is connected to no other broker for general requests.
        consumer.Seek(Partition, 0);
        Assert.Equal(5, (await consumer.PollAsync(Patience)).Count);
        return consumer;
    }

    private static async Task RefreshAsync(KafkaClient client, int times)
    {
        for (int i = 0; i < times; i++)
        {
            try
            {
                await client.Cluster.RefreshAsync(CancellationToken.None);
            }
            catch (KafkaException)
            {
                // The broker that was asked is down.
            }
        }
    }

    private static void Run(Func<ScriptedCluster, KafkaClient, Task> scenario)
    {
        for (ulong seed = 1; seed <= 10; seed++)
        {
            using SimulatedWorld world = new(seed);
            var cluster = new ScriptedCluster(world, brokers: 3);
            world.Run(
                async () =>
                {
                    await using KafkaClient client = cluster.Client(world);
                    await scenario(cluster, client);
                },
                TimeSpan.FromMinutes(10)
            );
        }
    }

    private static OffsetFetchResponse Committed(OffsetFetchRequest request, long offset, int epoch)
    {
        var response = new OffsetFetchResponse();
        OffsetFetchResponse.OffsetFetchResponseGroup group = response.Groups.Add();
        group.GroupId = request.Groups[0].GroupId;
        OffsetFetchResponse.OffsetFetchResponseTopics topic = group.Topics.Add();
        topic.Name = Partition.Topic;
        topic.Partitions.Add(
            new OffsetFetchResponse.OffsetFetchResponsePartitions
            {
                CommittedOffset = offset,
                CommittedLeaderEpoch = epoch,
                Metadata = "",
            }
        );
        return response;
    }

    private static CreateTopicsResponse Created(ErrorCode error)
    {
        var response = new CreateTopicsResponse();
        CreateTopicsResponse.CreatableTopicResult topic = response.Topics.Add();
        topic.Name = Partition.Topic;
        topic.ErrorCode = (short)error;
        return response;
    }
}
