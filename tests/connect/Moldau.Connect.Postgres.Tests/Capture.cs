using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Moldau.Connect.Testing;
using Moldau.Processes;
using Npgsql;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>Represents a database, and a connector on it whose worker the test plays.</summary>
internal sealed class Capture(PostgresServer server, string name) : IAsyncDisposable, ILogger
{
    private const string EndMark = "end.of.test";

    private long configRevision;

    public static ConnectPlugins Plugins { get; } = new ConnectPlugins().AddPostgres();

    public static CancellationToken Token => TestContext.Current.CancellationToken;

    public string Name => name;

    public Dictionary<string, string> Config { get; } =
        new()
        {
            ["name"] = name,
            ["connector.class"] = "io.debezium.connector.postgresql.PostgresConnector",
            ["database.hostname"] = "127.0.0.1",
            ["database.port"] = Text(server.Port),
            ["database.user"] = "postgres",
            ["database.dbname"] = name,
            ["slot.name"] = name,
            ["topic.prefix"] = "shop",
            ["status.update.interval.ms"] = "20",
        };

    public TimeProvider Time { get; set; } = new SkippingTime();

    public int TopicPartitions { get; set; } = 1;

    public ConcurrentQueue<string> Warnings { get; } = new();

    public SourceTaskDriver? Driver { get; private set; }

    /// <summary>Gets the committed offset, as it comes back from JSON.</summary>
    public IReadOnlyDictionary<string, object?>? Offset => Driver?.Offsets.SingleOrDefault().Offset;

    /// <summary>Gets each table with its state, as in <c>public.items Streaming</c>.</summary>
    public IEnumerable<string> States => Driver!.Tables.Select(static table => $"{table.Name} {table.State}");

    public static async Task<Capture> CreateAsync(PostgresServer server, string name, string sql, params string[] config)
    {
        await new Capture(server, "postgres").SqlAsync($"CREATE DATABASE {name}");
        Capture capture = new Capture(server, name).With(config);
        await capture.SqlAsync(sql);
        return capture;
    }

    public static string Text(object? value) => Convert.ToString(value, System.Globalization.CultureInfo.InvariantCulture)!;

    /// <summary>Returns a change as its operation and its key's first field, as in <c>c1</c>, and a tombstone as <c>-1</c>.</summary>
    public static string Brief(SourceRecord record) =>
        (record.Value is Struct value ? value.Get("op") : "-") + Text((record.Key as Struct)?.Values[0]);

    public static Struct After(SourceRecord record) => (Struct)((Struct)record.Value!).Get("after")!;

    /// <summary>Sets keys, written as <c>KEY=VALUE</c>, and removes those without a value.</summary>
    public Capture With(params string[] entries)
    {
        configRevision++;
        foreach (string[] entry in entries.Select(static entry => entry.Split('=', 2)))
        {
            if (entry is [var key, var value])
                Config[key] = value;
            else
                Config.Remove(entry[0]);
        }
        return this;
    }

    /// <summary>Returns the capture of another database on this server.</summary>
    public Capture Beside(string database) => new(server, database);

    public async Task<NpgsqlConnection> ConnectAsync()
    {
        NpgsqlConnection connection = new(
            server.ConnectionTo(name) + ";Pooling=false;Command Timeout=0;Server Compatibility Mode=NoTypeLoading"
        );
        await connection.OpenAsync(Token);
        return connection;
    }

    /// <summary>Returns a connection with an open transaction that has run a statement.</summary>
    public async Task<NpgsqlConnection> BeginAsync(string sql)
    {
        NpgsqlConnection connection = await ConnectAsync();
        await using NpgsqlCommand command = new($"BEGIN; {sql}", connection) { AllResultTypesAreUnknown = true };
        await command.ExecuteNonQueryAsync(Token);
        return connection;
    }

    /// <summary>Runs each text as one transaction, and returns the first value of the last one as text.</summary>
    public async Task<string?> SqlAsync(params string[] transactions)
    {
        await using NpgsqlConnection connection = await ConnectAsync();
        object? result = null;
        foreach (string sql in transactions)
        {
            await using NpgsqlCommand command = new(sql, connection) { AllResultTypesAreUnknown = true };
            result = await command.ExecuteScalarAsync(Token);
        }
        return result as string;
    }

    public SourceTaskDriver NewDriver() =>
        new(Plugins, new Dictionary<string, string>(Config))
        {
            Logger = this,
            Time = Time,
            ConfigRevision = configRevision,
            TopicPartitions = TopicPartitions,
        };

    public SourceTaskDriver NewDriver(IReadOnlyDictionary<string, object?>? offset)
    {
        SourceTaskDriver driver = NewDriver();
        driver.SetOffset(
            new Dictionary<string, object?> { ["server"] = Config.GetValueOrDefault("topic.prefix") ?? Config["database.server.name"] },
            offset
        );
        return driver;
    }

    /// <summary>Ends the running task as a crash does, and starts one with the present keys, from the committed offset.</summary>
    public Task StartAsync() => StartFromAsync(Offset);

    public async Task StartFromAsync(IReadOnlyDictionary<string, object?>? offset)
    {
        await StopAsync();
        Driver = NewDriver(offset);
        await Driver.StartAsync(Token);
    }

    public async Task StopAsync()
    {
        if (Driver is not null)
            await Driver.DisposeAsync();
        await UntilAsync(
            $"SELECT count(*) = 0 FROM pg_stat_activity WHERE datname = '{name}' AND backend_type = 'walsender'",
            polls: false
        );
    }

    public Task<IReadOnlyList<SourceRecord>> PollAsync(int count) => Driver!.PollAsync(count, Token);

    public Task CommitAsync() => Driver!.CommitAsync(Token);

    /// <summary>
    /// Polls and commits until the offset has passed everything that the database has committed, and returns the records.
    /// </summary>
    public async Task<List<SourceRecord>> DrainAsync()
    {
        // The message makes the server flush its WAL. It belongs to another database, so it gives no record.
        long end = Database.Lsn((await Beside("postgres").SqlAsync($"SELECT pg_logical_emit_message(true, '{EndMark}', '')"))!);
        List<SourceRecord> records = [];
        do
        {
            records.AddRange(await Driver!.PollAsync(Token));
            await CommitAsync();
        } while (
            Offset is not { } offset || offset.ContainsKey("snapshot") || offset.ContainsKey("txId") || (long)offset["lsn_commit"]! < end
        );
        return records;
    }

    public async Task<string> DrainBriefAsync() => string.Join(' ', (await DrainAsync()).Select(Brief));

    /// <summary>Lets a minute pass, and drains until the task has compared its tables and reads none any more. Returns the records.</summary>
    public async Task<List<SourceRecord>> SettleAsync()
    {
        List<SourceRecord> records = await DrainAsync();
        ((SkippingTime)Time).Skip(TimeSpan.FromMinutes(1));
        // A drain ends with a tick. One tick surveys, a later one explains new files, and a further one shows what was read.
        for (int quiet = 0; quiet < 3; quiet = Driver!.Tables.Any(static table => table.State == TableState.Reading) ? 0 : quiet + 1)
            records.AddRange(await DrainAsync());
        return records;
    }

    public async Task<string> SettleBriefAsync() => string.Join(' ', (await SettleAsync()).Select(Brief));

    /// <summary>Returns why a table is incomplete.</summary>
    public string CauseOf(string table) =>
        Assert.Single(Driver!.Tables, each => each.Name == table && each.State == TableState.Incomplete).Cause!;

    /// <summary>Polls until the status of a table has a text in its cause, and returns the records.</summary>
    public async Task<List<SourceRecord>> PollUntilCauseAsync(string text)
    {
        List<SourceRecord> records = [];
        while (!Driver!.Tables.Any(table => table.Cause?.Contains(text, StringComparison.Ordinal) == true))
            records.AddRange(await Driver.PollAsync(Token));
        return records;
    }

    /// <summary>Makes the connector use a role without privileges on tables, beyond those of a statement with <c>ROLE_NAME</c>.</summary>
    public async Task UseRoleAsync(string grants)
    {
        string role = $"role_{name}";
        await SqlAsync($"CREATE ROLE {role} LOGIN REPLICATION", grants.Replace("ROLE_NAME", role, StringComparison.Ordinal));
        With($"database.user={role}");
    }

    /// <summary>Runs the statement that the cause of an incomplete table advises.</summary>
    public async Task FollowAdviceAsync(string table, string statement)
    {
        Assert.Matches(statement, CauseOf(table));
        await SqlAsync(Regex.Match(CauseOf(table), statement).Value);
    }

    /// <summary>Waits until a query is true, and meanwhile polls and commits.</summary>
    public async Task UntilAsync(string condition, bool polls = true)
    {
        while (await SqlAsync(condition) != "t")
        {
            if (!polls)
                continue;
            Assert.Empty(await Driver!.PollAsync(Token));
            await CommitAsync();
        }
    }

    public async Task<long> ConfirmedAsync() =>
        Database.Lsn((await SqlAsync($"SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = '{Config["slot.name"]}'"))!);

    public ValueTask DisposeAsync() => Driver?.DisposeAsync() ?? default;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    void ILogger.Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => Warnings.Enqueue(formatter(state, exception));
}
