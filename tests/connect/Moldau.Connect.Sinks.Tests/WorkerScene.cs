using System.Diagnostics;
using System.Text;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.Connect.Postgres;
using Moldau.ObjectStores.S3;
using Moldau.Processes;
using Moldau.Schemas;
using Moldau.Testing;

namespace Moldau.Connect.Sinks.Tests;

/// <summary>Runs a broker with a schema registry, and a worker with the built-in connectors that may use a temporary folder.</summary>
internal sealed class WorkerScene : IAsyncDisposable
{
    public string Folder { get; } = Directory.CreateTempSubdirectory("moldau-sinks-").FullName;

    public TestKafka Kafka { get; private init; } = null!;

    public TestConnect Worker { get; private set; } = null!;

    public static async Task<WorkerScene> StartAsync()
    {
        WorkerScene scene = new() { Kafka = await TestKafka.StartAsync(new TestKafkaOptions { SchemaRegistry = true }) };
        scene.Worker = await scene.Kafka.StartConnectAsync(
            new ConnectPlugins().AddSinks(new S3StoreProvider()).AddPostgres(),
            Config($"moldau.allowed.paths={scene.Folder}")
        );
        return scene;
    }

    /// <summary>Writes values that have the Avro schema with these fields.</summary>
    public async Task ProduceAvroAsync(string topic, string fields, params IEnumerable<(long TimeMs, object[] Values)> records)
    {
        using SchemaRegistryClient registry = new(Kafka.SchemaRegistryUrl);
        int id = await registry.RegisterAsync(
            $"{topic}-value",
            ParsedSchema.Parse(SchemaType.Avro, $$"""{"type":"record","name":"Row","fields":[{{fields}}]}""")
        );
        await ProduceAsync(topic, records.Select(record => (record.TimeMs, SchemaWire.Frame(id, SchemaWire.Avro(record.Values)))));
    }

    public Task ProduceTextAsync(string topic, params IEnumerable<string> values) =>
        ProduceAsync(topic, values.Select(static value => (1_706_933_106_789, Encoding.UTF8.GetBytes(value))));

    /// <summary>Waits until a destination has the expected lines. It may fail to answer before that.</summary>
    public async Task AssertBecomesAsync(string[] expected, Func<Task<IEnumerable<string>>> read)
    {
        (PollPace pace, string[] actual) = (new(TimeSpan.FromMilliseconds(200)), []);
        for (long began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began).TotalSeconds < 90; await pace.PauseAsync(default))
        {
            if (await Xunit.Record.ExceptionAsync(async () => actual = [.. await read()]) is null && actual.SequenceEqual(expected))
                return;
        }
        TestContext.Current.TestOutputHelper?.WriteLine(await Worker.Http.GetStringAsync("connectors?expand=status"));
        TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', actual));
        Assert.Equal(expected, await read());
    }

    public async ValueTask DisposeAsync()
    {
        await Worker.DisposeAsync();
        await Kafka.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }

    private async Task ProduceAsync(string topic, IEnumerable<(long TimeMs, byte[] Value)> records)
    {
        await Kafka.CreateTopicAsync(topic, configuration: Config("retention.ms=-1"));
        await using Producer producer = new(Kafka.Client);
        foreach ((long timeMs, byte[] value) in records)
            await producer.EnqueueAsync(
                new ProducerRecord(topic, default, value) { Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(timeMs) }
            );
        await producer.FlushAsync();
    }
}
