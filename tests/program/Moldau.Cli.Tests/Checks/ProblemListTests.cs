using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.Insight;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Insight;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Starting;
using Moldau.Web.Visitors;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Cli.Tests.Checks;

/// <summary>Tests that what a broker knows to be wrong is named, and that nothing else is.</summary>
public sealed class ProblemListTests(MoldauCli cli)
{
    [Fact]
    public async Task The_status_and_a_metric_name_a_bucket_that_refuses_all_requests_and_the_exit_codes_stay()
    {
        await using Ward ward = await Ward.StartAsync(1, static (_, _) =>
            [Ward.WithStore, "moldau.backup.enable=true", "moldau.backup.age.ms=600"]
        );
        await using ServerAccess access = AccessTo(ward.Bootstrap);
        ward.Store.IsDown = true;
        await ward.CreateAsync("t", [.. Enumerable.Repeat<int[]>([1], 1)]);
        string metrics = "";
        await UntilAsync(async () =>
            (metrics = (await InsightReader.ReadAsync(access, InsightParts.Metrics, access.Timeout)).Reports[0].Metrics!).Contains(
                "moldau_backup_problem{problem=\"backup-failing\"} 1",
                StringComparison.Ordinal
            )
        );

        Finished status = (await cli.RunAsync("cluster", "status", "--bootstrap", ward.Bootstrap)).Succeeded();

        Assert.EndsWith(": needs attention", status.Lines[0], StringComparison.Ordinal);
        Assert.StartsWith("  backup-failing: The backup in memory://store saves nothing", status.Lines[1], StringComparison.Ordinal);
        Assert.Contains("moldau_resource_usage{resource=\"bytes of memory for state\"}", metrics, StringComparison.Ordinal);
        var json = await cli.JsonAsync("cluster", "status", "--bootstrap", ward.Bootstrap);
        Assert.Equal((true, 1), (json.GetProperty("healthy").GetBoolean(), json.GetProperty("urgent").GetArrayLength()));
        (await cli.RunAsync("cluster", "wait", "--bootstrap", ward.Bootstrap)).Succeeded();
    }

    [Fact]
    public async Task The_status_and_a_metric_name_what_retention_destroys_until_it_is_corrected()
    {
        await using Ward ward = await Ward.StartAsync(1, static (_, _) =>
            ["log.retention.check.interval.ms=3600000", "log.initial.task.delay.ms=3600000"]
        );
        (string Topic, string Ms)[] topics = [("_schemas", "86400000"), ("import", "300000"), ("slow", "600000")];
        foreach ((string topic, string ms) in topics)
            await ward.CreateAsync(topic, [.. Enumerable.Repeat<int[]>([1], 1)], ("retention.ms", ms));
        await Application.WriteAsync(ward.Client, 4, static index => Application.Old(index < 2 ? "import" : "slow"));
        await ward.Client.Admin.Groups.AlterOffsetsAsync("late", [new CommittedOffset(new TopicPartition("slow", 0), 0)], Cancellation);

        await ExpectKnownAsync(ward.Bootstrap, RuleNames.CleanupPolicy, "topic _schemas");
        await ExpectKnownAsync(ward.Bootstrap, RuleNames.TimestampsWrong, "Topic import");
        await ExpectKnownAsync(ward.Bootstrap, RuleNames.GroupRetention, "Group late");
        Finished status = (await cli.RunAsync("cluster", "status", "--bootstrap", ward.Bootstrap)).Succeeded();
        Assert.Contains("  group-retention: Group late is about to lose records of slow-0 to retention.", status.Lines);
        Assert.Equal("", status.Errors);

        foreach ((string topic, _) in topics)
        {
            ConfigChange change =
                topic == "_schemas"
                    ? new("cleanup.policy", ConfigOperation.Set, "compact")
                    : new("retention.ms", ConfigOperation.Set, "-1");
            await ward.Client.Admin.Configs.AlterAsync(new(ConfigResourceType.Topic, topic), [change], cancellation: Cancellation);
        }

        await ward.SettleAsync();
        Assert.Empty(await GlanceAsync(ward.Bootstrap));
    }

    [Fact]
    public async Task Brokers_know_that_they_advertise_the_same_address_on_another_listener()
    {
        int[] ports = [0, FreePorts.NextPair(), FreePorts.NextPair()];
        await using Ward ward = await Ward.StartAsync(2, (nodes, id) =>
            [
                $"listeners=PLAINTEXT://{nodes.AddressOf(id)},OUTER://127.0.0.1:{ports[id]}{(id == 1 ? $",CONTROLLER://{nodes.Controller}" : "")}",
                $"advertised.listeners=PLAINTEXT://{nodes.AddressOf(id)},OUTER://balancer.invalid:9092",
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,OUTER:PLAINTEXT,CONTROLLER:PLAINTEXT",
            ]
        );

        await ExpectKnownAsync(
            ward.Bootstrap,
            RuleNames.BrokerAddress,
            "Brokers 1 and 2 advertise the same address for the listener OUTER"
        );
    }

    [Fact]
    [Trait("category", "full")]
    public async Task A_command_names_the_leader_that_it_waits_for_and_the_offsets_that_it_lacks()
    {
        await using Ward ward = await Ward.StartAsync(2);
        foreach (string topic in (string[])["a", "b"])
            await ward.CreateAsync(topic, [.. Enumerable.Repeat<int[]>([2], 1)]);
        await ward.Nodes.CrashAsync(2);

        Finished run = (await cli.RunAsync("topic", "describe", "a", "b", "--timeout", "10", "--bootstrap", ward.Bootstrap)).Succeeded();

        string[] warnings = run.Errors.TrimEnd().Split('\n');
        Assert.Equal(3, warnings.Length);
        Assert.Contains($"waiting for broker 2 ({ward.AddressOf(2)}), which cannot be reached", warnings[0], StringComparison.Ordinal);
        Assert.Contains("offsets of b-0 are unknown: their leader, broker 2, does not answer", warnings[2], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_topic_that_was_deleted_while_a_broker_was_down_is_named_until_its_folder_is_deleted()
    {
        await using Ward ward = await Ward.StartAsync(2);
        await ward.CreateAsync("gone", [.. Enumerable.Repeat<int[]>([2], 1)]);
        await Application.WriteAsync(ward.Client, 1, static _ => new ProducerRecord("gone", Application.Noise(200 * 1024)));
        await ward.Nodes.StopAsync(2);
        await ward.Client.Admin.Topics.DeleteAsync(["gone"], Cancellation);
        await ward.Nodes.StartAsync(2, Cancellation);

        (Finding found, _) = await ExpectAsync(
            ward.Bootstrap,
            RuleNames.StrayFolders,
            ["Broker 2 keeps 200", "of topic gone", "no such topic"]
        );

        string folder = Assert.Single(Directory.GetDirectories(ward.DataFolderOf(2), "*-stray"));
        Assert.Contains(folder, found.Text, StringComparison.Ordinal);
        (await cli.RunAsync([.. found.Remedies[0].Command!.Arguments])).Succeeded();
        Directory.Delete(folder, recursive: true);
        Assert.DoesNotContain((await ExamineAsync(ward.Bootstrap)).Findings, static each => each.Rule == RuleNames.StrayFolders);
    }

    [Fact]
    public async Task The_registry_is_not_blamed_when_its_transactional_id_has_expired()
    {
        int port = FreePorts.NextPair();
        await using Ward ward = await StartRegistryAsync(port);
        await RegisterAsync(port, "first");
        await UntilAsync(async () => (await ward.Client.Admin.Transactions.ListAsync(cancellation: Cancellation)).Count == 0);

        await RegisterAsync(port, "second");

        Diagnosis diagnosis = await ExamineAsync(ward.Bootstrap);
        Assert.DoesNotContain(diagnosis.Findings, static each => each.Text.Contains("registry", StringComparison.Ordinal));
        Assert.True(diagnosis.IsHealthy, diagnosis.ToJson().ToString());
    }

    [Fact]
    public async Task A_foreign_host_header_and_a_mistyped_subject_are_explained()
    {
        int port = FreePorts.NextPair();
        await using Ward ward = await StartRegistryAsync(port);
        await RegisterAsync(port, "orders");
        using var proxy = new OwnHost { InnerHandler = new SocketsHttpHandler() };
        using var client = new SchemaRegistryClient(
            new SchemaRegistryOptions { Addresses = [new($"http://127.0.0.1:{port}")], Handler = proxy }
        );

        SchemaRegistryException refused = await Assert.ThrowsAsync<SchemaRegistryException>(async () =>
            await client.GetLatestAsync("s", Cancellation)
        );
        Finished mistyped = await cli.RunWithInputAsync("1", "produce", "t", "--value-schema", "ordres", "--bootstrap", ward.Bootstrap);

        Assert.Contains("Let the proxy send such a Host", refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("Check the login", refused.Message, StringComparison.Ordinal);
        Assert.Equal(1, mistyped.ExitCode);
        Assert.Matches("the schemas in the topic _schemas: .*'ordres'.*'moldau schema list'", mistyped.Errors);
    }

    private static Task<Ward> StartRegistryAsync(int port) =>
        Ward.StartAsync(
            1,
            (_, _) =>
                [
                    $"moldau.registry.listener=127.0.0.1:{port}",
                    "transaction.state.log.replication.factor=1",
                    "transaction.state.log.min.isr=1",
                    "transaction.state.log.num.partitions=1",
                    "transactional.id.expiration.ms=1000",
                    "transaction.remove.expired.transaction.cleanup.interval.ms=200",
                    "producer.id.expiration.ms=500",
                    "producer.id.expiration.check.interval.ms=200",
                ],
            services: ProgramServices.All
        );

    private async Task RegisterAsync(int port, string subject)
    {
        string file = cli.PathOf($"{MoldauCli.NewName("schema")}.avsc");
        await File.WriteAllTextAsync(file, "\"string\"", Cancellation);
        (await cli.RunAsync("schema", "register", subject, file, "-X", $"schema.registry.url=http://127.0.0.1:{port}")).Succeeded();
    }

    // Passes on the name under which a proxy was reached.
    private sealed class OwnHost : DelegatingHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.Headers.Host = "registry.example";
            return base.SendAsync(request, cancellationToken);
        }
    }
}
