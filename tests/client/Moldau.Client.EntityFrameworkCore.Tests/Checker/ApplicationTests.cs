using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Dapper;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Testing;
using Npgsql;

namespace Moldau.Client.EntityFrameworkCore.Tests.Checker;

/// <summary>
/// Generates applications and their requests. A trigger logs the changes of the sender, which the topic must equal, as must the database of
/// a receiver that goes back in time. It runs one seed, or for <c>MOLDAU_MINUTES</c> from <c>MOLDAU_FIRST_SEED</c> on.
/// </summary>
public sealed class ApplicationTests(Databases databases)
{
    private const int RequestsPerPhase = 60;

    private const string Trigger = """
        CREATE FUNCTION log_change() RETURNS trigger LANGUAGE plpgsql AS
        'BEGIN INSERT INTO "StockChange" ("Item", "Request") VALUES (NEW."Id", NEW."Request"); RETURN NEW; END';
        CREATE TRIGGER log_change AFTER UPDATE ON "Stock" FOR EACH ROW EXECUTE FUNCTION log_change();
        """;

    [Fact]
    public async Task Each_record_is_committed_once_discarded_or_reported()
    {
        int first = (int)Setting("MOLDAU_FIRST_SEED"),
            seed = first;
        var clock = Stopwatch.StartNew();
        do
        {
            List<string> findings = await RunAsync(seed, MissingProtection.None);
            Assert.True(findings.Count == 0, $"seed {seed}:\n{string.Join('\n', findings)}");
            seed++;
        } while (clock.Elapsed.TotalMinutes < Setting("MOLDAU_MINUTES"));
        TestContext.Current.TestOutputHelper!.WriteLine($"{seed - first} applications passed");

        static double Setting(string name) => double.Parse(Environment.GetEnvironmentVariable(name) ?? "0", CultureInfo.InvariantCulture);
    }

    [Theory, Trait("category", "long")]
    [InlineData(MissingProtection.RecordsLast, "sent out of order")]
    [InlineData(MissingProtection.Reports, "never sent")]
    [InlineData(MissingProtection.Checkpoints, "never applied")]
    [InlineData(MissingProtection.SecondContexts, "applied twice")]
    public async Task A_missing_protection_is_found(MissingProtection missing, string finding)
    {
        List<string> findings = [];
        for (int seed = 0; seed < 5 && !findings.Exists(IsExpected); seed++)
            findings = await RunAsync(seed, missing);
        Assert.Contains(findings, IsExpected);

        bool IsExpected(string found) => found.StartsWith(finding, StringComparison.Ordinal);
    }

    private static async Task<List<StockChange>> ChangesAsync(TestDatabase database) =>
        [.. await QueryAsync(database, """SELECT "Item", "Request" FROM "StockChange" ORDER BY "Id";""")];

    private static async Task<IEnumerable<StockChange>> QueryAsync(TestDatabase database, string sql)
    {
        await using var connection = new NpgsqlConnection($"{database.Connection};Pooling=false");
        return (await connection.QueryAsync(sql))
            .Cast<IDictionary<string, object>>()
            .Select(static row => new StockChange((int)row["Item"], (int)row["Request"]));
    }

    private static IEnumerable<string> Compare(
        string step,
        List<StockChange> expected,
        List<StockChange> seen,
        GeneratedRequest[] requests
    ) =>
        [
            .. expected.Except(seen).Select(change => $"never {step}: {requests[change.Request]}"),
            .. seen.Except(expected).Select(change => $"{step} without a cause: {requests[change.Request]}"),
            .. seen.CountBy(static change => change.Request)
                .Where(static each => each.Value > 1)
                .Select(each => $"{step} twice: {requests[each.Key]}"),
            .. expected
                .Intersect(seen)
                .OrderBy(static change => change.Item)
                .Zip(seen.Intersect(expected).OrderBy(static change => change.Item))
                .Where(static pair => pair.First != pair.Second)
                .Take(1)
                .Select(pair => $"{step} out of order: {requests[pair.Second.Request]}"),
        ];

    private static async Task<TestApp> StartSenderAsync(GeneratedApplication application, TestDatabase database, TestKafka cluster)
    {
        TestApp app = await TestApp.StartAsync<WarehouseDb>(cluster.BootstrapServers, kafka =>
            application.Register(kafka.UseJson(JsonSerializerOptions.Web).AddOutbox<WarehouseDb>().Services, database)
        );
        app.Logged = id => GeneratedRequest.Current?.IsReported |= id == 510 && application.Missing != MissingProtection.Reports;
        await QueryAsync(
            database,
            $"""{Trigger} INSERT INTO "Stock" ("Id", "Request") SELECT generate_series(1, {GeneratedRequest.Items}), -1"""
        );
        return app;
    }

    private static Task<TestApp> StartReceiverAsync(GeneratedApplication application, TestDatabase database, TestKafka cluster) =>
        TestApp.StartAsync<WarehouseDb>(cluster.BootstrapServers, kafka =>
        {
            var options = new InboxOptions
            {
                PruneInterval = TimeSpan.FromMilliseconds(300),
                AllowsOtherContexts = application.Missing == MissingProtection.SecondContexts,
            };
            kafka
                .UseJson(JsonSerializerOptions.Web)
                .AddWorker<string, StockChange, StockCopying>("stock", "copying", worker =>
                    worker.InParallel(application.Handlers).Retry(100, TimeSpan.Zero).WithInbox<WarehouseDb>(options)
                );
            application.Register(kafka.Services.AddSingleton(new ConcurrentDictionary<int, bool>()), database);
        });

    private async Task<List<string>> RunAsync(int seed, MissingProtection missing)
    {
        var random = new Random(seed);
        GeneratedApplication sending = GeneratedApplication.From(random, missing),
            receiving = GeneratedApplication.From(random, missing);
        GeneratedRequest[] requests = [.. Enumerable.Range(0, 3 * RequestsPerPhase).Select(number => new GeneratedRequest(number, random))];
        TestContext.Current.TestOutputHelper!.WriteLine($"seed {seed}: {sending} to {receiving}");
        TestDatabase source = await databases.NewAsync(Engine.Postgres),
            target = await databases.NewAsync(Engine.Postgres);
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Timeout = TimeSpan.FromMinutes(2) });
        await kafka.CreateTopicAsync("stock", partitions: 2);
        await using (TestApp sender = await StartSenderAsync(sending, source, kafka))
        {
            await ReceiveAsync(receiving, target, kafka, restarts: random.Next(2) == 0 || missing != MissingProtection.None, async phase =>
            {
                var four = new ParallelOptions { MaxDegreeOfParallelism = 4 };
                await Parallel.ForEachAsync(requests.Chunk(RequestsPerPhase).ElementAt(phase), four, async (request, _) =>
                    await request.RunAsync(sender.Services)
                );
                if (phase == 2 || random.Next(2) == 0)
                    await sender.DrainAsync();
            });
        }

        List<StockChange> committed = await ChangesAsync(source),
            applied = await ChangesAsync(target),
            sent =

            [
                .. (await kafka.ReadAllAsync("stock")).Select(static record =>
                    JsonSerializer.Deserialize<StockChange>(record.Value!, JsonSerializerOptions.Web)!
                ),
            ];
        await databases.DropAsync(source);
        await databases.DropAsync(target);
        Assert.NotEmpty(sent);
        committed.RemoveAll(change => requests[change.Request] is { IsMistaken: true, IsReported: true });
        return
        [
            .. Compare("sent", committed, sent, requests),
            .. Compare("applied", sent, applied, requests),
            .. sent.Where(change => requests[change.Request].IsReported).Select(change => $"sent but reported: {requests[change.Request]}"),
        ];
    }

    // The database loses the second of three phases, while its worker runs or between two of its runs.
    private async Task ReceiveAsync(
        GeneratedApplication application,
        TestDatabase database,
        TestKafka kafka,
        bool restarts,
        Func<int, Task> send
    )
    {
        TestDatabase backup;
        await using (await StartReceiverAsync(application, database, kafka))
        {
            await send(0);
            backup = await databases.CopyAsync(database);
            await send(1);
            if (!restarts)
            {
                await GoBackAsync();
                await send(2);
            }

            await kafka.WaitUntilIdleAsync("copying");
        }

        if (!restarts)
            return;
        await GoBackAsync();
        await using TestApp restarted = await StartReceiverAsync(application, database, kafka);
        await send(2);
        await kafka.WaitUntilIdleAsync("copying");

        async Task GoBackAsync()
        {
            if (application.Missing == MissingProtection.Checkpoints)
                await QueryAsync(backup, """UPDATE "KafkaInboxPartition" SET "Committed" = 1e9 WHERE "Partition" < 0""");
            await databases.RestoreAsync(backup, database);
            await databases.DropAsync(backup);
            using var broken = new NpgsqlConnection(database.Connection);
            NpgsqlConnection.ClearPool(broken);
        }
    }
}
