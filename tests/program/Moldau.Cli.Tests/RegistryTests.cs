using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Web;
using Moldau.Web.Schemas;

namespace Moldau.Cli.Tests;

/// <summary>Uses the schema registry over HTTP, as serializers do.</summary>
public sealed class RegistryTests(MoldauCli cli)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_schema_is_found_by_its_id_also_after_a_restart()
    {
        string subject = MoldauCli.NewName("subject");
        int id;
        await using (RegistryServer registry = Serve())
            id = await RegisterAsync(registry, subject, Record("A"));
        await using (RegistryServer registry = Serve())
        {
            using HttpClient client = Connect(registry);
            JsonElement found = await client.GetFromJsonAsync<JsonElement>($"/schemas/ids/{id}", Cancellation);
            Assert.Equal(Record("A"), found.GetProperty("schema").GetString());
            Assert.Equal(id, await RegisterAsync(registry, subject, Record("A")));
            using HttpResponseMessage refused = await client.PostAsJsonAsync(
                $"/subjects/{subject}/versions",
                new JsonObject { ["schema"] = "\"int\"" },
                Cancellation
            );
            Assert.Equal(HttpStatusCode.Conflict, refused.StatusCode);
        }
    }

    [Fact]
    public async Task Several_registries_write_at_the_same_time_and_agree()
    {
        const int Schemas = 10;
        string prefix = MoldauCli.NewName("shared");
        await using RegistryServer one = Serve(),
            other = Serve();
        int[][] ids = await Task.WhenAll(
            new[] { one, other }.Select(
                async (registry, node) =>
                {
                    List<int> given = [];
                    for (int i = 0; i < Schemas; i++)
                        given.Add(await RegisterAsync(registry, $"{prefix}-{node}-{i}", Record($"R{node}x{i}")));
                    return given.ToArray();
                }
            )
        );
        Assert.Equal(2 * Schemas, ids.SelectMany(static given => given).Distinct().Count());
        foreach (RegistryServer registry in new[] { one, other })
        {
            using HttpClient client = Connect(registry);
            string[] subjects = (await client.GetFromJsonAsync<string[]>($"/subjects?subjectPrefix={prefix}", Cancellation))!;
            Assert.Equal(2 * Schemas, subjects.Length);
        }
    }

    [Fact]
    public async Task A_topic_that_was_deleted_and_filled_again_is_read_from_the_beginning()
    {
        // Other tests use the topic of the shared node.
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("again")), FreePorts.NextPair());
        await using NodeProcess node = await NodeProcess.StartedAsync(new MoldauProgram(MoldauCli.Executable), setup, Cancellation);
        await using RegistryServer one = Serve(setup.Bootstrap);
        await RegisterAsync(one, "before", Record("A"));
        await using (KafkaClient admin = KafkaClient.Create(setup.Bootstrap))
            Assert.Equal(ErrorCode.None, (await admin.Admin.Topics.DeleteAsync(["_schemas"], Cancellation))[0].Error);
        await using (RegistryServer other = Serve(setup.Bootstrap))
        {
            foreach (string name in new[] { "B", "C", "D" })
                await RegisterAsync(other, $"after-{name}", Record(name));
        }

        using HttpClient client = Connect(one);
        Assert.Equal(["after-B", "after-C", "after-D"], (await client.GetFromJsonAsync<string[]>("/subjects", Cancellation))!);
        await RegisterAsync(one, "after-E", Record("E"));
    }

    [Fact]
    public async Task Nothing_is_written_to_a_topic_whose_retention_would_delete_it()
    {
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("retention")), FreePorts.NextPair());
        await using NodeProcess node = await NodeProcess.StartedAsync(new MoldauProgram(MoldauCli.Executable), setup, Cancellation);
        await using KafkaClient kafka = KafkaClient.Create(setup.Bootstrap);
        (await kafka.Admin.Topics.CreateAsync([new NewTopic("_schemas", 1)], cancellation: Cancellation))[0].ThrowIfFailed();
        await using RegistryServer registry = Serve(setup.Bootstrap);
        using HttpClient client = Connect(registry);
        using HttpResponseMessage refused = await client.PostAsJsonAsync(
            "/subjects/lost/versions",
            new JsonObject { ["schema"] = Record("A") },
            Cancellation
        );
        Assert.Equal(HttpStatusCode.InternalServerError, refused.StatusCode);
        Assert.Equal("[]", await client.GetStringAsync("/subjects", Cancellation));
    }

    /// <summary>Confluent's registry writes without transactions, and reads everything, whether or not it is committed.</summary>
    [Fact]
    public async Task A_topic_in_Confluents_format_is_opened_and_continued()
    {
        (string Key, string? Value)[] existing =
        [
            ("""{"keytype":"NOOP","magic":0}""", null),
            ("""{"keytype":"CONFIG","subject":null,"magic":0}""", """{"compatibilityLevel":"FULL"}"""),
            (
                """{"keytype":"SCHEMA","subject":"old","version":1,"magic":1}""",
                """{"subject":"old","version":1,"id":7,"schema":"\"int\"","deleted":false}"""
            ),
        ];
        (string Key, string? Value) added = (
            """{"keytype":"SCHEMA","subject":"new","version":1,"magic":1}""",
            """{"subject":"new","version":1,"id":8,"schemaType":"AVRO","schema":"\"long\"","deleted":false}"""
        );
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("existing")), FreePorts.NextPair());
        await using NodeProcess node = await NodeProcess.StartedAsync(new MoldauProgram(MoldauCli.Executable), setup, Cancellation);
        await using KafkaClient kafka = KafkaClient.Create(setup.Bootstrap);
        var topic = new NewTopic("_schemas", 1) { Configs = new Dictionary<string, string> { ["cleanup.policy"] = "compact" } };
        (await kafka.Admin.Topics.CreateAsync([topic], cancellation: Cancellation))[0].ThrowIfFailed();
        await using var producer = new Producer(kafka);
        foreach ((string key, string? value) in existing)
        {
            byte[]? bytes = value is null ? null : Encoding.UTF8.GetBytes(value);
            await producer.ProduceAsync(new ProducerRecord("_schemas", Encoding.UTF8.GetBytes(key), bytes), Cancellation);
        }

        await using RegistryServer registry = Serve(setup.Bootstrap);
        using HttpClient client = Connect(registry);
        Assert.Equal("""{"compatibilityLevel":"FULL"}""", await client.GetStringAsync("/config", Cancellation));
        Assert.Equal(7, await RegisterAsync(registry, "old", "\"int\""));
        Assert.Equal(8, await RegisterAsync(registry, "new", "\"long\""));

        await using var consumer = new Consumer(
            kafka,
            new ConsumerOptions
            {
                AutoCommit = false,
                IsolationLevel = IsolationLevel.ReadUncommitted,
                OffsetReset = OffsetReset.Earliest,
            }
        );
        consumer.Assign([new TopicPartition("_schemas", 0)]);
        List<(string Key, string? Value)> read = [];
        while (read.Count <= existing.Length)
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromSeconds(1), Cancellation))
                read.Add((TextOf(record.Key.ToArray())!, TextOf(record.Value.ToArray())));
        }

        Assert.Equal(existing.Append(added), read);

        static string? TextOf(byte[]? data) => data is null ? null : Encoding.UTF8.GetString(data);
    }

    [Fact]
    public async Task Requests_do_not_pile_up_while_the_cluster_does_not_answer()
    {
        await using var registry = new RegistryServer(
            new WebAddress(new SocketTransport().Listen("127.0.0.1", 0)),
            ClientOptions.For($"127.0.0.1:{FreePorts.NextPair()}") with
            {
                OperationTimeout = TimeSpan.FromSeconds(1),
            },
            TimeProvider.System,
            NullLogger.Instance
        );
        using HttpClient client = Connect(registry);
        // One after the other, they would take longer than the server keeps a connection for an answer.
        HttpStatusCode[] answers = await Task.WhenAll(Enumerable.Range(0, 80).Select(_ => ListAsync(client)));
        Assert.All(answers, static status => Assert.Equal(HttpStatusCode.InternalServerError, status));
    }

    [Fact]
    public async Task A_page_of_another_server_cannot_change_schemas()
    {
        await using RegistryServer registry = Serve();
        using HttpClient client = Connect(registry);
        using var request = new HttpRequestMessage(HttpMethod.Delete, "/subjects/any")
        {
            Headers = { { "Origin", "https://page.example" } },
        };
        using HttpResponseMessage answer = await client.SendAsync(request, Cancellation);
        Assert.Equal(HttpStatusCode.Forbidden, answer.StatusCode);
    }

    private static string Record(string name) => $$"""{"type":"record","name":"{{name}}","fields":[{"name":"number","type":"long"}]}""";

    private RegistryServer Serve(string? bootstrap = null) =>
        new(
            new WebAddress(new SocketTransport().Listen("127.0.0.1", 0)),
            ClientOptions.For(bootstrap ?? cli.Bootstrap),
            TimeProvider.System,
            NullLogger.Instance
        );

    private static HttpClient Connect(RegistryServer registry) => new() { BaseAddress = new Uri(registry.Url) };

    private static async Task<HttpStatusCode> ListAsync(HttpClient client)
    {
        using HttpResponseMessage answer = await client.GetAsync("/subjects", Cancellation);
        return answer.StatusCode;
    }

    private static async Task<int> RegisterAsync(RegistryServer registry, string subject, string schema)
    {
        using HttpClient client = Connect(registry);
        using HttpResponseMessage answer = await client.PostAsJsonAsync(
            $"/subjects/{subject}/versions",
            new JsonObject { ["schema"] = schema },
            Cancellation
        );
        string body = await answer.Content.ReadAsStringAsync(Cancellation);
        Assert.True(answer.IsSuccessStatusCode, body);
        return JsonElement.Parse(body).GetProperty("id").GetInt32();
    }
}
