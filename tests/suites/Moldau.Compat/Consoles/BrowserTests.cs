using System.Diagnostics;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Moldau.Compat.Confluent;
using Moldau.Processes;

namespace Moldau.Compat.Consoles;

/// <summary>Uses the web console in Chromium: nothing fails, everybody can use it, and hostile records stay text.</summary>
public sealed class BrowserTests
{
    private const int Topics = 10_000,
        LargeRecordBytes = 20 * 1024 * 1024;

    private const string Hostile = "<script>alert('record')</script><img src=x onerror=\"alert('picture')\">";

    [Fact]
    [Trait("category", "long")]
    public async Task Each_page_works_with_many_topics_large_records_and_hostile_texts()
    {
        Client.Require(ForeignProgramFinder.BrowserControl);
        using CancellationTokenSource deadline = Client.Deadline();
        using var folder = new TemporaryFolder();
        int console = FreePorts.NextPair();
        await using NodeProcess broker = await NodeProcess.StartedAsync(
            new MoldauProgram(MoldauProgram.BuiltExecutable()),
            new NodeSetup(folder.File("node"), FreePorts.NextPair())
            {
                Settings = new Dictionary<string, string>
                {
                    ["moldau.console.listener"] = $"{console}",
                    ["moldau.console.wait.ms"] = "60000",
                    ["message.max.bytes"] = $"{2 * LargeRecordBytes}",
                    ["group.initial.rebalance.delay.ms"] = "0",
                },
            },
            deadline.Token
        );
        var client = new ConfluentClient(broker.Setup.Bootstrap);
        await FillAsync(client);

        string problems = await OpenAsync(
            $"http://127.0.0.1:{console}/",
            new
            {
                pages = new Dictionary<string, string>
                {
                    // Not the verdict: after 20 s the doctor warns of the group's lag.
                    [""] = "1 of 1",
                    ["topics?q=topic-*"] = "10,000 topics",
                    ["topic?name=orders"] = "Configuration",
                    ["records"] = "Select a topic",
                    ["records?topic=orders"] = Hostile,
                    ["records?topic=orders&q=9223372036854775807"] = "9223372036854775807",
                    ["record?topic=orders&partition=0&offset=0"] = "9223372036854775807",
                    ["record?topic=orders&partition=0&offset=1"] = Hostile,
                    ["record?topic=orders&partition=0&offset=2"] = "20 MiB",
                    ["tail?topic=orders"] = "Pause",
                    ["transactions"] = "There are none",
                    ["clients"] = "moldau-console",
                    ["client?id=moldau-console"] = "Counted since",
                    ["events"] = "topic-created",
                    ["brokers"] = "Log directories",
                    ["broker?id=1"] = "From its configuration",
                    ["reassignments"] = "No partition is being moved",
                    ["backup"] = "keeps a backup",
                    ["groups"] = "billing",
                    ["group?id=billing"] = "Reset offsets",
                    ["offsets?id=billing&to=beginning"] = "Confirm reset",
                    ["users"] = "everybody may do everything",
                    ["access?user=alice&operation=write&resource=topic:orders"] = "Yes",
                    ["quotas"] = "There are none",
                    ["nothing"] = "There is no page",
                },
                tail = "orders",
                actions = new object[]
                {
                    new
                    {
                        page = "topics",
                        form = "create-topic",
                        fields = new { name = "made", partitions = "2" },
                        shows = "Topic made",
                    },
                    new
                    {
                        page = "topic?name=made",
                        form = "write-record",
                        fields = new { key = "1", value = "written in the browser" },
                        shows = "written in the browser",
                    },
                    new
                    {
                        page = "topic?name=made",
                        form = "delete-topic",
                        fields = new { confirmed = "another" },
                        shows = "Type made here",
                    },
                },
            },
            deadline.Token
        );

        Assert.True(problems.Length == 0, problems);
    }

    [Fact]
    [Trait("category", "long")]
    public async Task A_user_logs_in_sees_schemas_and_is_refused_an_action()
    {
        const string Password = "the password";
        Client.Require(ForeignProgramFinder.BrowserControl);
        using CancellationTokenSource deadline = Client.Deadline();
        using var folder = new TemporaryFolder();
        int console = FreePorts.NextPair();
        string registry = $"http://127.0.0.1:{console + 1}";
        await using NodeProcess broker = await NodeProcess.StartedAsync(
            new MoldauProgram(MoldauProgram.BuiltExecutable()),
            LoginListener.NodeWith(
                folder.File("node"),
                console,
                "PLAIN",
                $"plain.PlainLoginModule required user_admin=\"{Password}\" user_alice=\"{Password}\"",
                ("moldau.registry.listener", registry)
            ),
            deadline.Token
        );
        string[] permission = ["acl", "add", "alice", "read", "topic:_schemas", "--bootstrap", broker.Setup.Bootstrap];
        (await ChildProcess.RunAsync(MoldauProgram.BuiltExecutable(), permission, token: deadline.Token)).Succeeded();
        using var admin = new HttpClient { BaseAddress = new Uri(registry) };
        admin.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"admin:{Password}")));
        foreach (string type in new[] { "int", "long" })
        {
            string schema = $$"""{"type":"record","name":"Order","fields":[{"name":"id","type":"{{type}}"}]}""";
            using HttpResponseMessage answer = await admin.PostAsJsonAsync(
                "subjects/orders-value/versions",
                new { schema },
                deadline.Token
            );
            answer.EnsureSuccessStatusCode();
        }

        string problems = await OpenAsync(
            $"http://127.0.0.1:{console}/",
            new
            {
                login = new { user = "alice", password = Password },
                pages = new Dictionary<string, string>
                {
                    ["schemas"] = "orders-value",
                    ["edit-schema"] = "New schema",
                    ["schema?subject=orders-value"] = "Changes since version 1",
                },
                actions = new object[]
                {
                    new
                    {
                        page = "topics",
                        form = "create-topic",
                        fields = new { name = "forbidden" },
                        shows = "not allowed",
                    },
                },
            },
            deadline.Token
        );

        Assert.True(problems.Length == 0, problems);
    }

    [Fact]
    public async Task The_console_works_below_a_path_of_a_proxy()
    {
        string nginx = Client.Require(ForeignProgramFinder.Nginx);
        Client.Require(ForeignProgramFinder.BrowserControl);
        using CancellationTokenSource deadline = Client.Deadline();
        using var folder = new TemporaryFolder();
        int console = FreePorts.NextPair(),
            proxy = FreePorts.NextPair();
        await using NodeProcess broker = await NodeProcess.StartedAsync(
            new MoldauProgram(MoldauProgram.BuiltExecutable()),
            new NodeSetup(folder.File("node"), FreePorts.NextPair())
            {
                Settings = new Dictionary<string, string>
                {
                    ["moldau.console.listener"] = $"{console}",
                    ["moldau.console.wait.ms"] = "60000",
                },
            },
            deadline.Token
        );
        // The location is that of docs/reference/console-access.md.
        await File.WriteAllTextAsync(
            folder.File("nginx.conf"),
            $$"""
            daemon off; pid nginx.pid; error_log stderr;
            events {}
            http {
              access_log off; client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
              server {
                listen 127.0.0.1:{{proxy}};
                location /kafka/ { proxy_pass http://127.0.0.1:{{console}}/; proxy_buffering off; }
              }
            }
            """,
            deadline.Token
        );
        using Process running = Process.Start(ChildProcess.Describe(nginx, ["-p", folder.Path, "-c", "nginx.conf"]))!;
        try
        {
            await Client.EventuallyAsync(() => Task.FromResult(FreePorts.IsFree(proxy)), static isFree => !isFree, deadline.Token);
            string problems = await OpenAsync(
                $"http://127.0.0.1:{proxy}/kafka/",
                new
                {
                    pages = new Dictionary<string, string> { [""] = "The cluster is healthy.", ["topics"] = "Create topic" },
                    actions = new object[]
                    {
                        new
                        {
                            page = "topics",
                            form = "create-topic",
                            fields = new { name = "made" },
                            shows = "Topic made",
                        },
                    },
                },
                deadline.Token
            );
            Assert.True(problems.Length == 0, problems);
        }
        finally
        {
            running.Kill(entireProcessTree: true);
        }
    }

    /// <summary>Opens pages and sends forms. Returns what is wrong with them.</summary>
    private static async Task<string> OpenAsync(string url, object wanted, CancellationToken token)
    {
        string[] pictures = Environment.GetEnvironmentVariable("MOLDAU_SCREENSHOTS") is { Length: > 0 } given ? [given] : [];
        Finished seen = await ChildProcess.RunAsync(
            Client.Require(ForeignProgramFinder.BrowserControl),
            [ForeignProgramFinder.Script("browser.mjs"), Client.Require(ForeignProgramFinder.Chromium), url, .. pictures],
            JsonSerializer.Serialize(wanted),
            token: token
        );
        return seen.Succeeded().Output.Trim();
    }

    private static async Task FillAsync(ConfluentClient client)
    {
        using IAdminClient admin = client.Admin();
        var options = new CreateTopicsOptions { RequestTimeout = TimeSpan.FromMinutes(2), OperationTimeout = TimeSpan.FromMinutes(2) };
        // One request may create 10,000 partitions.
        foreach (int[] some in Enumerable.Range(0, Topics).Chunk(Topics / 2))
            await admin.CreateTopicsAsync(some.Select(static i => Topic($"topic-{i}")), options);
        TopicSpecification orders = Topic("orders");
        orders.Configs = new() { ["max.message.bytes"] = $"{2 * LargeRecordBytes}" };
        await admin.CreateTopicsAsync([orders], options);
        using IProducer<byte[]?, byte[]?> producer = client.Producer(static config => config.MessageMaxBytes = 2 * LargeRecordBytes);
        foreach (
            byte[] value in new[]
            {
                """{"id":9223372036854775807}"""u8.ToArray(),
                Encoding.UTF8.GetBytes(Hostile),
                new byte[LargeRecordBytes],
            }
        )
            await producer.ProduceAsync("orders", new Message<byte[]?, byte[]?> { Key = Encoding.UTF8.GetBytes(Hostile), Value = value });
        using IConsumer<byte[], byte[]> consumer = client.Consumer("billing").Build();
        consumer.Commit([new TopicPartitionOffset("orders", 0, 1)]);

        static TopicSpecification Topic(string name) =>
            new()
            {
                Name = name,
                NumPartitions = 1,
                ReplicationFactor = 1,
            };
    }
}
