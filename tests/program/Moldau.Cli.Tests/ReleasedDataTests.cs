using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>
/// Opens the data directories in <c>Released</c>, which released programs have written, and compares the content with what they served.
/// </summary>
public sealed class ReleasedDataTests(MoldauCli cli)
{
    // The data is older than every retention time.
    private static readonly Dictionary<string, string> Keeping = new()
    {
        ["log.retention.ms"] = "-1",
        ["log.cleaner.enable"] = "false",
        ["offsets.retention.minutes"] = $"{int.MaxValue}",
    };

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
        string[] expected = await ServedAsync(name),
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
        string[] expected = await ServedAsync(name),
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
        await ExtractAsync(name, folder, Token);
        NodeProcess[] nodes =
        [
            .. NodeSetup.OfCluster(folder, 3).Select(setup => new NodeProcess(program, setup with { Settings = Keeping })),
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
            Assert.Equal(await ServedAsync(name), Lines(await ServedState.DataAsync(client, Token)));
        }
        finally
        {
            foreach (NodeProcess node in nodes)
                await node.DisposeAsync();
        }
    }

    /// <summary>Extracts one of the archives. That of a single node has the folder <c>data</c>.</summary>
    internal static async Task ExtractAsync(string name, string folder, CancellationToken token)
    {
        await using Stream archive = File.OpenRead(PathOf($"{name}.tar.gz"));
        await using var content = new GZipStream(archive, CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(content, Directory.CreateDirectory(folder).FullName, overwriteFiles: false, token);
    }

    private async Task<NodeProcess> StartAsync(string name, params KeyValuePair<string, string>[] settings)
    {
        await ExtractAsync(name, folder, Token);
        var setup = new NodeSetup(folder, FreePorts.NextPair()) { Settings = Keeping.Concat(settings).ToDictionary() };
        return await NodeProcess.StartedAsync(program, setup, Token);
    }

    private static Task<string[]> ServedAsync(string name) => File.ReadAllLinesAsync(PathOf($"{name}.txt"), Token);

    private static string[] Lines(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private static string PathOf(string file) =>
        Path.Combine(RepositoryFolder.Root, "tests", "program", "Moldau.Cli.Tests", "Released", file);
}
