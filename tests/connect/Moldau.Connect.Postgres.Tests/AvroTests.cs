using System.Buffers.Binary;
using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>
/// Posts the public configurations that use Avro to Debezium 2.7 and to <c>moldau connect</c>, and compares the bytes of their records. Both
/// read one database and share a registry, so equal ids prove equal schemas.
/// </summary>
[Trait("category", "long")]
public sealed partial class AvroTests(Servers servers) : IDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-avro-");
    private readonly string registry = $"http://127.0.0.1:{FreePorts.NextRange(1)}";
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });

    [Theory]
    [InlineData("03-postgres-filtered-unwrap", "tenants", "")]
    [InlineData("07-postgres-added-fields", "orders", "")]
    [InlineData("08-postgres-avro", "drivers", "CREATE PUBLICATION debezium_pub FOR TABLE drivers")]
    public async Task Records_and_schemas_are_those_of_Debezium(string file, string table, string setup)
    {
        string? path = PeerLocator.InShared($"connect/configs/{file}.json");
        Assert.SkipWhen(path is null, PeerLocator.AbsenceOf("connect"));
        JsonObject names = new() { ["main"] = table };
        // Debezium 2.7 cuts a default at its quote, and misses a label that is added to an enum. GoldenTests cover both.
        await using Capture capture = await servers.NewAsync(GoldenTests.Script("tables.sql", names).Replace("it''s", "its") + setup);
        string[] changes = GoldenTests.Script("changes.sql", names).Replace("c_enum = 'new'", "c_enum = 'sad'").Split('\n')[1..^1];
        await using Side java = new(this, "2.7"),
            own = new(this, null);
        foreach (Side side in (Side[])[java, own])
            await side.StartAsync(JsonNode.Parse(await File.ReadAllTextAsync(path, Token))!, capture);

        // Debezium reads defaults and constraints from the catalog of the moment, so it has to catch up before the catalog changes.
        int firstDdl = Array.FindIndex(changes, static line => line.Contains("ADD COLUMN", StringComparison.Ordinal));
        foreach ((string[] part, int id) in ((string[], int)[])[(changes[..firstDdl], 90), (changes[firstDdl..], 91)])
        {
            await capture.SqlAsync([.. part.Where(static line => !line.Contains("ADD VALUE", StringComparison.Ordinal))]);
            await capture.SqlAsync($"INSERT INTO {table} (id, code) VALUES ({id}, 'mark {id}')");
            await Task.WhenAll(java.ReadUntilAsync($"mark {id}"), own.ReadUntilAsync($"mark {id}"));
        }

        (string[] expected, string[] actual) = (await java.FinishAsync(), await own.FinishAsync());
        string[] differences = [.. expected.Zip(actual, GoldenTests.Difference).OfType<string>().Distinct().Take(8)];
        Assert.True(differences.Length == 0, string.Join('\n', differences));
        Assert.Equal(expected.Length, actual.Length);
        TestContext.Current.TestOutputHelper?.WriteLine($"{expected.Length} records");
    }

    public void Dispose()
    {
        http.Dispose();
        folder.Delete(recursive: true);
    }

    // The keys with which NULL becomes a column's default, as in Java's worker.
    private static string[] ReplacingNulls(JsonObject config) =>
        [
            "key.converter.ignore.default.for.nullables",
            "value.converter.ignore.default.for.nullables",
            .. from alias in $"{config["transforms"]}".Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            select $"transforms.{alias}.replace.null.with.default",
        ];

    // The field __source_ts_ms after the operation "r".
    [GeneratedRegex("(?<=02027202)[0-9A-F]{12}")]
    private static partial Regex SnapshotTime();

    private async Task<string> ShowAsync(NullableBytes bytes, bool withData)
    {
        if (!bytes.HasValue)
            return "null";
        int id = BinaryPrimitives.ReadInt32BigEndian(bytes.Span[1..]);
        string data = withData ? SnapshotTime().Replace(Convert.ToHexString(bytes.Span), "") : Text(id);
        return $"{JsonNode.Parse(await http.GetStringAsync($"{registry}/schemas/ids/{id}", Token))!["schema"]} {data}";
    }

    /// <summary>Represents a worker with a broker of its own.</summary>
    private sealed class Side(AvroTests test, string? debezium) : IAsyncDisposable
    {
        private readonly List<(string Place, NullableBytes Key, NullableBytes Value, string Headers)> records = [];
        private readonly string name = debezium is null ? "own" : "java";
        private NodeProcess? broker;
        private Worker? worker;
        private KafkaClient? client;
        private string connector = "";

        public async Task StartAsync(JsonNode body, Capture capture)
        {
            NodeSetup setup = new(Path.Join(test.folder.FullName, name), FreePorts.NextPair())
            {
                Settings = debezium is null ? [] : new Dictionary<string, string> { ["moldau.registry.listener"] = test.registry },
            };
            broker = await NodeProcess.StartedAsync(new MoldauProgram(MoldauProgram.BuiltExecutable()), setup, Token);
            string[] avro =
            [
                "converter=io.confluent.connect.avro.AvroConverter",
                $"converter.schema.registry.url={test.registry}",
                "converter.ignore.default.for.nullables=false",
            ];
            worker = new(
                setup.Folder + "-worker",
                setup.Bootstrap,
                isExactlyOnce: false,
                debezium,
                [.. from part in (string[])["key", "value"] from line in avro select $"{part}.{line}"]
            );
            worker.Process.Start();

            (connector, JsonObject config) = ((string)body["name"]!, body["config"]!.AsObject());
            foreach (string key in (string[])["database.hostname", "database.port", "database.user", "database.dbname"])
                config[key] = capture.Config[key];
            foreach (string key in debezium is null ? ReplacingNulls(config) : [])
                config[key] = key.EndsWith("nullables", StringComparison.Ordinal) ? "false" : "true";
            config.TryAdd("skipped.operations", "t");
            config.TryAdd("include.unknown.datatypes", "false");
            foreach (
                string key in config
                    .Select(static entry => entry.Key)
                    .Where(static key => key.EndsWith(".url", StringComparison.Ordinal))
                    .ToArray()
            )
                config[key] = test.registry;
            config["slot.name"] = $"{capture.Name}_{name}";
            await worker.CallAsync(HttpMethod.Get, "health");
            await worker.CallAsync(HttpMethod.Put, $"connectors/{connector}/config", config);

            string streaming =
                $"SELECT 1 FROM pg_stat_replication JOIN pg_replication_slots ON pid = active_pid WHERE slot_name = '{config["slot.name"]}' AND state = 'streaming'";
            for (long began = Stopwatch.GetTimestamp(); await capture.SqlAsync(streaming) is null; await Task.Delay(200, Token))
                Assert.True(Stopwatch.GetElapsedTime(began).TotalMinutes < 3, worker.Process.Log);
            client = KafkaClient.Create(setup.Bootstrap);
        }

        public async Task ReadUntilAsync(string mark)
        {
            byte[] bytes = Encoding.UTF8.GetBytes(mark);
            for (long began = Stopwatch.GetTimestamp(); !records.Any(record => record.Value.Span.IndexOf(bytes) >= 0); await ReadAsync())
                Assert.True(Stopwatch.GetElapsedTime(began).TotalMinutes < 2, worker!.Process.Log);
        }

        /// <summary>Stops the connector, and returns its records as text.</summary>
        public async Task<string[]> FinishAsync()
        {
            await worker!.StopConnectorAsync(connector);
            await ReadAsync();
            List<string> lines = [];
            foreach (var record in records.OrderBy(static record => record.Place, StringComparer.Ordinal))
            {
                // Heartbeats depend on the clock. Logical messages have the envelope of 3.7, which GoldenTests compare.
                bool isHeartbeat = record.Place.Contains("heartbeat", StringComparison.Ordinal);
                string value = record.Place.Contains(".message", StringComparison.Ordinal)
                    ? ""
                    : await test.ShowAsync(record.Value, !isHeartbeat);
                string line = $"{record.Place} {await test.ShowAsync(record.Key, true)} {value}{record.Headers}";
                if (!isHeartbeat || !lines.Contains(line))
                    lines.Add(line);
            }
            return [.. lines];
        }

        public async ValueTask DisposeAsync()
        {
            foreach (IAsyncDisposable? part in (IAsyncDisposable?[])[client, worker, broker])
                await (part?.DisposeAsync() ?? default);
        }

        // Debezium 3.2 has added the headers with the context.
        private static string HeadersOf(ConsumedRecord record) =>
            string.Concat(
                from header in record.Headers.ToArray()
                where !header.KeyText.StartsWith("__debezium.context.", StringComparison.Ordinal)
                select $" {header.KeyText}={header.ValueText}"
            );

        // Reads the connector's topics from their beginning.
        private async Task ReadAsync()
        {
            records.Clear();
            JsonNode topics = (await worker!.CallAsync(HttpMethod.Get, $"connectors/{connector}/topics"))![connector]!["topics"]!;
            TopicPartition[] partitions =
            [
                .. from topic in await client!.Admin.Topics.DescribeAsync([.. topics.AsArray().Select(static each => (string)each!)], Token)
                from index in Enumerable.Range(0, topic.Partitions.Count)
                select new TopicPartition(topic.Name, index),
            ];
            IReadOnlyList<ListedOffset> ends = await client.Admin.Partitions.ListOffsetsAsync(
                partitions,
                OffsetSpec.Latest,
                cancellation: Token
            );
            await using Consumer consumer = new(client, new() { OffsetReset = OffsetReset.Earliest });
            consumer.Assign(partitions);
            do
            {
                foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromSeconds(1), Token))
                    records.Add(($"{record.Partition}", record.Key.ToArray(), record.Value.ToArray(), HeadersOf(record)));
            } while (records.Count < ends.Sum(static end => end.Offset));
        }
    }
}
