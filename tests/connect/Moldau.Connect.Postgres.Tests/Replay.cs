using System.Diagnostics;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Npgsql;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>
/// Writes to two tables, and rebuilds them from their topics: <c>events</c>, which only grows, and <c>accounts</c>, which changes.
/// </summary>
internal sealed class Replay(Capture capture, string bootstrap, bool isExact) : IAsyncDisposable
{
    public const string Tables = """
        CREATE TABLE accounts (id bigserial PRIMARY KEY, version int NOT NULL DEFAULT 0);
        CREATE TABLE events (id bigserial PRIMARY KEY, n int);
        INSERT INTO accounts (version) SELECT 0 FROM generate_series(1, 2000);
        INSERT INTO events (n) SELECT generate_series(1, 60000)
        """;

    private const string Any =
        "(SELECT id FROM accounts WHERE id >= (SELECT (random() * max(id))::bigint FROM accounts) ORDER BY id LIMIT 1)";

    private readonly KafkaClient client = KafkaClient.Create(bootstrap);
    private readonly HashSet<long> events = [];
    private readonly Dictionary<long, long> accounts = [];
    private Consumer? consumer;

    public int Records { get; private set; }

    public int Repeated { get; private set; }

    /// <summary>Commits random transactions until it is stopped, also through crashes of the server.</summary>
    /// <param name="copies">Whether large transactions use <c>COPY</c>, whose rows share LSNs.</param>
    public async Task LoadAsync(int seed, bool copies, CancellationToken stop)
    {
        Random random = new(seed);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await capture.SqlAsync([.. Enumerable.Range(0, 10).Select(_ => $"{Change()}; SELECT pg_sleep(0.02); {Change()}")]);
            }
            catch (NpgsqlException)
            {
                await Task.Delay(100, Token);
            }
        }

        string Change() =>
            random.Next(200) switch
            {
                0 when random.Next(8) == 0 => copies
                    ? "COPY events (n) FROM PROGRAM 'seq 1 3000'"
                    : "INSERT INTO events (n) SELECT generate_series(1, 3000)",
                < 15 => $"DELETE FROM accounts WHERE id = {Any}",
                < 30 => "INSERT INTO accounts DEFAULT VALUES",
                < 45 => $"UPDATE accounts SET id = DEFAULT WHERE id = {Any}",
                < 120 => $"UPDATE accounts SET version = version + 1 WHERE id = {Any}",
                _ => "INSERT INTO events DEFAULT VALUES",
            };
    }

    /// <summary>Reads until a number of events has come.</summary>
    public Task ReadSomeAsync(int count) => ReadUntilAsync(() => events.Count >= count);

    /// <summary>Reads until a row that is inserted now has come.</summary>
    public async Task CatchUpAsync()
    {
        long mark = Database.Number(await capture.SqlAsync("INSERT INTO events DEFAULT VALUES RETURNING id"));
        long account = Database.Number(
            await capture.SqlAsync("INSERT INTO accounts (id) SELECT least(0, min(id)) - 1 FROM accounts RETURNING id")
        );
        await ReadUntilAsync(() => events.Contains(mark) && accounts.ContainsKey(account));
    }

    public async Task AssertEqualAsync()
    {
        await CatchUpAsync();
        Assert.Equal(
            await capture.SqlAsync("SELECT string_agg(id::text, ' ' ORDER BY id) FROM events"),
            string.Join(' ', events.Order().Select(static id => Text(id)))
        );
        Assert.Equal(
            await capture.SqlAsync("SELECT string_agg(id || ':' || version, ' ' ORDER BY id) FROM accounts"),
            string.Join(
                ' ',
                accounts.OrderBy(static account => account.Key).Select(static account => $"{Text(account.Key)}:{Text(account.Value)}")
            )
        );
    }

    public async ValueTask DisposeAsync()
    {
        if (consumer is not null)
            await consumer.DisposeAsync();
        await client.DisposeAsync();
    }

    private async Task ReadUntilAsync(Func<bool> isDone)
    {
        if (consumer is null)
        {
            consumer = new(
                client,
                new()
                {
                    OffsetReset = OffsetReset.Earliest,
                    IsolationLevel = IsolationLevel.ReadCommitted,
                    AllowTopicCreation = true,
                }
            );
            consumer.Assign([new("shop.public.events", 0), new("shop.public.accounts", 0)]);
        }
        for (long began = Stopwatch.GetTimestamp(); !isDone(); )
        {
            Assert.True(Stopwatch.GetElapsedTime(began).TotalMinutes < 10, $"the topics have not caught up, after {Records} records");
            foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromSeconds(1), Token))
                Apply(record);
        }
    }

    private void Apply(ConsumedRecord record)
    {
        Records++;
        long id = (long)JsonNode.Parse(record.Key.Span)!["id"]!;
        JsonNode? change = record.Value.HasValue ? JsonNode.Parse(record.Value.Span) : null;
        bool isNew = true;
        if (record.Partition.Topic == "shop.public.events")
        {
            isNew = events.Add(id);
        }
        else if (change?["after"] is not { } row)
        {
            accounts.Remove(id);
        }
        else
        {
            // An account that changed during an interrupted snapshot begins with an update.
            long version = (long)row["version"]!;
            isNew = !accounts.TryGetValue(id, out long before) || version == before + 1;
            accounts[id] = version;
        }
        Repeated += isNew ? 0 : 1;
        Assert.True(isNew || !isExact, $"repeated, or out of order, at offset {record.Offset}: {change?.ToJsonString()}");
    }
}
