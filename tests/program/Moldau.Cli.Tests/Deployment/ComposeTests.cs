using Moldau.Processes;
using YamlDotNet.RepresentationModel;

namespace Moldau.Cli.Tests.Deployment;

/// <summary>Runs the commands and health checks in deploy/compose.yaml as processes.</summary>
public sealed class ComposeTests : IAsyncLifetime
{
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-compose-").FullName;
    private readonly LoopbackNetwork network = new();
    private readonly List<NodeProcess> nodes = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Clients_on_the_host_and_in_other_containers_reach_the_nodes_the_registry_and_the_console()
    {
        var services = (YamlMappingNode)YamlFile.Read("compose.yaml")[0]["services"];
        foreach ((YamlNode name, YamlNode service) in services)
        {
            foreach (string mapping in service["ports"].Texts())
                network.Publish($"{name}", mapping);
        }

        foreach ((YamlNode name, YamlNode service) in services)
            Start($"{name}", service);
        Assert.Equal(3, nodes.Count);

        foreach ((YamlNode name, YamlNode service) in services)
            await HealthyAsync($"{name}", service["healthcheck"]["test"].Texts());

        string outside = network.Translate("", "localhost:9092,localhost:9093,localhost:9094"),
            inside = network.Translate("", "moldau1:9092");
        (await RunAsync("hello", "produce", "greetings", "--bootstrap", outside)).Succeeded();
        string[] read = (await RunAsync(null, "consume", "greetings", "--from", "beginning", "--exit-at-end", "--bootstrap", inside))
            .Succeeded()
            .Lines;
        Assert.Equal(["hello"], read);

        using var http = new HttpClient();
        await WebVisit.CheckRegistryAsync(http, $"http://{network.Translate("", "localhost:8081")}", "admin", "admin");
        await WebVisit.CheckConsoleAsync(http, $"http://{network.Translate("", "localhost:8080")}", "admin", "admin", "greetings");
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (NodeProcess node in nodes)
            await node.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    private void Start(string name, YamlNode service)
    {
        string data = Path.Combine(folder, name);
        Dictionary<string, string> volumes = new() { [Assert.Single(service["volumes"].Texts()).Split(':')[1]] = data };
        var program = new ContainerProgram(name, service["command"].Texts(), network, volumes);
        var node = new NodeProcess(program, new NodeSetup(data, network.PortOf(name, 9092)));
        nodes.Add(node);
        node.Start();
    }

    private async Task HealthyAsync(string name, IReadOnlyList<string> check)
    {
        Assert.Equal(["CMD", "/app/moldau"], check.Take(2));
        // In the container the port is the default of the command.
        string[] command = [.. check.Skip(2), "--metrics", $"{network.PortOf(name, 9404)}"];
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        deadline.CancelAfter(Limits.NodeStart);
        var pace = new PollPace(TimeSpan.FromMilliseconds(200));
        while ((await RunAsync(null, command)).ExitCode != 0)
            await pace.PauseAsync(deadline.Token);
    }

    private static Task<Finished> RunAsync(string? input, params string[] arguments) =>
        ChildProcess.RunAsync(MoldauCli.Executable, arguments, input, timeout: TimeSpan.FromMinutes(1), token: Cancellation);
}
