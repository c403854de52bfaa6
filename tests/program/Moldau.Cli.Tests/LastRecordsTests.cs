using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class LastRecordsTests(MoldauCli cli)
{
    [Fact]
    public async Task Last_counts_records_and_not_offsets()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("gap")), FreePorts.NextPair());
        await ReleasedArchive.ExtractAsync("50399a6/clean", setup.Folder, token);
        int last = CutMiddle(Path.Combine(setup.DataFolder, "plain-0"));

        await using NodeProcess node = await NodeProcess.StartedAsync(new MoldauProgram(MoldauCli.Executable), setup, token);
        string[] consume = ["consume", "plain", "--partition", "0", "--exit-at-end", "--bootstrap", setup.Bootstrap];
        string[] all = (await cli.RunAsync([.. consume, "--from", "beginning"])).Succeeded().Lines;
        Assert.Equal(all[^(last + 10)..], (await cli.RunAsync([.. consume, "--last", $"{last + 10}"])).Succeeded().Lines);
    }

    [Fact]
    public async Task Last_finds_the_newest_matches_of_all_partitions()
    {
        string topic = MoldauCli.NewName("last");
        (await cli.RunAsync("topic", "create", topic, "--partitions", "3")).Succeeded();
        // Yesterday's matches end the quiet partition 0. Today's lie far from the ends of the others.
        (int Partition, string Value)[] records =
        [
            .. Enumerable.Range(0, 4).Select(static i => (0, $"refused yesterday {i}")),
            (2, "refused today 0"),
            (1, "refused today 1"),
            (2, "refused today 2"),
            .. Enumerable.Range(0, 300).Select(static i => (i % 3 == 0 ? 1 : 2, $"accepted {i}")),
        ];
        long start = DateTimeOffset.UtcNow.AddHours(-1).ToUnixTimeMilliseconds();
        IEnumerable<string> lines = records.Select(
            (record, i) => $$"""{"partition":{{record.Partition}},"timestamp":{{start + i}},"value":"{{record.Value}}"}"""
        );
        (await cli.RunWithInputAsync(string.Join('\n', lines), "produce", topic, "--format", "json", "--keep-partitions")).Succeeded();
        foreach ((int count, string text) in new[] { (3, "refused"), (5, "refused"), (20, "e") })
        {
            Assert.Equal(
                records
                    .Select(static record => record.Value)
                    .Where(value => value.Contains(text, StringComparison.Ordinal))
                    .TakeLast(count),
                (await cli.RunAsync("consume", topic, "--last", $"{count}", "--grep", text, "--exit-at-end")).Succeeded().Lines
            );
        }
    }

    // Leaves only the first and the last batch of a partition, as compaction may. Returns the number of records in the last one.
    private static int CutMiddle(string folder)
    {
        string path = Path.Combine(folder, "00000000000000000000.log");
        SegmentBatch[] batches = [.. SegmentFile.Batches(path)];
        byte[] bytes = File.ReadAllBytes(path);
        File.WriteAllBytes(path, [.. bytes[..batches[0].LengthBytes], .. bytes[^batches[^1].LengthBytes..]]);
        foreach (string index in Directory.GetFiles(folder, "*.*index"))
            File.Delete(index);
        return batches[^1].RecordCount;
    }
}
