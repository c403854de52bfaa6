using System.Collections.Concurrent;
using System.Net;
using Moldau.Client;
using Moldau.Client.Connections;
using Moldau.Load.Compare.Brokers;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Load.Compare.Wire;

/// <summary>
/// Writes a record to every partition of a topic, as soon as each has a leader that takes it. Every broker is asked what it leads, over a
/// connection of its own: the retries and pauses of a client are no part of what is measured.
/// </summary>
internal static class EveryPartition
{
    private const short ProduceVersion = 13;
    private const int TimeoutMs = 30_000;
    private static readonly byte[] Batch = BatchTemplate.OfCount(1, 100).Bytes;

    /// <returns>When all partitions have acknowledged a record.</returns>
    /// <param name="brokers">The brokers that are alive, by their ids.</param>
    /// <param name="topic">The topic.</param>
    /// <exception cref="ReplayException">It took longer than the limit.</exception>
    public static async Task WriteAsync(IReadOnlyDictionary<int, IPEndPoint> brokers, TestTopic topic)
    {
        var left = new ConcurrentDictionary<int, bool>(
            Enumerable.Range(0, topic.Partitions).Select(static partition => KeyValuePair.Create(partition, true))
        );
        using var deadline = new CancellationTokenSource(Limits.Replay);
        try
        {
            await Task.WhenAll(brokers.Select(broker => WriteAsync(broker.Key, broker.Value, topic, left, deadline.Token)));
        }
        catch (OperationCanceledException)
        {
            throw new ReplayException($"{left.Count} partitions were not written to within {Limits.Replay}");
        }
    }

    private static async Task WriteAsync(
        int broker,
        IPEndPoint endPoint,
        TestTopic topic,
        ConcurrentDictionary<int, bool> left,
        CancellationToken token
    )
    {
        await using KafkaConnection connection = await KafkaConnection.OpenAsync(
            new SocketTransport(),
            new ThreadPoolScheduler(TimeProvider.System, static (_, _) => { }),
            endPoint.Address.ToString(),
            endPoint.Port,
            ClientOptions.For(endPoint.ToString()),
            token
        );
        while (!left.IsEmpty)
        {
            MetadataResponse seen = await connection.SendAsync(
                new MetadataRequest { Topics = [new() { Name = topic.Name }] },
                cancellation: token
            );
            int[] own =
            [
                .. seen.Topics[0]
                    .Partitions.Where(each => each.LeaderId == broker && left.ContainsKey(each.PartitionIndex))
                    .Select(each => each.PartitionIndex),
            ];
            if (own.Length == 0)
            {
                await Task.Delay(Limits.FailoverPace, token);
                continue;
            }

            ProduceResponse answer = await connection.SendAsync(RequestFor(topic.Id, own), version: ProduceVersion, cancellation: token);
            foreach (ProduceResponse.PartitionProduceResponse partition in answer.Responses[0].PartitionResponses)
                if (partition.ErrorCode == 0)
                    left.TryRemove(partition.Index, out _);
        }
    }

    private static ProduceRequest RequestFor(Uuid topic, int[] partitions)
    {
        var request = new ProduceRequest { Acks = -1, TimeoutMs = TimeoutMs };
        ProduceRequest.TopicProduceData data = request.TopicData.Add();
        data.TopicId = topic;
        foreach (int partition in partitions)
        {
            ProduceRequest.PartitionProduceData entry = data.PartitionData.Add();
            (entry.Index, entry.Records) = (partition, new RecordBytes(Batch));
        }

        return request;
    }
}
