using System.Xml.Linq;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment;

/// <summary>Tests what src/Moldau/Container.props says about the image.</summary>
public sealed class ImageTests(MoldauCli cli)
{
    private readonly XDocument image = XDocument.Load(Path.Combine(RepositoryFolder.Root, "src", "Moldau", "Container.props"));

    private string[] Variables =>
        [
            .. from item in image.Descendants("ContainerEnvironmentVariable")
            let name = item.Attribute("Include")!.Value
            where name != "PATH"
            select $"{name}={item.Attribute("Value")!.Value}",
        ];

    [Fact]
    public void The_drop_in_image_has_the_same_defaults()
    {
        string[] words = File.ReadAllText(Path.Combine(RepositoryFolder.Root, "deploy", "image", "Containerfile")).Split(' ', '\n');
        Assert.Empty(Variables.Except(words));
    }

    [Fact]
    public void The_user_is_not_root_and_is_that_of_the_pods()
    {
        string user = Assert.Single(image.Descendants("ContainerUser")).Value,
            manifests = File.ReadAllText(Path.Combine(RepositoryFolder.Root, "deploy", "kubernetes", "moldau.yaml"));
        Assert.Matches("^[1-9][0-9]*$", user);
        Assert.Contains($"runAsUser: {user}", manifests, StringComparison.Ordinal);
        Assert.Equal(user, $"{YamlFile.Read("helm", "moldau", "values.yaml")[0]["podSecurityContext"]["runAsUser"]}");
    }

    [Fact]
    public async Task With_a_further_argument_the_node_uses_the_volume_and_passes_the_health_check()
    {
        const string Name = "moldau";
        string[] arguments =
        [
            .. image.Descendants("ContainerDefaultArgs").SelectMany(static item => item.Attribute("Include")!.Value.Split(';')),
            "--log-format=json",
        ];
        // The image would continue the node of an Apache Kafka on this machine.
        Assert.SkipWhen(
            ((string[])["/bitnami", "/var/lib/kafka", "/tmp/kafka-logs", "/tmp/kraft-combined-logs"]).Any(Directory.Exists),
            "not on this machine: it has a data directory of Kafka"
        );
        var network = new LoopbackNetwork();
        network.Publish(Name, "127.0.0.1:9092:9092");
        string data = cli.PathOf(MoldauCli.NewName("image"));
        var program = new ContainerProgram(Name, arguments, network, new Dictionary<string, string> { ["/app/data"] = data })
        {
            Variables = [.. Variables, $"XDG_DATA_HOME={data}-home"],
        };
        await using var node = new NodeProcess(program, new NodeSetup(data, network.PortOf(Name, 9092)));
        node.Start();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(Limits.NodeStart);
        // In the container the port is the default of the command.
        var pace = new PollPace(TimeSpan.FromMilliseconds(200));
        while ((await cli.RunAsync("health", "--metrics", $"{network.PortOf(Name, 9404)}")).ExitCode != 0)
            await pace.PauseAsync(deadline.Token);
        Assert.True(File.Exists(Path.Join(data, "meta.properties")));
    }
}
