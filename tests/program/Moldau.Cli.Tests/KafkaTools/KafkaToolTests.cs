using Moldau.KafkaTools;
using Moldau.Processes;
using Moldau.Testing;

namespace Moldau.Cli.Tests.KafkaTools;

/// <summary>Checks Kafka's commands without a JVM. <see cref="ToolComparisonTests"/> compares them with the originals.</summary>
public sealed class KafkaToolTests(MoldauCli cli)
{
    private readonly string name = MoldauCli.NewName("tools");

    [Theory]
    [InlineData("kafka-console-consumer --formatter com.example.Own")]
    [InlineData("kafka-console-consumer --value-deserializer com.example.Own")]
    [InlineData("kafka-console-producer --producer-property partitioner.class=com.example.Own")]
    public async Task A_Java_class_is_refused_by_name(string line)
    {
        Finished refused = await RunAsync($"{line} --topic {name}");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("ClassNotFoundException: com.example.Own", refused.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_producer_fails_at_once_if_no_bootstrap_server_resolves()
    {
        // A label of more than 63 characters fails without a query to a name server.
        string server = $"{new string('x', 64)}.invalid:9092";
        Finished run = await cli.RunWithInputAsync("lost\n", "kafka-console-producer", "--bootstrap-server", server, "--topic", name);
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("ConfigException: No resolvable bootstrap urls", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_option_that_does_not_narrow_the_removal_of_ACLs_is_named()
    {
        Finished asked = await RunAsync($"kafka-acls --remove --topic {name} --operation Read");
        Assert.Contains("--operation has no effect without --allow-principal", asked.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_symbolic_link_selects_the_tool_and_errors_name_the_exception_of_Kafka()
    {
        const string Script = """
mkdir "$1"; PATH=$1:$PATH
for tool in kafka-topics kafka-topics.sh; do
  ln -s "$0" "$1/$tool"
  $tool --bootstrap-server "PLAINTEXT://$MOLDAU_BOOTSTRAP" --create --topic "$2"; echo $?
done
""";
        Finished run = await cli.ShellAsync(Script, cli.PathOf(name), name);
        Assert.Equal(
            [$"Created topic {name}.", "0", $"Error while executing topic command : Topic '{name}' already exists.", "1"],
            run.Lines
        );
        Assert.Contains("org.apache.kafka.common.errors.TopicExistsException", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_spellings_of_Kafka_3_work_and_a_group_continues_after_the_last_printed_record()
    {
        (
            await cli.RunWithInputAsync("a\nb\nc\n", "kafka-console-producer.sh", "--broker-list", cli.Bootstrap, "--topic", name)
        ).Succeeded();
        Assert.Equal($"{name}:0:3\n", (await cli.RunAsync("kafka-get-offsets", "--broker-list", cli.Bootstrap, "--topic", name)).Output);
        string consume = $"kafka-console-consumer --whitelist {name} --group {name} --from-beginning --max-messages 1";
        Assert.Equal("a\n", (await RunAsync(consume)).Succeeded().Output);
        Assert.Equal("b\n", (await RunAsync(consume)).Succeeded().Output);
        Finished described = await RunAsync($"kafka-consumer-groups --describe --group {name}");
        Assert.Equal([name, name, "0", "2", "3", "1", "-", "-", "-"], described.Lines[1].Split(' ', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public async Task A_tool_waits_for_a_starting_node_and_authenticates_with_the_JAAS_file()
    {
        const string Script = """
set -e; mkdir "$1"; cd "$1"
printf '%s\n' process.roles=broker,controller node.id=1 log.dirs=data controller.listener.names=C \
  "listeners=B://127.0.0.1:$2,C://127.0.0.1:$3" listener.security.protocol.map=B:SASL_PLAINTEXT,C:PLAINTEXT \
  "controller.quorum.voters=1@127.0.0.1:$3" inter.broker.listener.name=B sasl.enabled.mechanisms=PLAIN \
  sasl.mechanism.inter.broker.protocol=PLAIN > server.properties
printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=PLAIN > client.properties
printf '%s { org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b" user_a="b"; };\n' \
  KafkaServer KafkaClient > jaas.conf
export KAFKA_OPTS=-Djava.security.auth.login.config=$PWD/jaas.conf
# Kafka's command does not read the variables of its images.
export MOLDAU_KAFKA_ENV=true KAFKA_ZOOKEEPER_CONNECT=localhost:2181
"$0" kafka-storage format -t bW9sZGF1LWNvbXBhdC0wMQ -c server.properties >&2
"$0" kafka-server-start server.properties --override broker.rack=north >&2 &
trap 'kill $!; wait' EXIT
"$0" kafka-cluster list-endpoints -b "127.0.0.1:$2" -c client.properties --include-fenced-brokers
""";
        int port = FreePorts.NextPair();
        Finished run = (await cli.ShellAsync(Script, cli.PathOf(name), $"{port}", $"{port + 1}")).Succeeded();
        Assert.Matches($"^1 +127.0.0.1 {port} +north ", run.Lines[1]);
    }

    [Fact]
    public async Task The_performance_tests_send_and_count_the_records_that_they_report()
    {
        string[] produce = ["kafka-producer-perf-test", "--topic", name, "--throughput", "-1", "--num-records"];
        Finished plain = await cli.RunAsync([
            .. produce,
            "1024",
            "--record-size",
            "1024",
            "--print-metrics",
            "--producer-props",
            $"bootstrap.servers={cli.Bootstrap}",
            "acks=1",
        ]);
        Assert.Matches(@"(?m)^1024 records sent, [\d.]+ records/sec .* \d+ ms 99.9th.$", plain.Succeeded().Output);
        Assert.Matches(@"messaging.client.sent.messages +: 1024.000", plain.Output);
        string[] read = (
            await RunAsync($"kafka-consumer-perf-test --topic {name} --num-records 1024 --timeout 60000 --date-format 'y'yyyy.SSS")
        )
            .Succeeded()
            .Lines[1]
            .Split(", ");
        Assert.Equal(("1.0000", "1024"), (read[2], read[4]));
        Assert.Matches(@"^y\d{4}\.\d{3}$", read[0]);

        string keyed = "--payload-monotonic --key-distribution range --record-key-range 2 --transaction-duration-ms 1";
        (await RunAsync($"kafka-producer-perf-test --topic {name}-keyed --num-records 3 --throughput 200 {keyed}")).Succeeded();
        string committed = "--from-beginning --max-messages 3 --isolation-level read_committed --formatter-property print.key=true";
        Assert.Equal(["0\t0", "0\t2", "1\t1"], (await RunAsync($"kafka-console-consumer --topic {name}-keyed {committed}")).Lines.Order());
    }

    [Fact]
    public async Task The_producer_test_does_not_count_records_that_were_refused()
    {
        Finished run = await RunAsync($"kafka-producer-perf-test --topic {name} --num-records 3 --throughput -1 --record-size 3000000");
        Assert.StartsWith("0 records sent", run.Output, StringComparison.Ordinal);
        Assert.Contains("RecordTooLargeException", run.Errors, StringComparison.Ordinal);
        Assert.Contains("not delivered: 3", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("category", "full")]
    public async Task A_throttled_reassignment_is_listed_cancelled_repeated_and_verified()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Nodes = 3 });
        async Task<string> ToolAsync(string line) =>
            (await cli.RunAsync([.. $"kafka-{line}".Split(' '), "--bootstrap-server", kafka.BootstrapServers])).Succeeded().Output;
        string file = cli.PathOf($"{name}.json"),
            reassign = $"reassign-partitions --reassignment-json-file {file}";
        await File.WriteAllTextAsync(
            file,
            """{"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}""",
            TestContext.Current.CancellationToken
        );
        await ToolAsync("topics --create --topic t --replica-assignment 1");
        await ToolAsync("producer-perf-test --topic t --num-records 40 --record-size 500000 --throughput -1");

        Assert.Contains("\"replicas\":[1]", await ToolAsync($"{reassign} --execute --throttle 1"), StringComparison.Ordinal);
        Assert.Contains(
            "t-0: replicas: 2,1. adding: 2. removing: 1.",
            await ToolAsync("reassign-partitions --list"),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("Clearing", await ToolAsync($"{reassign} --verify"), StringComparison.Ordinal);
        Assert.Contains("Successfully cancelled", await ToolAsync($"{reassign} --cancel"), StringComparison.Ordinal);
        Assert.Contains("replica set is 1 rather than 2", await ToolAsync($"{reassign} --verify"), StringComparison.Ordinal);

        // It ends only if the throttle is gone.
        await ToolAsync($"{reassign} --execute");
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var pace = new PollPace(TimeSpan.FromMilliseconds(200));
        while (!(await ToolAsync($"{reassign} --verify")).Contains("t-0 is completed", StringComparison.Ordinal))
            await pace.PauseAsync(deadline.Token);
    }

    [Fact]
    public void A_proposal_spreads_leaders_over_brokers_and_replicas_over_racks()
    {
        Dictionary<int, string?> racks = Enumerable.Range(1, 6).ToDictionary(static id => id, static id => (string?)$"rack{(id - 1) / 2}");
        ReplicaSet[] proposed = ReassignmentProposal.Of(
            Enumerable.Range(0, 12).Select(static i => new ReplicaSet(new("t", i), [7, 8, 9])),
            racks
        );
        Assert.All(proposed, each => Assert.Equal(3, each.Replicas.DistinctBy(id => racks[id]).Count()));
        Assert.All(proposed.CountBy(static each => each.Replicas[0]), static leader => Assert.Equal(2, leader.Value));
        Assert.All(proposed.SelectMany(static each => each.Replicas).CountBy(static id => id), static broker =>
            Assert.Equal(6, broker.Value)
        );
    }

    [Theory]
    [InlineData("/usr/bin/dotnet", "/usr/bin/dotnet /app/moldau.dll")]
    [InlineData("/app/moldau", "/app/moldau")]
    public void A_daemon_is_started_as_the_tool_was(string process, string command) =>
        Assert.Equal(command, string.Join(' ', ServerStartTool.CommandOf(process, "/app/moldau.dll")));

    [Theory]
    [InlineData("--delete")]
    [InlineData("--delete-offsets --topic orders")]
    public async Task A_deletion_has_no_dry_run(string action)
    {
        Finished refused = await RunAsync($"kafka-consumer-groups {action} --group {name} --dry-run");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("dry-run", refused.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "0.0")]
    [InlineData(1024, "1024.0")]
    [InlineData(0.001, "0.001")]
    [InlineData(-0.00025, "-2.5E-4")]
    [InlineData(1e7, "1.0E7")]
    [InlineData(10485760, "1.048576E7")]
    [InlineData(1.5e300, "1.5E300")]
    public void Numbers_are_written_as_Java_writes_them(double value, string text) => Assert.Equal(text, JavaText.Floating(value));

    private Task<Finished> RunAsync(string line) => cli.RunAsync([.. line.Split(' '), "--bootstrap-server", cli.Bootstrap]);
}
