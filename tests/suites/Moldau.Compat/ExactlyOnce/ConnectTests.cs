using System.Globalization;
using System.Net.Http.Json;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Moldau.Compat.Adoption;
using Moldau.Compat.Confluent;
using Moldau.Processes;

namespace Moldau.Compat.ExactlyOnce;

/// <summary>Tests source connectors of Kafka Connect with exactly-once support (KIP-618) on a cluster that loses nodes.</summary>
[Trait("category", "long")]
public sealed class ConnectTests
{
    private const string Topic = "lines";
    private const int Round = 500;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);
    private readonly KafkaPeer _peer = Client.RequirePeer();
    private readonly MoldauProgram _moldau = new(MoldauProgram.BuiltExecutable());

    [Fact]
    public async Task Each_line_of_a_file_is_copied_once_while_nodes_and_the_worker_are_killed()
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(TimeSpan.FromMinutes(12));
        using var folder = new TemporaryFolder();
        await using var cluster = new MovingCluster(_moldau);
        await cluster.StartAsync(_moldau, deadline.Token);
        await CreateTopicAsync(cluster.Client);
        int port = FreePorts.NextPair();
        await using JavaApplication worker = Worker(folder, cluster.Bootstrap, port);
        worker.Start();
        var lines = new List<string>();
        using var copied = new CommittedRecords(cluster.Client, Topic, partitions: 1);

        Append();
        await CreateConnectorAsync(port, folder.File("source.txt"), worker, deadline.Token);
        await CopiedAsync("all nodes run");
        for (int node = 0; node < MovingCluster.Size; node++)
        {
            await cluster.KillAsync(node);
            Append();
            await CopiedAsync($"node {node + 1} is down");
            await cluster.RestartAsync(node, deadline.Token);
        }

        Append();
        await worker.KillAsync();
        Append();
        worker.Start();
        await CopiedAsync("the worker was killed");
        await worker.KillAsync();
        Assert.Equal(lines, ConfluentClient.Text(cluster.Client.ReadAll(Topic)));

        void Append()
        {
            string[] more = [.. Enumerable.Range(lines.Count, Round).Select(static i => i.ToString(CultureInfo.InvariantCulture))];
            File.AppendAllLines(folder.File("source.txt"), more);
            lines.AddRange(more);
        }

        async Task CopiedAsync(string state) =>
            Assert.True(
                await copied.ReachAsync(lines.Count, Patience, deadline.Token),
                $"{state}: {copied.Read.Count} of {lines.Count} lines are copied\n{worker.Log}"
            );
    }

    private JavaApplication Worker(TemporaryFolder folder, string bootstrap, int port)
    {
        string file = folder.File("worker.properties");
        File.WriteAllLines(
            file,
            [
                $"bootstrap.servers={bootstrap}",
                "group.id=connect",
                "exactly.once.source.support=enabled",
                "key.converter=org.apache.kafka.connect.storage.StringConverter",
                "value.converter=org.apache.kafka.connect.storage.StringConverter",
                "config.storage.topic=connect-configs",
                "offset.storage.topic=connect-offsets",
                "offset.storage.partitions=3",
                "status.storage.topic=connect-status",
                "status.storage.partitions=3",
                // The task is given to the returning worker at once.
                "scheduled.rebalance.max.delay.ms=0",
                $"listeners=http://127.0.0.1:{port}",
            ]
        );
        return new JavaApplication(_peer, "", "connect-distributed", file);
    }

    private static async Task CreateTopicAsync(ConfluentClient client)
    {
        using IAdminClient admin = client.Admin();
        await admin.CreateTopicsAsync([new TopicSpecification { Name = Topic, ReplicationFactor = MovingCluster.Size }]);
    }

    private static async Task CreateConnectorAsync(int port, string source, JavaApplication worker, CancellationToken token)
    {
        var config = new Dictionary<string, string>
        {
            ["connector.class"] = "org.apache.kafka.connect.file.FileStreamSourceConnector",
            ["file"] = source,
            ["topic"] = Topic,
            ["exactly.once.support"] = "required",
            ["transaction.boundary"] = "poll",
        };
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(90) };
        string answer = await Client.EventuallyAsync(
            async () =>
            {
                try
                {
                    HttpResponseMessage created = await http.PutAsJsonAsync(
                        $"http://127.0.0.1:{port}/connectors/read/config",
                        config,
                        token
                    );
                    return created.IsSuccessStatusCode ? "" : $"{created.StatusCode} {await created.Content.ReadAsStringAsync(token)}";
                }
                catch (HttpRequestException starting)
                {
                    return starting.Message;
                }
            },
            static answer => answer.Length == 0,
            token,
            Patience
        );
        Assert.True(answer.Length == 0, $"{answer}\n{worker.Log}");
    }
}
