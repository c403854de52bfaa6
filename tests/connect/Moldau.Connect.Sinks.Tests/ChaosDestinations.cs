using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using Moldau.ObjectStores;
using Moldau.Processes;

namespace Moldau.Connect.Sinks.Tests;

/// <summary>Specifies what a destination has of the records.</summary>
internal enum Keeps
{
    /// <summary>Each record once.</summary>
    All,

    /// <summary>The last record of each key.</summary>
    Last,
}

/// <summary>Represents one sink in one mode, and how to read the key and the number of each record that its destination has.</summary>
internal sealed record ChaosSink(string Name, Keeps Keeps, string[] Config, Func<Task<List<(int Id, long Number)>>> ReadAsync)
{
    /// <summary>Gets what the destination needs before the sink starts.</summary>
    public Func<Task> PrepareAsync { get; init; } = static () => Task.CompletedTask;
}

/// <summary>Runs the destinations that are installed, and describes the sinks for them.</summary>
internal sealed class ChaosDestinations : IAsyncDisposable
{
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
    private PostgresServer? postgres;
    private StoreServer? minio;
    private StoreServer? hdfs;
    private OpenSearchServer? search;

    /// <summary>Gets, for each server, how to crash it and start it again.</summary>
    public List<(string Name, Func<Task> Crash, Func<Task> Start)> Servers { get; } = [];

    public async Task StartAsync()
    {
        postgres = await PostgresServer.StartedAsync();
        Servers.Add(("PostgreSQL", postgres.CrashAsync, postgres.StartAsync));
        minio = await StartAsync(StoreServerKind.Minio);
        hdfs = await StartAsync(StoreServerKind.Hdfs);
        if (OpenSearchServer.Absence is not null)
            return;
        search = await OpenSearchServer.StartedAsync();
        Servers.Add(("OpenSearch", search.CrashAsync, search.StartAsync));
    }

    public IEnumerable<ChaosSink> SinksOf(string topic)
    {
        string[] confluent =
        [
            "connector.class=JdbcSink",
            "connection.user=postgres",
            "auto.create=true",
            "auto.evolve=true",
            "batch.size=7",
        ];
        yield return Table($"{topic}_insert", Keeps.All, confluent);
        yield return Table($"{topic}_log", Keeps.All, [.. confluent, "insert.mode=upsert", "pk.mode=kafka"]);
        yield return Table(
            $"{topic}_upsert",
            Keeps.Last,
            [
                "connector.class=io.debezium.connector.jdbc.JdbcSinkConnector",
                "connection.username=postgres",
                "schema.evolution=basic",
                "insert.mode=upsert",
                "primary.key.mode=record_value",
                "primary.key.fields=id",
            ]
        );
        yield return Table($"{topic}_update", Keeps.Last, [.. confluent, "insert.mode=update", "pk.mode=record_value", "pk.fields=id"]) with
        {
            PrepareAsync = () =>
                PostgresTests.Sql(
                    postgres!,
                    "postgres",
                    $"CREATE TABLE {topic}_update (id int PRIMARY KEY, number int); INSERT INTO {topic}_update SELECT generate_series(0, 9999)"
                ),
        };
        string[] bySchedule = ["flush.size=23", "rotate.schedule.interval.ms=3000"];
        string[] byClock =
        [
            "flush.size=1000",
            "partitioner.class=TimeBasedPartitioner",
            "path.format=HH-mm-ss",
            "partition.duration.ms=2000",
        ];
        if (minio is not null)
        {
            yield return Files($"{topic}_schedule", minio, [.. RealStoreTests.S3(minio), .. bySchedule]);
            yield return Files($"{topic}_clock", minio, [.. RealStoreTests.S3(minio), .. byClock]);
        }
        if (hdfs is not null)
            yield return Files(
                $"{topic}_hdfs",
                hdfs,
                ["connector.class=HdfsSink", $"hdfs.url=webhdfs://127.0.0.1:{hdfs.Port + 1}/tmp", .. bySchedule]
            );
        if (search is null)
            yield break;
        yield return Index($"{topic}_versions", Keeps.Last, "write.method=insert");
        yield return Index($"{topic}_merges", Keeps.Last, "write.method=upsert");
        yield return Index($"{topic}_events", Keeps.All, "key.ignore=true");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable? server in (IAsyncDisposable?[])[postgres, minio, hdfs, search])
            await (server?.DisposeAsync() ?? default);
        http.Dispose();
    }

    private static (int, long) Parse(JsonNode? row) => ((int)row!["id"]!, (long)row["number"]!);

    private static ChaosSink Files(string name, StoreServer server, string[] settings) =>
        new(name, Keeps.All, [.. settings, $"topics.dir={name}", "format.class=JsonFormat"], async () =>
        {
            using IObjectStore store = RealStoreTests.Open(server);
            List<(int, long)> rows = [];
            await foreach (ObjectInfo file in store.ListAsync($"{name}/", default))
            {
                string text = Encoding.UTF8.GetString((await store.GetAsync(file.Key, int.MaxValue, default))!);
                rows.AddRange(text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => Parse(JsonNode.Parse(line))));
            }
            return rows;
        });

    private async Task<StoreServer?> StartAsync(StoreServerKind kind)
    {
        if (StoreServer.Absence(kind) is not null)
            return null;
        StoreServer server = await StoreServer.StartAsync(kind, default);
        Servers.Add(($"{kind}", server.CrashAsync, () => server.StartAsync(default)));
        return server;
    }

    private ChaosSink Table(string name, Keeps keeps, string[] settings) =>
        new(
            name,
            keeps,
            [
                .. settings,
                $"connection.url=jdbc:postgresql://127.0.0.1:{postgres!.Port}/postgres?sslmode=disable",
                $"table.name.format={name}",
            ],
            async () =>
                [
                    .. (
                        await PostgresTests.Sql(postgres, "postgres", $"SELECT row_to_json(t)::text FROM {name} t WHERE number IS NOT NULL")
                    ).Select(static row => Parse(JsonNode.Parse(row))),
                ]
        );

    private ChaosSink Index(string name, Keeps keeps, string setting) =>
        new(
            name,
            keeps,
            [
                "connector.class=ElasticsearchSink",
                $"connection.url={search!.Url}",
                "schema.ignore=true",
                "transforms=r",
                "transforms.r.type=RegexRouter",
                "transforms.r.regex=.*",
                $"transforms.r.replacement={name}",
                setting,
            ],
            async () =>
                [
                    .. (await http.GetFromJsonAsync<JsonNode>($"{search.Url}/{name}/_search?size=10000"))!["hits"]!["hits"]!
                        .AsArray()
                        .Select(static hit => Parse(hit!["_source"])),
                ]
        );
}
