using BenchmarkDotNet.Attributes;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Insight;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Broker.Tests.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Benchmarks.Requests;

/// <summary>
/// Measures a Produce request from its frame to its encoded response, with and without the accounting of clients. There is neither a socket
/// nor a log, so the difference is the whole cost of the accounting, and the ratio is larger than in a node.
/// </summary>
[MemoryDiagnoser]
public class AccountingBenchmarks
{
    private const int Requests = 10_000;

    private static readonly ListenerEndpoint Listener = new("PLAINTEXT", "PLAINTEXT", "", 0, ListenerKind.Broker);

    private byte[] frame = [];
    private ServerParts plain = null!,
        counting = null!;

    [Params(1, 100)]
    public int Partitions { get; set; }

    [GlobalSetup]
    public void Setup()
    {
        var request = new ProduceRequest { Acks = 1, TopicData = [new() { Name = "orders" }] };
        for (int i = 0; i < Partitions; i++)
            request.TopicData[0].PartitionData.Add(new() { Index = i, Records = new RecordBytes(new byte[100]) });
        using var writer = new WireWriter();
        MessageFrame.WriteRequest(writer, request, version: 9, correlationId: 1, "checkout");
        frame = writer.ToArray();
        TimeProvider time = TimeProvider.System;
        plain = CreateParts(null);
        counting = CreateParts(new RequestOutcomes(new ClientTable(time), new EventLog(1, time, NullLogger.Instance)));
    }

    [Benchmark(Baseline = true, OperationsPerInvoke = Requests)]
    public Task WithoutAccounting() => new ClientConnection(new ScriptedConnection(frame, Requests), Listener, plain).RunAsync();

    [Benchmark(OperationsPerInvoke = Requests)]
    public Task WithAccounting() => new ClientConnection(new ScriptedConnection(frame, Requests), Listener, counting).RunAsync();

    private static ServerParts CreateParts(RequestOutcomes? outcomes) =>
        new(
            new NetworkOptions(),
            new HandlerTable([new CountingHandler()]),
            new ThreadPoolScheduler(TimeProvider.System, static (_, failure) => throw failure),
            new BufferPool(),
            new ResponseWriters(),
            NullLogger.Instance,
            static failure => throw failure
        )
        {
            Outcomes = outcomes,
        };

    /// <summary>Counts each batch as the handler of a node does, and stores nothing.</summary>
    private sealed class CountingHandler() : ApiHandler<ProduceRequest, ProduceResponse>(ApiKey.Produce, 3, 13)
    {
        public override bool HoldsFrame => true;

        protected internal override ValueTask HandleAsync(Context context)
        {
            ProduceRequest.TopicProduceData topic = context.Request.TopicData[0];
            ProduceResponse.TopicProduceResponse answer = context.Response.Responses.Add();
            answer.Name = topic.Name;
            foreach (ProduceRequest.PartitionProduceData partition in topic.PartitionData)
            {
                answer.PartitionResponses.Add().Index = partition.Index;
                context.Connection.Usage?.Produced(topic.Name, 1, partition.Records.Length, CompressionType.None);
            }

            return ValueTask.CompletedTask;
        }
    }
}
