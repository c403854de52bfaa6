using System.Text.Json;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Clusters;

/// <summary>Runs commands against a development cluster of two nodes.</summary>
internal sealed class TwoBrokers(MoldauCli cli, string servers)
{
    private int marks;

    /// <summary>Gets the option that directs a command to the cluster.</summary>
    public string[] Bootstrap => ["--bootstrap", servers];

    /// <summary>Starts a cluster, uses it and stops it.</summary>
    public static Task UseAsync(MoldauCli cli, Func<TwoBrokers, Task> use)
    {
        int port = FreePorts.NextForDev(2);
        return DevCluster.RunAsync(
            ["dev", "--nodes", "2", "--data", cli.PathOf(MoldauCli.NewName("dev")), "--listen", $"127.0.0.1:{port}"],
            _ => use(new TwoBrokers(cli, $"127.0.0.1:{port},127.0.0.1:{port + 1}"))
        );
    }

    /// <summary>Runs a command that must succeed.</summary>
    public async Task<Finished> RunAsync(params string[] arguments) => (await cli.RunAsync([.. arguments, .. Bootstrap])).Succeeded();

    /// <inheritdoc cref="MoldauCli.JsonAsync"/>
    public Task<JsonElement> JsonAsync(params string[] arguments) => cli.JsonAsync([.. arguments, .. Bootstrap]);

    /// <summary>Waits until both brokers have applied all earlier changes of the metadata: they show a later one.</summary>
    public async Task CatchUpAsync()
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(TimeSpan.FromMinutes(1));
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        await using KafkaClient client = KafkaClient.Create(servers);
        var mark = new ConfigChange("log.cleaner.backoff.ms", ConfigOperation.Set, $"{20_000 + ++marks}");
        await client.Admin.Configs.AlterAsync(new ConfigResource(ConfigResourceType.Broker, ""), [mark], cancellation: deadline.Token);
        while (!await ShowsMarkAsync("1") || !await ShowsMarkAsync("2"))
            await pace.WaitForNextTickAsync(deadline.Token);

        async Task<bool> ShowsMarkAsync(string broker) =>
            (
                await client.Admin.Configs.DescribeAsync(
                    new ConfigResource(ConfigResourceType.Broker, broker),
                    cancellation: deadline.Token
                )
            ).Any(entry => (entry.Name, entry.Value) == (mark.Name, mark.Value));
    }
}
