using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Processes;
using Moldau.Protocol;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>Checks under <see cref="Churn"/> and kills that each table's topic replays to the table, or that the status names the table.</summary>
public sealed class ChurnTests(Servers servers)
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range((int)Variable("MOLDAU_FIRST_SEED", 0), (int)Variable("MOLDAU_SEEDS", 4))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task With_a_task_that_crashes(int seed)
    {
        await using Capture capture = await servers.NewAsync("SELECT 1");
        Churn churn = new(capture, seed);
        Random random = new(seed);
        await churn.PrepareAsync();
        await capture.StartAsync();
        int compared = 0;
        for (int round = 0; round < 4; round++)
        {
            for (int step = 0; step < 60; step++)
            {
                await churn.StepAsync();
                await DisturbAsync(capture, churn, random);
            }
            Apply(churn, await capture.SettleAsync());
            foreach (string table in await churn.CapturedAsync())
            {
                string? cause = capture.Driver!.Tables.Single(each => each.Name == table) is { State: TableState.Incomplete } named
                    ? named.Cause
                    : null;
                Assert.Null(await churn.FindDifferenceAsync(table, cause));
                compared += cause is null ? 1 : 0;
                if (await churn.TryRemoveStaleAsync(table, cause))
                    await TryRequestAsync(capture, new([table]) { AcceptsGap = true });
            }
        }
        Assert.True(compared > 0);
    }

    /// <summary>Runs for <c>MOLDAU_MINUTES</c>, with the seed <c>MOLDAU_FIRST_SEED</c>. Its requests also come as signals through Kafka.</summary>
    [Fact]
    [Trait("category", "long")]
    public async Task With_a_worker_that_is_killed()
    {
        int seed = (int)Variable("MOLDAU_FIRST_SEED", 1);
        DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-churn-");
        try
        {
            await using Capture capture = await servers.NewAsync("SELECT 1", "status.update.interval.ms=200");
            NodeSetup setup = new(Path.Join(folder.FullName, "broker"), FreePorts.NextPair());
            await using NodeProcess broker = await NodeProcess.StartedAsync(
                new MoldauProgram(MoldauProgram.BuiltExecutable()),
                setup,
                Token
            );
            await using Worker worker = new(
                Path.Join(folder.FullName, "worker"),
                setup.Bootstrap,
                isExactlyOnce: seed % 2 == 1,
                null,
                "session.timeout.ms=6000"
            );
            await using RealRun run = new(capture, worker, setup.Bootstrap, seed);
            await run.RunAsync(TimeSpan.FromMinutes(Variable("MOLDAU_MINUTES", 0)));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static double Variable(string name, double fallback) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? double.Parse(text, CultureInfo.InvariantCulture) : fallback;

    private static void Apply(Churn churn, IEnumerable<SourceRecord> records)
    {
        foreach (SourceRecord record in records)
            churn.Apply(record.Topic, ToJson(record.Key), ToJson(record.Value));

        static JsonNode? ToJson(object? value) =>
            value switch
            {
                Struct content => new JsonObject(
                    content.Schema.Fields.Select(field => KeyValuePair.Create(field.Name, ToJson(content.Values[field.Index])))
                ),
                int or long => Convert.ToInt64(value, CultureInfo.InvariantCulture),
                _ => value as string,
            };
    }

    // Records are applied whether or not their offset is committed, as without exactly-once.
    private static async Task DisturbAsync(Capture capture, Churn churn, Random random)
    {
        try
        {
            switch (random.Next(20))
            {
                case 0:
                    await capture.StartAsync();
                    break;
                case 1:
                    ((SkippingTime)capture.Time).Skip(TimeSpan.FromMinutes(1));
                    break;
                case 2:
                    await TryRequestAsync(capture, new([$"public.t{Text(random.Next(3))}"]));
                    break;
                case < 7:
                    await capture.CommitAsync();
                    break;
                case < 17:
                    Apply(churn, await capture.Driver!.PollAsync(Token));
                    break;
            }
        }
        catch (RetriableException)
        {
            await capture.StartAsync();
        }
    }

    private static async Task TryRequestAsync(Capture capture, SnapshotRequest request)
    {
        try
        {
            await capture.Driver!.RequestSnapshotAsync(request, Token);
        }
        catch (Configuration.ConfigException refusal)
        {
            Assert.Matches("cannot be read|not one of the captured", refusal.Message);
        }
    }

    private sealed class RealRun(Capture capture, Worker worker, string bootstrap, int seed) : IAsyncDisposable
    {
        private readonly Churn churn = new(capture, seed);
        private readonly Random random = new(seed);
        private readonly KafkaClient client = KafkaClient.Create(bootstrap);
        private int killsInSnapshots;
        private int equal;
        private int named;

        public async Task RunAsync(TimeSpan duration)
        {
            await churn.PrepareAsync();
            capture.With(
                "signal.enabled.channels=kafka",
                $"signal.kafka.bootstrap.servers={bootstrap}",
                "incremental.snapshot.chunk.size=2"
            );
            string[] topics = [.. "0123p".Select(static name => $"shop.public.t{name}")];
            await client.Admin.Topics.CreateAsync(
                [.. topics.Append("shop-signal").Select(static name => new NewTopic(name, 1, 1))],
                cancellation: Token
            );
            await using Producer signals = new(client);
            await using Consumer consumer = new(
                client,
                new() { OffsetReset = OffsetReset.Earliest, IsolationLevel = IsolationLevel.ReadCommitted }
            );
            consumer.Assign(topics.Select(static topic => new TopicPartition(topic, 0)));
            worker.Process.Start();
            await worker.CallAsync(HttpMethod.Put, $"connectors/{capture.Name}/config", capture.Config);
            await CompareAsync(consumer);
            int rounds = 0;
            for (long began = Stopwatch.GetTimestamp(); rounds < 2 || Stopwatch.GetElapsedTime(began) < duration; rounds++)
            {
                await ChurnAsync(signals, awaitsSnapshot: rounds % 2 == 0);
                await CompareAsync(consumer);
            }
            Assert.NotEqual(0, killsInSnapshots);
            TestContext.Current.TestOutputHelper?.WriteLine(
                $"{rounds} rounds, each with a kill, {killsInSnapshots} of them in a snapshot. Tables: {equal} equal, {named} named"
            );
        }

        public ValueTask DisposeAsync() => client.DisposeAsync();

        private async Task ChurnAsync(Producer signals, bool awaitsSnapshot)
        {
            byte[] signal = """{"type": "execute-snapshot", "data": {"data-collections": ["public.t."]}}"""u8.ToArray();
            await await signals.EnqueueAsync(new("shop-signal", "shop"u8.ToArray(), signal), Token);
            // The wait ends without a snapshot if the role may read no table.
            PollPace pace = new(TimeSpan.FromMilliseconds(50));
            long began = Stopwatch.GetTimestamp();
            while (awaitsSnapshot && !await IsReadingAsync() && Stopwatch.GetElapsedTime(began).TotalSeconds < 30)
                await pace.PauseAsync(Token);
            int kill = random.Next(awaitsSnapshot ? 10 : 200);
            for (int step = 0; step < 200; step++)
            {
                await churn.StepAsync();
                if (step != kill)
                    continue;
                killsInSnapshots += await IsReadingAsync() ? 1 : 0;
                await worker.Process.KillAsync();
                worker.Process.Start();
            }
        }

        private async Task<bool> IsReadingAsync() =>
            $"{await worker.CallAsync(HttpMethod.Get, $"connectors/{capture.Name}/status")}".Contains("READING", StringComparison.Ordinal);

        // The connector has a minute to notice what has happened to a table.
        private async Task CompareAsync(Consumer consumer)
        {
            string? difference = "no status";
            Dictionary<string, JsonNode> states = [];
            for (long began = Stopwatch.GetTimestamp(); difference is not null; )
            {
                Assert.True(Stopwatch.GetElapsedTime(began).TotalMinutes < 4, $"{difference}\n{worker.Process.Log}");
                while (await consumer.PollAsync(TimeSpan.FromSeconds(1), Token) is { Count: > 0 } records)
                {
                    foreach (ConsumedRecord record in records)
                        churn.Apply(record.Partition.Topic, Parse(record.Key.Span), Parse(record.Value.Span));
                }
                JsonNode? task = (await worker.CallAsync(HttpMethod.Get, $"connectors/{capture.Name}/status"))!["tasks"]!
                    .AsArray()
                    .FirstOrDefault();
                states = (task?["tables"]?.AsArray() ?? []).ToDictionary(static table => $"{table!["name"]}", static table => table!);
                difference = (string?)task?["state"] == "RUNNING" ? await FindDifferenceAsync(states) : $"{task}";
            }
            equal += states.Values.Count(static state => CauseOf(state) is null);
            named += states.Values.Count(static state => CauseOf(state) is not null);
            foreach ((string table, JsonNode state) in states)
            {
                if (await churn.TryRemoveStaleAsync(table, CauseOf(state)))
                    await ChildProcess.RunAsync(
                        MoldauProgram.BuiltExecutable(),
                        ["connector", "snapshot", capture.Name, table, "--accept-gap", "--connect", worker.Url],
                        token: Token
                    );
            }
        }

        private static JsonNode? Parse(ReadOnlySpan<byte> json) => json.IsEmpty ? null : JsonNode.Parse(json);

        private static string? CauseOf(JsonNode state) => (string?)state["state"] == "INCOMPLETE" ? (string?)state["cause"] : null;

        private async Task<string?> FindDifferenceAsync(Dictionary<string, JsonNode> states)
        {
            foreach (string table in await churn.CapturedAsync())
            {
                if (states.GetValueOrDefault(table) is not { } state || (string?)state["state"] == "READING")
                    return $"{table} has no state, or is still being read";
                if (await churn.FindDifferenceAsync(table, CauseOf(state)) is { } difference)
                    return difference;
            }
            return null;
        }
    }
}
