using Moldau.Client.Connections;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Connections;

public sealed class ConnectionTests
{
    private static readonly ClientOptions Options = ClientOptions.For($"broker-1:{ScriptedCluster.Port}");

    [Theory]
    [InlineData(new byte[] { 21, 3, 3, 0, 2, 2, 70 }, "encrypted connection")]
    [InlineData(new byte[] { 22, 3, 3, 0, 90, 2, 0, 0 }, "encrypted connection")]
    [InlineData(new byte[] { 72, 84, 84, 80, 47, 49, 46, 49 }, "not a Kafka broker")]
    [InlineData(new byte[] { 5, 0, 0, 0, 1 }, "not a Kafka broker")]
    public void A_server_with_another_protocol_is_reported_at_once_and_not_retried(byte[] answer, string reason)
    {
        using SimulatedWorld world = new(1);
        SimulatedProcess server = world.AddHost("other").Start();
        IListener listener = server.Transport.Listen("other", 443);
        _ = server.Scheduler.Start("server", async () =>
        {
            while (await listener.AcceptAsync(CancellationToken.None) is { } connection)
                await connection.SendAsync([new WireSegment(answer)], CancellationToken.None);
        });
        world.Run(async () =>
        {
            await using var client = new KafkaClient(ClientOptions.For("other:443"), world.Driver.Transport, world.Driver.Scheduler);
            long start = world.NowTicks;
            KafkaConnectionException refused = await Assert.ThrowsAsync<KafkaConnectionException>(() => client.Admin.Topics.ListAsync());
            Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
            Assert.False(refused.IsRetriable);
            Assert.InRange(TimeSpan.FromTicks(world.NowTicks - start).TotalSeconds, 0, 2);
        });
    }

    [Fact]
    public void A_request_without_a_response_times_out_when_the_broker_does_not_read_it()
    {
        using SimulatedWorld world = new(2);
        var cluster = new ScriptedCluster(world);
        cluster.Special = static (_, request) => request is ProduceRequest ? new ProduceResponse() : null;
        world.Run(async () =>
        {
            await using KafkaConnection connection = await KafkaConnection.OpenAsync(
                world.Driver.Transport,
                world.Driver.Scheduler,
                "broker-1",
                ScriptedCluster.Port,
                Options
            );
            cluster.Brokers[0].IsSilent = true;
            long start = world.NowTicks;
            await connection.PostAsync(Request(10));
            await Assert.ThrowsAsync<KafkaTimeoutException>(() => connection.PostAsync(Request(8 * 1024 * 1024)));
            Assert.InRange(TimeSpan.FromTicks(world.NowTicks - start).TotalSeconds, 29, 31);
        });

        static ProduceRequest Request(int bytes)
        {
            var request = new ProduceRequest { Acks = 0 };
            ProduceRequest.TopicProduceData topic = request.TopicData.Add();
            topic.PartitionData.Add(new ProduceRequest.PartitionProduceData { Records = new RecordBytes(new byte[bytes]) });
            return request;
        }
    }

    [Fact]
    public void A_broker_that_answers_acks_0_keeps_its_connection_until_it_refuses_records()
    {
        using SimulatedWorld world = new(2);
        var cluster = new ScriptedCluster(world);
        ErrorCode error = ErrorCode.None;
        cluster.Brokers[0].AnswersAllProduce = true;
        cluster.Special = (_, request) =>
            request is ProduceRequest
                ? new ProduceResponse { Responses = [new() { PartitionResponses = [new() { ErrorCode = (short)error }] }] }
                : null;
        world.Run(async () =>
        {
            await using KafkaConnection connection = await KafkaConnection.OpenAsync(
                world.Driver.Transport,
                world.Driver.Scheduler,
                "broker-1",
                ScriptedCluster.Port,
                Options
            );
            for (int i = 0; i < 20; i++)
            {
                await connection.PostAsync(new ProduceRequest { Acks = 0 });
                if (i % 3 == 0)
                    Assert.NotEmpty((await connection.SendAsync(new MetadataRequest())).Brokers);
                if (i % 4 == 0)
                    await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
            }

            await connection.SendAsync(new MetadataRequest());
            error = ErrorCode.NotLeaderOrFollower;
            await connection.PostAsync(new ProduceRequest { Acks = 0 });

            var closed = await Assert.ThrowsAsync<KafkaConnectionException>(() => connection.SendAsync(new MetadataRequest()));
            Assert.Contains("acks=0: NotLeaderOrFollower", closed.Message, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void Throttling_delays_requests_without_timeouts()
    {
        using SimulatedWorld world = new(3);
        var cluster = new ScriptedCluster(world);
        List<double> heartbeats = [];
        cluster.Special = (id, request) =>
        {
            if (request is not HeartbeatRequest)
                return null;
            heartbeats.Add(TimeSpan.FromTicks(world.NowTicks).TotalSeconds);
            // The answer comes 35 s after the request was made, with a timeout of 30 s.
            if (heartbeats.Count == 2)
                _ = world.Driver.Scheduler.Start("delay", () => BeSilentAsync(cluster.Brokers[0]));
            return new HeartbeatResponse { ThrottleTimeMs = heartbeats.Count == 1 ? 25_000 : 0 };
        };
        world.Run(async () =>
        {
            await using KafkaConnection connection = await KafkaConnection.OpenAsync(
                world.Driver.Transport,
                world.Driver.Scheduler,
                "broker-1",
                ScriptedCluster.Port,
                Options
            );
            await connection.SendAsync(new HeartbeatRequest());
            Task second = connection.SendAsync(new HeartbeatRequest()),
                third = connection.SendAsync(new HeartbeatRequest());
            await second;
            await third;
            Assert.Equal(3, heartbeats.Count);
            Assert.InRange(heartbeats[1] - heartbeats[0], 25, 26);
        });

        async Task BeSilentAsync(ScriptedBroker broker)
        {
            broker.IsSilent = true;
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(10));
            broker.IsSilent = false;
        }
    }

    [Fact]
    public void A_transport_that_breaks_its_contract_fails_the_call()
    {
        using SimulatedWorld world = new(4);
        _ = new ScriptedCluster(world);
        world.Run(async () =>
        {
            await using var client = new KafkaClient(Options, new BrokenTransport(world.Driver.Transport), world.Driver.Scheduler);
            KafkaException failure = await Assert.ThrowsAsync<KafkaException>(() => client.Admin.Topics.ListAsync());
            Assert.IsType<InvalidOperationException>(failure.InnerException);
        });
    }

    [Fact]
    public void Requests_above_the_in_flight_limit_wait_and_are_sent()
    {
        using SimulatedWorld world = new(5);
        _ = new ScriptedCluster(world);
        world.Run(async () =>
        {
            await using KafkaConnection connection = await KafkaConnection.OpenAsync(
                world.Driver.Transport,
                world.Driver.Scheduler,
                "broker-1",
                ScriptedCluster.Port,
                Options
            );
            List<Task> answers = [.. Enumerable.Range(0, 1000).Select(_ => connection.SendAsync(new HeartbeatRequest()))];
            foreach (Task answer in answers)
                await answer;
        });
    }

    private sealed class BrokenTransport(ITransport inner) : ITransport
    {
        public async ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation) =>
            new BrokenConnection(await inner.ConnectAsync(host, port, cancellation));

        public IListener Listen(string host, int port) => inner.Listen(host, port);
    }

    private sealed class BrokenConnection(IConnection inner) : IConnection
    {
        public System.Net.EndPoint Remote => inner.Remote;

        public System.Net.EndPoint Local => inner.Local;

        public ValueTask WaitReadableAsync(CancellationToken cancellation) => inner.WaitReadableAsync(cancellation);

        public ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation) =>
            throw new InvalidOperationException("not an IOException");

        public ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation) =>
            inner.SendAsync(segments, cancellation);

        public void Abort() => inner.Abort();

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
