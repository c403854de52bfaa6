using System.Globalization;
using System.Threading.Channels;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Moldau.Load.Compare.Brokers;
using Moldau.Processes;

namespace Moldau.Load.Requests;

/// <summary>
/// Counts the bytes that a node allocates for a Produce request, and the locks that its socket loops share, with TLS, SASL, ACLs, lz4 and
/// flushes. Unlike a throughput, these counts tell on two cores what would limit many.
/// </summary>
internal sealed class ProduceCostBench(NodeProcess node, int port)
{
    private const string Topic = "counted",
        User = "writer";
    private const int Producers = 16,
        RequestsPerProducer = 1000;

    private readonly Channel<string[]> lines = Channel.CreateUnbounded<string[]>();

    public static async Task RunAsync(string executable)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-load-");
        try
        {
            (int plain, int secured) = (FreePorts.NextPair(), FreePorts.NextPair());
            var setup = new NodeSetup(Path.Combine(folder.FullName, "node"), plain)
            {
                ByPropertiesFile = true,
                Settings = Settings(plain, secured),
            };
            var build = new CountedBuild(executable, Path.Combine(folder.FullName, "build"));
            await using NodeProcess node = await NodeProcess.StartedAsync(build, setup, CancellationToken.None);
            var bench = new ProduceCostBench(node, secured);
            await bench.PrepareAsync();
            await bench.MeasureAsync(Producers, inFlight: 5, isTogether: true);
            await bench.MeasureAsync(CountedBuild.Loops, inFlight: 1, isTogether: false);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static Dictionary<string, string> Settings(int plain, int secured) =>
        new(EncryptedListener.Settings(plain, secured))
        {
            ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,SSL:SASL_SSL,CONTROLLER:PLAINTEXT",
            ["listener.name.ssl.sasl.enabled.mechanisms"] = "PLAIN",
            ["listener.name.ssl.plain.sasl.jaas.config"] =
                $"org.apache.kafka.common.security.plain.PlainLoginModule required user_{User}=\"{User}\";",
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["super.users"] = "User:ANONYMOUS",
        };

    private static async Task SendAsync(IProducer<Null, byte[]> producer, int partition, int requests)
    {
        for (int i = 0; i < requests; i++)
            await producer.ProduceAsync(
                new Confluent.Kafka.TopicPartition(Topic, partition),
                new Message<Null, byte[]> { Value = new byte[1000] }
            );
    }

    private static void Print(IEnumerable<(double Each, string Subject)> counts, double least, string unit)
    {
        foreach ((double each, string subject) in counts.Where(count => count.Each >= least).OrderDescending())
            Console.WriteLine($"{each, 10:0.0#} {unit} {subject}");
    }

    private async Task PrepareAsync()
    {
        node.Said += line =>
        {
            if (line.Split(' ', 4) is [Census.Prefix, .. var fields])
                lines.Writer.TryWrite(fields);
        };
        using IAdminClient admin = new AdminClientBuilder(
            new AdminClientConfig { BootstrapServers = node.Setup.Bootstrap, EnableMetricsPush = false }
        ).Build();
        var pattern = new ResourcePattern
        {
            Type = ResourceType.Topic,
            Name = Topic,
            ResourcePatternType = ResourcePatternType.Literal,
        };
        var entry = new AccessControlEntry
        {
            Principal = $"User:{User}",
            Host = "*",
            Operation = AclOperation.Write,
            PermissionType = AclPermissionType.Allow,
        };
        await admin.CreateAclsAsync([new AclBinding { Pattern = pattern, Entry = entry }]);
        await admin.CreateTopicsAsync([new TopicSpecification { Name = Topic, NumPartitions = Producers }]);
    }

    // Each producer has its own partition, so that a lock which two loops take is one that all partitions share.
    private async Task MeasureAsync(int count, int inFlight, bool isTogether)
    {
        List<IProducer<Null, byte[]>> producers = [.. Enumerable.Range(0, count).Select(_ => Connect())];
        await RoundAsync(count * RequestsPerProducer / 4);
        ILookup<string, (double Each, string Subject)> counts = await RoundAsync(count * RequestsPerProducer);
        producers.ForEach(static producer => producer.Dispose());
        Console.WriteLine(
            $"{(isTogether ? $"{count} connections with {inFlight} requests in flight" : "one request and one flush at a time")}: "
                + $"{counts[Census.Total].Single().Each:0} bytes and {counts[Census.Locked].Sum(static each => each.Each):0.0} shared locks per request"
        );
        Print(counts[Census.Locked], 0.02, "locks in");
        Print(counts[Census.Allocated], 10, "bytes of");

        async Task<ILookup<string, (double, string)>> RoundAsync(int requests)
        {
            foreach (int[] together in Enumerable.Range(0, count * inFlight).Chunk(isTogether ? int.MaxValue : 1))
                await Task.WhenAll(together.Select(i => SendAsync(producers[i % count], i % count, requests / count / inFlight)));
            return await CountAsync(requests);
        }
    }

    private async Task<ILookup<string, (double, string)>> CountAsync(int requests)
    {
        node.Resume();
        List<string[]> counts = [];
        while (counts is not [.., [Census.Total, ..]])
            counts.Add(await lines.Reader.ReadAsync().AsTask().WaitAsync(Limits.ClientProgram));
        return counts.ToLookup(static each => each[0], each => (double.Parse(each[1], CultureInfo.InvariantCulture) / requests, each[2]));
    }

    // librdkafka sends one batch in a request, so each record is a request.
    private IProducer<Null, byte[]> Connect() =>
        new ProducerBuilder<Null, byte[]>(
            new ProducerConfig
            {
                BootstrapServers = $"127.0.0.1:{port}",
                SecurityProtocol = SecurityProtocol.SaslSsl,
                SslCaPem = EncryptedListener.Certificate,
                SaslMechanism = SaslMechanism.Plain,
                SaslUsername = User,
                SaslPassword = User,
                CompressionType = CompressionType.Lz4,
                EnableIdempotence = true,
                BatchNumMessages = 1,
                LingerMs = 0,
                EnableMetricsPush = false,
                SocketNagleDisable = true,
            }
        ).Build();
}
