using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Sequences;

/// <summary>
/// A broker on a simulated machine, where every topic exists and all share their partitions. It serves what a producer asks for, one
/// request of a connection after the other, and fails as it is told.
/// </summary>
internal sealed class SequencedBroker
{
    public const string Topic = "orders";
    public const string Host = "broker";
    public const int Port = 9092;

    private readonly SimulatedProcess process;
    private readonly SeededRandom random;
    private long producerIds;

    public SequencedBroker(SimulatedProcess process, int partitions)
    {
        this.process = process;
        random = process.Random.Fork();
        Logs = [.. Enumerable.Range(0, partitions).Select(static _ => new SequencedLog())];
        IListener listener = process.Transport.Listen("0.0.0.0", Port);
        _ = process.Scheduler.Start("broker", () => AcceptAsync(listener));
    }

    /// <summary>Gets the partitions' logs.</summary>
    public SequencedLog[] Logs { get; }

    /// <summary>Gets or sets how many of 1000 produce requests end their connection, before or after the records are written.</summary>
    public int DropPermille { get; set; }

    /// <summary>Gets or sets the error with which a partition refuses a batch of these values.</summary>
    public Func<int, IReadOnlyList<string>, ErrorCode> Refuses { get; set; } = static (_, _) => ErrorCode.None;

    /// <summary>
    /// Gets or sets the error with which a batch is answered although it is in the log, because the leader has changed before the commit,
    /// for example.
    /// </summary>
    public Func<ErrorCode> FailsAfterAppend { get; set; } = static () => ErrorCode.None;

    private async Task AcceptAsync(IListener listener)
    {
        while (await listener.AcceptAsync(CancellationToken.None) is { } connection)
            _ = process.Scheduler.Start("connection", () => ServeAsync(connection));
    }

    private async Task ServeAsync(IConnection connection)
    {
        try
        {
            while (
                await ReceiveAsync(connection, 4) is { } size
                && await ReceiveAsync(connection, BinaryPrimitives.ReadInt32BigEndian(size)) is { } frame
            )
            {
                MessageFrame.TryPeek(frame, out ApiKey key, out short version, out int correlation);
                bool drops = key == ApiKey.Produce && random.Chance(DropPermille);
                if (drops && random.Chance(500))
                    break;
                IResponse response = Answer(key, version, frame);
                if (drops)
                    break;
                using var writer = new WireWriter();
                MessageFrame.WriteResponse(writer, response, version, correlation);
                await connection.SendAsync([new WireSegment(writer.ToArray())], CancellationToken.None);
            }

            connection.Abort();
        }
        catch (IOException)
        {
            // The client has closed it.
        }
    }

    private IResponse Answer(ApiKey key, short version, byte[] frame)
    {
        var reader = new WireReader(frame);
        MessageFrame.ReadRequestHeader(ref reader, new RequestHeader());
        IRequest request = MessageCatalog.CreateRequest(key)!;
        request.Read(ref reader, version);
        return request switch
        {
            ApiVersionsRequest => Versions(),
            MetadataRequest metadata => Metadata(metadata),
            InitProducerIdRequest => new InitProducerIdResponse { ProducerId = new ProducerId(++producerIds), ProducerEpoch = 0 },
            ProduceRequest produce => Produce(produce),
            _ => throw new InvalidOperationException($"{key} is not served"),
        };
    }

    private static ApiVersionsResponse Versions()
    {
        var versions = new ApiVersionsResponse();
        foreach (
            (ApiKey key, short highest) in new[]
            {
                (ApiKey.Produce, (short)12),
                (ApiKey.Metadata, (short)12),
                (ApiKey.ApiVersions, (short)4),
                (ApiKey.InitProducerId, (short)4),
            }
        )
            versions.ApiKeys.Add(
                new ApiVersionsResponse.ApiVersion
                {
                    ApiKey = (short)key,
                    MinVersion = key == ApiKey.Produce ? (short)3 : (short)0,
                    MaxVersion = highest,
                }
            );
        return versions;
    }

    private MetadataResponse Metadata(MetadataRequest request)
    {
        var metadata = new MetadataResponse { ClusterId = "c", ControllerId = 1 };
        metadata.Brokers.Add(
            new MetadataResponse.MetadataResponseBroker
            {
                NodeId = 1,
                Host = Host,
                Port = Port,
            }
        );
        foreach (MetadataRequest.MetadataRequestTopic asked in request.Topics!)
        {
            var topic = new MetadataResponse.MetadataResponseTopic { Name = asked.Name, TopicId = new Uuid(1, 1) };
            for (int i = 0; i < Logs.Length; i++)
                topic.Partitions.Add(
                    new()
                    {
                        PartitionIndex = i,
                        LeaderId = 1,
                        LeaderEpoch = 0,
                        ReplicaNodes = [1],
                        IsrNodes = [1],
                    }
                );
            metadata.Topics.Add(topic);
        }

        return metadata;
    }

    private ProduceResponse Produce(ProduceRequest request)
    {
        var response = new ProduceResponse();
        foreach (ProduceRequest.TopicProduceData topic in request.TopicData)
        {
            ProduceResponse.TopicProduceResponse answers = response.Responses.Add();
            answers.Name = topic.Name;
            foreach (ProduceRequest.PartitionProduceData partition in topic.PartitionData)
            {
                (ErrorCode error, long offset) = Append(partition.Index, partition.Records.Memory);
                answers.PartitionResponses.Add(
                    new ProduceResponse.PartitionProduceResponse
                    {
                        Index = partition.Index,
                        ErrorCode = (short)error,
                        BaseOffset = offset,
                    }
                );
            }
        }

        return response;
    }

    private (ErrorCode Error, long Offset) Append(int partition, ReadOnlyMemory<byte> records)
    {
        ErrorCode refused = Refuses(partition, SequencedLog.Read(records));
        if (refused != ErrorCode.None)
            return (refused, -1);
        (ErrorCode Error, long Offset) appended = Logs[partition].Append(records);
        return appended.Error == ErrorCode.None && FailsAfterAppend() is not ErrorCode.None and var failure ? (failure, -1) : appended;
    }

    private static async Task<byte[]?> ReceiveAsync(IConnection connection, int length)
    {
        byte[] bytes = new byte[length];
        for (int got = 0; got < length; )
        {
            int count = await connection.ReceiveAsync(bytes.AsMemory(got), CancellationToken.None);
            if (count == 0)
                return null;
            got += count;
        }

        return bytes;
    }
}
