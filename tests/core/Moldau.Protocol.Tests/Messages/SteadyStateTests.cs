using Moldau.Protocol.Messages;

namespace Moldau.Protocol.Tests.Messages;

/// <summary>Produce and Fetch messages are read and written without allocation after the first time.</summary>
public sealed class SteadyStateTests
{
    private const int Topics = 10;
    private const int Partitions = 10;
    private static readonly byte[] Batch = new byte[1000];

    [Theory]
    [InlineData(3)]
    [InlineData(9)]
    [InlineData(12)]
    [InlineData(13)]
    public void A_produce_request_allocates_nothing(int version) => AllocatesNothing(Produce(), (short)version);

    [Theory]
    [InlineData(3)]
    [InlineData(11)]
    [InlineData(13)]
    public void A_produce_response_allocates_nothing(int version) => AllocatesNothing(Produced(), (short)version);

    [Theory]
    [InlineData(4)]
    [InlineData(12)]
    [InlineData(18)]
    public void A_fetch_request_allocates_nothing(int version) => AllocatesNothing(Fetch(), (short)version);

    [Theory]
    [InlineData(4)]
    [InlineData(12)]
    [InlineData(18)]
    public void A_fetch_response_allocates_nothing(int version) => AllocatesNothing(Fetched(), (short)version);

    [Fact]
    public void Records_are_a_slice_of_the_input()
    {
        using var writer = new WireWriter();
        Produce().Write(writer, 12);
        byte[] frame = writer.ToArray();
        var request = new ProduceRequest();
        var reader = new WireReader(frame);
        request.Read(ref reader, 12);
        ReadOnlyMemory<byte> slice = request.TopicData[0].PartitionData[0].Records.Memory;
        Assert.True(System.Runtime.InteropServices.MemoryMarshal.TryGetArray(slice, out ArraySegment<byte> segment));
        Assert.Same(frame, segment.Array);
        Assert.Equal(Batch.Length, segment.Count);
    }

    private static void AllocatesNothing<T>(T source, short version)
        where T : IMessage, new()
    {
        using var writer = new WireWriter();
        source.Write(writer, version);
        byte[] bytes = writer.ToArray();
        var strings = new StringCache();
        var target = new T();
        for (int i = 0; i < 2; i++)
            Pass(target, writer, bytes, strings, version);
        Assert.Equal(0, Allocation.Of(() => Pass(target, writer, bytes, strings, version), 0));
        Assert.Equal(bytes, writer.ToArray());
    }

    private static void Pass(IMessage target, WireWriter writer, byte[] bytes, StringCache strings, short version)
    {
        var reader = new WireReader(bytes, strings);
        target.Read(ref reader, version);
        writer.Reset();
        target.Write(writer, version);
        _ = writer.Segments.Count;
    }

    private static ProduceRequest Produce()
    {
        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 30_000,
            TransactionalId = "transactions",
        };
        foreach (int t in Enumerable.Range(0, Topics))
        {
            ProduceRequest.TopicProduceData topic = request.TopicData.Add();
            topic.Name = $"topic-{t}";
            for (int p = 0; p < Partitions; p++)
            {
                ProduceRequest.PartitionProduceData partition = topic.PartitionData.Add();
                partition.Index = p;
                partition.Records = new RecordBytes(Batch);
            }
        }

        return request;
    }

    private static ProduceResponse Produced()
    {
        var response = new ProduceResponse();
        foreach (int t in Enumerable.Range(0, Topics))
        {
            ProduceResponse.TopicProduceResponse topic = response.Responses.Add();
            topic.Name = $"topic-{t}";
            for (int p = 0; p < Partitions; p++)
                topic.PartitionResponses.Add().Index = p;
        }

        return response;
    }

    private static FetchRequest Fetch()
    {
        var request = new FetchRequest
        {
            MaxWaitMs = 500,
            MinBytes = 1,
            RackId = "rack-1",
        };
        foreach (int t in Enumerable.Range(0, Topics))
        {
            FetchRequest.FetchTopic topic = request.Topics.Add();
            topic.Topic = $"topic-{t}";
            for (int p = 0; p < Partitions; p++)
                topic.Partitions.Add().Partition = p;
        }

        return request;
    }

    private static FetchResponse Fetched()
    {
        var response = new FetchResponse();
        foreach (int t in Enumerable.Range(0, Topics))
        {
            FetchResponse.FetchableTopicResponse topic = response.Responses.Add();
            topic.Topic = $"topic-{t}";
            for (int p = 0; p < Partitions; p++)
            {
                FetchResponse.PartitionData partition = topic.Partitions.Add();
                partition.PartitionIndex = p;
                partition.Records = new RecordBytes(Batch);
                // Every other element has a null value, so that recycled elements alternate between null and a value.
                if (p % 2 == 0)
                    partition.AbortedTransactions = null;
                else
                    partition.AbortedTransactions!.Add().ProducerId = p;
            }
        }

        return response;
    }
}
