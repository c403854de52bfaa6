using Moldau.KafkaTools;
using Moldau.Processes;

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
