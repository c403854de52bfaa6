using System.Text.Json.Nodes;
using Npgsql;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>Changes the rows, tables, partitions and grants of a database at random, and keeps a copy of the tables from their records.</summary>
internal sealed class Churn(Capture capture, int seed)
{
    private const string Columns = "(id int PRIMARY KEY, n int NOT NULL DEFAULT 0)";

    private readonly Random random = new(seed);
    private readonly Dictionary<string, SortedDictionary<long, long>> copies = [];

    private string Role => $"role_{capture.Name}";

    /// <summary>Creates the tables, and a role that owns them and the publication.</summary>
    public async Task PrepareAsync()
    {
        bool isForAll = seed % 2 == 0;
        await capture.SqlAsync(
            $"CREATE ROLE {Role} LOGIN REPLICATION; GRANT CREATE ON DATABASE {capture.Name} TO {Role}; GRANT ALL ON SCHEMA public TO {Role}",
            isForAll ? "CREATE PUBLICATION dbz_publication FOR ALL TABLES" : "SELECT",
            $"SET ROLE {Role}; {Create("t0")}; {Create("t1")}; CREATE TABLE tp {Columns} PARTITION BY RANGE (id); {Partition(0)}; {Partition(1)}"
        );
        capture.With(
            $"database.user={Role}",
            "publication.autocreate.mode=filtered",
            "table.include.list=public.t.",
            $"publish.via.partition.root={seed % 4 < 2}",
            "incremental.snapshot.chunk.size=20",
            "max.batch.size=50"
        );
    }

    /// <summary>Runs one random step. One that does not fit the tables of the moment fails, and changes nothing.</summary>
    public async Task StepAsync()
    {
        try
        {
            await capture.SqlAsync([
                $"SET ROLE {Role}; SET lock_timeout = '1s'",
                .. random.Next(8) == 0 ? Migration() : [Change(AnyTable())],
            ]);
        }
        catch (PostgresException failure) when (failure.SqlState is ['2' or '4' or '5', ..] and not PostgresErrorCodes.SyntaxError)
        {
            TestContext.Current.CancellationToken.ThrowIfCancellationRequested();
        }
    }

    public void Apply(string topic, JsonNode? key, JsonNode? change)
    {
        SortedDictionary<long, long> copy = CopyOf(topic["shop.".Length..]);
        if ((string?)change?["op"] == "t")
            copy.Clear();
        else if (change?["after"] is { } row)
            copy[(long)row["id"]!] = (long)row["n"]!;
        else
            copy.Remove((long)key!["id"]!);
    }

    /// <summary>Returns how the copy of a table differs from it, or null. A table that is named only for its deletes must have all its rows.</summary>
    /// <param name="cause">Why the table is incomplete, or null.</param>
    public async Task<string?> FindDifferenceAsync(string table, string? cause)
    {
        if (cause is not null && !IsOnlyStale(cause))
            return null;
        string[] rows = await RowsAsync(table);
        string[] copy = [.. CopyOf(table).Select(static row => $"{Text(row.Key)}:{Text(row.Value)}")];
        string[] missing = [.. rows.Except(copy)];
        string[] extra = cause is null ? [.. copy.Except(rows)] : [];
        return missing.Length + extra.Length == 0
            ? null
            : $"seed {seed}: {table} lacks [{string.Join(' ', missing)}] and has [{string.Join(' ', extra)}] too much. {cause}";
    }

    /// <summary>Does what the cause of a gap advises: it removes the deleted rows from the copy. Returns whether that was the only cause.</summary>
    public async Task<bool> TryRemoveStaleAsync(string table, string? cause)
    {
        if (cause is null || !IsOnlyStale(cause))
            return false;
        HashSet<long> ids = [.. (await RowsAsync(table)).Select(static row => Database.Number(row.Split(':')[0]))];
        foreach (long id in CopyOf(table).Keys.Except(ids).ToArray())
            CopyOf(table).Remove(id);
        return true;
    }

    /// <summary>Returns the tables that the status has to list.</summary>
    public async Task<string[]> CapturedAsync() =>
        (await capture.SqlAsync("SELECT string_agg('public.' || tablename, ' ') FROM pg_tables WHERE tablename ~ '^t.$'"))?.Split(' ')
        ?? [];

    private static bool IsOnlyStale(string cause) => cause.StartsWith("Noticed at", StringComparison.Ordinal);

    private static string Create(string table) => $"CREATE TABLE {table} {Columns}; INSERT INTO {table} SELECT generate_series(1, 299, 2)";

    private static string Bounds(int number) => $"FOR VALUES FROM ({Text(number * 100)}) TO ({Text((number + 1) * 100)})";

    private static string Partition(int number) => $"CREATE TABLE p{Text(number)} PARTITION OF tp {Bounds(number)}";

    private SortedDictionary<long, long> CopyOf(string table)
    {
        copies.TryAdd(table, []);
        return copies[table];
    }

    private async Task<string[]> RowsAsync(string table) =>
        (await capture.SqlAsync($"SELECT string_agg(id || ':' || n, ' ' ORDER BY id) FROM {table}"))?.Split(' ') ?? [];

    // Only the tables that begin with t are captured.
    private string AnyTable() => random.GetItems(["t0", "t1", "t2", "t3", "tp", "tp", "x0", "p0", "p2"], 1)[0];

    private string PlainTable() => random.GetItems(["t0", "t1", "t2", "t3", "x0"], 1)[0];

    private string Change(string table)
    {
        string from = Text(random.Next(300));
        return random.Next(4) switch
        {
            0 => $"INSERT INTO {table} SELECT i, {from} FROM generate_series({from}, {from} + 9) i ON CONFLICT DO NOTHING",
            1 => $"DELETE FROM {table} WHERE id BETWEEN {from} AND {from} + 5",
            2 => $"UPDATE {table} SET id = (id + 101) % 300 WHERE id = {from}",
            _ => $"UPDATE {table} SET n = n + 1 WHERE id % 17 = {from} % 17",
        };
    }

    private string[] Migration()
    {
        string table = PlainTable();
        string other = PlainTable();
        int number = random.Next(3);
        string partition = $"p{Text(number)}";
        return random.Next(20) switch
        {
            0 or 1 => [Create(table)],
            2 => [$"DROP TABLE {table}"],
            3 => [$"ALTER TABLE {table} RENAME TO {other}"],
            4 => [$"ALTER TABLE {table} RENAME TO swap; ALTER TABLE {other} RENAME TO {table}; ALTER TABLE swap RENAME TO {other}"],
            5 => [$"TRUNCATE {AnyTable()}"],
            6 => [Partition(number)],
            7 => [$"ALTER TABLE tp DETACH PARTITION {partition}"],
            8 => [$"ALTER TABLE tp ATTACH PARTITION {partition} {Bounds(number)}"],
            9 => [$"DROP TABLE {partition}"],
            10 => [$"REVOKE SELECT ON {table} FROM {Role}"],
            11 or 12 => [$"GRANT SELECT ON ALL TABLES IN SCHEMA public TO {Role}"],
            13 => [$"ALTER PUBLICATION dbz_publication DROP TABLE {table}", Change(table)],
            14 => [$"ALTER TABLE {table} SET UNLOGGED", Change(table), $"ALTER TABLE {table} SET LOGGED"],
            15 => [$"ALTER TABLE {table} ALTER n TYPE bigint USING n + 1000"],
            16 => [$"ALTER TABLE {table} ADD IF NOT EXISTS note text"],
            17 =>
            [
                $"TRUNCATE {table}",
                $"INSERT INTO {table} VALUES (1), (2)",
                $"ALTER TABLE {table} SET UNLOGGED",
                $"DELETE FROM {table}",
                $"ALTER TABLE {table} SET LOGGED",
            ],
            _ => [$"VACUUM FULL {AnyTable()}"],
        };
    }
}
