using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Processes;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

public sealed class SignalTopicTests(Servers servers) : IDisposable
{
    private const string Topic = "shop-signal";

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-signals-");

    [Fact]
    public void The_channel_is_off_although_its_brokers_are_named()
    {
        Dictionary<string, string> config = new()
        {
            ["database.hostname"] = "127.0.0.1",
            ["database.user"] = "capture",
            ["database.dbname"] = "shop",
            ["topic.prefix"] = "shop",
            ["signal.kafka.bootstrap.servers"] = "127.0.0.1:9092",
        };

        Assert.Null(new Settings(PostgresKeys.All.Parse(config)).Signals.Topic);
    }

    [Fact]
    [Trait("category", "full")]
    public async Task A_signal_for_this_connector_takes_effect_once_also_across_a_restart()
    {
        NodeSetup setup = new(folder.FullName, FreePorts.NextPair());
        await using NodeProcess broker = await NodeProcess.StartedAsync(new MoldauProgram(MoldauProgram.BuiltExecutable()), setup, Token);
        await using KafkaClient client = KafkaClient.Create(setup.Bootstrap);
        await client.Admin.Topics.CreateAsync([new NewTopic(Topic, 1, 1)], cancellation: Token);
        await using Producer producer = new(client);
        await using Capture capture = await servers.NewAsync(
            "CREATE TABLE items (id int PRIMARY KEY); INSERT INTO items SELECT generate_series(1, 5)",
            "snapshot.mode=no_data",
            "signal.enabled.channels=kafka",
            $"signal.kafka.bootstrap.servers={setup.Bootstrap}"
        );
        await SendAsync(producer, "other", Execute("id < 3"));
        await SendAsync(producer, "shop", Execute("id > 3"));

        await capture.StartAsync();
        Assert.Equal("r4 r5", await ReadAllSignalsAsync(capture, producer));

        await capture.StartAsync();
        Assert.Equal("", await ReadAllSignalsAsync(capture, producer));
    }

    public void Dispose() => folder.Delete(recursive: true);

    private static string Execute(string condition) =>
        $$$"""{"type": "execute-snapshot", "data": {"data-collections": ["public.items"], "additional-condition": "{{{condition}}}"}}""";

    private static async Task SendAsync(Producer producer, string key, string value) =>
        await await producer.EnqueueAsync(new(Topic, Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value)), Token);

    // The warning for an invalid signal shows that the task has reached the end of the topic.
    private static async Task<string> ReadAllSignalsAsync(Capture capture, Producer producer)
    {
        capture.Warnings.Clear();
        await SendAsync(producer, "shop", "no JSON");
        List<SourceRecord> records = [];
        while (!capture.Warnings.Any(static warning => warning.StartsWith("Refused the signal", StringComparison.Ordinal)))
            records.AddRange(await capture.Driver!.PollAsync(Token));
        records.AddRange(await capture.SettleAsync());
        return string.Join(' ', records.Select(Brief));
    }
}
