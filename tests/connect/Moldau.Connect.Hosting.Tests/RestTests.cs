using System.Text.Json.Nodes;

namespace Moldau.Connect.Hosting.Tests;

public sealed class RestTests : IDisposable
{
    private const string Scripted = "connector.class=test.Source";

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-connect-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Bad_requests_get_a_status_and_a_cause()
    {
        await using Scene scene = await Scene.StartAsync("connector.client.config.override.policy=Principal");
        (string Method, string Path, string? Body, int Status, string Part)[] cases =
        [
            ("GET", "/connectors/none/status", null, 404, "Connector none not found"),
            ("DELETE", "/connectors/none", null, 404, "not found"),
            ("GET", "/nothing", null, 404, "404"),
            ("DELETE", "/connectors", null, 405, "405"),
            ("POST", "/connectors", "{\"name\":", 400, "line 1"),
            ("POST", "/connectors", "[]", 400, "JSON object"),
            ("POST", "/connectors", """{"name":"a"}""", 400, "'config' is missing"),
            ("POST", "/connectors", """{"name":"a","config":{"name":"b"}}""", 400, "has the name 'b'"),
            ("POST", "/connectors", """{"name":"a","config":{},"initial_state":"off"}""", 400, "RUNNING, PAUSED or STOPPED"),
            ("PUT", "/connectors/a/config", """{"config":{}}""", 400, "POST /connectors"),
            ("PUT", "/connectors/a/config", """{"topics":null}""", 400, "is null"),
            ("PUT", "/connectors/a/config", """{"topics":"\ud800"}""", 400, "surrogate"),
            (
                "PUT",
                "/connectors/a/config",
                Scene.Json("connector.class=io.debezium.connector.mysql.MySqlConnector"),
                400,
                "MySqlConnector could not be found"
            ),
            ("PUT", "/connectors/a/config", Scene.Json(Scripted, "tasks.max=100000"), 400, "tasks.max: must lie between 1 and 1000"),
            ("PUT", "/connectors/a/config", Scene.Json(Scripted, "producer.override.acks=1"), 400, "policy=Principal"),
            (
                "PUT",
                "/connectors/a/config",
                Scene.Json(Scripted, "producer.override.security.protocol=x"),
                400,
                "producer.override.security.protocol"
            ),
            ("PUT", "/connectors/a/config", Scene.Json(Scripted, "login=${vault:a:b}"), 400, "no provider 'vault'"),
            ("PUT", "/connectors/a/config", Scene.Json("connector.class=test.Sink"), 400, "exactly one of topics and topics.regex"),
            ("PUT", "/connectors/a%0Ab/config", Scene.Json(Scripted), 400, "control characters"),
            ("PUT", "/connectors/a/config", new string(' ', 600_000), 413, "more than"),
            ("GET", "/connector-plugins?connectorsOnly=perhaps", null, 400, "true or false"),
        ];

        foreach ((string method, string path, string? body, int status, string part) in cases)
        {
            Answer answer = await scene.SendAsync(method, path, body);
            Assert.Contains(part, (string?)answer.Json["message"]);
            Assert.Equal((status, status), (answer.Status, (int)answer.Json["error_code"]!));
        }

        Assert.Equal("[]", (await scene.SendAsync("GET", "/connectors")).Text);
        Assert.Equal(403, (await Scene.SendAsync(scene.Worker.Http, "GET", "/connectors", null, ("Host", "rebound.example"))).Status);
        Assert.Equal(
            403,
            (await Scene.SendAsync(scene.Worker.Http, "POST", "/connectors", "{}", ("Origin", "https://page.example"))).Status
        );
    }

    [Fact]
    public async Task A_connectors_life_leaves_Kafkas_records()
    {
        const string Config = """{"properties":{"connector.class":"test.Source","name":"a b","tasks.max":"1"}}""",
            Body = """{"name":" a b ","config":{"connector.class":"test.Source","tasks.max":1},"initial_state":"stopped"}""";
        await using Scene scene = await Scene.StartAsync();
        Assert.Equal(201, (await scene.SendAsync("POST", "/connectors", "\uFEFF" + Body)).Status);
        Assert.Equal(409, (await scene.SendAsync("POST", "/connectors", Body)).Status);
        await scene.Worker.WaitForAsync("a b", "STOPPED");
        await scene.SendAsync("PUT", "/connectors/a%20b/resume");
        await scene.Worker.WaitForAsync("a b", "RUNNING");
        JsonNode listed = (await scene.SendAsync("GET", "/connectors?expand=info&expand=status")).Json["a b"]!;
        Assert.Equal(("source", "RUNNING"), ((string?)listed["info"]!["type"], (string?)listed["status"]!["tasks"]![0]!["state"]));
        await Scene.UntilAsync(async () =>
            (await scene.Kafka.ReadAllAsync("connect-status")).Any(static each =>
                each.Key == "status-task-a b-0"
                && each.Value!.StartsWith("""{"state":"RUNNING","trace":null,"worker_id":"127.0.0.1:""", StringComparison.Ordinal)
            )
        );

        Assert.Equal(204, (await scene.SendAsync("DELETE", "/connectors/a%20b")).Status);

        Assert.Equal(
            [
                ("target-state-a b", """{"state":"PAUSED","state.v2":"STOPPED"}"""),
                ("connector-a b", Config),
                ("target-state-a b", """{"state":"STARTED","state.v2":"STARTED"}"""),
                ("task-a b-0", Config),
                ("commit-a b", """{"tasks":1}"""),
                ("connector-a b", null),
                ("target-state-a b", null),
                ("commit-a b", null),
                ("restart-connector-a b", null),
                ("task-a b-0", null),
            ],
            (await scene.Kafka.ReadAllAsync("connect-configs")).Select(static record => (record.Key, record.Value))
        );
        await Scene.UntilAsync(async () =>
            (await scene.Kafka.ReadAllAsync("connect-status"))
                .GroupBy(static each => each.Key)
                .All(static same => same.Last().Value is null)
        );
    }

    [Fact]
    public async Task A_commit_of_tasks_follows_the_connectors_last_record_so_that_compaction_keeps_them()
    {
        await using Scene scene = await Scene.StartAsync();
        await scene.RunAsync("s", Scripted);
        await scene.RunAsync("s", Scripted);
        Assert.Equal(["connector-s", "commit-s"], await KeysAsync());

        // Java's worker writes the same configuration again.
        await scene.Kafka.ProduceAsync("connect-configs", "connector-s", """{"properties":{"connector.class":"test.Source","name":"s"}}""");

        await Scene.UntilAsync(async () => await KeysAsync() is ["connector-s", "commit-s", "connector-s", "commit-s"]);

        async Task<string?[]> KeysAsync() =>
            [
                .. (await scene.Kafka.ReadAllAsync("connect-configs"))
                    .Select(static each => each.Key)
                    .Where(static key => key is "connector-s" or "commit-s"),
            ];
    }

    [Fact]
    public async Task Keys_without_an_effect_get_warnings_and_a_patch_changes_single_keys()
    {
        await using Scene scene = await Scene.StartAsync();

        Answer answer = await scene.PutAsync("s", Scripted, "task.max=2", "value.converter.schemas.enable=false");
        Answer patched = await scene.SendAsync("PATCH", "/connectors/s/config", """{"task.max":null,"value.converter":"JsonConverter"}""");

        Assert.Equal(201, answer.Status);
        Assert.Collection(
            answer.Warnings,
            static each => Assert.Contains("Did you mean tasks.max?", each),
            static each => Assert.Contains("also sets value.converter", each)
        );
        Assert.Empty(patched.Warnings);
        Assert.Equal(
            """{"connector.class":"test.Source","name":"s","value.converter":"JsonConverter","value.converter.schemas.enable":"false"}""",
            (await scene.SendAsync("GET", "/connectors/s/config")).Text
        );
    }

    [Fact]
    public async Task Secrets_reach_the_task_but_no_topic_log_status_or_metric()
    {
        string file = Path.Join(folder, "secrets");
        await File.WriteAllTextAsync(file, "login=s3cr3t-of-file", Scene.Cancellation);
        await using Scene scene = await Scene.StartAsync(Provider(folder));
        scene.Source.OnStart = static (config, context) =>
        {
            context.SetGauge("retained_bytes", 7);
            throw new InvalidOperationException($"cannot log in to {config.GetString("database.url")} with {config.GetString("login")}");
        };

        await scene.PutAsync("s", Scripted, $"login=${{file:{file}:login}}", "database.url=db://me:s3cr3t-of-url@host");

        Assert.Contains("cannot log in to db://me:[hidden]@host with [hidden]", await scene.TraceAsync("s", "FAILED"));
        Assert.Equal(7, (int)(await scene.Worker.StatusAsync("s"))["tasks"]![0]!["gauges"]!["retained_bytes"]!);
        string metrics = (await scene.SendAsync("GET", "/metrics")).Text,
            validation =
                (
                    await scene.SendAsync(
                        "PUT",
                        "/connector-plugins/Source/config/validate",
                        Scene.Json(Scripted, "name=s", $"tasks.max=${{file:{file}:login}}")
                    )
                ).Text;
        Assert.Contains("""kafka_connect_connector_task_status{connector="s",task="0",status="failed"} 1""", metrics);
        Assert.Contains("\"error_count\":1", validation);
        Assert.DoesNotContain("s3cr3t", string.Concat([metrics, validation, .. scene.Log, .. await scene.ValuesAsync("connect-status")]));
        Assert.DoesNotContain("s3cr3t-of-file", string.Concat(await scene.ValuesAsync("connect-configs")));
    }

    [Fact]
    public async Task Files_and_providers_need_allowed_paths()
    {
        string allowed = Directory.CreateDirectory(Path.Join(folder, "allowed")).FullName,
            outside = Path.Join(folder, "outside");
        await File.WriteAllTextAsync(outside, "a=b", Scene.Cancellation);
        File.CreateSymbolicLink(Path.Join(allowed, "link"), outside);
        File.CreateSymbolicLink(Path.Join(allowed, "dangling"), Path.Join(folder, "missing"));
        await using Scene scene = await Scene.StartAsync([.. Provider(""), $"moldau.allowed.paths={allowed}"]);
        IConnectorContext? context = null;
        scene.Source.OnStart = (_, given) => context = given;
        await scene.RunAsync("s", Scripted);

        Assert.EndsWith("new.txt", context!.AllowedPath(Path.Join(allowed, "sub", "new.txt")));
        Assert.All(["link", "dangling", "../outside", "../allowed2/x"], name =>
            Assert.Throws<ConnectException>(() => context.AllowedPath(Path.Join(allowed, name)))
        );
        foreach (
            string named in (string[])
                [
                    $"producer.override.sasl.oauthbearer.token.endpoint.url={new Uri(outside)}",
                    $"admin.override.sasl.jaas.config=a.Krb5LoginModule required keyTab=\"{outside}\";",
                ]
        )
            Assert.Contains("moldau.allowed.paths", (await scene.PutAsync("t", Scripted, named)).Text);
        Assert.Contains("no allowed.paths", (await scene.PutAsync("t", Scripted, $"login=${{file:{outside}:a}}")).Text);
        Assert.Contains(
            "moldau.allowed.paths",
            (await scene.PutAsync("t", Scripted, $"producer.override.ssl.keystore.location={outside}")).Text
        );
    }

    [Fact]
    public async Task The_worker_describes_itself_and_changes_its_log_levels()
    {
        await using Scene scene = await Scene.StartAsync();

        Assert.Equal("healthy", (string?)(await scene.SendAsync("GET", "/health")).Json["status"]);
        Assert.Equal(
            (await scene.Kafka.Client.Admin.Cluster.DescribeAsync(Scene.Cancellation)).ClusterId,
            (string?)(await scene.SendAsync("GET", "/")).Json["kafka_cluster_id"]
        );
        Assert.Equal(4, (await scene.SendAsync("GET", "/connector-plugins")).Json.AsArray().Count);
        Assert.Contains("\"header_converter\"", (await scene.SendAsync("GET", "/connector-plugins?connectorsOnly=false")).Text);
        Assert.Contains("\"schemas.enable\"", (await scene.SendAsync("GET", "/connector-plugins/JsonConverter/config")).Text);
        Assert.Equal(200, (await scene.SendAsync("PUT", "/admin/loggers/Moldau.Connect", """{"level":"warn"}""")).Status);
        scene.Log.Clear();
        await scene.RunAsync("s", Scripted);
        Assert.Equal("WARN", (string?)(await scene.SendAsync("GET", "/admin/loggers/Moldau.Connect.Tasks")).Json["level"]);
        Assert.DoesNotContain(scene.Log, static line => line.Contains("[s|", StringComparison.Ordinal));
    }

    private static string[] Provider(string allowed) =>
        [
            "config.providers=file",
            "config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider",
            $"config.providers.file.param.allowed.paths={allowed}",
        ];
}
