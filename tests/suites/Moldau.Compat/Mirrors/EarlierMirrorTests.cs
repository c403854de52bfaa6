using System.Globalization;
using System.Text;
using System.Text.Json;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Compat.Adoption;
using Moldau.Processes;
using Moldau.Protocol;

namespace Moldau.Compat.Mirrors;

/// <summary>Tests that the mirrors of the release in <c>MOLDAU_EARLIER</c> continue, and those of the first release that had any.</summary>
[Trait("category", "long")]
public sealed class EarlierMirrorTests : IAsyncDisposable
{
    private readonly MoldauProgram _moldau = new(MoldauProgram.BuiltExecutable());
    private readonly TemporaryNode _source = new();
    private readonly AdoptedFolder _here = new([.. ReleasedArchive.Keeping.Select(static each => (each.Key, each.Value))]);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _here.DisposeAsync();
        await _source.DisposeAsync();
    }

    [Fact]
    public async Task Mirrors_continue_after_a_kill_with_their_stops_pauses_endings_offsets_and_open_transactions()
    {
        string? path = Environment.GetEnvironmentVariable("MOLDAU_EARLIER");
        Assert.SkipWhen(path is null, "an earlier release is not on this machine: set MOLDAU_EARLIER");
        var earlier = new MoldauProgram(path);
        await _source.LaunchAsync(
            new Dictionary<string, string> { ["offsets.topic.num.partitions"] = "1", ["transaction.state.log.num.partitions"] = "1" }
        );
        await using KafkaClient source = KafkaClient.Create(_source.Node.Setup.Bootstrap);
        await using var producer = new Producer(
            source,
            new ProducerOptions { TransactionalId = "job", TransactionTimeout = TimeSpan.FromMinutes(10) }
        );
        await WriteAsync(source, 3, "orders", "stopped", "ended", "paused");
        await CommitAsync(source, 1);
        await using Transaction open = await producer.BeginTransactionAsync(cancellation: Token);

        await _here.RunAsync(earlier, kill: true, () => LeaveStateAsync(earlier, source, open), Token);
        await open.CommitAsync(Token);
        await CommitAsync(source, 2);
        await WriteAsync(source, 1, "orders", "paused");
        await _here.RunAsync(_moldau, kill: false, ContinueAsync, Token);

        // The earlier release reads what this one has added to the state.
        await _here.RunAsync(earlier, kill: false, () => UntilAsync(earlier, "prod", "orders", each => StateOf(each) == "promoted"), Token);
    }

    [Fact]
    public async Task Mirrors_in_that_state_continue_from_the_files_of_an_older_release()
    {
        await ReleasedArchive.ExtractAsync("2dbd0536/mirror-source", _source.PathOf("node"), Token);
        await ReleasedArchive.ExtractAsync("2dbd0536/mirrors", _here.Setup.Folder, Token);
        await _source.LaunchAsync(ReleasedArchive.Keeping);

        await _here.RunAsync(_moldau, kill: false, FindSourceAndContinueAsync, Token);

        async Task FindSourceAndContinueAsync()
        {
            await DoAsync(_moldau, $"mirror alter prod --from {_source.Node.Setup.Bootstrap}");
            await DoAsync(_moldau, $"mirror alter archive --from {_source.Node.Setup.Bootstrap}");
            await ContinueAsync();
        }
    }

    private static string? StateOf(JsonElement topic) => topic.GetProperty("state").GetString();

    private static Predicate<JsonElement> EndsAt(long end) =>
        topic => topic.GetProperty("partitions")[0].GetProperty("copiedEnd").GetRawText() == end.ToString(CultureInfo.InvariantCulture);

    private static async Task WriteAsync(KafkaClient client, int records, params string[] topics)
    {
        await client.Admin.Topics.CreateAsync([.. topics.Select(static each => new NewTopic(each, 1))], cancellation: Token);
        await using var producer = new Producer(client);
        foreach ((string topic, int number) in topics.SelectMany(_ => Enumerable.Range(0, records), static (topic, i) => (topic, i)))
            await producer.ProduceAsync(new ProducerRecord(topic, Encoding.UTF8.GetBytes($"{number}")), Token);
    }

    private static async Task CommitAsync(KafkaClient client, long offset) =>
        (await client.Admin.Groups.AlterOffsetsAsync("readers", [new(new("orders", 0), offset)], cancellation: Token))[0].ThrowIfFailed();

    private static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Token);
        deadline.CancelAfter(TimeSpan.FromMinutes(3));
        var pace = new PollPace(TimeSpan.FromMilliseconds(200));
        while (!await condition())
            await pace.PauseAsync(deadline.Token);
    }

    private async Task LeaveStateAsync(MoldauProgram earlier, KafkaClient source, Transaction open)
    {
        string from = _source.Node.Setup.Bootstrap;
        await DoAsync(earlier, $"mirror create prod --from {from} --topics orders,stopped,ended");
        await DoAsync(earlier, $"mirror create archive --from {from} --topics paused --config retention.ms=9000000000000");
        await UntilAsync(earlier, "prod", "orders", EndsAt(3));
        await UntilAsync(earlier, "archive", "paused", EndsAt(3));
        await UntilCommittedAsync(1);
        await DoAsync(earlier, "mirror promote prod --topics ended --yes");
        // Only now, because an open transaction holds back the offsets of its mirror.
        await open.ProduceAsync(new ProducerRecord("orders", "open"u8.ToArray()), Token);
        await UntilAsync(earlier, "prod", "orders", EndsAt(4));
        await DoAsync(earlier, "mirror pause archive");
        await DoAsync(earlier, "mirror pause prod");
        await WriteAsync(source, 3, "stopped");
        await source.Admin.Partitions.DeleteRecordsAsync(
            new Dictionary<TopicPartition, long> { [new("stopped", 0)] = 5 },
            cancellation: Token
        );
        await DoAsync(earlier, "mirror resume prod");
        await UntilAsync(earlier, "prod", "stopped", static each => StateOf(each) == "stopped");
    }

    private async Task ContinueAsync()
    {
        await UntilAsync(_moldau, "prod", "orders", EndsAt(6));
        await UntilAsync(_moldau, "prod", "stopped", static each => StateOf(each) == "stopped");
        Assert.Matches("Held back by +stopped.*the copy has stopped", (await RunAsync(_moldau, "mirror status prod")).Output);
        await UntilAsync(_moldau, "archive", "paused", static each => each.GetProperty("lag").GetRawText() == "1");
        await DoAsync(_moldau, "mirror resume archive");
        await DoAsync(_moldau, "mirror continue prod --yes");
        await UntilCommittedAsync(2);

        Assert.Matches("Gap +stopped-0: the source had deleted the offsets 3 to 4", await DoAsync(_moldau, "mirror verify prod"));
        Assert.Matches("Equal +4 records", await DoAsync(_moldau, "mirror verify archive"));
        Assert.Matches(@"moldau\.mirror\.retention\W+true", await DoAsync(_moldau, "topic describe paused"));
        Assert.Matches("Promoted +3 topics", await DoAsync(_moldau, "mirror promote prod --yes"));
        Assert.Equal("0:0,1:1,2:2,3:open,5:0,", await DoAsync(_moldau, "consume orders --from 0 -p 0 --exit-at-end --format %o:%s,"));
    }

    private async Task UntilCommittedAsync(long offset)
    {
        await using KafkaClient client = KafkaClient.Create(_here.Setup.Bootstrap);
        await UntilAsync(async () =>
            (await client.Admin.Groups.OffsetsAsync("readers", [new("orders", 0)], cancellation: Token))[0].Offset == offset
        );
    }

    private Task UntilAsync(MoldauProgram program, string mirror, string topic, Predicate<JsonElement> condition) =>
        UntilAsync(async () =>
            (await RunAsync(program, $"mirror status {mirror} --json")).Output is { Length: > 0 } status
            && JsonElement
                .Parse(status)
                .GetProperty("topics")
                .EnumerateArray()
                .Any(each => each.GetProperty("name").ValueEquals(topic) && condition(each))
        );

    private async Task<string> DoAsync(MoldauProgram program, string command) => (await RunAsync(program, command)).Succeeded().Output;

    private Task<Finished> RunAsync(MoldauProgram program, string command) =>
        ChildProcess.RunAsync(program.Executable, [.. command.Split(' '), "--bootstrap", _here.Setup.Bootstrap], token: Token);
}
