using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Security;
using Moldau.Client.Tests.Simulated;
using Moldau.Fixtures.Certificates;
using Moldau.Processes;

namespace Moldau.Client.Tests.Guarantee;

/// <summary>Blocks the thread pool of this process, and so runs alone, with a node in a process of its own.</summary>
[CollectionDefinition(nameof(BlockedPoolTests), DisableParallelization = true), Collection(nameof(BlockedPoolTests))]
public sealed class BlockedPoolTests
{
    private static readonly TimeSpan Session = TimeSpan.FromSeconds(10);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact, Trait("category", "full")]
    public async Task A_blocked_thread_pool_does_not_cost_the_membership()
    {
        await using var node = new TwoListeners();
        await node.StartAsync();
        await using KafkaClient plain = KafkaClient.Create(node.Node.Setup.Bootstrap),
            secured = KafkaClient.Create(node.Secured);
        await plain.Admin.Topics.CreateAsync([new NewTopic("orders", 1)], cancellation: Cancellation);
        var listener = new RebalanceCounter();
        await using Consumer classic = await JoinAsync(secured, GroupProtocol.Classic),
            modern = await JoinAsync(plain, GroupProtocol.Consumer);

        BlockPool(1.5 * Session);

        foreach (Consumer consumer in new[] { classic, modern })
        {
            await consumer.PollAsync(TimeSpan.FromSeconds(1), Cancellation);
            await consumer.CommitAsync(Cancellation);
        }

        Assert.Equal(0, listener.Losses);

        async Task<Consumer> JoinAsync(KafkaClient client, GroupProtocol protocol)
        {
            var options = new ConsumerOptions
            {
                GroupId = $"{protocol}",
                GroupProtocol = protocol,
                SessionTimeout = Session,
            };
            var consumer = new Consumer(client, options);
            consumer.Subscribe(["orders"], listener);
            while (consumer.Assignment is not [var partition] || consumer.Position(partition) is null)
                await consumer.PollAsync(TimeSpan.FromMilliseconds(50), Cancellation);
            return consumer;
        }
    }

    // More blocked work than the pool adds threads for.
    private static void BlockPool(TimeSpan time)
    {
        var released = new ManualResetEventSlim();
        for (int i = 0; i < 1000; i++)
            ThreadPool.UnsafeQueueUserWorkItem(static over => over.Wait(), released, preferLocal: false);
        Thread.Sleep(time);
        released.Set();
    }

    // Blocks on a task that continues on the context of the caller, and needs no thread of the pool.
    private static Task<string> GetPasswordBlocking(CancellationToken cancellation)
    {
        var fetched = new TaskCompletionSource<string>();
        Task<string> password = ForwardAsync();
        new Thread(() => fetched.SetResult("secret")).Start();
        return Task.FromResult(password.GetAwaiter().GetResult());

        async Task<string> ForwardAsync() => await fetched.Task;
    }

    /// <summary>Represents a node with a listener for TLS and SASL beside the plain one.</summary>
    private sealed class TwoListeners : TemporaryNode
    {
        private readonly TestAuthority authority = new();
        private readonly string address = $"127.0.0.1:{FreePorts.NextPair()}";

        public ClientOptions Secured =>
            ClientOptions.For(address) with
            {
                Security = new ClientSecurity
                {
                    Protocol = SecurityProtocol.SaslSsl,
                    Tls = new TlsOptions { TrustStoreCertificates = authority.Pem },
                    Sasl = new SaslOptions
                    {
                        Mechanism = "PLAIN",
                        UserName = "alice",
                        PasswordProvider = GetPasswordBlocking,
                    },
                },
            };

        public async Task StartAsync()
        {
            int port = FreePorts.NextPair();
            string listeners = $"PLAINTEXT://127.0.0.1:{port},SASL_SSL://{address}",
                keystore = PathOf("node.pem");
            await File.WriteAllTextAsync(keystore, TestAuthority.KeyStorePem(authority.Issue("CN=node", ["127.0.0.1"])), Cancellation);
            Dictionary<string, string> settings = new()
            {
                ["listeners"] = $"{listeners},CONTROLLER://127.0.0.1:{port + 1}",
                ["advertised.listeners"] = listeners,
                ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT",
                ["sasl.enabled.mechanisms"] = "PLAIN",
                ["listener.name.sasl_ssl.plain.sasl.jaas.config"] =
                    "org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"secret\";",
                ["ssl.keystore.type"] = "PEM",
                ["ssl.keystore.location"] = keystore,
                ["group.initial.rebalance.delay.ms"] = "0",
                ["offsets.topic.num.partitions"] = "1",
                ["group.consumer.min.session.timeout.ms"] = "10000",
                ["group.consumer.session.timeout.ms"] = "10000",
            };
            await LaunchAsync(new NodeSetup(NodeFolder, port) { ByPropertiesFile = true, Settings = settings });
        }
    }
}
