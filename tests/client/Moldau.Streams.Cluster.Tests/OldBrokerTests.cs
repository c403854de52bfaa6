using System.Net;
using Moldau.Client;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Testing;

namespace Moldau.Streams.Cluster.Tests;

/// <summary>Tests an application whose client is offered only the API versions of Apache Kafka 2.5.</summary>
public sealed class OldBrokerTests
{
    private static readonly Dictionary<ApiKey, short> Highest = new()
    {
        [ApiKey.Produce] = 8,
        [ApiKey.Fetch] = 11,
        [ApiKey.ListOffsets] = 5,
        [ApiKey.Metadata] = 9,
        [ApiKey.OffsetCommit] = 8,
        [ApiKey.OffsetFetch] = 7,
        [ApiKey.FindCoordinator] = 3,
        [ApiKey.JoinGroup] = 7,
        [ApiKey.Heartbeat] = 4,
        [ApiKey.LeaveGroup] = 4,
        [ApiKey.SyncGroup] = 5,
        [ApiKey.DescribeGroups] = 5,
        [ApiKey.ApiVersions] = 3,
        [ApiKey.CreateTopics] = 5,
        [ApiKey.DeleteTopics] = 4,
        [ApiKey.DeleteRecords] = 1,
        [ApiKey.InitProducerId] = 3,
        [ApiKey.OffsetForLeaderEpoch] = 3,
        [ApiKey.AddPartitionsToTxn] = 1,
        [ApiKey.AddOffsetsToTxn] = 1,
        [ApiKey.EndTxn] = 1,
        [ApiKey.TxnOffsetCommit] = 3,
        [ApiKey.DescribeConfigs] = 2,
        [ApiKey.DeleteGroups] = 2,
    };

    [Fact]
    public async Task An_application_runs_restores_and_is_reset_with_the_API_versions_of_Kafka_2_5()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Timeout = TimeSpan.FromMinutes(2) });
        await kafka.CreateTopicAsync("in");
        await kafka.CreateTopicAsync("out");
        await using var client = new KafkaClient(ClientOptions.For(kafka.BootstrapServers), new OldTransport(), kafka.Client.Scheduler);
        var app = new TopologyBuilder("old");
        app.Stream<string, string>("in")
            .GroupBy(static word => word, "by-word")
            .Count("counts")
            .ToStream()
            .Select(static n => $"{n}")
            .To("out");
        Topology topology = app.Build();

        foreach (string count in new[] { "1", "2" })
        {
            await kafka.ProduceAsync("in", null, "word");
            await RunUntilAsync(count);
        }

        await StreamsInstance.ResetAsync(client, topology);
        await RunUntilAsync("1", "2");

        async Task RunUntilAsync(params string[] counts)
        {
            using var stopping = new CancellationTokenSource();
            var options = new StreamsOptions { Storage = StateStorage.InMemory(), CombineUpdates = false };
            Task running = new StreamsInstance(client, topology, options).RunAsync(stopping.Token);
            foreach (string count in counts)
            {
                Task<TestRecord> next = kafka.NextAsync("out");
                await await Task.WhenAny(next, running);
                Assert.Equal(count, (await next).Value);
            }

            await stopping.CancelAsync();
            await running;
        }
    }

    private sealed class OldTransport : ITransport
    {
        private readonly SocketTransport sockets = new();

        public async ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
            new OldConnection(await sockets.ConnectAsync(host, port, cancellation));

        public IListener Listen(string host, int port) => sockets.Listen(host, port);
    }

    /// <summary>Answers the first request, which is ApiVersions, and passes on the others.</summary>
    private sealed class OldConnection(IConnection inner) : IConnection
    {
        private readonly TaskCompletionSource<MemoryStream> versions = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public EndPoint Remote => inner.Remote;

        public EndPoint Local => inner.Local;

        public ValueTask WaitReadableAsync(CancellationToken cancellation) => throw new NotSupportedException("clients only receive");

        public async ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation) =>
            (await versions.Task).Read(target.Span) is > 0 and int count ? count : await inner.ReceiveAsync(target, cancellation);

        public ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation)
        {
            if (versions.Task.IsCompleted)
                return inner.SendAsync(segments, cancellation);
            MessageFrame.TryPeek(segments[0].Memory.Span[MessageFrame.SizeBytes..], out _, out short version, out int correlation);
            var response = new ApiVersionsResponse();
            foreach ((ApiKey api, short highest) in Highest)
                response.ApiKeys.Add(new ApiVersionsResponse.ApiVersion { ApiKey = (short)api, MaxVersion = highest });
            using var writer = new WireWriter();
            MessageFrame.WriteResponse(writer, response, version, correlation);
            versions.TrySetResult(new MemoryStream(writer.ToArray()));
            return default;
        }

        public void Abort()
        {
            versions.TrySetResult(new MemoryStream());
            inner.Abort();
        }

        public ValueTask DisposeAsync()
        {
            versions.TrySetResult(new MemoryStream());
            return inner.DisposeAsync();
        }
    }
}
