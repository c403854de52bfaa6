using System.Diagnostics;
using Moldau.Broker;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment;

/// <summary>Runs the environments of compose files for Kafka's images as processes, with free ports and a folder for each volume.</summary>
public sealed class KafkaComposeTests(MoldauCli cli)
{
    private const string Plain = "org.apache.kafka.common.security.plain.PlainLoginModule required",
        Scram = "org.apache.kafka.common.security.scram.ScramLoginModule required";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("category", "long")]
    public async Task The_variables_of_each_image_continue_a_directory_of_Apache_Kafka()
    {
        KafkaPeer kafka = KafkaPeer.Require();
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("volume")), FreePorts.NextPair());
        string[] keys =
        [
            "node.id=1",
            "process.roles=broker,controller",
            $"listeners=PLAINTEXT://{setup.Bootstrap},CONTROLLER://127.0.0.1:{setup.Port + 1}",
            $"advertised.listeners=PLAINTEXT://{setup.Bootstrap}",
            "controller.listener.names=CONTROLLER",
            $"controller.quorum.voters=1@127.0.0.1:{setup.Port + 1}",
            $"log.dirs={setup.DataFolder}",
            "offsets.topic.replication.factor=1",
        ];
        Directory.CreateDirectory(setup.Folder);
        await File.WriteAllLinesAsync(setup.PropertiesFile, keys, Cancellation);
        (
            await kafka.RunToolAsync(["storage", "format", "-t", NodeSetup.ClusterId, "-c", setup.PropertiesFile], token: Cancellation)
        ).Succeeded();
        string[] Variables(string prefix, string more) =>
            [
                .. keys.Select(NodeConfiguration.ParseSet)
                    .Select(each => $"{prefix}{each.Key.ToUpperInvariant().Replace('.', '_')}={each.Value}"),
                more,
            ];
        NodeProgram[] programs =
        [
            kafka,
            new Image("apache/kafka", Variables("KAFKA_", "KAFKA_HEAP_OPTS=-Xmx512m")),
            new Image("confluentinc/cp-kafka", Variables("KAFKA_", $"CLUSTER_ID={NodeSetup.ClusterId}")),
            new Image("bitnami/kafka", Variables("KAFKA_CFG_", "KAFKA_KRAFT_CLUSTER_ID=abcdefghijklmnopqrstuv")),
        ];

        foreach ((int index, NodeProgram program) in programs.Index())
        {
            await using var node = new NodeProcess(program, setup);
            node.Start();
            await node.ServingAsync(Cancellation);
            (await RunAsync(program.Name, "produce", "images", "--bootstrap", setup.Bootstrap)).Succeeded();
            Assert.Equal(
                programs.Take(index + 1).Select(static each => each.Name),
                await ReadAsync("images", "--bootstrap", setup.Bootstrap)
            );
            await node.StopAsync();
        }

        Finished other = await ChildProcess.RunAsync(
            new Image("", Variables("KAFKA_", "CLUSTER_ID=another")).Start(setup),
            token: Cancellation
        );
        Assert.Equal(ExitCode.Configuration, other.ExitCode);
        Assert.Contains("CLUSTER_ID: it is another", other.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Three_nodes_with_Bitnamis_variables_admit_its_users_and_nobody_else()
    {
        NodeSetup[] setups = ThreeNodes();
        await UseClusterAsync(setups, id => WithSasl(id, setups), ["first"]);
    }

    [Fact]
    public async Task Users_that_differ_from_the_variables_and_a_pin_of_a_common_cluster_id_are_reported()
    {
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("users")), FreePorts.NextPair());
        int sasl = FreePorts.NextPair();
        Task<NodeProcess> StartAsync(string users, string passwords) =>
            NodeProcess.StartedAsync(
                new Image(
                    "bitnami/kafka",
                    [
                        "KAFKA_CFG_NODE_ID=0",
                        "KAFKA_CFG_PROCESS_ROLES=controller,broker",
                        $"KAFKA_CFG_CONTROLLER_QUORUM_VOTERS={VotersOf([setup])}",
                        "KAFKA_KRAFT_CLUSTER_ID=abcdefghijklmnopqrstuv",
                        $"KAFKA_CFG_LOG_DIRS={setup.DataFolder}",
                        $"KAFKA_CFG_LISTENERS=PLAINTEXT://{setup.Bootstrap},CONTROLLER://127.0.0.1:{setup.Port + 1},IN://127.0.0.1:{sasl}",
                        "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,IN:SASL_PLAINTEXT",
                        "KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER",
                        "KAFKA_CFG_SASL_ENABLED_MECHANISMS=SCRAM-SHA-256",
                        $"KAFKA_CLIENT_USERS={users}",
                        $"KAFKA_CLIENT_PASSWORDS={passwords}",
                    ]
                ),
                setup,
                Cancellation
            );
        async Task<Finished> CommandAsync(string? input, params string[] words) =>
            (await RunAsync(input, [.. words, "--bootstrap", setup.Bootstrap])).Succeeded();
        await using (NodeProcess first = await StartAsync("same,changed,removed", "a,b,c"))
        {
            await CommandAsync("secret", "user", "add", "commanded");
            Finished export = await CommandAsync(null, "export", "--pin", "--scope", "topic:*");
            Assert.All([export, await CommandAsync(export.Output, "apply", "-f", "-")], static each =>
                Assert.Contains("does not tell them apart", each.Errors, StringComparison.Ordinal)
            );
            Assert.DoesNotContain("moldau user", first.Log, StringComparison.Ordinal);
            await first.StopAsync();
        }

        await using NodeProcess node = await StartAsync("same,changed,added", "a,other,d");
        string[] remedies =
        [
            "user add changed --mechanism SCRAM-SHA-256",
            "user add added --mechanism SCRAM-SHA-256",
            "user delete removed",
        ];
        string findings = (await RunAsync(null, "doctor", "--json", "--bootstrap", setup.Bootstrap)).Output;
        foreach (string report in (string[])[node.Log, findings])
        {
            Assert.All(remedies, remedy => Assert.Contains($"moldau {remedy}", report, StringComparison.Ordinal));
            Assert.DoesNotMatch("user (add same|delete commanded)", report);
        }
    }

    [Fact]
    [Trait("category", "long")]
    public async Task Three_nodes_with_Bitnamis_variables_and_SASL_continue_the_directories_of_Apache_Kafka()
    {
        KafkaPeer kafka = KafkaPeer.Require();
        NodeSetup[] setups = ThreeNodes();
        string[] users =
        [
            "--add-scram=SCRAM-SHA-256=[name=ann,password=one]",
            "--add-scram=SCRAM-SHA-512=[name=bob,password=two]",
            "--add-scram=SCRAM-SHA-512=[name=broker,password=three]",
        ];
        foreach ((int id, NodeSetup setup) in setups.Index())
        {
            Directory.CreateDirectory(setup.Folder);
            await File.WriteAllLinesAsync(setup.PropertiesFile, PropertiesOf(WithSasl(id, setups)), Cancellation);
            string[] format = ["storage", "format", "-t", NodeSetup.ClusterId, "-c", setup.PropertiesFile, .. users];
            (await kafka.RunToolAsync(format, token: Cancellation)).Succeeded();
        }

        await UseClusterAsync(setups, _ => kafka, ["first"]);
        await UseClusterAsync(setups, id => WithSasl(id, setups), ["first", "second"]);
    }

    // Writes the last record, and reads all.
    private static async Task UseClusterAsync(NodeSetup[] setups, Func<int, NodeProgram> programOf, string[] records)
    {
        NodeProcess[] nodes = [.. setups.Select((setup, id) => new NodeProcess(programOf(id), setup))];
        string[] Login(string mechanism, string user, string password) =>
            [
                .. (string[])["--bootstrap", setups[0].Bootstrap, "--timeout=30", "-X", "security.protocol=SASL_PLAINTEXT"],
                .. (string[])["-X", $"sasl.mechanism={mechanism}", "-X"],
                $"sasl.jaas.config={(mechanism == "PLAIN" ? Plain : Scram)} username=\"{user}\" password=\"{password}\";",
            ];
        try
        {
            Array.ForEach(nodes, static node => node.Start());
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
            deadline.CancelAfter(Processes.Limits.NodeStart);
            var pace = new PollPace(TimeSpan.FromMilliseconds(200));
            while ((await RunAsync(null, ["cluster", "wait", "--brokers=3", "--limit=20", .. Login("PLAIN", "ann", "one")])).ExitCode != 0)
            {
                Assert.All(nodes, static node => Assert.True(node.IsRunning, node.Log));
                await pace.PauseAsync(deadline.Token);
            }

            (await RunAsync(records[^1], ["produce", "orders", .. Login("SCRAM-SHA-256", "ann", "one")])).Succeeded();
            Assert.Equal(records, await ReadAsync(["orders", .. Login("SCRAM-SHA-512", "bob", "two")]));
            Assert.NotEqual(0, (await RunAsync(null, ["topic", "list", .. Login("PLAIN", "user", "bitnami")])).ExitCode);
        }
        finally
        {
            foreach (NodeProcess node in nodes)
                await node.DisposeAsync();
        }
    }

    // What Bitnami's entry point writes for Apache Kafka.
    private static string[] PropertiesOf(Image image) =>
        [
            .. from variable in image.Variables.Select(NodeConfiguration.ParseSet)
            where variable.Key.StartsWith("KAFKA_CFG_", StringComparison.Ordinal)
            select $"{variable.Key["KAFKA_CFG_".Length..].ToLowerInvariant().Replace('_', '.')}={variable.Value}",
            "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
            $"listener.name.client.plain.sasl.jaas.config={Plain} user_ann=\"one\" user_bob=\"two\";",
            $"listener.name.client.scram-sha-256.sasl.jaas.config={Scram};",
            $"listener.name.client.scram-sha-512.sasl.jaas.config={Scram} username=\"broker\" password=\"three\";",
            "listener.name.controller.sasl.enabled.mechanisms=PLAIN",
            $"listener.name.controller.plain.sasl.jaas.config={Plain} "
                + "username=\"controller_user\" password=\"four\" user_controller_user=\"four\";",
        ];

    private static string VotersOf(NodeSetup[] setups) =>
        string.Join(',', setups.Select(static (each, id) => $"{id}@127.0.0.1:{each.Port + 1}"));

    private static Image WithSasl(int id, NodeSetup[] setups) =>
        new(
            "bitnami/kafka",
            [
                $"KAFKA_CFG_NODE_ID={id}",
                "KAFKA_CFG_PROCESS_ROLES=controller,broker",
                $"KAFKA_CFG_CONTROLLER_QUORUM_VOTERS={VotersOf(setups)}",
                $"KAFKA_KRAFT_CLUSTER_ID={NodeSetup.ClusterId}",
                $"KAFKA_CFG_LOG_DIRS={setups[id].DataFolder}",
                $"KAFKA_CFG_LISTENERS=CLIENT://{setups[id].Bootstrap},CONTROLLER://127.0.0.1:{setups[id].Port + 1}",
                "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
                "KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER",
                "KAFKA_CFG_INTER_BROKER_LISTENER_NAME=CLIENT",
                "KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN",
                "KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=SCRAM-SHA-512",
                "KAFKA_CFG_DEFAULT_REPLICATION_FACTOR=3",
                "KAFKA_CFG_MIN_INSYNC_REPLICAS=2",
                "KAFKA_CLIENT_USERS=ann,bob",
                "KAFKA_CLIENT_PASSWORDS=one,two",
                "KAFKA_INTER_BROKER_USER=broker",
                "KAFKA_INTER_BROKER_PASSWORD=three",
                "KAFKA_CONTROLLER_PASSWORD=four",
            ]
        );

    private static async Task<string[]> ReadAsync(params string[] arguments) =>
        (await RunAsync(null, ["consume", .. arguments, "--from", "beginning", "--exit-at-end"])).Succeeded().Lines;

    private static Task<Finished> RunAsync(string? input, params string[] arguments) =>
        ChildProcess.RunAsync(MoldauCli.Executable, arguments, input, timeout: TimeSpan.FromMinutes(1), token: Cancellation);

    private NodeSetup[] ThreeNodes() =>
        [.. Enumerable.Range(0, 3).Select(_ => new NodeSetup(cli.PathOf(MoldauCli.NewName("sasl")), FreePorts.NextPair()))];

    private sealed class Image(string name, string[] variables) : NodeProgram
    {
        public override string Name => name;

        public string[] Variables => variables;

        public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => Task.CompletedTask;

        public override ProcessStartInfo Start(NodeSetup setup) =>
            ChildProcess.Describe(
                MoldauCli.Executable,
                ["start"],
                variables.Append("MOLDAU_KAFKA_ENV=true").Select(NodeConfiguration.ParseSet).ToDictionary()
            );
    }
}
