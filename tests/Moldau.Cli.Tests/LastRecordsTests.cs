using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class LastRecordsTests(MoldauCli cli)
{
    [Fact]
    public async Task Last_counts_records_and_not_offsets()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("gap")), FreePorts.NextPair());
        await ReleasedDataTests.ExtractAsync("50399a6/clean", setup.Folder, token);
        int last = CutMiddle(Path.Combine(setup.DataFolder, "plain-0"));

        await using NodeProcess node = await NodeProcess.StartedAsync(new MoldauProgram(MoldauCli.Executable), setup, token);
        string[] consume = ["consume", "plain", "--partition", "0", "--exit-at-end", "--bootstrap", setup.Bootstrap];
        string[] all = (await cli.RunAsync([.. consume, "--from", "beginning"])).Succeeded().Lines;
        Assert.Equal(all[^(last + 10)..], (await cli.RunAsync([.. consume, "--last", $"{last + 10}"])).Succeeded().Lines);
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
