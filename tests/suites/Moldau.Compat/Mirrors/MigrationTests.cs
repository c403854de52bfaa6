using System.Security.Cryptography.X509Certificates;
using Confluent.Kafka;
using Moldau.Compat.Adoption;
using Moldau.Compat.Confluent;
using Moldau.Fixtures.Certificates;
using Moldau.Processes;

namespace Moldau.Compat.Mirrors;

/// <summary>Migrates running Java applications from Apache Kafka with TLS, SCRAM and ACLs, by the steps of the manual.</summary>
[Trait("category", "long")]
public sealed class MigrationTests : IDisposable
{
    private const string Input = "orders-in",
        Output = "orders-out",
        Scram = "org.apache.kafka.common.security.scram.ScramLoginModule required";
    private const int Partitions = 3;

    private readonly KafkaPeer _peer = Client.RequirePeer();
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Java_clients_move_from_Kafka_by_the_manual_and_Kafka_opens_the_promoted_directory()
    {
        Client.Require(ForeignProgramFinder.Javac);
        CancellationToken token = TestContext.Current.CancellationToken;
        string secured = $"127.0.0.1:{FreePorts.NextPair()}";
        var page = new MirroringPage(_peer, _folder.Path, secured);
        string[] allowed = page.Properties(2)[0].Trim().Split('=');
        await using var here = new AdoptedFolder((allowed[0], allowed[1]));
        Directory.CreateDirectory(allowed[1]);
        File.WriteAllText(Path.Combine(allowed[1], "old-password"), "PASSWORD\n");
        File.WriteAllText(_folder.File("old.properties"), page.Properties(2)[1]);
        File.WriteAllText(_folder.File("new.properties"), $"bootstrap.servers={here.Setup.Bootstrap}");
        long total = 0;

        await here.RunAsync(
            new MoldauProgram(MoldauProgram.BuiltExecutable()),
            kill: false,
            async () =>
            {
                long[] before = await MigrateAsync(page, secured, here.Setup.Bootstrap, token),
                    after = await RunClientsAsync("new.properties", [$"{before[0]}"], token);
                total = after[0];
                Assert.InRange(before[1], 1, before[0] - 1000);
                Assert.Equal((total, total * (total - 1) / 2), (before[1] + after[1], before[2] + after[2]));
                await AssertCommittedAsync(here.Client, total, token);
                await page.RunAsync(6, here.Setup.Bootstrap, token);
            },
            token
        );

        await here.RunAsync(
            _peer,
            kill: false,
            async () =>
            {
                WriteTransactions(here.Client, total);
                await AssertCommittedAsync(here.Client, total + Partitions, token);
            },
            token
        );
    }

    // Each partition gets an aborted record, and then a committed one.
    private static void WriteTransactions(ConfluentClient client, long first)
    {
        using IProducer<byte[]?, byte[]?> producer = client.Producer(static config => config.TransactionalId = "after");
        producer.InitTransactions(ConfluentClient.Patience);
        foreach (bool commits in (bool[])[false, true])
        {
            producer.BeginTransaction();
            for (int i = 0; i < Partitions; i++)
                producer.Produce(new TopicPartition(Output, i), new() { Value = System.Text.Encoding.UTF8.GetBytes($"{first + i}") });
            producer.Flush(ConfluentClient.Patience);
            (commits ? producer.CommitTransaction : (Action)producer.AbortTransaction)();
        }
    }

    private static long[] Read(ConfluentClient client, string topic) =>
        [.. Enumerable.Range(0, Partitions).SelectMany(i => ConfluentClient.Text(client.ReadAll(topic, i))).Select(long.Parse).Order()];

    private static async Task AssertCommittedAsync(ConfluentClient client, long count, CancellationToken token) =>
        Assert.Equal(
            Enumerable.Range(0, (int)count).Select(static number => (long)number),
            await Client.EventuallyAsync(() => Task.FromResult(Read(client, Output)), read => read.Length >= count, token)
        );

    // Returns the totals of the clients at the source, which is gone afterwards.
    private async Task<long[]> MigrateAsync(MirroringPage page, string secured, string moldau, CancellationToken token)
    {
        await using NodeProcess kafka = await NodeProcess.StartedAsync(_peer, SourceAt(secured), token);
        var source = new ConfluentClient(kafka.Setup.Bootstrap);
        foreach (string topic in (string[])[Input, Output, "unrelated"])
            await source.CreateTopicAsync(topic, Partitions);
        Task<long[]> clients = RunClientsAsync("admin.properties", ["0", _folder.File("stop")], token);
        try
        {
            await page.RunAsync(1, moldau, token);
            Assert.True(await Client.EventuallyAsync(() => Task.FromResult(HasOutput()), static has => has, token));
            Assert.DoesNotContain("unrelated", await page.RunAsync(3, moldau, token), StringComparison.Ordinal);
            // No condition is awaited: this is the time for which the mirror copies under load.
            await Task.Delay(TimeSpan.FromSeconds(5), token);
            Assert.DoesNotContain("PASSWORD", await page.RunAsync(4, moldau, token), StringComparison.Ordinal);
        }
        finally
        {
            File.WriteAllText(_folder.File("stop"), "");
            await clients;
        }

        await page.RunAsync(5, moldau, token, "--yes");
        await page.RunAsync(4, moldau, token);
        return await clients;

        bool HasOutput()
        {
            using IConsumer<byte[], byte[]> consumer = source.Consumer("unused").Build();
            return consumer.QueryWatermarkOffsets(new TopicPartition(Output, 0), ConfluentClient.Patience).High > 100;
        }
    }

    // Returns the next number, and the count and the sum of the numbers that the group has got.
    private async Task<long[]> RunClientsAsync(string properties, string[] arguments, CancellationToken token)
    {
        string[] command = [ForeignProgramFinder.Script("MovingClients.java"), _folder.File(properties), .. arguments];
        Finished finished = await _peer.RunToolAsync(command, timeout: TimeSpan.FromMinutes(5), token: token);
        TestContext.Current.TestOutputHelper?.WriteLine($"clients: {finished.Output}{finished.Errors}");
        return [.. finished.Succeeded().Lines[^1].Split(' ').Select(long.Parse)];
    }

    // The open listener is for the broker itself and for this test. The mirror's user has only what the page gives it.
    private NodeSetup SourceAt(string secured)
    {
        var authority = new TestAuthority();
        using X509Certificate2 certificate = authority.Issue("CN=old", ["127.0.0.1"]);
        File.WriteAllText(_folder.File("old-ca.crt"), authority.Pem);
        File.WriteAllText(_folder.File("old.pem"), TestAuthority.KeyStorePem(certificate));
        File.WriteAllText(
            _folder.File("admin.properties"),
            $"""
            bootstrap.servers={secured}
            security.protocol=SASL_SSL
            sasl.mechanism=SCRAM-SHA-512
            sasl.jaas.config={Scram} username="admin" password="admin-password";
            ssl.truststore.type=PEM
            ssl.truststore.location={_folder.File("old-ca.crt")}
            """
        );
        int port = FreePorts.NextPair();
        string listeners = $"PLAINTEXT://127.0.0.1:{port},SASL_SSL://{secured}";
        return new NodeSetup(_folder.File("source"), port)
        {
            FormatId = "bW9sZGF1LXNvdXJjZS0wMQ",
            ScramUsers = ["SCRAM-SHA-512=[name=admin,password=admin-password]"],
            Settings = new Dictionary<string, string>
            {
                ["listeners"] = $"{listeners},CONTROLLER://127.0.0.1:{port + 1}",
                ["advertised.listeners"] = listeners,
                ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT",
                ["sasl.enabled.mechanisms"] = "SCRAM-SHA-512",
                ["listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config"] = $"{Scram};",
                ["ssl.keystore.type"] = "PEM",
                ["ssl.keystore.location"] = _folder.File("old.pem"),
                ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                ["super.users"] = "User:ANONYMOUS;User:admin",
                ["group.initial.rebalance.delay.ms"] = "0",
                ["offsets.topic.num.partitions"] = "2",
                ["transaction.state.log.num.partitions"] = "2",
                ["log.cleaner.dedupe.buffer.size"] = "16777216",
            },
        };
    }
}
