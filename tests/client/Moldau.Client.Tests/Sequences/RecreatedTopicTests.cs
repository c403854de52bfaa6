using System.Text;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Sequences;

public sealed class RecreatedTopicTests
{
    [Fact]
    public void Records_keep_their_order_when_the_first_batch_for_the_new_topic_is_refused()
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        cluster.Add("t");
        SequencedLog log = new();
        bool refusesNext = false;
        cluster.Special = (_, request) =>
            request switch
            {
                InitProducerIdRequest => new InitProducerIdResponse { ProducerId = new ProducerId(1) },
                ProduceRequest produce => Answer(produce.TopicData[0]),
                _ => null,
            };
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var producer = new Producer(client, new ProducerOptions { BatchBytes = 1 });
            await producer.ProduceAsync(Record(0));
            cluster.Add("t");
            (log, refusesNext) = (new SequencedLog(), true);
            await client.Cluster.RefreshAsync(CancellationToken.None);
            for (int i = 1; i <= 5; i++)
                await producer.EnqueueAsync(Record(i));
            await producer.FlushAsync();
        });
        Assert.False(refusesNext);
        Assert.Equal(["1", "2", "3", "4", "5"], log.Values);

        ProduceResponse Answer(ProduceRequest.TopicProduceData topic)
        {
            (ErrorCode error, long offset) = refusesNext
                ? (ErrorCode.UnknownTopicId, -1)
                : log.Append(topic.PartitionData[0].Records.Memory);
            refusesNext = false;
            var response = new ProduceResponse();
            ProduceResponse.TopicProduceResponse entry = response.Responses.Add();
            entry.TopicId = topic.TopicId;
            entry.PartitionResponses.Add(new ProduceResponse.PartitionProduceResponse { ErrorCode = (short)error, BaseOffset = offset });
            return response;
        }
    }

    private static ProducerRecord Record(int number) => new("t", Encoding.ASCII.GetBytes($"{number}"));
}
