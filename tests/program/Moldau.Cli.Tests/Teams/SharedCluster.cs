using System.Text.Json.Nodes;
using Moldau.Cli.Tests.Manual;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Processes;
using Moldau.Testing;

namespace Moldau.Cli.Tests.Teams;

/// <summary>Represents three nodes with an operator and the users of two teams, which run the commands of the guide.</summary>
internal sealed class SharedCluster(TestKafka kafka) : IAsyncDisposable
{
    public const string Operator = "operator",
        Billing = "billing-app",
        Fraud = "fraud-app";

    private const string Password = "secret";

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-teams-");

    /// <summary>Gets the files of the guide: the team, its topics, and a second team that reads one.</summary>
    public static string[] Examples { get; } =
    [.. ManualPage.Read("docs/tasks/teams.md").Split("```yaml\n").Skip(1).Select(static rest => rest.Split("```")[0])];

    public TestKafka Kafka => kafka;

    /// <summary>Starts the nodes, and applies the team of the guide.</summary>
    public static async Task<SharedCluster> StartAsync()
    {
        var options = new TestKafkaOptions
        {
            Nodes = 3,
            Users = new[] { Operator, Billing, Fraud }.ToDictionary(static user => user, static _ => Password),
            Configuration = new Dictionary<string, string>
            {
                ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                ["super.users"] = $"User:ANONYMOUS;User:{Operator}",
            },
        };
        var cluster = new SharedCluster(await TestKafka.StartAsync(options));
        await cluster.ApplyAsync(Operator, Examples[0]);
        await using KafkaClient tenant = cluster.ClientOf(Billing);
        await UntilAsync(async () =>
            (await tenant.Admin.Topics.CreateAsync([new NewTopic("billing.probe", 1, -1)], validateOnly: true))[0].ReplicationFactor == 3
        );
        return cluster;
    }

    /// <summary>Waits for what the brokers learn a moment after the controller.</summary>
    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!await condition())
            await timer.WaitForNextTickAsync(timeout.Token);
    }

    public KafkaClient ClientOf(string user) =>
        KafkaClient.Create(
            ClientOptions.For(kafka.BootstrapServers) with
            {
                Security = new KafkaProperties(PropertiesOf(user)).ToSecurity(),
            }
        );

    public async Task<Finished> ApplyAsync(string user, string file, params string[] options) =>
        (await RunAsync(user, file, ["apply", "-f", "-", .. options])).Succeeded();

    public async Task<JsonNode> JsonAsync(string user, params string[] arguments) =>
        JsonNode.Parse((await RunAsync(user, "", [.. arguments, "--json"])).Succeeded().Output)!;

    public async Task<Finished> RunAsync(string user, string input, params string[] arguments)
    {
        string properties = Path.Join(folder.FullName, user);
        await File.WriteAllTextAsync(
            properties,
            $"""
            security.protocol=SASL_PLAINTEXT
            sasl.mechanism=PLAIN
            sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="{user}" password="{Password}";
            """
        );
        return await ChildProcess.RunAsync(
            MoldauCli.Executable,
            [.. arguments, "--command-config", properties],
            input,
            new Dictionary<string, string> { ["MOLDAU_BOOTSTRAP"] = kafka.BootstrapServers },
            TimeSpan.FromMinutes(2),
            TestContext.Current.CancellationToken
        );
    }

    public async ValueTask DisposeAsync()
    {
        await kafka.DisposeAsync();
        folder.Delete(recursive: true);
    }

    private Dictionary<string, string> PropertiesOf(string user) => new(kafka.ClientProperties) { ["sasl.username"] = user };
}
