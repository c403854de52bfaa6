using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Processes;
using Moldau.Protocol.Batches;

namespace Moldau.Cli.Tests;

/// <summary>Tests the commands of a job queue: its setup, its dead letters, and schedules.</summary>
public sealed class DeadLetterCommandTests(MoldauCli cli)
{
    private readonly string jobs = MoldauCli.NewName("jobs"),
        dead = MoldauCli.NewName("dlq.jobs");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_job_of_a_share_group_waits_becomes_a_dead_letter_and_returns_once_as_it_was()
    {
        await RunAsync($"topic create {jobs} --partitions 3");
        Assert.Contains(
            "--type share",
            (await cli.RunAsync("group", "reset", jobs, "--topic", jobs, "--to", "end")).Errors,
            StringComparison.Ordinal
        );
        await RunAsync($"group reset {jobs} --type share --topic {jobs} --to beginning");
        await RunAsync(
            $"config set group --name {jobs} --dead-letters {dead} share.release.backoff.mode=fixed share.release.backoff.ms=600000"
        );
        await RunAsync($"group reset {jobs}-audit --type consumer --topic {jobs} --to end");
        (
            await cli.RunWithInputAsync(
                "later\norder 17\norder 18\n",
                "produce",
                jobs,
                "--partition",
                "2",
                "--key",
                "k",
                "--header",
                "type=mail"
            )
        ).Succeeded();
        var produced = Stopwatch.StartNew();
        await FailAsync(3);
        await Task.Delay(TimeSpan.FromSeconds(Math.Max(0, 2 - produced.Elapsed.TotalSeconds)), Cancellation);

        JsonElement partition = (await cli.JsonAsync("group", "describe", jobs)).GetProperty("partitions")[2];
        Assert.Equal((0, 1), (partition.GetProperty("start").GetInt64(), partition.GetProperty("waiting").GetInt64()));
        Assert.InRange(partition.GetProperty("lagSeconds").GetInt64(), 1, 600);
        Assert.Contains("34560000000", (await RunAsync($"topic describe {dead} --json")).Output, StringComparison.Ordinal);
        await RunAsync($"consume {dead} --from beginning --max 2");
        JsonElement kind = Assert.Single((await cli.JsonAsync("dlq", "list", dead)).EnumerateArray());
        Assert.Equal((jobs, 2, "order # is unknown"), (Text(kind, "origin"), kind.GetProperty("open").GetInt32(), Text(kind, "cause")));

        Assert.Equal(2, (await cli.RunAsync("dlq", "redrive", dead)).ExitCode);
        Finished dry = await RunAsync($"dlq redrive {dead} --dry-run");
        Assert.Contains($"group {jobs}-audit reads {jobs} too", dry.Errors, StringComparison.Ordinal);
        Assert.Equal(["would send back 2 dead letters"], dry.Lines);
        Assert.Equal(["sent back 1 dead letter"], (await RunAsync($"dlq redrive {dead} --origin {jobs} --cause 18")).Lines);
        Assert.Equal(["sent back 1 dead letter"], (await RunAsync($"dlq redrive {dead} --origin {jobs}")).Lines);
        Assert.Equal(["sent back 0 dead letters"], (await RunAsync($"dlq redrive {dead} --origin {jobs}")).Lines);

        JsonElement[] returned = (await ReadJobsAsync())[3..];
        Assert.Equal(["order 18", "order 17"], returned.Select(static each => Text(each, "value")));
        Assert.All(returned, static each =>
            Assert.Equal(
                (2, "k", """[{"key":"type","value":"mail"}]"""),
                (each.GetProperty("partition").GetInt32(), Text(each, "key"), each.GetProperty("headers").GetRawText())
            )
        );
        Assert.Equal(
            2,
            (await RunAsync($"dlq show {dead}")).Lines.Count(static line =>
                line.StartsWith("State   sent back at", StringComparison.Ordinal)
            )
        );
    }

    [Fact]
    public async Task Two_operators_and_an_interruption_send_each_dead_letter_once()
    {
        await RunAsync($"topic create {jobs} --partitions 1");
        await WriteLettersAsync([.. Enumerable.Range(0, 300).Select(number => Letter($"{number}", "__dlq", jobs))]);
        string[] slowly = ["dlq", "redrive", dead, "--origin", jobs, "--rate", "50"];

        Assert.Equal(130, (await cli.InterruptAsync("To ", slowly)).ExitCode);
        await KillAfterFirstRecordsAsync(slowly);
        Finished[] both = await Task.WhenAll(cli.RunAsync(slowly), cli.RunAsync(slowly));
        await RunAsync($"dlq redrive {dead} --origin {jobs}");

        Assert.All(both, static run =>
            Assert.True(run.ExitCode == 0 || run.Errors.Contains("another redrive", StringComparison.Ordinal), run.Errors)
        );
        Assert.Equal(
            Enumerable.Range(0, 300).Select(static number => $"{number}"),
            (await ReadJobsAsync()).Select(static each => Text(each, "value"))
        );
    }

    [Fact]
    public async Task A_rate_spreads_the_records()
    {
        await RunAsync($"topic create {jobs} --partitions 1");
        await WriteLettersAsync([.. Enumerable.Range(0, 21).Select(number => Letter($"{number}", "__dlq", jobs))]);
        var watch = Stopwatch.StartNew();

        await RunAsync($"dlq redrive {dead} --origin {jobs} --rate 10");

        Assert.InRange(watch.Elapsed.TotalSeconds, 1.9, double.MaxValue);
    }

    [Fact]
    public async Task A_dead_schedule_returns_unless_a_later_record_has_its_id()
    {
        await RunAsync($"topic create {jobs} --partitions 1");
        (
            await cli.RunWithInputAsync(
                "a:stale\nb:open\na:new\n",
                "produce",
                "out",
                "--schedules",
                jobs,
                "--key-separator",
                ":",
                "--key-as-id",
                "--at",
                "+1h"
            )
        ).Succeeded();
        await WriteLettersAsync([Dead("stale", "a", 0), Dead("open", "b", 1)]);

        Finished dry = await cli.RunAsync("dlq", "redrive", dead, "--dry-run");
        Finished run = await cli.RunAsync("dlq", "redrive", dead, "--origin", jobs);

        Assert.Equal((1, "would send back 1 dead letter"), (dry.ExitCode, dry.Lines.Single()));
        Assert.Contains($"Record 2 of {jobs}-0 has replaced or cancelled", run.Errors, StringComparison.Ordinal);
        Assert.Equal(["stale", "open", "new", "open"], (await ReadJobsAsync()).Select(static each => Text(each, "value")));

        ProducerRecord Dead(string value, string id, int offset) =>
            Letter(
                value,
                "__dlq",
                jobs,
                RecordHeader.FromText(Schedule.IdHeader, id),
                RecordHeader.FromText("__dlq.errors.offset", $"{offset}")
            );
    }

    [Fact]
    public async Task Only_complete_dead_letters_of_named_origins_are_sent_back_and_the_others_are_named()
    {
        await RunAsync($"topic create {jobs} --partitions 1 --config max.message.bytes=1000");
        string noise = Convert.ToBase64String(System.Security.Cryptography.RandomNumberGenerator.GetBytes(3000));
        await WriteLettersAsync([
            Letter("of connect", "__connect", jobs),
            Letter("forged", "__dlq", $"{jobs}-payments"),
            Letter("cut", "__dlq", jobs, RecordHeader.FromText("__dlq.errors.omitted", "key")),
            Letter("moved", "__dlq", jobs, RecordHeader.FromText("__dlq.errors.partition", "7")),
            Letter(noise, "__dlq", jobs),
            Letter("of a worker", "__dlq", jobs),
        ]);

        Finished run = await cli.RunAsync("dlq", "redrive", dead, "--origin", jobs);

        Assert.Equal((1, "sent back 2 dead letters"), (run.ExitCode, run.Lines.Single()));
        Assert.All(["it lacks: key", "has no partition 7", "Its origin refuses it"], text =>
            Assert.Contains(text, run.Errors, StringComparison.Ordinal)
        );
        Assert.Equal(
            [("of connect", 0), ("of a worker", 0)],
            (await ReadJobsAsync()).Select(static each => (Text(each, "value"), each.GetProperty("headers").GetArrayLength()))
        );
        Assert.DoesNotContain($"{jobs}-payments", (await RunAsync("topic list")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_dead_letters_of_a_sink_are_listed_and_selected_by_their_connector_and_exception()
    {
        await RunAsync($"topic create {jobs} --partitions 1");
        await WriteLettersAsync([OfSink("a", "row 1 is bad"), OfSink("a", "row 2 is bad"), OfSink("b", "no table")]);

        Assert.Equal(
            [("connect-a", 2, "DataException: row # is bad"), ("connect-b", 1, "DataException: no table")],
            (await cli.JsonAsync("dlq", "list", dead))
                .EnumerateArray()
                .Select(static each => (Text(each, "group"), each.GetProperty("open").GetInt32(), Text(each, "cause")))
        );
        await RunAsync($"dlq redrive {dead} --origin {jobs} --group connect-b");
        Assert.Equal("no table", Text(Assert.Single(await ReadJobsAsync()), "value"));

        ProducerRecord OfSink(string connector, string message) =>
            Letter(
                message,
                "__connect",
                jobs,
                RecordHeader.FromText("__connect.errors.connector.name", connector),
                RecordHeader.FromText("__connect.errors.exception.class.name", "DataException"),
                RecordHeader.FromText("__connect.errors.exception.message", message)
            );
    }

    [Fact]
    public async Task A_topic_that_was_created_again_does_not_inherit_receipts()
    {
        await RunAsync($"topic create {jobs} --partitions 1");
        foreach (string value in (string[])["first", "second"])
        {
            await WriteLettersAsync([Letter(value, "__dlq", jobs)]);
            Assert.Equal(["sent back 1 dead letter"], (await RunAsync($"dlq redrive {dead} --origin {jobs}")).Lines);
            await RunAsync($"topic delete {dead}");
        }
    }

    [Fact]
    public async Task Receipts_that_would_expire_stop_a_redrive()
    {
        await RunAsync($"topic create {jobs} {dead}.redriven --partitions 1");
        await WriteLettersAsync([Letter("job", "__dlq", jobs)]);
        Finished run = await cli.RunAsync("dlq", "redrive", dead, "--origin", jobs);
        Assert.Equal(2, run.ExitCode);
        Assert.Contains("receipts would expire", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Produce_writes_schedules_for_a_time_that_is_clear()
    {
        string[] produce = ["produce", "reminders", "--schedules", jobs, "--key", "k", "--key-as-id", "--at"];
        Assert.Contains("does not exist", (await cli.RunWithInputAsync("a\n", [.. produce, "+1h"])).Errors, StringComparison.Ordinal);
        await RunAsync($"topic create {jobs} --partitions 1");
        foreach (string unclear in (string[])["2099-01-31T09:00", "2001-01-31T09:00Z", "soon"])
            Assert.Equal(2, (await cli.RunWithInputAsync("a\n", [.. produce, unclear])).ExitCode);
        (await cli.RunWithInputAsync("a\n", [.. produce, "2099-01-31T09:00+01:00"])).Succeeded();
        Assert.Equal(
            ["__schedule.at=4073529600000", "__schedule.topic=reminders", "__schedule.id=k", "__schedule.key=k"],
            Assert
                .Single(await ReadJobsAsync())
                .GetProperty("headers")
                .EnumerateArray()
                .Select(static each => $"{Text(each, "key")}={Text(each, "value")}")
        );
    }

    private static string? Text(JsonElement json, string name) => json.GetProperty(name).GetString();

    private ProducerRecord Letter(string value, string kind, string origin, params RecordHeader[] further) =>
        new(dead, Encoding.UTF8.GetBytes(value))
        {
            Headers = (RecordHeader[])
                [RecordHeader.FromText($"{kind}.errors.topic", origin), RecordHeader.FromText($"{kind}.errors.partition", "0"), .. further],
        };

    private async Task<Finished> RunAsync(string command) => (await cli.RunAsync(command.Split(' '))).Succeeded();

    private async Task<JsonElement[]> ReadJobsAsync() =>
        MoldauCli.Lines(await RunAsync($"consume {jobs} --from beginning --exit-at-end --format json -X isolation.level=read_committed"));

    private async Task WriteLettersAsync(ProducerRecord[] letters)
    {
        await RunAsync($"topic create {dead} --partitions 1");
        await using KafkaClient client = KafkaClient.Create(cli.Bootstrap);
        await using var producer = new Producer(client);
        foreach (ProducerRecord letter in letters)
            await producer.EnqueueAsync(letter, Cancellation);
        await producer.FlushAsync(Cancellation);
    }

    private async Task KillAfterFirstRecordsAsync(string[] redrive)
    {
        using Process process = Process.Start(
            ChildProcess.Describe(MoldauProgram.BuiltExecutable(), [.. redrive, "--bootstrap", cli.Bootstrap])
        )!;
        await RunAsync($"consume {jobs} --from beginning --max 20");
        process.Kill();
        await process.WaitForExitAsync(Cancellation);
    }

    // Releases the job "later", and rejects the others.
    private async Task FailAsync(int count)
    {
        await using KafkaClient client = KafkaClient.Create(cli.Bootstrap);
        await using var consumer = new ShareConsumer(client, new() { GroupId = jobs, AcknowledgementMode = AcknowledgementMode.Explicit });
        consumer.Subscribe([jobs]);
        await foreach (SharedRecord job in consumer.ReadAsync(Cancellation))
        {
            if (Encoding.UTF8.GetString(job.Value.Span) is not "later" and var text)
                consumer.Reject(job, $"{text} is unknown");
            else
                consumer.Release(job, "not now");
            if (--count == 0)
                break;
        }

        await consumer.CommitAsync(Cancellation);
    }
}
