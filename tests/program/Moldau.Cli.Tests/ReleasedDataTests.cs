using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>Opens the data directories that released programs have written, and compares the content with what they served.</summary>
public sealed class ReleasedDataTests(MoldauCli cli)
{
    private readonly string folder = cli.PathOf(MoldauCli.NewName("released"));
    private readonly MoldauProgram program = new(MoldauCli.Executable);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("50399a6/clean")]
    [InlineData("50399a6/killed")]
    [InlineData("7739db3/clean")]
    [InlineData("7739db3/killed")]
    [InlineData("8fcaf312/killed")]
    [InlineData("61ca94c8/killed")]
    [InlineData("2dbd0536/killed")]
    [InlineData("900abe9f/killed")]
    [InlineData("869ae27a/clean")]
    [InlineData("869ae27a/killed")]
    public async Task A_data_directory_of_a_released_program_opens_without_loss(string name)
    {
        await using NodeProcess node = await StartAsync(
            name,
            new("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            new("super.users", "User:ANONYMOUS")
        );
        await using KafkaClient client = KafkaClient.Create(node.Setup.Bootstrap);
        string[] expected = await ReleasedArchive.ServedAsync(name, Token),
            data = Lines(await ServedState.DataAsync(client, Token));
        Assert.Equal(expected.Take(data.Length), data);
        Assert.Equal(expected.Skip(data.Length).Order(), (await ServedState.SecurityAsync(client, Token)).Order());
        Assert.Empty(Directory.GetFiles(node.Setup.DataFolder, "moldau.damage", SearchOption.AllDirectories));
        Assert.Empty(Directory.GetFiles(node.Setup.DataFolder, "moldau.quarantine.*"));
    }

    [Theory]
    [InlineData("7739db3/coordinators")]
    [InlineData("869ae27a/coordinators")]
    public async Task Transactions_groups_and_schemas_of_a_released_program_are_served(string name)
    {
        int port = FreePorts.NextPair();
        await using NodeProcess node = await StartAsync(name, new KeyValuePair<string, string>("moldau.registry.listener", $"{port}"));
        await using KafkaClient client = KafkaClient.Create(node.Setup.Bootstrap);
        string[] expected = await ReleasedArchive.ServedAsync(name, Token),
            state = Lines(await ServedState.CoordinatorsAsync(client, Token));
        Assert.Equal(expected.Take(state.Length), state);

        // The other lines have a path of the registry, and the members of its answer that matter.
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        Assert.Equal(10, expected.Length - state.Length);
        foreach (string[] line in expected.Skip(state.Length).Select(static line => line.Split(' ', 2)))
        {
            JsonNode wanted = JsonNode.Parse(line[1])!,
                answer = JsonNode.Parse(await http.GetStringAsync(line[0], Token))!;
            bool isSame = wanted is JsonObject members
                ? members.All(member => JsonNode.DeepEquals(member.Value, answer[member.Key]))
                : JsonNode.DeepEquals(wanted, answer);
            Assert.True(isSame, $"{line[0]}: expected {line[1]}, got {answer.ToJsonString()}");
        }
    }

    [Theory]
    [InlineData("7739db3/cluster")]
    [InlineData("869ae27a/cluster")]
    public async Task The_directories_of_a_released_cluster_open_without_loss(string name)
    {
        await ReleasedArchive.ExtractAsync(name, folder, Token);
        NodeProcess[] nodes =
        [
            .. NodeSetup.OfCluster(folder, 3).Select(setup => new NodeProcess(program, setup with { Settings = ReleasedArchive.Keeping })),
        ];
        try
        {
            foreach (NodeProcess node in nodes)
            {
                Directory.CreateDirectory(node.Setup.Folder);
                Directory.Move(Path.Combine(folder, "c", $"{node.Setup.Seat!.Node}"), node.Setup.DataFolder);
                node.Start();
            }

            await cli.HealthyAsync(nodes);
            await using KafkaClient client = KafkaClient.Create(nodes[0].Setup.Seat!.Addresses);
            Assert.Equal(await ReleasedArchive.ServedAsync(name, Token), Lines(await ServedState.DataAsync(client, Token)));
        }
        finally
        {
            foreach (NodeProcess node in nodes)
                await node.DisposeAsync();
        }
    }

    private async Task<NodeProcess> StartAsync(string name, params KeyValuePair<string, string>[] settings)
    {
        await ReleasedArchive.ExtractAsync(name, folder, Token);
        var setup = new NodeSetup(folder, FreePorts.NextPair()) { Settings = ReleasedArchive.Keeping.Concat(settings).ToDictionary() };
        return await NodeProcess.StartedAsync(program, setup, Token);
    }

    private static string[] Lines(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
