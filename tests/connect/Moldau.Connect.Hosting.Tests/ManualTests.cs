using Moldau.Connect.Configuration;
using Moldau.Connect.Data;
using Moldau.Connect.Sources;
using Moldau.Testing;

namespace Moldau.Connect.Hosting.Tests;

/// <summary>Has the samples of docs/dotnet/connectors.md.</summary>
public sealed class ManualTests
{
    [Fact]
    public async Task The_sample_connector_runs_in_a_test_cluster()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        ConnectPlugins plugins = new ConnectPlugins().AddConnector("com.example.CounterSource", () => new CounterSource());
        await using TestConnect connect = await kafka.StartConnectAsync(plugins);

        await connect.RunAsync("counter", new Dictionary<string, string> { ["connector.class"] = "CounterSource", ["topic"] = "numbers" });

        Assert.Contains("\"payload\":1", (await kafka.NextAsync("numbers")).Value);
    }

    [Fact]
    public async Task The_sample_host_reports_a_missing_file() => Assert.Equal(2, await HostAsync(["no-such-file.properties"]));

    private static async Task<int> HostAsync(string[] args)
    {
        ConnectPlugins plugins = new ConnectPlugins()
            .AddConnector("com.example.CounterSource", () => new CounterSource())
            .AddTransformation("com.example.DropKey", record => record with { KeySchema = null, Key = null });
        return await ConnectHost.RunAsync(args, plugins);
    }
}

internal sealed class CounterSource : SourceConnector
{
    public override ConfigDef Config { get; } = new ConfigDef().Require("topic", ConfigType.String, "The topic to write to.");

    public override SourceTask CreateTask() => new CounterTask();
}

internal sealed class CounterTask : SourceTask
{
    private readonly Dictionary<string, object?> partition = new() { ["counter"] = "main" };
    private string topic = "";
    private long last;

    public override async ValueTask StartAsync(ConnectConfig config, ISourceTaskContext context, CancellationToken cancellation)
    {
        topic = config.GetString("topic");
        last = (long?)(await context.ReadOffsetAsync(partition, cancellation))?["last"] ?? 0;
    }

    public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellation)
    {
        await Task.Delay(100, cancellation);
        Dictionary<string, object?> offset = new() { ["last"] = ++last };
        return [new SourceRecord(partition, offset, topic) { ValueSchema = Schema.Int64, Value = last }];
    }
}
