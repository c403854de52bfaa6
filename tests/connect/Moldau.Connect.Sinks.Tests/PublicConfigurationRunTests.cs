using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Moldau.Client.Producing;
using Moldau.ObjectStores;
using Moldau.Processes;
using Npgsql;
using Parquet.Serialization;

namespace Moldau.Connect.Sinks.Tests;

/// <summary>Posts configurations from public repositories to a worker, with only their hosts replaced, and reads their destinations.</summary>
[Trait("category", "long")]
public sealed partial class PublicConfigurationRunTests : IAsyncLifetime
{
    private const long Moment = 1_706_933_106_789;
    private const string IdField = """{"name":"id","type":"long"}""";

    private readonly Dictionary<string, string> hosts = [];
    private WorkerScene scene = null!;

    public async ValueTask InitializeAsync()
    {
        scene = await WorkerScene.StartAsync();
        hosts["http://registry.example:8081"] = scene.Kafka.SchemaRegistryUrl;
        hosts["kafka.example:9092"] = scene.Kafka.BootstrapServers;
    }

    public ValueTask DisposeAsync() => scene.DisposeAsync();

    [Fact]
    public async Task The_JDBC_configurations_write_their_rows_and_two_are_refused()
    {
        await using PostgresServer postgres = await PostgresServer.StartedAsync();
        hosts["db.example:5432"] = hosts["db.example:3306"] = $"127.0.0.1:{postgres.Port}";
        await Sql("postgres", "CREATE ROLE app LOGIN SUPERUSER");
        foreach (string database in (string[])["messages", "avs", "sample", "patra"])
            await Sql("postgres", $"CREATE DATABASE {database}");
        await Sql(
            "avs",
            "CREATE TABLE sensor_readings (sensor_id text, ts timestamptz, building_name text, room_number int, PRIMARY KEY (sensor_id, ts))"
        );
        await Sql("patra", "CREATE TABLE events (uuid uuid, experiment_id bigint, label text, PRIMARY KEY (uuid, experiment_id))");
        await scene.ProduceTextAsync("messages", WithSchema(("id", 1L)), WithSchema(("id", 1L), ("text", "new")), WithSchema(("id", 2L)));
        await scene.ProduceAvroAsync(
            "avs-source",
            """
            {"name":"sensorId","type":"string"},{"name":"ts","type":{"type":"long","logicalType":"timestamp-millis"}},
            {"name":"buildingName","type":"string"},{"name":"roomNumber","type":"int"}
            """,
            (Moment, ["s", 0, "old", 1]),
            (Moment, ["s", 0, "new", 2])
        );
        await scene.ProduceAvroAsync("network-words-count", """{"name":"word","type":"string"}""", (Moment, ["a"]), (Moment, ["a"]));
        await scene.ProduceTextAsync("oracle-events", "no JSON", Event("no UUID"), Event($"{Guid.Empty}"));

        await RunAsync(17, 18, 19, 21);

        await scene.AssertBecomesAsync(["(1,new)", "(2,)"], () => Sql("messages", "SELECT t::text FROM messages t ORDER BY 1"));
        await scene.AssertBecomesAsync(["(s,0.000000,new,2)"], () =>
            Sql("avs", "SELECT (sensor_id, extract(epoch FROM ts), building_name, room_number)::text FROM sensor_readings")
        );
        await scene.AssertBecomesAsync(["a", "a"], () => Sql("sample", "SELECT word FROM \"network-words-count\""));
        await scene.AssertBecomesAsync([$"({Guid.Empty},7,fox)"], () => Sql("patra", "SELECT t::text FROM events t"));
        foreach ((int number, string cause) in new[] { (20, "plain JSON has none"), (22, "one of mysql") })
            Assert.Contains(cause, (await Assert.ThrowsAsync<ConnectException>(() => RunAsync(number))).Message, StringComparison.Ordinal);

        static string Event(string uuid) => WithSchema(("UUID", uuid), ("experiment_id", 7L), ("label", "fox"));

        async Task<IEnumerable<string>> Sql(string database, string statement)
        {
            await using NpgsqlConnection connection = new(postgres.ConnectionTo(database) + ";Pooling=false");
            await connection.OpenAsync();
            await using NpgsqlCommand command = new(statement, connection);
            await using NpgsqlDataReader reader = await command.ExecuteReaderAsync();
            return [.. reader.Cast<System.Data.IDataRecord>().Select(static row => row.GetString(0))];
        }
    }

    [Fact]
    public async Task The_Elasticsearch_configurations_write_their_documents()
    {
        Assert.SkipWhen(OpenSearchServer.Absence is not null, $"{OpenSearchServer.Absence}");
        await using OpenSearchServer search = await OpenSearchServer.StartedAsync();
        using HttpClient http = new() { BaseAddress = new(hosts["http://search.example:9200"] = search.Url) };
        await scene.ProduceTextAsync("axon.user.login", WithSchema(("n", 1L)), WithSchema(("n", "malformed")), WithSchema(("n", 3L)));
        await scene.ProduceTextAsync("example-topic", """{"n":1}""");
        foreach (string topic in (string[])["dbserver1.public.users", "dbecommerce.public.products"])
        {
            foreach ((int id, string? value) in new[] { (1, """{"a":1}"""), (2, """{"a":2}"""), (1, """{"b":3}"""), (2, null) })
                await scene.Kafka.ProduceAsync(topic, $$"""{"id":{{id}}}""", value);
        }
        await scene.Kafka.ProduceAsync("gdelt-processor-event-topic", "bad", "no JSON");
        await scene.Kafka.ProduceAsync(
            new ProducerRecord("gdelt-processor-event-topic", "k"u8.ToArray(), """{"n":1,"elasticIndexDate":"x"}"""u8.ToArray())
            {
                Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(Moment),
            }
        );

        await RunAsync(24, 25, 26, 27, 28);

        await AssertDocuments("axon.user.login", """axon.user.login+0+0 {"n":1}""", """axon.user.login+0+2 {"n":3}""");
        await AssertDocuments("dbserver1.public.users", """1 {"a":1,"b":3}""");
        await AssertDocuments("dbecommerce.public.products", """1 {"b":3}""");
        await AssertDocuments("gdelt-events-2024-02-03", """k {"n":1}""");
        await AssertDocuments("example-topic", """example-topic+0+0 {"messageTS":"2024-02-03T04:05:06","n":1}""");
        Assert.Equal("bad", (await scene.Kafka.NextAsync("dlq-gdelt-event-topic")).Key);

        Task AssertDocuments(string index, params string[] expected) =>
            scene.AssertBecomesAsync(expected, async () =>
                from hit in (await http.GetFromJsonAsync<JsonNode>($"{index}/_search"))!["hits"]!["hits"]!.AsArray()
                let fields = hit!["_source"]!.AsObject().OrderBy(static field => field.Key, StringComparer.Ordinal)
                orderby $"{hit!["_id"]}"
                select $"{hit!["_id"]} {{{string.Join(',', fields.Select(static field => $"\"{field.Key}\":{field.Value!.ToJsonString()}"))}}}"
            );
    }

    [Fact]
    public async Task The_S3_configurations_write_their_Parquet_files()
    {
        Assert.SkipWhen(StoreServer.Absence(StoreServerKind.Minio) is not null, $"{StoreServer.Absence(StoreServerKind.Minio)}");
        await using StoreServer minio = await StoreServer.StartMinioAsync("changeme", "changeme", "cdc-raw", "raw-events", "s3-sink");
        hosts["http://store.example:9000"] = minio.Endpoint;
        await scene.ProduceAvroAsync(
            "cdc.public.rides",
            IdField,
            Enumerable.Range(0, 1000).Select(static id => (Moment, new object[] { id }))
        );
        await scene.ProduceTextAsync(
            "postgres.public.orders",
            new[] { 0, 1, 300_000 }.Select(static ms => WithSchema(("id", (long)ms), ("__source_ts_ms", Moment + ms)))
        );
        await scene.ProduceAvroAsync("iceberg-topic", IdField, (Moment, [5]), (Moment + 9_999, [6]), (Moment + 10_000, [7]));

        await AvoidScheduleAsync();
        await RunAsync(29, 30, 31);

        await AssertRows("cdc-raw", "raw/cdc/cdc.public.rides/partition=0/cdc.public.rides", [.. Enumerable.Range(0, 1000)]);
        await AssertRows("raw-events", "topics/postgres.public.orders/year=2024/month=02/day=03/postgres.public.orders", 0, 1);
        await AssertRows("s3-sink", "topics/iceberg-topic/year=2024/month=02/day=03/hour=04/iceberg-topic", 5, 6);

        Task AssertRows(string bucket, string stem, params int[] ids) =>
            scene.AssertBecomesAsync([.. ids.Select(static id => $"{id}")], async () =>
            {
                using IObjectStore store = RealStoreTests.Open(minio, bucket);
                byte[] file = (await store.GetAsync($"{stem}+0+0000000000.snappy.parquet", 1 << 20, default))!;
                return (await ParquetSerializer.DeserializeUntypedAsync(new MemoryStream(file))).Data.Select(static row => $"{row["id"]}");
            });
    }

    [Fact]
    public async Task The_HDFS_configuration_writes_its_JSON_files_over_WebHDFS()
    {
        Assert.SkipWhen(StoreServer.Absence(StoreServerKind.Hdfs) is not null, $"{StoreServer.Absence(StoreServerKind.Hdfs)}");
        await using StoreServer hdfs = await StoreServer.StartAsync(StoreServerKind.Hdfs, default);
        hosts["hdfs://hdfs.example:9000"] = $"webhdfs://127.0.0.1:{hdfs.Port + 1}";
        string[] events = [.. Enumerable.Range(0, 5000).Select(static id => $$"""{"id":{{id}}}""")];
        await scene.ProduceTextAsync("page-events", events);

        await AvoidScheduleAsync();
        await RunAsync(32);

        using IObjectStore store = RealStoreTests.Open(hdfs, "kafka-data");
        await scene.AssertBecomesAsync(events, async () =>
        {
            string key = (await store.ListAsync("", default).SingleAsync()).Key;
            Assert.Matches(HourlyFile(), key);
            return Encoding.UTF8.GetString((await store.GetAsync(key, 1 << 20, default))!).TrimEnd().Split('\n');
        });
    }

    [Fact]
    public async Task The_file_configuration_writes_its_lines()
    {
        hosts["/tmp"] = scene.Folder;
        await scene.ProduceTextAsync("filtered_products", """{"id":1}""");

        await RunAsync(33);

        await scene.AssertBecomesAsync(["{id=1}"], async () =>
            await File.ReadAllLinesAsync(Path.Join(scene.Folder, "filtered_products_debug.log"))
        );
    }

    // The configurations end their files at multiples of five minutes, which would split the expected ones.
    private static Task AvoidScheduleAsync() =>
        Task.Delay(300_000 - (int)(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() % 300_000) is < 20_000 and var restMs ? restMs + 1 : 0);

    private static string WithSchema(params (string Name, object Value)[] fields) =>
        System.Text.Json.JsonSerializer.Serialize(
            new
            {
                schema = new
                {
                    type = "struct",
                    fields = fields.Select(static each => new { field = each.Name, type = each.Value is long ? "int64" : "string" }),
                },
                payload = fields.ToDictionary(),
            }
        );

    private async Task RunAsync(params int[] numbers)
    {
        foreach (int number in numbers)
        {
            Dictionary<string, string> config = (await PublicConfigurationTests.ReadAsync(number)).ToDictionary(
                static entry => entry.Key,
                entry => hosts.Aggregate(entry.Value, static (text, host) => text.Replace(host.Key, host.Value, StringComparison.Ordinal))
            );
            Assert.DoesNotContain(config.Values, static value => value.Contains(".example", StringComparison.Ordinal));
            await scene.Worker.RunAsync($"c{number}", config);
        }
    }

    [GeneratedRegex(@"^page-events/\d{4}-\d\d-\d\d/\d\d/page-events\+0\+0000000000\+0000004999\.json$")]
    private static partial Regex HourlyFile();
}
