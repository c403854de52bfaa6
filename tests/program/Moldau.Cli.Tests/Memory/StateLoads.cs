using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;

namespace Moldau.Cli.Tests.Memory;

/// <summary>Leaves state in a node, on all partitions of a topic.</summary>
internal sealed class StateLoads(RawConnection connection, CancellationToken cancellation)
{
    public const string Topic = "state";
    public const int Partitions = 200;

    /// <summary>Returns the id of a new producer; null if the node refuses it.</summary>
    public async Task<ProducerId?> NewProducerAsync()
    {
        InitProducerIdResponse answer = await connection.AskAsync(new InitProducerIdRequest { TransactionalId = null }, 4, cancellation);
        if ((ErrorCode)answer.ErrorCode == ErrorCode.CoordinatorLoadInProgress)
            return null;
        Assert.Equal(0, answer.ErrorCode);
        return new ProducerId(answer.ProducerId);
    }

    /// <summary>Writes a record to each partition. Returns the distinct outcomes.</summary>
    public async Task<List<ErrorCode>> ProduceAsync(ProducerId producer, int sequence)
    {
        using var builder = new RecordBatchBuilder(
            new RecordBatchOptions
            {
                ProducerId = producer,
                ProducerEpoch = 0,
                BaseSequence = sequence,
            }
        );
        builder.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), NullableBytes.Null, new byte[1]);
        byte[] batch = builder.BuildArray();
        var request = new ProduceRequest { Acks = 1, TimeoutMs = 60_000 };
        ProduceRequest.TopicProduceData topic = request.TopicData.Add();
        topic.Name = Topic;
        for (int i = 0; i < Partitions; i++)
            topic.PartitionData.Add(new() { Index = i, Records = new RecordBytes(batch) });
        ProduceResponse response = await connection.AskAsync(request, 9, cancellation);
        return [.. response.Responses[0].PartitionResponses.Select(static each => (ErrorCode)each.ErrorCode).Distinct()];
    }

    /// <summary>Commits an offset for each partition. Returns the distinct outcomes.</summary>
    public async Task<List<ErrorCode>> CommitAsync(string group, long offset)
    {
        var request = new OffsetCommitRequest { GroupId = group };
        OffsetCommitRequest.OffsetCommitRequestTopic topic = request.Topics.Add();
        topic.Name = Topic;
        for (int i = 0; i < Partitions; i++)
            topic.Partitions.Add(new() { PartitionIndex = i, CommittedOffset = offset });
        OffsetCommitResponse response = await connection.AskAsync(request, 8, cancellation);
        return [.. response.Topics[0].Partitions.Select(static each => (ErrorCode)each.ErrorCode).Distinct()];
    }

    /// <summary>Returns whether the group coordinator has loaded all its partitions, and has it created if necessary.</summary>
    public async Task<bool> HasCoordinatorAsync() =>
        (await connection.AskAsync(new FindCoordinatorRequest { Key = "any" }, 3, cancellation)).ErrorCode == 0
        && (await connection.AskAsync(new ListGroupsRequest(), 4, cancellation)).ErrorCode == 0;
}
