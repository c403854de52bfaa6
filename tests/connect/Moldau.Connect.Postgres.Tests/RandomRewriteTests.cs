using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>
/// Runs a <see cref="RandomScript"/> on each of many tables, with at most one survey in between. Each topic must then replay to its table,
/// or the status must name the table.
/// </summary>
public sealed class RandomRewriteTests(Servers servers)
{
    private const int Tables = 60;

    public static TheoryData<int> Seeds => ChurnTests.Seeds;

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Each_topic_replays_to_its_table_or_the_status_names_the_table(int seed)
    {
        Random random = new(seed);
        bool isViaRoot = seed % 2 == 0;
        bool isListed = seed % 4 < 2;
        RandomScript[] scripts = [.. Enumerable.Range(0, Tables).Select(number => new RandomScript(number, random, isListed))];
        await using Capture capture = await servers.NewAsync(
            $"CREATE PUBLICATION dbz_publication {(isListed ? "" : "FOR ALL TABLES")} WITH (publish_via_partition_root = {isViaRoot});"
                + string.Concat(scripts.Select(static script => script.Setup)),
            @"table.include.list=public.t\d+"
        );
        await capture.StartAsync();
        List<SourceRecord> records = await capture.SettleAsync();

        await capture.SqlAsync([.. scripts.SelectMany(static script => script.First.Split('|'))]);
        if (seed % 3 == 0)
            records.AddRange(await capture.SettleAsync());
        await capture.SqlAsync([.. scripts.SelectMany(static script => script.Second.Split('|'))]);
        records.AddRange(await capture.SettleAsync());

        RandomScript[] unnamed = [.. scripts.Where(script => capture.States.Contains($"public.{script.Root} Streaming"))];
        List<string> faults = [];
        foreach (RandomScript script in unnamed)
        {
            string? rows = await capture.SqlAsync($"SELECT string_agg(id || ':' || version, ' ' ORDER BY id) FROM {script.Root}");
            string replayed = Replay(records.Where(record => record.Topic == $"shop.public.{script.Root}"));
            if (replayed != (rows ?? ""))
                faults.Add($"the table has [{rows}], and its topic [{replayed}], after {script}");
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
}
