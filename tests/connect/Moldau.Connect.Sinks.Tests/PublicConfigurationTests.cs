using System.Text.Json.Nodes;
using Moldau.Connect.Configuration;
using Moldau.Connect.Postgres;
using Moldau.ObjectStores.S3;
using Moldau.Processes;

namespace Moldau.Connect.Sinks.Tests;

/// <summary>Validates configurations from public repositories, as they are.</summary>
public sealed class PublicConfigurationTests
{
    private static readonly ConnectPlugins Plugins = new ConnectPlugins().AddSinks(new S3StoreProvider()).AddPostgres();

    public static TheoryData<int> Accepted => [17, 18, 19, 21, 24, 25, 26, 27, 28, 29, 30, 31, 33];

    [Theory]
    [MemberData(nameof(Accepted))]
    public async Task A_configuration_is_accepted(int number) =>
        Assert.DoesNotContain(await Validate(number), static problem => !problem.IsWarning);

    [Theory]
    [InlineData(20, "value.converter.schemas.enable", "plain JSON has none")]
    [InlineData(22, "connection.url", "one of mysql")]
    [InlineData(32, "hdfs.url", "webhdfs://hdfs.example:9870")]
    public async Task A_configuration_is_refused_with_its_cause(int number, string key, string cause)
    {
        ConfigProblem problem = Assert.Single(await Validate(number));

        Assert.Equal((key, false), (problem.Key, problem.IsWarning));
        Assert.Contains(cause, problem.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("changeme", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_configuration_for_HDFS_is_accepted_with_an_address_of_WebHDFS() =>
        Assert.Empty(await Validate(32, ("hdfs.url", "webhdfs://hdfs.example:9870")));

    [Fact]
    public async Task A_path_format_without_its_partitioner_gets_a_warning() =>
        Assert.Equal("path.format", Assert.Single(await Validate(29)).Key);

    internal static async Task<Dictionary<string, string>> ReadAsync(int number)
    {
        string? folder = PeerLocator.InShared("connect/configs");
        Assert.SkipWhen(folder is null, PeerLocator.AbsenceOf("connect/configs"));
        JsonObject json = JsonNode.Parse(await File.ReadAllTextAsync(Directory.GetFiles(folder!, $"{number}-*")[0]))!["config"]!.AsObject();
        return json.ToDictionary(static entry => entry.Key, static entry => $"{entry.Value}");
    }

    private static async Task<IReadOnlyList<ConfigProblem>> Validate(int number, params (string Key, string Value)[] changes)
    {
        Dictionary<string, string> config = await ReadAsync(number);
        Array.ForEach(changes, change => config[change.Key] = change.Value);
        await using SinkTaskDriver driver = new(Plugins, config);
        return await driver.ValidateAsync();
    }
}
