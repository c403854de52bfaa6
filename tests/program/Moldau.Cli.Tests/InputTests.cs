using System.Text;
using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class InputTests(MoldauCli cli)
{
    public static TheoryData<string, byte[]> SavedFiles =>
        new()
        {
            { "plain", "žluť\n2\n"u8.ToArray() },
            { "CRLF", "žluť\r\n2\r\n"u8.ToArray() },
            { "CR", "žluť\r2\r"u8.ToArray() },
            { "UTF-8 with a mark", [0xEF, 0xBB, 0xBF, .. "žluť\r\n2"u8] },
            { "UTF-16", [0xFF, 0xFE, .. Encoding.Unicode.GetBytes("žluť\r\n2\r\n")] },
            { "UTF-16 big-endian", [0xFE, 0xFF, .. Encoding.BigEndianUnicode.GetBytes("žluť\n2\n")] },
        };

    [Theory]
    [MemberData(nameof(SavedFiles))]
    public async Task Line_endings_and_text_encodings_are_converted(string kind, byte[] content)
    {
        string topic = MoldauCli.NewName("saved"),
            file = cli.PathOf(topic);
        await File.WriteAllBytesAsync(file, content, TestContext.Current.CancellationToken);
        (await cli.RunAsync("produce", topic, "--file", file)).Succeeded();
        // As JSON, because decoding plain output could remove a byte-order mark.
        Assert.Equal(
            [$"{kind}: žluť", $"{kind}: 2"],
            (await JsonLinesAsync(topic)).Select(line => $"{kind}: {JsonElement.Parse(line).GetProperty("value").GetString()}")
        );
    }

    [Theory]
    [InlineData("a:1\n\nb:2\n\n")]
    [InlineData("a:1\r\nb:2\r\n \t\r\n")]
    public async Task Blank_lines_without_the_key_separator_are_skipped(string input)
    {
        string topic = MoldauCli.NewName("blank");
        (await cli.RunWithInputAsync(input, "produce", topic, "-K", ":")).Succeeded();
        Assert.Equal(["1", "2"], await ReadAsync(topic));
    }

    [Fact]
    public async Task Raw_input_is_not_converted()
    {
        string topic = MoldauCli.NewName("raw"),
            file = cli.PathOf(topic);
        await File.WriteAllBytesAsync(file, [0xEF, 0xBB, 0xBF, .. "a\r\n\xfe"u8], TestContext.Current.CancellationToken);
        (await cli.RunAsync("produce", topic, "--file", file, "--raw")).Succeeded();
        Finished read = (await cli.RunAsync("consume", topic, "--from", "beginning", "--exit-at-end", "--format", "json")).Succeeded();
        Assert.Equal("\uFEFFa\r", MoldauCli.Lines(read)[0].GetProperty("value").GetString());
    }

    [Fact]
    public async Task A_whole_file_is_one_record_with_all_its_bytes()
    {
        string topic = MoldauCli.NewName("whole"),
            file = cli.PathOf(topic);
        byte[] content = [0xFF, 0xFE, .. "a\0\r\0\n\0"u8, .. new byte[100_000], .. "\r\n"u8];
        await File.WriteAllBytesAsync(file, content, TestContext.Current.CancellationToken);
        (await cli.RunAsync("produce", topic, "--file", file, "--whole-file", "--key", "logo")).Succeeded();
        JsonElement record = JsonElement.Parse(Assert.Single(await JsonLinesAsync(topic)));
        Assert.Equal("logo", record.GetProperty("key").GetString());
        Assert.Equal(content, record.GetProperty("valueBase64").GetBytesFromBase64());
    }

    [Fact]
    public async Task The_partitioner_of_librdkafka_takes_the_CRC32_of_the_key()
    {
        string topic = MoldauCli.NewName("crc");
        (await cli.RunAsync("topic", "create", topic, "--partitions", "5")).Succeeded();
        (await cli.RunWithInputAsync("a:1\nb:2\nc:3\n", "produce", topic, "-K:", "--partitioner", "librdkafka")).Succeeded();
        // The checksums are 0xE8B7BE43, 0x71BEEFF9 and 0x06B9DF6F.
        Assert.Equal(["c:3"], (await cli.RunAsync("consume", topic, "--to", "end", "-p", "0", "-K", ":")).Succeeded().Lines);
        Assert.Equal(["a:1"], (await cli.RunAsync("consume", topic, "--to", "end", "-p", "2", "-K", ":")).Succeeded().Lines);
    }

    [Fact]
    public async Task Lines_above_the_topic_limit_are_reported_and_the_others_delivered()
    {
        string topic = MoldauCli.NewName("large");
        (await cli.RunAsync("topic", "create", topic, "--config", "max.message.bytes=20000")).Succeeded();
        string[] lines =
        [
            .. Enumerable.Range(1, 400).Select(static i => i is 100 or 300 ? new string('x', 30_000) : $"{i} {new string('y', 200)}"),
        ];
        Finished run = await cli.RunWithInputAsync(string.Join('\n', lines), "produce", topic);
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("line 100 was not delivered", run.Errors, StringComparison.Ordinal);
        Assert.Contains("line 300 was not delivered", run.Errors, StringComparison.Ordinal);
        Assert.Equal(lines.Where(static line => line.Length < 20_000), await ReadAsync(topic));
    }

    [Fact]
    public async Task Producing_continues_after_the_broker_rejected_a_line()
    {
        string topic = MoldauCli.NewName("refused");
        (await cli.RunAsync("topic", "create", topic, "--config", "max.message.bytes=20000")).Succeeded();
        // Writes the last two lines after the broker has answered the first ones.
        const string script = """
            { echo a; head -c 30000 /dev/zero | tr '\0' x; echo; echo b; "$0" consume "$1" --from beginning --max 2 >/dev/null; echo c; echo d; } | "$0" produce "$1"
            """;
        Finished run = await cli.ShellAsync(script, topic);
        Assert.Equal(
            (1, "moldau: line 2 was not delivered"),
            (run.ExitCode, run.Errors.Split(':', 3) is [var program, var line, _] ? $"{program}:{line}" : run.Errors)
        );
        Assert.Equal(["a", "b", "c", "d"], await ReadAsync(topic));
    }

    [Fact]
    public async Task A_line_above_the_request_limit_is_reported_and_the_others_delivered()
    {
        string topic = MoldauCli.NewName("huge");
        Finished run = await cli.RunWithInputAsync($"1\n{new string('x', 2_000_000)}\n3\n", "produce", topic);
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("line 2 was not delivered", run.Errors, StringComparison.Ordinal);
        Assert.Equal(["1", "3"], await ReadAsync(topic));
    }

    [Fact]
    public async Task An_early_stop_reports_the_delivered_records_and_the_line_to_resume_at()
    {
        string topic = MoldauCli.NewName("halt");
        Finished run = await cli.RunWithInputAsync("a:1\nb:2\nc\nd:4\n", "produce", topic, "--key-separator", ":");
        Assert.Equal(1, run.ExitCode);
        Assert.Contains(
            "2 records from the lines before line 3 were delivered, none from later lines. To resume, start at line 3",
            run.Errors,
            StringComparison.Ordinal
        );
        Assert.Equal(["1", "2"], await ReadAsync(topic));
    }

    [Fact]
    public async Task A_signal_before_the_end_of_consuming_is_reported()
    {
        string topic = MoldauCli.NewName("stop");
        (await cli.RunWithInputAsync(string.Concat(Enumerable.Repeat(new string('x', 1000) + "\n", 300)), "produce", topic)).Succeeded();
        // The records do not fit into the pipe, which is emptied only when the signal has had time to arrive.
        const string script = """
            mkfifo "$2"
            "$0" consume "$1" --from beginning --exit-at-end > "$2" &
            exec 3< "$2"
            head -c 1 <&3 > /dev/null
            kill -TERM $!; sleep 2
            cat <&3 > /dev/null; wait $!
            """;
        Finished run = await cli.ShellAsync(script, topic, cli.PathOf(topic));
        Assert.Equal(130, run.ExitCode);
        Assert.Contains("interrupted. The output may be incomplete", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_signal_ends_producing_while_input_is_awaited()
    {
        string topic = MoldauCli.NewName("stop");
        (await cli.RunAsync("topic", "create", topic)).Succeeded();
        // The pipe stays open, and the signal is sent when the first line is in the log and the program waits for the next one.
        const string script = """
            mkfifo "$3"; exec 3<>"$3"
            "$0" produce "$1" --bootstrap "$2" <&3 & echo a >&3
            "$0" consume "$1" --bootstrap "$2" --from beginning --max 1
            kill -TERM $!; wait $!
            """;
        Finished run = await ChildProcess.RunAsync(
            "bash",
            ["-c", script, MoldauCli.Executable, topic, cli.Bootstrap, cli.PathOf(topic)],
            timeout: TimeSpan.FromSeconds(20),
            token: TestContext.Current.CancellationToken
        );
        Assert.Equal(130, run.ExitCode);
        Assert.Equal(["a"], run.Lines);
        Assert.Contains("interrupted. 1 record from the lines before line 2 was delivered", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Producing_reports_why_it_retries()
    {
        await using var node = new TemporaryNode();
        await node.LaunchAsync(new Dictionary<string, string>());
        // The node is killed between two lines.
        const string script = """
            export MOLDAU_BOOTSTRAP=$1
            "$0" topic create t --partitions 1 > /dev/null
            mkfifo "$3"; exec 3<>"$3"
            "$0" produce t <&3 2> "$4" & echo a >&3
            "$0" consume t --from beginning --max 1
            kill -KILL "$2"; echo b >&3
            for i in {1..200}; do grep -q retrying "$4" && break; sleep 0.1; done
            kill -KILL $!
            cat "$4" >&2
            """;
        string[] arguments = [node.Node.Setup.Bootstrap, $"{node.Node.ProcessId}", node.PathOf("input"), node.PathOf("errors")];
        Finished run = await cli.ShellAsync(script, arguments);
        Assert.Contains("warning: records are not being delivered; retrying: ", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_overlong_line_stops_producing_and_is_reported()
    {
        string topic = MoldauCli.NewName("endless"),
            file = cli.PathOf(topic);
        await File.WriteAllTextAsync(file, "1\n2\n", TestContext.Current.CancellationToken);
        // A sparse file takes no disk space.
        await using (FileStream zeros = File.OpenWrite(file))
            zeros.SetLength(70 * 1024 * 1024);
        Finished run = await cli.RunAsync("produce", topic, "--file", file);
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("2 records from the lines before line 3 were delivered", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Json_output_can_be_produced_to_another_topic()
    {
        string from = MoldauCli.NewName("from"),
            to = MoldauCli.NewName("to");
        (
            await cli.RunWithInputAsync(
                "k=v\nk=NULL\nNULL=w\n",
                "produce",
                from,
                "--key-separator",
                "=",
                "--null-marker",
                "NULL",
                "--header",
                "a=b"
            )
        ).Succeeded();
        string[] read = await JsonLinesAsync(from);
        (await cli.RunWithInputAsync(string.Join('\n', read), "produce", to, "--format", "json")).Succeeded();
        Assert.Equal(read, (await JsonLinesAsync(to)).Select(line => line.Replace(to, from, StringComparison.Ordinal)));
        JsonElement tombstone = JsonElement.Parse(read[1]);
        Assert.Equal(("k", JsonValueKind.Null), (tombstone.GetProperty("key").GetString(), tombstone.GetProperty("value").ValueKind));
    }

    [Theory]
    [InlineData("{\"value\":1", "invalid JSON")]
    [InlineData("{\"text\":1}", "expected an object with a \"value\"")]
    [InlineData("[1]", "this is a JSON array")]
    [InlineData("1", "expected an object with a \"value\"")]
    public async Task A_malformed_json_line_is_reported(string line, string reason)
    {
        Finished run = await cli.RunWithInputAsync(
            "{\"value\":{\"a\":[1]}}\n\n" + line,
            "produce",
            MoldauCli.NewName("bad"),
            "--format",
            "json"
        );
        Assert.Equal(1, run.ExitCode);
        Assert.Contains($"line 3: {reason}", run.Errors, StringComparison.Ordinal);
    }

    private async Task<string[]> JsonLinesAsync(string topic) =>
        (await cli.RunAsync("consume", topic, "--from", "beginning", "--exit-at-end", "--format", "json")).Succeeded().Lines;

    private async Task<string[]> ReadAsync(string topic) =>
        (await cli.RunAsync("consume", topic, "--from", "beginning", "--exit-at-end")).Succeeded().Lines;
}
