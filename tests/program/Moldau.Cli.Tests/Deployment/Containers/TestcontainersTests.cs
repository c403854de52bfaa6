using DotNet.Testcontainers.Images;
using Testcontainers.Kafka;
using static Moldau.Cli.Tests.Deployment.Containers.ContainerEngine;

namespace Moldau.Cli.Tests.Deployment.Containers;

/// <summary>Starts the drop-in image with the Kafka module of Testcontainers for .NET, and with the steps of those for Java and Go.</summary>
[Collection(nameof(ContainerEngine))]
[Trait("category", "long")]
public sealed class TestcontainersTests(ContainerEngine engine)
{
    private const string KRaft =
            """
                export KAFKA_NODE_ID=1 KAFKA_PROCESS_ROLES=broker,controller KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9094
                export KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER KAFKA_LISTENERS+=,CONTROLLER://0.0.0.0:9094 CLUSTER_ID=4L6g3nShT-eMCtK--X86sw
                export KAFKA_LISTENER_SECURITY_PROTOCOL_MAP+=,CONTROLLER:PLAINTEXT

                """,
        Java = KRaft + "/etc/kafka/docker/run",
        JavaWithZooKeeper =
            """
                export KAFKA_ZOOKEEPER_CONNECT=localhost:2181
                echo clientPort=2181 > zookeeper.properties
                zookeeper-server-start zookeeper.properties &
                echo > /etc/confluent/docker/ensure
                /etc/confluent/docker/run
                """,
        Go =
            KRaft
            + """
                cd /etc/confluent/docker
                . ./bash-config
                sed -i /KAFKA_ZOOKEEPER_CONNECT/d configure
                echo 'kafka-storage format --ignore-formatted -t "$(kafka-storage random-uuid)" -c /etc/kafka/kafka.properties' >> configure
                ./configure
                ./launch
                """;

    [Theory]
    [InlineData("moldau-for-apache-kafka", null, false)]
    [InlineData("moldau-kafka", KafkaVendor.Confluent, true)]
    [InlineData("moldau-kafka", KafkaVendor.Confluent, false)]
    public async Task The_unchanged_package_starts_the_image(string image, KafkaVendor? vendor, bool asksForKRaft)
    {
        await engine.BeginAsync();
        string[] values = (await CallAsync("in", "printenv", "DOCKER_HOST", "DOCKER_CONFIG", "ENGINE_CGROUP")).Lines;
        // Before the first use of the package, which would otherwise look for the engine of this machine.
        Environment.SetEnvironmentVariable("DOCKER_HOST", values[0]);
        Environment.SetEnvironmentVariable("DOCKER_CONFIG", values[1]);
        Environment.SetEnvironmentVariable("TESTCONTAINERS_RYUK_DISABLED", "true");
        Environment.SetEnvironmentVariable("TESTCONTAINERS_HOST_OVERRIDE", "127.0.0.1");
        KafkaBuilder builder = new KafkaBuilder(image)
            .WithImagePullPolicy(PullPolicy.Never)
            .WithCreateParameterModifier(container => container.HostConfig!.CgroupParent = values[2]);
        builder = vendor is { } named ? builder.WithVendor(named) : builder;
        await using KafkaContainer kafka = (asksForKRaft ? builder.WithKRaft() : builder).Build();
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        await kafka.StartAsync(deadline.Token);

        await ProduceAsync("hello", kafka.GetBootstrapAddress());
        Assert.Equal(["hello"], await ConsumeAsync(kafka.GetBootstrapAddress()));
    }

    [Theory]
    [InlineData(Java, "Transitioning from RECOVERY to RUNNING")]
    [InlineData(JavaWithZooKeeper, "[KafkaServer id=1] started")]
    [InlineData(Go, "Transitioning from RECOVERY to RUNNING")]
    public async Task The_steps_of_the_other_modules_lead_to_the_line_that_they_wait_for(string steps, string awaited)
    {
        await engine.BeginAsync();
        string log = await StartNodeAsync(
            "--env=KAFKA_BROKER_ID=1",
            "--env=KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:9092,BROKER://0.0.0.0:9093",
            "--env=KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092,BROKER://localhost:9093",
            "--env=KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,BROKER:PLAINTEXT",
            "--env=KAFKA_INTER_BROKER_LISTENER_NAME=BROKER",
            "--env=KAFKA_REST_BOOTSTRAP_SERVERS=localhost:9093",
            "moldau-kafka",
            "sh",
            "-c",
            steps
        );
        Assert.Contains(awaited, log, StringComparison.Ordinal);
        await ProduceAsync("hello");
        Assert.Equal(["hello"], await ConsumeAsync());
    }
}
