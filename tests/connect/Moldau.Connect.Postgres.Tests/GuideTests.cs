using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Moldau.Processes;
using Npgsql;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>
/// Runs the SQL and the four configurations of the guide, while workers, brokers and destinations are killed under load. <c>MOLDAU_MINUTES</c>
/// makes the kills go on for that long.
/// </summary>
[Trait("category", "long")]
public sealed partial class GuideTests : IAsyncDisposable
{
    private const string Rows =
        "SELECT concat_ws('|', id, item, price, floor(extract(epoch FROM placed) * 1000), note) FROM orders ORDER BY id";

    private static readonly string Guide = File.ReadAllText(
        Path.Join(RepositoryFolder.Root, "docs", "integrations", "change-data-capture.md")
    );

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-guide-");
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly ITestOutputHelper? output = TestContext.Current.TestOutputHelper;
    private readonly Random random = new(5);
    private readonly List<NodeProcess> brokers = [];
    private readonly List<Worker> workers = [];
    private readonly Dictionary<string, string> numbers = new() { ["600000"] = "5000" };

    // The guide has inserted one row.
    private int lastId = 1,
        changes = 1;
    private string changedColumn = "item";

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable process in (IAsyncDisposable[])[.. workers, .. brokers])
            await process.DisposeAsync();
        http.Dispose();
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task PostgreSQL_HDFS_and_OpenSearch_agree_with_the_source_after_kills()
    {
        string? absence = OpenSearchServer.Absence ?? StoreServer.Absence(StoreServerKind.Hdfs) ?? LakePeer.SparkAbsence;
        Assert.SkipWhen(absence is not null, $"{absence}");
        await using PostgresServer shop = await Servers.StartOwnAsync();
        await using PostgresServer reports = await PostgresServer.StartedAsync();
        await using OpenSearchServer search = await OpenSearchServer.StartedAsync();
        await using StoreServer hdfs = await StoreServer.StartAsync(StoreServerKind.Hdfs, default);
        (numbers["5432"], numbers["5433"], numbers["9200"]) = ($"{shop.Port}", $"{reports.Port}", $"{new Uri(search.Url).Port}");
        (numbers["8020"], numbers["9870"]) = ($"{hdfs.Port}", $"{hdfs.Port + 1}");
        await QueryAsync(shop, "postgres", "CREATE DATABASE shop");
        await QueryAsync(reports, "postgres", "CREATE DATABASE reports");
        await QueryAsync(shop, "shop", Blocks("sql")[0]);
        await StartConnectorsAsync();
        await AssertBecomesAsync(["tea"], () => QueryAsync(reports, "reports", "SELECT item FROM orders"));

        await ChangeAndKillAsync(
            shop,
            ("a worker", () => RestartAsync(workers[random.Next(workers.Count)].Process)),
            ("a broker", () => RestartAsync(brokers[random.Next(brokers.Count)])),
            ("PostgreSQL", () => RestartAsync(reports.CrashAsync, reports.StartAsync)),
            ("all workers", () => RestartAsync([.. workers.Select(static worker => worker.Process)])),
            ("OpenSearch", () => RestartAsync(search.CrashAsync, search.StartAsync)),
            ("all brokers", () => RestartAsync([.. brokers])),
            ("HDFS", () => RestartAsync(hdfs.CrashAsync, () => hdfs.StartAsync(default)))
        );

        string[] expected = await QueryAsync(shop, "shop", Rows);
        await AssertBecomesAsync(expected, () => QueryAsync(reports, "reports", Rows));
        await AssertBecomesAsync(expected, () => DocumentsAsync(search));
        await AssertBecomesAsync([.. expected, $"{changes}"], RowsAndChangesInHdfsAsync);
        output?.WriteLine($"{changes} changes, {expected.Length} rows");
    }

    private async Task StartConnectorsAsync()
    {
        MoldauProgram moldau = new(MoldauProgram.BuiltExecutable());
        foreach (NodeSetup setup in NodeSetup.OfCluster(folder.FullName, 3))
        {
            await moldau.PrepareAsync(setup, default);
            brokers.Add(new(moldau, setup));
            brokers[^1].Start();
        }

        foreach (string name in (string[])["a", "b"])
        {
            workers.Add(new(Path.Join(folder.FullName, name), brokers[0].Setup.Seat!.Addresses, isExactlyOnce: true));
            await File.AppendAllLinesAsync(workers[^1].Process.Setup.PropertiesFile, ["consumer.isolation.level=read_committed"]);
            workers[^1].Process.Said += line => output?.WriteLine($"{name}: {line}");
            workers[^1].Process.Start();
        }

        foreach (
            Dictionary<string, string>? config in Blocks("json")
                .Select(static text => JsonSerializer.Deserialize<Dictionary<string, string>>(text))
        )
            await workers[0].CallAsync(HttpMethod.Put, $"connectors/{config!["name"]}/config", config);
    }

    private async Task ChangeAndKillAsync(PostgresServer shop, params (string Victim, Func<Task> Restart)[] faults)
    {
        double minutes = double.Parse(Environment.GetEnvironmentVariable("MOLDAU_MINUTES") ?? "0", CultureInfo.InvariantCulture);
        long began = Stopwatch.GetTimestamp();
        for (int kills = 0; kills < faults.Length || Stopwatch.GetElapsedTime(began).TotalMinutes < minutes; kills++)
        {
            await ChangeUntilAsync(shop, Task.Delay(random.Next(3_000, minutes > 0 ? 30_000 : 10_000)));
            (string victim, Func<Task> restart) = faults[kills < faults.Length ? kills : random.Next(faults.Length)];
            output?.WriteLine($"{DateTime.UtcNow:HH:mm:ss} kill {kills + 1}: {victim}, after {changes} changes");
            await ChangeUntilAsync(shop, restart());
            if (kills != 1)
                continue;
            await QueryAsync(shop, "shop", "ALTER TABLE orders ADD COLUMN note text");
            changedColumn = "note";
        }
    }

    // Only recent rows change, so that a lost change is seldom covered by a later one.
    private async Task ChangeUntilAsync(PostgresServer shop, Task until)
    {
        await using NpgsqlConnection connection = new(shop.ConnectionTo("shop"));
        await connection.OpenAsync();
        while (await Task.WhenAny(until, Task.Delay(100)) != until)
        {
            (int cents, int updated, int deleted) = (random.Next(10_000), lastId - random.Next(100), lastId - random.Next(100));
            await using NpgsqlCommand command = new(
                $"""
                INSERT INTO orders SELECT n, 'item {cents}', {cents} / 100.0, CASE WHEN n % 2 = 0 THEN now() END
                FROM generate_series({lastId + 1}, {lastId += 3}) n;
                UPDATE orders SET {changedColumn} = 'changed {changes}', price = price + 1 WHERE id = {updated};
                DELETE FROM orders WHERE id = {deleted}
                """,
                connection
            );
            changes += await command.ExecuteNonQueryAsync();
        }
        await until;
    }

    private static async Task RestartAsync(params NodeProcess[] processes)
    {
        await Task.WhenAll(processes.Select(static process => process.KillAsync()));
        Array.ForEach(processes, static process => process.Start());
    }

    private static async Task RestartAsync(Func<Task> kill, Func<Task> start)
    {
        await kill();
        await start();
    }

    private async Task AssertBecomesAsync(string[] expected, Func<Task<string[]>> read)
    {
        (PollPace pace, string[] actual, Exception? failure) = (new(TimeSpan.FromSeconds(1)), [], null);
        for (long began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began).TotalMinutes < 3; await pace.PauseAsync(default))
        {
            failure = await Record.ExceptionAsync(async () => actual = await read());
            if (actual.SequenceEqual(expected))
                break;
        }
        string status = $"{await workers[0].CallAsync(HttpMethod.Get, "connectors?expand=status")}";
        Assert.False(failure is not null || status.Contains("FAILED", StringComparison.Ordinal), $"{failure}\n{status}");
        Assert.Equal(expected, actual);
    }

    private async Task<string[]> DocumentsAsync(OpenSearchServer search)
    {
        List<JsonNode> rows = [];
        for (int count = -1; count < rows.Count; )
        {
            string url = $"{search.Url}/shop.public.orders/_search?sort=id&size=5000&q=id:>{rows.LastOrDefault()?["id"] ?? 0}";
            count = rows.Count;
            rows.AddRange((await http.GetFromJsonAsync<JsonNode>(url))!["hits"]!["hits"]!.AsArray().Select(static hit => hit!["_source"]!));
        }
        return
        [
            .. rows.Select(static row =>
                string.Join('|', ((string[])["id", "item", "price", "placed", "note"]).Select(name => row[name]).OfType<JsonNode>())
            ),
        ];
    }

    // Each change is in the files once.
    private async Task<string[]> RowsAndChangesInHdfsAsync()
    {
        string statements = $"""
            {Blocks("sql")[1]}
            SELECT concat_ws('|', id, item, price, unix_millis(placed), note) FROM orders ORDER BY id;
            SELECT count(*) FROM history WHERE year > 2000
            """;
        ProcessStartInfo spark = LakePeer.DescribeSpark("spark-sql", "-S", "-e", statements);
        return (await ChildProcess.RunAsync(spark, timeout: TimeSpan.FromMinutes(10))).Succeeded().Lines;
    }

    private static async Task<string[]> QueryAsync(PostgresServer server, string database, string statement)
    {
        await using NpgsqlConnection connection = new(server.ConnectionTo(database) + ";Pooling=false");
        await connection.OpenAsync();
        await using NpgsqlCommand command = new(statement, connection);
        await using NpgsqlDataReader reader = await command.ExecuteReaderAsync();
        List<string> rows = [];
        while (await reader.ReadAsync())
            rows.Add(reader.GetString(0));
        return [.. rows];
    }

    // Returns the guide's blocks of code, with the ports of this run and a shorter schedule.
    private string[] Blocks(string language) =>
        [
            .. from rest in Guide.Split($"```{language}\n").Skip(1)
            select Number().Replace(rest.Split("```")[0], number => numbers.GetValueOrDefault(number.Value, number.Value)),
        ];

    [GeneratedRegex(@"\d+")]
    private static partial Regex Number();
}
