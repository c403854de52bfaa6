using Moldau.Processes;
using static Moldau.Cli.Tests.Deployment.Containers.ContainerEngine;

namespace Moldau.Cli.Tests.Deployment.Containers;

/// <summary>Runs Compose files with Docker Compose.</summary>
[Collection(nameof(ContainerEngine))]
[Trait("category", "long")]
public sealed class ComposeFileTests(ContainerEngine engine)
{
    [Fact]
    public async Task Three_nodes_keep_their_records_while_the_leader_is_killed()
    {
        await engine.BeginAsync();
        string[] compose = ["compose", Path.Join(RepositoryFolder.Root, "deploy", "compose.yaml")],
            moldau = [.. compose, "exec", "-T", "moldau2", "moldau"];
        await CallAsync([.. compose, "up", "--detach", "--wait"]);
        await CallAsync([
            .. moldau,
            "kafka-topics",
            "--bootstrap-server=moldau2:9092",
            "--create",
            "--topic=orders",
            "--replica-assignment=1:2:3",
        ]);
        await ProduceAsync("first");
        await CallAsync([.. compose, "kill", "moldau1"]);
        await CallAsync([.. compose, "rm", "--stop", "--force", "moldau1"]);
        await ProduceAsync("second", "localhost:9093");
        Assert.Equal(["first", "second"], await ConsumeAsync("localhost:9094"));

        await CallAsync([.. compose, "up", "--detach", "--wait", "moldau1"]);
        await CallAsync([.. moldau, "cluster", "wait"]);
        Assert.Equal(["first", "second"], await ConsumeAsync());
    }

    [Fact]
    public async Task A_worker_of_a_file_for_Connect_runs_a_connector_that_another_container_creates()
    {
        await engine.BeginAsync();
        string[] compose = ["compose", Path.Join(Folder, "connect.yaml")];
        Finished init = await TryAsync([.. compose, "run", "-T", "--rm", "init"]);
        Assert.True(init.ExitCode == 0, init.Output + init.Errors + (await CallAsync([.. compose, "logs"])).Output);
        Assert.Equal("root:x:0:", init.Lines[^1]);
    }

    [Theory]
    [InlineData("apache")]
    [InlineData("confluent")]
    [InlineData("bitnami")]
    public async Task A_file_for_another_image_passes_its_health_check_runs_its_init_container_and_keeps_its_records(string vendor)
    {
        await engine.BeginAsync();
        string[] compose = ["compose", Path.Join(Folder, $"{vendor}.yaml")];
        Finished init = await TryAsync([.. compose, "run", "-T", "--rm", "init"]);
        Assert.True(init.ExitCode == 0, init.Output + init.Errors + (await CallAsync([.. compose, "logs"])).Output);
        Assert.Contains("Created topic orders.", init.Lines);

        await CallAsync([.. compose, "down"]);
        await CallAsync([.. compose, "up", "--detach", "--wait", "kafka"]);
        Assert.Equal(["from init"], await ConsumeAsync());
    }
}
