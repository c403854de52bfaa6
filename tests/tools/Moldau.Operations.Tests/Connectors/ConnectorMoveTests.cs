using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Connect;
using Moldau.Connect.Sinks;
using Moldau.Declarative;
using Moldau.Declarative.Kinds;
using Moldau.Declarative.Planning;
using Moldau.Operations.Connectors;
using Moldau.Processes;
using Moldau.ServiceSupport.Patterns;
using Moldau.Testing;

namespace Moldau.Operations.Tests.Connectors;

/// <summary>Runs two Connect clusters on one Kafka, with a source that follows a file.</summary>
public sealed class ConnectorMoveTests : IAsyncLifetime
{
    private static readonly HttpMessageInvoker Network = new(new SocketsHttpHandler { UseProxy = false });

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-move-");
    private TestKafka kafka = null!;
    private TestConnect first = null!,
        second = null!;
    private int lines;

    private string Input => Path.Join(folder.FullName, "lines");

    public async ValueTask InitializeAsync()
    {
        kafka = await TestKafka.StartAsync();
        (first, second) = (await StartAsync("first"), await StartAsync("second"));
        await File.WriteAllTextAsync(Input, "");
        await first.RunAsync(
            "read",
            new Dictionary<string, string>
            {
                ["connector.class"] = "FileStreamSource",
                ["file"] = Input,
                ["topic"] = "lines",
                ["key.converter"] = "StringConverter",
                ["value.converter"] = "StringConverter",
            }
        );
        await AssertNextLineArrivesOnceAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await first.DisposeAsync();
        await second.DisposeAsync();
        await kafka.DisposeAsync();
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_move_there_and_back_is_finished_by_repeating_it_after_each_lost_answer()
    {
        foreach ((TestConnect from, TestConnect to) in new[] { (first, second), (second, first) })
        {
            using LosingAnswers losing = new();
            for (bool isDone = false; !isDone; )
                isDone = await Record.ExceptionAsync(() => MoveAsync(from, to, losing)) switch
                {
                    null => true,
                    { InnerException: HttpRequestException } => false,
                    var other => throw other,
                };

            Assert.InRange(losing.Lost.Count, 4, 6);
            await AssertNextLineArrivesOnceAsync();
            await MoveAsync(from, to);
            await AssertNextLineArrivesOnceAsync();
            await from.WaitForAsync("read", "STOPPED");
        }
    }

    [Theory]
    [InlineData("UNASSIGNED")]
    [InlineData("RESTARTING")]
    public async Task A_repeated_move_does_not_judge_by_a_connector_that_is_between_two_states(string state)
    {
        await second.Http.PostAsync("/connectors", new StringContent(await StoppedCopyAsync()));
        await second.WaitForAsync("read", "STOPPED");
        using (Changing target = new(second, state))
            await MoveAsync(first, second, target);
        await AssertNextLineArrivesOnceAsync();

        // Both are stopped, and the second has the newer offsets.
        await second.Http.PutAsync("/connectors/read/stop", null);
        await second.WaitForAsync("read", "STOPPED");
        foreach (TestConnect cluster in new[] { first, second })
        {
            using Changing changing = new(cluster, state);
            KafkaException refusal = await Assert.ThrowsAsync<KafkaException>(() => MoveAsync(first, second, changing));
            Assert.Contains("different offsets", refusal.Message, StringComparison.Ordinal);
        }

        async Task<string> StoppedCopyAsync()
        {
            JsonNode copy = JsonNode.Parse(await first.Http.GetStringAsync("/connectors/read/config"))!;
            return $$"""{"name":"read","config":{{copy.ToJsonString()}},"initial_state":"STOPPED"}""";
        }
    }

    [Fact]
    public async Task Offsets_that_have_moved_on_are_not_replaced_and_a_refused_move_stops_nothing()
    {
        await Assert.ThrowsAsync<KafkaException>(() => MoveAsync(first, first));
        await Assert.ThrowsAsync<KafkaException>(() => MoveAsync(first, second, changes: new() { ["file"] = "/outside" }));
        await AssertNextLineArrivesOnceAsync();
        await MoveAsync(first, second);
        await AssertNextLineArrivesOnceAsync();
        await second.Http.PutAsync("/connectors/read/stop", null);
        await second.WaitForAsync("read", "STOPPED");

        KafkaException refusal = await Assert.ThrowsAsync<KafkaException>(() => MoveAsync(first, second));

        Assert.Contains("different offsets", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Offsets_follow_a_connector_whose_own_topic_of_offsets_is_changed_by_the_move()
    {
        await MoveAsync(first, second, changes: new() { ["offsets.storage.topic"] = "own" });
        await AssertNextLineArrivesOnceAsync();
        await MoveAsync(second, first, changes: new() { ["offsets.storage.topic"] = "other" });
        await AssertNextLineArrivesOnceAsync();
    }

    [Fact]
    public async Task A_connector_keeps_the_converters_of_its_old_worker_which_are_not_guessed()
    {
        await first.Http.PatchAsync(
            "/connectors/read/config",
            new StringContent("""{"key.converter": null, "key.converter.schemas.enable": "true"}""")
        );
        using ConnectApi source = new(first.Url, TimeSpan.FromMinutes(1), TimeProvider.System);
        using ConnectApi target = new(second.Url, TimeSpan.FromMinutes(1), TimeProvider.System);
        Dictionary<string, string> none = [];
        Dictionary<string, string> worker = new()
        {
            ["key.converter"] = "JsonConverter",
            ["key.converter.decimal.format"] = "NUMERIC",
            ["value.converter"] = "Other",
        };

        UsageException refusal = await Assert.ThrowsAsync<UsageException>(() =>
            new ConnectorMove("read", source, target, default).PlanAsync(none)
        );
        MovePlan plan = await new ConnectorMove("read", source, target, default) { OldWorker = worker }.PlanAsync(none);

        Assert.Matches("takes key.converter from its worker.*--from-worker FILE", refusal.Message);
        Assert.Equal(
            [
                "header.converter=org.apache.kafka.connect.storage.SimpleHeaderConverter",
                "key.converter.decimal.format=NUMERIC",
                "key.converter=JsonConverter",
                "value.converter=StringConverter",
            ],
            plan.Config.Select(static entry => $"{entry.Key}={entry.Value}")
                .Where(static line => line.Contains("converter", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task The_commands_apply_export_list_describe_and_move_connectors_without_showing_a_secret()
    {
        string file = Path.Join(folder.FullName, "connectors.yaml");
        await File.WriteAllTextAsync(
            file,
            $$"""
            apiVersion: kafka.strimzi.io/v1
            kind: KafkaConnector
            metadata: {name: write}
            spec:
              class: FileStreamSink
              tasksMax: 1
              state: stopped
              config: {file: {{folder.FullName}}/copy, topics: lines, some.password: hunter2, column.mask.hash.MD5.with.salt.hunter2: a.b.c}
            """
        );
        string[] cluster = ["--bootstrap", kafka.BootstrapServers, "--connect", first.Url];

        Finished applied = await RunAsync(["apply", "-f", file, .. cluster]);
        await first.WaitForAsync("write", "STOPPED");
        await RunAsync(["apply", "-f", file, "--check", .. cluster]);
        Finished exported = await RunAsync(["export", "--scope", "connector:*", .. cluster]);
        Finished described = await RunAsync("connector", "describe", "write", "--connect", first.Url);
        await RunAsync("connector", "move", "read", "--from", first.Url, "--connect", second.Url);
        Finished listed = await RunAsync("connector", "list", "--connect", second.Url);

        foreach (
            (string command, string state) in ((string, string)[])
                [("pause", "PAUSED"), ("stop", "STOPPED"), ("resume", "RUNNING"), ("restart", "RUNNING")]
        )
            Assert.Equal(
                $"Connector read is {state}.",
                (await RunAsync("connector", command, "read", "--connect", second.Url)).Output.Trim()
            );
        Finished refused = await ChildProcess.RunAsync(
            MoldauProgram.BuiltExecutable(),
            ["connector", "snapshot", "read", "t", "--connect", second.Url]
        );

        Assert.Contains("takes no snapshots", refused.Errors, StringComparison.Ordinal);
        Assert.Contains("column.mask.hash.MD5.with.salt.{env: ", exported.Output, StringComparison.Ordinal);
        Assert.All([applied, exported, described], static result =>
            Assert.Contains("some.password", result.Output, StringComparison.Ordinal)
        );
        Assert.All([applied, exported, described], static result =>
            Assert.DoesNotContain("hunter2", result.Output + result.Errors, StringComparison.Ordinal)
        );
        Assert.DoesNotContain(
            "group-idle-members",
            (await ChildProcess.RunAsync(MoldauProgram.BuiltExecutable(), ["doctor", .. cluster])).Output,
            StringComparison.Ordinal
        );
        Assert.Matches(@"read\s+source\s+RUNNING\s+1\s", listed.Output);
        await AssertNextLineArrivesOnceAsync();

        static async Task<Finished> RunAsync(params string[] arguments) =>
            (await ChildProcess.RunAsync(MoldauProgram.BuiltExecutable(), arguments)).Succeeded();
    }

    [Fact]
    public async Task A_stopped_connector_that_is_between_two_states_is_exported_as_stopped()
    {
        await first.Http.PutAsync("/connectors/read/stop", null);
        await first.WaitForAsync("read", "STOPPED");
        using Changing changing = new(first, "RESTARTING");
        using ConnectApi api = new(first.Url, TimeSpan.FromMinutes(1), TimeProvider.System, changing);

        ResourceTarget target = new(kafka.Client, default) { Warn = Assert.Fail };
        JsonObject exported = await ResourceKind.ExportAsync([new ConnectorKind(api)], target, Scope.Everything);

        Assert.Equal((true, "stopped"), (changing.HasShown, (string?)exported["connectors"]!["read"]!["state"]));
    }

    [Fact]
    public async Task A_connector_that_stays_between_two_states_is_not_taken_for_a_running_one()
    {
        await first.Http.PutAsync("/connectors/read/stop", null);
        await first.WaitForAsync("read", "STOPPED");
        string file = Path.Join(folder.FullName, "connectors.yaml");
        await File.WriteAllTextAsync(
            file,
            $$"""
            connectors:
              read:
                class: FileStreamSource
                config: {file: {{Input}}, topic: lines, key.converter: StringConverter, value.converter: StringConverter}
            """
        );
        ResourceTarget target = new(kafka.Client, default) { Warn = Assert.Fail };

        KafkaException refusal = await Assert.ThrowsAsync<KafkaException>(() =>
            WhileUnassignedAsync(kind => ResourceKind.ExportAsync([kind], target, Scope.Everything))
        );
        ResourcePlan plan = await WhileUnassignedAsync(kind =>
        {
            ResourceFiles files = new([kind], Assert.Fail);
            files.Read([file]);
            return new Planner(target, files).PlanAsync();
        });

        Assert.StartsWith("connector 'read' is UNASSIGNED", refusal.Message, StringComparison.Ordinal);
        Assert.Equal([new FieldChange("state", "unassigned", "running")], Assert.Single(plan.Changes).Fields);

        async Task<T> WhileUnassignedAsync<T>(Func<ConnectorKind, Task<T>> run)
        {
            using Changing changing = new(first, "UNASSIGNED");
            using ConnectApi api = new(first.Url, TimeSpan.FromMinutes(1), TimeProvider.System, changing);
            return await run(new ConnectorKind(api) { Patience = TimeSpan.Zero });
        }
    }

    private Task<TestConnect> StartAsync(string group) =>
        kafka.StartConnectAsync(
            new ConnectPlugins().AddSinks(),
            new Dictionary<string, string> { ["group.id"] = group, ["moldau.allowed.paths"] = folder.FullName }
        );

    private static async Task MoveAsync(
        TestConnect from,
        TestConnect to,
        HttpMessageHandler? network = null,
        Dictionary<string, string>? changes = null
    )
    {
        using ConnectApi source = new(from.Url, TimeSpan.FromMinutes(1), TimeProvider.System, network);
        using ConnectApi target = new(to.Url, TimeSpan.FromMinutes(1), TimeProvider.System, network);
        ConnectorMove move = new("read", source, target, default) { LastCommit = TimeSpan.FromMilliseconds(10) };
        await move.RunAsync(await move.PlanAsync(changes ?? []), static _ => { });
    }

    private async Task AssertNextLineArrivesOnceAsync()
    {
        await File.AppendAllTextAsync(Input, $"line {++lines}\n");
        Assert.Equal($"line {lines}", await kafka.NextAsync<string>("lines"));
    }

    /// <summary>Shows the connector of a cluster in a passing state the first time that it is asked for.</summary>
    private sealed class Changing(TestConnect cluster, string state) : HttpMessageHandler
    {
        public bool HasShown { get; private set; }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            HttpResponseMessage response = await Network.SendAsync(request, cancellationToken);
            string url = request.RequestUri!.AbsoluteUri;
            if (
                HasShown
                || !url.StartsWith($"{cluster.Url}/", StringComparison.Ordinal)
                || !url.Contains("status", StringComparison.Ordinal)
            )
                return response;
            JsonNode answer = JsonNode.Parse(await response.Content.ReadAsStringAsync(cancellationToken))!;
            (answer["read"]?["status"] ?? answer)["connector"]!["state"] = state;
            (response.Content, HasShown) = (new StringContent(answer.ToJsonString()), true);
            return response;
        }
    }

    /// <summary>Carries out each kind of change, and loses its first answer.</summary>
    private sealed class LosingAnswers : HttpMessageHandler
    {
        public HashSet<string> Lost { get; } = [];

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            HttpResponseMessage response = await Network.SendAsync(request, cancellationToken);
            bool isChange =
                request.Method != HttpMethod.Get && !request.RequestUri!.AbsolutePath.EndsWith("/validate", StringComparison.Ordinal);
            return isChange && Lost.Add($"{request.Method} {request.RequestUri}")
                ? throw new HttpRequestException("the answer is lost")
                : response;
        }
    }
}
