using Moldau.Processes;
using static Moldau.Cli.Tests.Deployment.Containers.ContainerEngine;

namespace Moldau.Cli.Tests.Deployment.Containers;

/// <summary>Runs one container of each image.</summary>
[Collection(nameof(ContainerEngine))]
[Trait("category", "long")]
public sealed class SingleContainerTests(ContainerEngine engine, MoldauCli cli)
{
    [Theory]
    [InlineData("--volume=data:/app/data moldau start --log-format json")]
    [InlineData("--volume=data:/app/data --env=MOLDAU_KAFKA_ENV=false moldau start --set advertised.listeners=PLAINTEXT://127.0.0.1:9092")]
    [InlineData("--volume=data:/var/lib/kafka moldau-kafka")]
    [InlineData("--volume=data:/var/lib/kafka/data --user=4711:4711 moldau-kafka")]
    public async Task The_next_container_has_the_records(string arguments)
    {
        await engine.BeginAsync();
        Assert.DoesNotContain("lost with its container", await StartNodeAsync(arguments.Split(' ')), StringComparison.Ordinal);
        await ProduceAsync("kept");
        await PodmanAsync("exec", "node", "moldau", "health");
        await PodmanAsync("stop", "--time=120", "node");
        Assert.Equal(["0"], (await PodmanAsync("wait", "node")).Lines);
        await PodmanAsync("rm", "node");

        await StartNodeAsync(arguments.Split(' '));
        Assert.Equal(["kept"], await ConsumeAsync());
    }

    [Fact]
    public async Task The_variant_for_Bitnami_continues_a_volume_of_the_user_1001()
    {
        await engine.BeginAsync();
        await StartNodeAsync("--volume=data:/bitnami/kafka", "--user=1001", "moldau-kafka");
        await ProduceAsync("kept");
        await PodmanAsync("rm", "--force", "--time=120", "node");

        Finished refused = await TryAsync("run", "--rm", "--volume=data:/bitnami/kafka", "moldau-kafka");
        Assert.Contains("The image moldau-for-bitnami-kafka runs as 1001", refused.Errors, StringComparison.Ordinal);
        await StartNodeAsync("--volume=data:/bitnami/kafka", "moldau-for-bitnami-kafka");
        Assert.Equal(["kept"], await ConsumeAsync());
    }

    [Fact]
    public async Task A_volume_above_the_data_folder_is_continued_from_an_image_that_declares_none()
    {
        await engine.BeginAsync();
        await StartNodeAsync("--volume=data:/var/lib/kafka", "--user=1000", "moldau-for-bitnami-kafka");
        await ProduceAsync("kept");
        await PodmanAsync("exec", "node", "test", "-f", "/var/lib/kafka/data/meta.properties");
        await PodmanAsync("rm", "--force", "--time=120", "node");

        await StartNodeAsync("--volume=data:/var/lib/kafka", "moldau-kafka");
        Assert.Equal(["kept"], await ConsumeAsync());
        Assert.Empty((await PodmanAsync("exec", "node", "ls", "-A", "/moldau-volume")).Lines);
    }

    [Fact]
    public async Task A_named_data_folder_is_on_the_declared_volume_until_the_user_adds_one()
    {
        await engine.BeginAsync();
        string[] node = ["--volume=declared:/moldau-volume", "--env=KAFKA_LOG_DIRS=/var/lib/kafka/data", "moldau-kafka"];
        await StartNodeAsync(node);
        await PodmanAsync("exec", "node", "test", "-f", "/moldau-volume/meta.properties");
        await PodmanAsync("rm", "--force", "--time=120", "node");

        string log = await StartNodeAsync(["--volume=data:/var/lib/kafka/data", .. node]);
        Assert.Contains("earlier container stay in the anonymous volume at /moldau-volume", log, StringComparison.Ordinal);
        await PodmanAsync("exec", "node", "test", "!", "-L", "/var/lib/kafka/data");
    }

    [Fact]
    public async Task The_image_for_cp_kafka_declares_its_volume_and_continues_there()
    {
        await engine.BeginAsync();
        Finished declared = await PodmanAsync("image", "inspect", "--format={{json .Config.Volumes}}", "moldau-for-cp-kafka");
        Assert.Equal(["""{"/var/lib/kafka/data":{}}"""], declared.Lines);
        await StartNodeAsync("--volume=earlier:/var/lib/kafka/data", "moldau-kafka");
        await ProduceAsync("kept");
        await PodmanAsync("rm", "--force", "--time=120", "node");

        await StartNodeAsync("--volume=earlier:/var/lib/kafka/data", "moldau-for-cp-kafka");
        Assert.Equal(["kept"], await ConsumeAsync());
    }

    // The image for cp-kafka stands in for that of Confluent: both declare the same volume.
    [Fact]
    public async Task The_first_start_names_the_volume_of_cp_kafka_and_the_command_of_the_guide_finds_it()
    {
        await engine.BeginAsync();
        string[] variables =
        [
            "--env=KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181",
            "--env=KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092",
        ];
        Assert.DoesNotContain("earlier topics", await StartNodeAsync([.. variables, "moldau-for-cp-kafka"]), StringComparison.Ordinal);
        await ProduceAsync("kept");
        await PodmanAsync("rm", "--force", "--time=120", "node");
        Assert.Contains("earlier topics may be", await StartNodeAsync([.. variables, "moldau-kafka"]), StringComparison.Ordinal);

        string guide = File.ReadAllText(Path.Join(RepositoryFolder.Root, "docs", "deploy", "kafka-images.md")),
            command = guide.Split("```").Single(static block => block.Contains("dangling=true", StringComparison.Ordinal)),
            docker = $$"""docker() { if [ "$1" = run ]; then "{{Folder}}/engine.sh" "$@"; else podman "$@"; fi; }""";
        Finished found = await CallAsync("in", "sh", "-c", docker + command);
        Assert.Contains("orders-0", found.Lines);
        string volume = found.Lines.TakeWhile(static line => line != "orders-0").Last(static line => line.EndsWith(':'))[..^1];

        await PodmanAsync("rm", "--force", "--time=120", "node");
        await StartNodeAsync([.. variables, $"--volume={volume}:/var/lib/kafka/data", "moldau-kafka"]);
        Assert.Equal(["kept"], await ConsumeAsync());
    }

    [Fact]
    public async Task Compose_hands_the_anonymous_volume_to_the_image_for_cp_kafka()
    {
        await engine.BeginAsync();
        string[] compose = ["compose", Path.Join(Folder, "anonymous.yaml")];
        await CallAsync([.. compose, "up", "--detach", "--wait"]);
        await ProduceAsync("kept");

        await CallAsync([.. compose, "up", "--detach", "--wait", "--force-recreate"]);

        Assert.Equal(["kept"], await ConsumeAsync());
    }

    [Fact]
    public async Task One_of_several_brokers_whose_ZooKeeper_was_removed_is_refused()
    {
        await engine.BeginAsync();
        Finished refused = await TryAsync(
            "run",
            "--rm",
            "--timeout=60",
            "--env=KAFKA_BROKER_ID=1",
            "--env=KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3",
            "moldau-for-cp-kafka"
        );
        Assert.NotEqual(0, refused.ExitCode);
        Assert.Contains("would be alone", refused.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_for_ZooKeeper_without_a_volume_keeps_its_topics_and_runs_scripts_with_sh()
    {
        await engine.BeginAsync();
        string[] compose = ["compose", Path.Join(Folder, "zookeeper.yaml")];
        async Task<Finished> RunAsync(string line) =>
            await CallAsync([.. compose, "exec", "-T", "kafka", "sh", .. line.Split(' '), "--bootstrap-server", "localhost:9092"]);
        await CallAsync([.. compose, "up", "--detach", "--wait"]);
        await ProduceAsync("kept");
        await CallAsync([.. compose, "up", "--detach", "--wait", "--force-recreate"]);

        Assert.Equal(["orders"], (await RunAsync("/opt/kafka/bin/kafka-topics.sh --list")).Lines);
        Assert.Equal(["kept"], await ConsumeAsync());
        Assert.Contains("is alone", (await CallAsync([.. compose, "logs"])).Output, StringComparison.Ordinal);
        Assert.Equal(["No partition reassignments found."], (await RunAsync("/usr/bin/kafka-reassign-partitions --list")).Lines);
        Finished produced =
                await RunAsync("/usr/bin/kafka-producer-perf-test --topic load --num-records 50 --record-size 10 --throughput -1"),
            consumed = await RunAsync("/opt/bitnami/kafka/bin/kafka-consumer-perf-test.sh --topic load --num-records 50 --timeout 60000");
        Assert.StartsWith("50 records sent", produced.Lines[^1], StringComparison.Ordinal);
        Assert.Equal("50", consumed.Lines[^1].Split(", ")[4]);
    }

    [Fact]
    public async Task One_of_several_brokers_for_ZooKeeper_is_refused()
    {
        await engine.BeginAsync();
        string[] variables = ["--env=KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181", "--env=KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3"];
        Finished run = await TryAsync(["run", "--rm", .. variables, "moldau-kafka"]);
        Assert.Equal(3, run.ExitCode);
        Assert.Contains("KAFKA_CONTROLLER_QUORUM_VOTERS", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_log_and_the_doctor_report_a_volume_that_stays_empty()
    {
        await engine.BeginAsync();
        const string Problem = "in /tmp/logs, which is lost with its container, and does not use the volume at /var/lib/kafka/data";
        string log = await StartNodeAsync("--volume=data:/var/lib/kafka/data", "--env=KAFKA_LOG_DIRS=/tmp/logs", "moldau-kafka");
        Assert.Contains(Problem, log, StringComparison.Ordinal);
        Assert.Contains(
            Problem,
            (await TryAsync("in", "podman", "exec", "node", "moldau", "doctor", "--json")).Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_directory_of_another_user_is_refused_with_the_remedy()
    {
        await engine.BeginAsync();
        Finished run = await TryAsync("run", "--rm", "--user=1000", "moldau");
        Assert.Equal(3, run.ExitCode);
        Assert.Contains("user 1000 cannot write to /app/data. Run the container as", run.Errors, StringComparison.Ordinal);
    }

    // Without volumes: Podman gives a new one to the container's user, while Docker keeps the owner and the mode of the image's folder.
    [Fact]
    public async Task Any_user_can_write_to_the_data_folders_of_the_drop_in_image()
    {
        await engine.BeginAsync();
        const string Folders =
            "{/app/data,/moldau-volume,/var/lib/kafka{,/data},/bitnami{,/kafka{,/data}},/tmp/kraft-combined-logs,/var/log/{kafka,confluent},/usr/logs,"
            + "/opt/{,bitnami/}kafka{,/bin,/libs,/logs,/config},/etc/kafka{,/docker,/secrets},/docker-entrypoint-initdb.d}";
        await CallAsync("run", "--rm", "--user=4711:4711", "moldau-for-bitnami-kafka", "sh", "-c", $"touch {Folders}/file");
    }

    [Theory]
    [InlineData("moldau")]
    [InlineData("moldau-kafka")]
    public async Task An_image_has_the_licence_notices(string image)
    {
        await engine.BeginAsync();
        await CallAsync("run", "--name=node", image, "--version");
        foreach (
            (string file, string text) in ((string, string)[])
                [("LICENSE", "Apache License"), ("THIRD-PARTY-NOTICES.txt", "Microsoft.NETCore.App")]
        )
        {
            string copy = cli.PathOf(MoldauCli.NewName("notices"));
            await PodmanAsync("cp", $"node:/app/{file}", copy);
            Assert.Contains(text, await File.ReadAllTextAsync(copy, TestContext.Current.CancellationToken), StringComparison.Ordinal);
        }
    }
}
