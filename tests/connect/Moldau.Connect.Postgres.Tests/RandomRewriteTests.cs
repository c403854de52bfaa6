using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>
/// Runs random statements that replace files, and others, between two surveys, each sequence on a table of its own. Each topic must then
/// replay to its table, or the status must name the table.
/// </summary>
public sealed class RandomRewriteTests(Servers servers)
{
    private const int Tables = 60;

    // STORE is the table that holds the rows, and ROOT the captured one. NEXT is an id that no row has had.
    private static readonly string[] Statements =
    [
        "INSERT INTO STORE VALUES (NEXT), (NEXT + 1)",
        "INSERT INTO STORE VALUES (NEXT), (NEXT + 1)",
        "INSERT INTO STORE VALUES (NEXT), (NEXT + 1)",
        "DELETE FROM STORE WHERE id = (SELECT min(id) FROM STORE)",
        "DELETE FROM STORE",
        "UPDATE STORE SET version = version + 1",
        "TRUNCATE STORE",
        "TRUNCATE ROOT",
        "ALTER TABLE STORE SET UNLOGGED",
        "ALTER TABLE STORE SET LOGGED",
        "ALTER TABLE ROOT ALTER version TYPE int USING version + 1",
        "GRANT SELECT ON STORE TO PUBLIC",
        "REINDEX TABLE STORE",
        "SAVEPOINT s",
        "COMMIT; BEGIN",
        "COMMIT; BEGIN",
        "COMMIT|VACUUM FULL STORE|BEGIN",
    ];

    public static TheoryData<int> Seeds => ChurnTests.Seeds;

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Each_topic_replays_to_its_table_or_the_status_names_the_table(int seed)
    {
        Random random = new(seed);
        bool isViaRoot = seed % 2 == 0;
        Trial[] trials = [.. Enumerable.Range(0, Tables).Select(number => new Trial(number, random))];
        await using Capture capture = await servers.NewAsync(
            string.Concat(trials.Select(static trial => trial.Before))
                + $"CREATE PUBLICATION dbz_publication FOR ALL TABLES WITH (publish_via_partition_root = {isViaRoot})",
            @"table.include.list=public.t\d+"
        );
        await capture.StartAsync();
        List<SourceRecord> records = await capture.SettleAsync();

        await capture.SqlAsync([.. trials.SelectMany(static trial => trial.Script.Split('|'))]);
        records.AddRange(await capture.SettleAsync());

        Trial[] unnamed = [.. trials.Where(trial => capture.States.Contains($"public.{trial.Root} Streaming"))];
        List<string> faults = [];
        foreach (Trial trial in unnamed)
        {
            string? rows = await capture.SqlAsync($"SELECT string_agg(id || ':' || version, ' ' ORDER BY id) FROM {trial.Root}");
            string replayed = Replay(records.Where(record => record.Topic == $"shop.public.{trial.Root}"));
            if (replayed != (rows ?? ""))
                faults.Add($"the table has [{rows}], and its topic [{replayed}], after {trial.Before}|{trial.Script}");
        }
        Assert.True(faults.Count == 0, string.Join('\n', faults));
        Assert.InRange(unnamed.Length, Tables / 5, Tables);
    }

    private static string Replay(IEnumerable<SourceRecord> records)
    {
        SortedDictionary<int, int> versions = [];
        foreach (Struct change in records.Select(static record => record.Value).OfType<Struct>())
        {
            if (change.Get("after") is Struct row)
                versions[(int)row.Get("id")!] = (int)row.Get("version")!;
            else if (change.Get("before") is Struct deleted)
                versions.Remove((int)deleted.Get("id")!);
            else
                versions.Clear();
        }
        return string.Join(' ', versions.Select(static row => $"{Text(row.Key)}:{Text(row.Value)}"));
    }

    /// <summary>Represents a table, with or without a partition, an index and a TOAST table, and what is done to it.</summary>
    private sealed class Trial
    {
        public Trial(int number, Random random)
        {
            Root = $"t{Text(number)}";
            bool isPartitioned = random.Next(3) > 0;
            string store = isPartitioned ? $"p{Text(number)}" : Root;
            string columns = $"id int {Either("PRIMARY KEY", "")}, version int DEFAULT 0, note {Either("text", "int")}";
            string root = isPartitioned
                ? $"CREATE TABLE {Root} ({columns}) PARTITION BY LIST (id); ALTER TABLE {Root} REPLICA IDENTITY FULL;"
                : "";
            string creation =
                $"CREATE TABLE {store} {(isPartitioned ? $"PARTITION OF {Root} DEFAULT" : $"({columns})")}; ALTER TABLE {store} REPLICA IDENTITY FULL;";
            bool isNew = random.Next(3) == 0;
            Before = root + (isNew ? "" : creation + Either($"INSERT INTO {store} VALUES (1), (2);", ""));
            IEnumerable<string> steps = random
                .GetItems(Statements, random.Next(2, 9))
                .Select(static (statement, step) => statement.Replace("NEXT", Text(10 * (step + 1)), StringComparison.Ordinal));
            Script = $"BEGIN; {(isNew ? creation : "")} {string.Join("; ", steps)}; ALTER TABLE STORE SET LOGGED; COMMIT"
                .Replace("STORE", store, StringComparison.Ordinal)
                .Replace("ROOT", Root, StringComparison.Ordinal);

            string Either(string one, string other) => random.Next(2) == 0 ? one : other;
        }

        public string Root { get; }

        /// <summary>Gets the statements that run before the connector starts.</summary>
        public string Before { get; }

        /// <summary>Gets the later statements, with a bar between those that must be sent apart.</summary>
        public string Script { get; }
    }
}
