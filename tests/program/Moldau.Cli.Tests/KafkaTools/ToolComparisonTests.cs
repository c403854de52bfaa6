using System.Diagnostics;
using System.Globalization;
using Moldau.Client;
using Moldau.Processes;

namespace Moldau.Cli.Tests.KafkaTools;

/// <summary>Runs scripts through Apache Kafka's tools and then through ours, and compares output, exit codes and exception names.</summary>
[Trait("category", "long")]
public sealed class ToolComparisonTests : IAsyncDisposable
{
    private const char RecordEnd = '\u001e',
        FieldEnd = '\u001f';

    private static readonly Dictionary<string, string> Settings = new()
    {
        ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        ["super.users"] = "User:ANONYMOUS",
        ["offsets.topic.num.partitions"] = "2",
        ["group.initial.rebalance.delay.ms"] = "0",
    };

    private readonly KafkaPeer peer = KafkaPeer.Require();
    private readonly NodeWithController node = new();
    private readonly List<Process> members = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public Task The_tools_agree_on_a_Moldau_broker() => CompareOnAsync(new MoldauProgram(MoldauProgram.BuiltExecutable()), "cluster.lines");

    [Fact]
    public Task The_tools_agree_on_edge_cases() => CompareOnAsync(new MoldauProgram(MoldauProgram.BuiltExecutable()), "edges.lines");

    [Fact]
    public Task The_tools_agree_on_reassignments_and_performance_tests()
    {
        Directory.CreateDirectory(node.PathOf(""));
        Dictionary<string, string> partitions = new()
        {
            ["stay"] =
                """{"topic":"moved","partition":1,"replicas":[1]},{"topic":"moved","partition":0,"replicas":[1],"log_dirs":["any"]}""",
            ["unknown"] = """{"topic":"moved","partition":0,"replicas":[9]}""",
            ["twice"] = """{"topic":"moved","partition":0,"replicas":[1,1]}""",
            ["beyond"] = """{"topic":"moved","partition":7,"replicas":[1]}""",
            ["absent"] = """{"topic":"absent","partition":0,"replicas":[1]}""",
            ["uneven"] = """{"topic":"moved","partition":0,"replicas":[1],"log_dirs":[]}""",
            ["nowhere"] = """{"topic":"moved","partition":0,"replicas":[1],"log_dirs":["/nowhere"]}""",
            ["empty"] = "",
        };
        foreach ((string name, string entries) in partitions)
            File.WriteAllText(node.PathOf($"{name}.json"), $$"""{"version":1,"partitions":[{{entries}}]}""");
        File.WriteAllText(node.PathOf("topics.json"), """{"topics":[{"topic":"moved"}]}""");
        return CompareOnAsync(new MoldauProgram(MoldauProgram.BuiltExecutable()), "runbooks.lines");
    }

    [Fact]
    public Task The_tools_agree_on_an_Apache_Kafka_broker() => CompareOnAsync(peer, "cluster.lines");

    [Fact]
    public async Task The_tools_agree_on_log_directories()
    {
        int port = FreePorts.NextPair();
        File.WriteAllLines(
            node.PathOf("server.properties"),
            [
                "process.roles=broker,controller",
                "node.id=1",
                $"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{port + 1}",
                "controller.listener.names=CONTROLLER",
                $"controller.quorum.bootstrap.servers=127.0.0.1:{port + 1}",
                $"log.dirs={node.PathOf("data")}",
            ]
        );
        File.WriteAllLines(node.PathOf("arguments"), ["--config", node.PathOf("server.properties")]);
        ScriptLine[] script = ScriptLine.Read("storage.lines", new() { ["D"] = node.PathOf("") });
        Finished[] expected = await RunKafkaAsync(script, withServerClasses: true);
        Directory.Delete(node.PathOf("data"), recursive: true);
        await AssertSameAsync(script, expected);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Process member in members)
        {
            member.Kill();
            member.Dispose();
        }

        await node.DisposeAsync();
    }

    private static async Task AssertSameAsync(ScriptLine[] script, Finished[] expected)
    {
        Assert.Equal(script.Length, expected.Length);
        List<string> differences = [];
        foreach ((ScriptLine line, Finished kafka) in script.Zip(expected))
        {
            Finished ours = await ChildProcess.RunAsync(
                MoldauProgram.BuiltExecutable(),
                [$"kafka-{line.Tool}", .. line.Arguments],
                line.Input,
                token: Token
            );
            if (line.Compare(kafka, ours) is { } difference)
                differences.Add(difference);
        }

        Assert.True(differences.Count == 0, $"{differences.Count} of {script.Length} lines differ:\n{string.Join('\n', differences)}");
    }

    private async Task CompareOnAsync(NodeProgram program, string file)
    {
        await node.StartAsync(program);
        File.WriteAllText(node.PathOf("impatient.properties"), "request.timeout.ms=500\r\ndefault.api.timeout.ms = 500\r\n");
        File.WriteAllText(node.PathOf("topic.properties"), "cleanup.policy=compact,delete\n");
        File.WriteAllText(node.PathOf("offsets.csv"), "app.events,0,2\n\"orders\",8,99\n");
        File.WriteAllText(node.PathOf("invalid.properties"), "security.protocol=SOMETIMES\n");
        File.WriteAllText(node.PathOf("client.properties"), "group.id=fromfile\nauto.offset.reset=earliest\nsend.buffer.bytes=-1\n");
        File.WriteAllText(node.PathOf("fields.properties"), "parse.key=true\nprint.key=true\nkey.separator=-\n");
        (string broker, string controller) = (node.Node.Setup.Bootstrap, $"127.0.0.1:{node.Node.Setup.Port + 1}");
        ScriptLine[] script = ScriptLine.Read(
            file,
            new()
            {
                ["BROKER"] = broker,
                ["CONTROLLER"] = controller,
                ["DEAD"] = $"127.0.0.1:{FreePorts.NextPair()}",
                // A label of more than 63 characters fails without a query to a name server.
                ["UNKNOWN"] = $"{new string('x', 64)}.invalid:9092",
                ["B"] = $"--bootstrap-server {broker}",
                ["C"] = $"--bootstrap-controller {controller}",
                ["D"] = node.PathOf(""),
                ["S"] = "org.apache.kafka.common.serialization",
                ["LIVE"] = await StartGroupsAsync(broker),
            }
        );
        await AssertSameAsync(script, await RunKafkaAsync(script, withServerClasses: false));
    }

    /// <summary>Starts a member of a group for each protocol. Returns the id of their topic when both have their partitions.</summary>
    private async Task<string> StartGroupsAsync(string broker)
    {
        await using var client = KafkaClient.Create(broker);
        string id = $"{(await client.Admin.Topics.CreateAsync([new("live", 2)], cancellation: Token))[0].Id}";
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var pace = new PollPace(TimeSpan.FromMilliseconds(200));
        foreach (string protocol in (string[])["classic", "consumer"])
        {
            string line =
                $"kafka-console-consumer --bootstrap-server {broker} --topic live --group live-{protocol} "
                + $"--command-property group.protocol={protocol} --command-property enable.auto.commit=false";
            members.Add(Process.Start(ChildProcess.Describe(MoldauProgram.BuiltExecutable(), line.Split(' ')))!);
            while (
                await client.Admin.Groups.DescribeAsync($"live-{protocol}", Token)
                    is not { State: "Stable", Members: [{ Assignment.Count: 2 }] }
            )
                await pace.PauseAsync(deadline.Token);
        }

        return id;
    }

    private async Task<Finished[]> RunKafkaAsync(ScriptLine[] script, bool withServerClasses)
    {
        Assert.SkipUnless(ForeignProgramFinder.Javac.IsHere, ForeignProgramFinder.Javac.Absence);
        string input = string.Join(
            RecordEnd,
            script.Select(static line => string.Join(FieldEnd, (string[])[line.Input, line.Tool, .. line.Arguments]))
        );
        Finished run = await peer.RunToolAsync(
            [Path.Join(ScriptLine.Folder, "ToolRunner.java")],
            input,
            TimeSpan.FromMinutes(10),
            withServerClasses,
            token: Token
        );
        return
        [
            .. from result in run.Succeeded().Output.Split(RecordEnd)[..^1]
            let fields = result.Split(FieldEnd)
            select new Finished(int.Parse(fields[0], CultureInfo.InvariantCulture), fields[1], fields[2]),
        ];
    }

    private sealed class NodeWithController : TemporaryNode
    {
        public Task StartAsync(NodeProgram program) =>
            LaunchAsync(new NodeSetup(NodeFolder, FreePorts.NextPair()) { Settings = Settings, ByPropertiesFile = true }, program);
    }
}
