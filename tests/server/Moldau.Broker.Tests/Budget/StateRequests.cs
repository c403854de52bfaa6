using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Budget;

/// <summary>Sends the requests that leave state in a node. The topic is <c>t</c>.</summary>
internal static class StateRequests
{
    public static byte[] Batch(NodeWorld world, long producer, int sequence) =>
        Batches.Of(
            new RecordBatchOptions
            {
                ProducerId = new ProducerId(producer),
                ProducerEpoch = 0,
                BaseSequence = sequence,
            },
            world.Now(),
            $"{producer}/{sequence}"
        );

    public static async Task<ErrorCode> ProduceAsync(
        NodeWorld world,
        RawClient client,
        long producer,
        int sequence = 0,
        int partition = 0
    ) =>
        (ErrorCode)
            (await client.AskAsync(Batches.Produce("t", partition, Batch(world, producer, sequence)), 9))
                .Responses[0]
                .PartitionResponses[0]
                .ErrorCode;

    /// <summary>Gives a partition producers from id 1,000 on, as replication does: in one append, and whatever the memory.</summary>
    public static Task LoadProducersAsync(NodeWorld world, int partition, int count) => world.Machine.Process!.Scheduler.Start("load", () =>
        {
            PartitionLog log = world.Node.Services.Store.Find(new TopicPartition("t", partition))!;
            var options = new RecordBatchOptions
            {
                ProducerEpoch = 0,
                BaseSequence = 0,
                LeaderEpoch = log.LatestEpoch,
            };
            byte[] batches =
            [
                .. Enumerable
                    .Range(0, count)
                    .SelectMany(i =>
                        Batches.Of(
                            options with
                            {
                                ProducerId = new ProducerId(1000 + i),
                                BaseOffset = (Offset)(log.LogEndOffset.Value + i),
                            },
                            world.Now(),
                            "a"
                        )
                    ),
            ];
            Assert.Equal(ErrorCode.None, log.AppendAsFollower(batches).Error);
            return Task.CompletedTask;
        });

    public static async Task<ErrorCode> InitAsync(RawClient client, string? transactionalId = null) =>
        (ErrorCode)
            (
                await client.AskAsync(new InitProducerIdRequest { TransactionalId = transactionalId, TransactionTimeoutMs = 10_000 }, 4)
            ).ErrorCode;

    /// <summary>Connects a client when the coordinators of groups and transactions serve.</summary>
    public static async Task<RawClient> CoordinatorAsync(NodeWorld world)
    {
        RawClient client = await world.ConnectAsync();
        foreach (sbyte kind in (sbyte[])[0, 1])
            await client.AskAsync(new FindCoordinatorRequest { Key = "any", KeyType = kind }, 3);
        await world.PassAsync(2);
        return client;
    }

    public static async Task<List<ErrorCode>> CommitAsync(
        RawClient client,
        string group,
        int partitions,
        long offset = 1,
        string metadata = "",
        int first = 0
    )
    {
        var request = new OffsetCommitRequest { GroupId = group };
        OffsetCommitRequest.OffsetCommitRequestTopic topic = request.Topics.Add();
        topic.Name = "t";
        for (int i = 0; i < partitions; i++)
            topic.Partitions.Add(
                new()
                {
                    PartitionIndex = first + i,
                    CommittedOffset = offset,
                    CommittedMetadata = metadata,
                }
            );
        return [.. (await client.AskAsync(request, 8)).Topics[0].Partitions.Select(static each => (ErrorCode)each.ErrorCode)];
    }

    public static async Task<List<long>> OffsetsAsync(RawClient client, string id) =>
        [
            .. from topic in (await client.AskAsync(new OffsetFetchRequest { GroupId = id, Topics = null }, 7)).Topics
            from partition in topic.Partitions
            select partition.CommittedOffset,
        ];
}
