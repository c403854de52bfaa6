using System.CommandLine;
using System.CommandLine.Parsing;
using System.IO.Compression;
using System.Text.Json;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Commands.Diagnosing;
using Moldau.Operations.Diagnosing;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Security;
using static Moldau.Cli.Fixtures.Diagnosing.Application;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Operations.Tests.Diagnosing;

/// <summary>Tests the output, the exit codes and the bundle of <c>moldau doctor</c>.</summary>
public sealed class DoctorCommandTests(MoldauCli cli)
{
    private const string Authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

    [Fact]
    public async Task The_exit_code_text_and_JSON_tell_whether_something_is_wrong()
    {
        await using Ward ward = await Ward.StartAsync(1);
        await ward.CreateAsync(
            "orders",
            [
                [1],
            ]
        );
        Assert.Equal(["Nothing is wrong."], (await DoctorAsync(ward)).Succeeded().Lines);

        await WriteAsync(ward.Client, 5, static _ => Old("orders"));
        await ward.Client.Admin.Groups.AlterOffsetsAsync("night shift", [new CommittedOffset(new TopicPartition("orders", 0), 0)]);
        Finished text = await DoctorAsync(ward),
            json = await DoctorAsync(ward, "--json");

        Assert.Equal((1, 1), (text.ExitCode, json.ExitCode));
        Assert.Equal("Warning [group-no-members]", text.Lines[0]);
        Assert.Contains($"      moldau group delete 'night shift' --bootstrap {ward.Bootstrap}", text.Lines);
        JsonElement document = JsonElement.Parse(json.Output),
            finding = Assert.Single(document.GetProperty("findings").EnumerateArray());
        Assert.False(document.GetProperty("healthy").GetBoolean());
        Assert.Equal(
            ["group-no-members", "warning", "group", "night shift"],
            ((string[])["rule", "severity", "subjectType", "subject"]).Select(name => finding.GetProperty(name).GetString())
        );
    }

    [Fact]
    public async Task A_bundle_has_configuration_metrics_events_and_state_but_no_secret_or_record()
    {
        await using Ward ward = await Ward.StartAsync(1, static (_, _) => ["delegation.token.secret.key=TOP-SECRET"]);
        await ward.CreateAsync(
            "orders",
            [
                [1],
                [1],
                [1],
            ],
            ("retention.ms", "987654321")
        );
        await WriteAsync(ward.Client, 300, static _ => new ProducerRecord("orders", Bytes("TOP-SECRET-key"), Bytes("TOP-SECRET-value"))
        {
            Partition = 0,
        });
        await ward.Client.Admin.Groups.AlterOffsetsAsync(
            "billing",
            [new CommittedOffset(new TopicPartition("orders", 0), 300, Metadata: "TOP-SECRET")]
        );
        string path = cli.PathOf($"{MoldauCli.NewName("bundle")}.zip");

        Assert.Contains("the key 'TOP-SECRET-key'", (await DoctorAsync(ward, "--bundle", path)).Output, StringComparison.Ordinal);

        await using ZipArchive archive = await ZipFile.OpenReadAsync(path);
        Dictionary<string, string> files = archive.Entries.ToDictionary(
            static each => each.FullName,
            static each => new StreamReader(each.Open()).ReadToEnd()
        );
        Assert.All(files.Values, static text => Assert.DoesNotContain("TOP-SECRET", text, StringComparison.Ordinal));
        (string File, string Words)[] expected =
        [
            ("findings.json", "hot-partition"),
            ("cluster.json", "usableBytes"),
            ("partitions.json", "orders"),
            ("groups.json", "billing"),
            ("topic-configuration.json", "987654321"),
            ("broker-1/configuration.json", "delegation.token.secret.key"),
            ("broker-1/metrics.txt", "kafka_server_replicamanager_leadercount"),
            ("broker-1/events-and-clients.json", "topic-created"),
        ];
        Assert.All(expected, each => Assert.Contains(each.Words, files[each.File], StringComparison.Ordinal));
        Assert.Contains("exists already", (await DoctorAsync(ward, "--bundle", path)).Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("plugin.password", "hunter2", "(hidden)")]
    [InlineData("endpoint.url", "https://alice:hunter2@example.com/keys?code=hunter2", "https://(hidden)@example.com/keys?(hidden)")]
    [InlineData("endpoint.url", "https://alice:hunter/2@example.com", "https://(hidden)@example.com")]
    [InlineData("plugin.basic.auth.user.info", "alice:hunter2", "(hidden)")]
    [InlineData("plugin.apiKey", "hunter2", "(hidden)")]
    [InlineData("plugin.options", "user=alice Password=\"hunter 2\";", "user=alice Password=(hidden)")]
    [InlineData("plugin.identity", "-----BEGIN PRIVATE KEY-----\nhunter2", "(hidden)")]
    [InlineData("listeners", "PLAINTEXT://a:1,SSL://b:2", "PLAINTEXT://a:1,SSL://b:2")]
    public void A_bundle_hides_secrets_that_a_broker_does_not_know_as_such(string name, string value, string expected) =>
        Assert.Equal(
            expected,
            (string?)SupportBundle.Settings([new ConfigEntry(name, value, ConfigSource.StaticBroker, true, false, [], null)])[name]
        );

    [Theory]
    [InlineData("-x")]
    [InlineData("@arguments")]
    public void A_name_that_looks_like_an_option_or_a_file_of_arguments_stays_a_name(string name)
    {
        ParseResult parsed = CommandTree.Root.Parse(ShellCommand.Of("group forget", name).With("--topic", name).Arguments);
        Assert.Empty(parsed.Errors);
        Assert.Equal(2, parsed.Tokens.Count(token => token is { Type: TokenType.Argument } && token.Value == name));
    }

    [Fact]
    public void Names_cannot_control_the_terminal_and_one_rule_cannot_hide_the_others()
    {
        const string Name = "a\u001b[2J'b";
        Finding[] findings =
        [
            .. Enumerable.Range(0, 8).Select(static i => new Finding("many", Severity.Warning, Subject.Group($"g{i}"), $"text {i}", [])),
            new("one", Severity.Notice, Subject.Group(Name), Name, [new Remedy("Do it.", ShellCommand.Of("group delete", Name))]),
        ];
        using var output = new StringWriter();
        DiagnosisText.Write(output, new Diagnosis(findings, []));
        string text = output.ToString();
        Assert.DoesNotContain('\u001b', text);
        Assert.Contains(@"moldau group delete $'a\x1b\x5b2J\x27b'", text, StringComparison.Ordinal);
        Assert.Contains("many: 3 more, about g5, g6, g7.", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_who_may_not_describe_the_cluster_is_not_told_that_nothing_is_wrong()
    {
        int port = FreePorts.NextPair();
        await using Ward ward = await Ward.StartAsync(1, (ward, _) =>
            [
                $"authorizer.class.name={Authorizer}",
                "super.users=User:ANONYMOUS",
                $"listeners=PLAINTEXT://{ward.AddressOf(1)},CONTROLLER://{ward.Controller},GUESTS://127.0.0.1:{port}",
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,GUESTS:PLAINTEXT",
                "listener.name.guests.moldau.anonymous.principal=User:guest",
            ]
        );
        await ward.CreateAsync(
            "orders",
            [
                [1],
            ]
        );
        Assert.Equal(RuleNames.NotPermitted, Assert.Single((await ExamineAsync($"127.0.0.1:{port}")).Findings).Rule);

        await using var guest = ClientOf($"127.0.0.1:{port}", "shop");
        await Assert.ThrowsAnyAsync<Client.KafkaException>(() => WriteAsync(guest, 1, static _ => Old("orders")));
        await ExpectAsync(ward.Bootstrap, RuleNames.ClientErrors, ["shop (user guest, 127.0.0.1)", "_AUTHORIZATION_FAILED"]);

        await ward.Client.Admin.Acls.CreateAsync([
            new AclEntry(ResourceType.Cluster, AclEntry.ClusterName, "User:guest", AclOperation.Describe),
        ]);
        await UntilAsync(async () =>
            (await ExamineAsync($"127.0.0.1:{port}")).Gaps.Any(static gap => gap.What.StartsWith("1 topic,", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task Voters_that_are_no_super_users_say_so_in_the_log_and_the_doctor_points_there()
    {
        var settings = new Dictionary<string, string> { ["authorizer.class.name"] = Authorizer };
        NodeProcess[] nodes =
        [
            .. NodeSetup
                .OfCluster(cli.PathOf(MoldauCli.NewName("guarded")), 3)
                .Take(2)
                .Select(setup => new NodeProcess(new MoldauProgram(MoldauCli.Executable), setup with { Settings = settings })),
        ];
        try
        {
            foreach (NodeProcess node in nodes)
            {
                await node.Program.PrepareAsync(node.Setup, Cancellation);
                node.Start();
            }

            await UntilAsync(() => Task.FromResult(nodes.All(static node => node.Log.Contains("super.users", StringComparison.Ordinal))));
            await UntilAsync(() =>
                Task.FromResult(
                    nodes.Any(static node => node.Log.Contains("add User:ANONYMOUS to super.users on every node", StringComparison.Ordinal))
                )
            );
            Finished run = await cli.RunAsync("doctor", "--bootstrap", nodes[0].Setup.Bootstrap, "--timeout", "1");
            Assert.Equal(4, run.ExitCode);
            Assert.Contains("super.users", run.Errors, StringComparison.Ordinal);
        }
        finally
        {
            foreach (NodeProcess node in nodes)
                await node.DisposeAsync();
        }
    }

    private Task<Finished> DoctorAsync(Ward ward, params string[] options) =>
        cli.RunAsync(["doctor", "--watch", "0.3", "--bootstrap", ward.Bootstrap, .. options]);
}
