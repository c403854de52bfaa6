using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class LogDumpTests(MoldauCli cli)
{
    private const string FirstSegment = "00000000000000000000.log";

    [Fact]
    public async Task A_missing_path_exits_with_2()
    {
        Finished run = await cli.RunAsync("log", "dump", cli.PathOf("nowhere"));
        Assert.Equal(2, run.ExitCode);
        Assert.Contains("nowhere: no such file or folder", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_torn_segment_is_reported_and_the_rest_dumped()
    {
        string topic = await ProducedAsync("torn", "a\nb\nc\n");
        string folder = Directory.CreateDirectory(cli.PathOf(MoldauCli.NewName("torn"))).FullName,
            copy = Path.Combine(folder, FirstSegment);
        byte[] whole = await File.ReadAllBytesAsync(Segment(topic), TestContext.Current.CancellationToken);
        await File.WriteAllBytesAsync(copy, [.. whole, .. whole[..30]], TestContext.Current.CancellationToken);
        Finished run = await cli.RunAsync("log", "dump", "--records", "--json", folder);
        Assert.Equal(1, run.ExitCode);
        Assert.Contains($"{copy}, byte {whole.Length}: ", run.Errors, StringComparison.Ordinal);
        JsonElement[] lines = MoldauCli.Lines(run);
        Assert.Equal(["a", "b", "c"], OfType(lines, "record").Select(static record => record.GetProperty("value").GetString()));
        Assert.Equal(whole.Length, Assert.Single(OfType(lines, "damage")).GetProperty("position").GetInt64());
    }

    [Theory]
    [InlineData(FirstSegment)]
    [InlineData("moldau.behind-hole.0.2")]
    public async Task The_records_of_a_stray_folder_are_dumped_and_can_be_produced_again(string name)
    {
        string topic = await ProducedAsync("kept", "a\nb\n"),
            folder = Directory.CreateDirectory(cli.PathOf($"{topic}-0.1-stray")).FullName;
        File.Copy(Segment(topic), Path.Combine(folder, name));

        Finished dump = (await cli.RunAsync("log", "dump", "--deep", "--records", "--json", folder)).Succeeded();
        IEnumerable<string?> values = OfType(MoldauCli.Lines(dump), "record")
            .Select(static record => record.GetProperty("value").GetString());
        string again = await ProducedAsync("again", string.Join('\n', values) + "\n");

        Assert.Equal("a\nb\n", (await cli.RunAsync("consume", again, "--from", "beginning", "--exit-at-end")).Succeeded().Output);
    }

    [Fact]
    public async Task Deep_finds_a_wrong_checksum_and_dumps_the_following_batches()
    {
        string topic = await ProducedAsync("changed", "first\n");
        (await cli.RunWithInputAsync("second\n", "produce", topic)).Succeeded();
        string folder = Directory.CreateDirectory(cli.PathOf(MoldauCli.NewName("changed"))).FullName,
            copy = Path.Combine(folder, FirstSegment);
        byte[] bytes = await File.ReadAllBytesAsync(Segment(topic), TestContext.Current.CancellationToken);
        bytes[65] ^= 1;
        await File.WriteAllBytesAsync(copy, bytes, TestContext.Current.CancellationToken);
        Assert.Equal(0, (await cli.RunAsync("log", "dump", folder)).ExitCode);
        Finished run = await cli.RunAsync("log", "dump", "--deep", "--records", "--json", folder);
        Assert.Equal(1, run.ExitCode);
        Assert.Contains($"{copy}, byte 0: the checksum of the batch at offset 0 is wrong", run.Errors, StringComparison.Ordinal);
        JsonElement[] lines = MoldauCli.Lines(run);
        Assert.Equal([false, true], OfType(lines, "batch").Select(static batch => batch.GetProperty("crcValid").GetBoolean()));
        Assert.Equal("second", Assert.Single(OfType(lines, "record")).GetProperty("value").GetString());
    }

    [Fact]
    public async Task Text_output_shows_batches_and_with_records_also_records()
    {
        string topic = await ProducedAsync("people", "k=hello\n", "--key-separator", "=", "--header", "from=test", "--compression", "zstd");
        string plain = (await cli.RunAsync("log", "dump", Segment(topic))).Succeeded().Output,
            records = (await cli.RunAsync("log", "dump", "--records", Segment(topic))).Succeeded().Output;
        Assert.Contains("zstd", plain, StringComparison.Ordinal);
        Assert.DoesNotContain("hello", plain, StringComparison.Ordinal);
        Assert.Contains("k\thello\tfrom=test", records, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Metadata_records_and_committed_offsets_are_decoded()
    {
        string topic = await ProducedAsync("named", "a\n"),
            group = MoldauCli.NewName("group");
        (await cli.RunAsync("consume", topic, "--group", group, "--from", "beginning", "--max", "1")).Succeeded();
        JsonElement[] lines = MoldauCli.Lines(await cli.RunAsync("log", "dump", cli.DataFolder, "--json"));
        JsonElement[] decoded =
        [
            .. OfType(lines, "record")
                .Where(static record => record.TryGetProperty("decoded", out _))
                .Select(static record => record.GetProperty("decoded")),
        ];
        Assert.Contains(decoded, record =>
            record.TryGetProperty("type", out JsonElement type)
            && type.ValueEquals("TopicRecord")
            && record.GetProperty("data").GetProperty("name").ValueEquals(topic)
        );
        JsonElement commit = decoded.Last(record =>
            record.TryGetProperty("key", out JsonElement key)
            && key.GetProperty("type").ValueEquals("OffsetCommitKey")
            && key.GetProperty("data").GetProperty("group").ValueEquals(group)
        );
        Assert.Equal(1, commit.GetProperty("value").GetProperty("data").GetProperty("offset").GetInt64());
        Assert.Contains(OfType(lines, "property"), static property => property.GetProperty("name").ValueEquals("leaderEpoch"));
    }

    [Fact]
    public async Task Files_that_a_node_replaces_meanwhile_do_not_end_the_dump()
    {
        string folder = Directory.CreateDirectory(cli.PathOf(MoldauCli.NewName("busy"))).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "leader-epoch-checkpoint"), "0\n1\n0 0\n", TestContext.Current.CancellationToken);
        string[] written = [.. Enumerable.Range(0, 500).Select(number => Path.Combine(folder, $"{number}.tmp"))];
        using var stop = new CancellationTokenSource();
        Task node = Task.Run(
            () =>
            {
                while (!stop.IsCancellationRequested)
                {
                    foreach (string file in written)
                        File.WriteAllBytes(file, []);
                    foreach (string file in written)
                        File.Delete(file);
                }
            },
            TestContext.Current.CancellationToken
        );
        try
        {
            for (int run = 0; run < 5; run++)
                Assert.Single(OfType(MoldauCli.Lines((await cli.RunAsync("log", "dump", "--json", folder)).Succeeded()), "epoch"));
        }
        finally
        {
            await stop.CancelAsync();
            await node;
        }
    }

    private async Task<string> ProducedAsync(string name, string input, params string[] options)
    {
        string topic = MoldauCli.NewName(name);
        (await cli.RunWithInputAsync(input, ["produce", topic, .. options])).Succeeded();
        return topic;
    }

    private string Segment(string topic) => Path.Combine(cli.DataFolder, topic + "-0", FirstSegment);

    private static JsonElement[] OfType(JsonElement[] lines, string type) =>
        [.. lines.Where(line => line.GetProperty("type").ValueEquals(type))];
}
