using Moldau.Client.Connections;
using Moldau.Client.Security;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Connections;

/// <summary>Sessions of SASL whose length the broker chooses.</summary>
public sealed class SessionTests
{
    private static readonly ClientOptions Options = ClientOptions.For($"broker-1:{ScriptedCluster.Port}") with
    {
        Security = new ClientSecurity
        {
            Protocol = SecurityProtocol.SaslPlaintext,
            Sasl = new SaslOptions
            {
                Mechanism = "PLAIN",
                UserName = "alice",
                Password = "secret",
            },
        },
    };

    [Theory]
    [InlineData(365L * 24 * 60 * 60 * 1000)]
    [InlineData(long.MaxValue)]
    public void A_session_may_last_longer_than_a_timer(long lifetimeMs)
    {
        using SimulatedWorld world = new(1);
        ScriptedCluster cluster = Cluster(world, () => new SaslAuthenticateResponse { SessionLifetimeMs = lifetimeMs });
        world.Run(
            async () =>
            {
                await using KafkaConnection connection = await OpenAsync(world);
                await world.Driver.Scheduler.Delay(TimeSpan.FromDays(25));
                Assert.Equal(2, cluster.Asked.Count(static asked => asked.Request is SaslAuthenticateRequest));
                await connection.SendAsync(new MetadataRequest());
            },
            TimeSpan.FromDays(26)
        );
    }

    [Fact]
    public void A_failed_reauthentication_ends_only_its_connection()
    {
        using SimulatedWorld world = new(1);
        ScriptedCluster cluster = Cluster(world, static () => new SaslAuthenticateResponse { SessionLifetimeMs = 10_000 });
        world.Run(async () =>
        {
            var scheduler = new ForgetfulScheduler(world.Driver.Scheduler);
            await using KafkaConnection connection = await OpenAsync(world, scheduler);
            scheduler.HasRandom = false;
            await scheduler.Delay(TimeSpan.FromSeconds(15));
            Assert.Equal(2, cluster.Asked.Count(static asked => asked.Request is SaslAuthenticateRequest));
            await Assert.ThrowsAnyAsync<KafkaException>(() => connection.SendAsync(new MetadataRequest()));
        });
    }

    [Theory, InlineData(1), InlineData(2), InlineData(3), InlineData(4), InlineData(5)]
    public void Requests_that_wait_for_another_login_are_sent_in_the_order_of_the_calls(ulong seed)
    {
        const int count = 20;
        using SimulatedWorld world = new(seed);
        ScriptedCluster cluster = Cluster(world, static () => new SaslAuthenticateResponse { SessionLifetimeMs = 10_000 });
        world.Run(async () =>
        {
            await using KafkaConnection connection = await OpenAsync(world);
            cluster.Asked.Clear();
            cluster.Brokers[0].IsSilent = true;
            while (cluster.Asked.Count == 0)
                await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
            // Every second request has no response (acks=0).
            List<Task> calls =
            [
                .. Enumerable
                    .Range(0, count)
                    .Select(number =>
                        number % 2 == 0
                            ? connection.SendAsync(new HeartbeatRequest { GenerationId = number })
                            : connection.PostAsync(new ProduceRequest { TimeoutMs = number })
                    ),
            ];
            cluster.Brokers[0].IsSilent = false;
            foreach (Task call in calls)
                await call;
            await connection.SendAsync(new MetadataRequest());
        });
        IEnumerable<int> received = cluster
            .Asked.Select(static asked => asked.Request)
            .Where(static request => request is HeartbeatRequest or ProduceRequest)
            .Select(static request => request is HeartbeatRequest heartbeat ? heartbeat.GenerationId : ((ProduceRequest)request).TimeoutMs);
        Assert.Equal(Enumerable.Range(0, count), received);
    }

    private static Task<KafkaConnection> OpenAsync(SimulatedWorld world, IScheduler? scheduler = null) =>
        KafkaConnection.OpenAsync(world.Driver.Transport, scheduler ?? world.Driver.Scheduler, "broker-1", ScriptedCluster.Port, Options);

    private static ScriptedCluster Cluster(SimulatedWorld world, Func<SaslAuthenticateResponse> answer) =>
        new(world)
        {
            Special = (_, request) =>
                request switch
                {
                    SaslHandshakeRequest => new SaslHandshakeResponse(),
                    SaslAuthenticateRequest => answer(),
                    ProduceRequest => new ProduceResponse(),
                    _ => null,
                },
        };

    /// <summary>A scheduler that may lose its random numbers, which a session needs after each login.</summary>
    private sealed class ForgetfulScheduler(IScheduler inner) : IScheduler
    {
        public bool HasRandom { get; set; } = true;

        public TimeProvider Time => inner.Time;

        public void FillRandom(Span<byte> target)
        {
            if (!HasRandom)
                throw new InvalidOperationException("no random numbers");
            inner.FillRandom(target);
        }

        public Task Start(string name, Func<Task> loop) => inner.Start(name, loop);

        public Task RunBlocking(Action work) => inner.RunBlocking(work);

        public Task Delay(TimeSpan delay, CancellationToken cancellation = default) => inner.Delay(delay, cancellation);
    }
}
