using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Testing;
using Moldau.Web.Pages;

namespace Moldau.Web.Tests;

/// <summary>Shows for how long groups have been behind, each time in a cluster of its own.</summary>
public sealed class GroupDelayTests
{
    private const string Topic = "orders";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    // One fetch has all of the small records, and one of the large ones.
    [Theory]
    [InlineData(10)]
    [InlineData(20_000)]
    public async Task Every_listed_group_shows_for_how_long_it_has_been_behind(int recordBytes)
    {
        const int Records = 60;
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.CreateTopicAsync(Topic);
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        for (int i = 0; i < Records; i++)
            await kafka.ProduceAsync(new ProducerRecord(Topic, new byte[recordBytes]) { Timestamp = now.AddMinutes(i - 100) });
        // The last group is one record behind, and shares its offset with another.
        Dictionary<string, int> offsets = Enumerable.Range(0, Records / 2).ToDictionary(static i => $"group-{i}", static i => 2 * i + 1);
        offsets["twin"] = Records - 1;
        foreach ((string group, int offset) in offsets)
            await CommitAsync(kafka, group, offset);
        await using WebConsole console = Serve(kafka);
        using var browser = new Browser(console.Url);

        // On a busy machine, a record can be too late for the first pages.
        string page = await browser.PageAsync("groups");
        for (int attempt = 0; attempt < 5 && page.Contains(GroupsPage.WhyUnknown, StringComparison.Ordinal); attempt++)
            page = await browser.PageAsync("groups");
        int passed = (int)(TimeProvider.System.GetUtcNow() - now).TotalMinutes;
        foreach ((string group, int offset) in offsets)
            Assert.Matches(Row(group, $"({string.Join('|', Enumerable.Range(100 - offset, passed + 1))}) min"), page);
        Assert.DoesNotContain(GroupsPage.WhyUnknown, page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_partition_that_does_not_answer_leaves_the_time_unknown()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.CreateTopicAsync(Topic);
        await kafka.ProduceAsync(Topic, "1", "an order");
        await CommitAsync(kafka, "behind", 0);
        await CommitAsync(kafka, "current", 1);
        await using WebConsole console = Serve(kafka, EmbeddedCluster.WithoutTimeouts(kafka.BootstrapServers));
        using var browser = new Browser(console.Url);
        kafka.FailNext(ApiKey.Fetch, ErrorCode.NotLeaderOrFollower, times: int.MaxValue);

        string page = await browser.PageAsync("groups");
        Assert.Matches(Row("behind", "unknown"), page);
        Assert.Matches(Row("current", "0 s"), page);
        Assert.Contains(GroupsPage.WhyUnknown, page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_overview_says_if_it_cannot_measure_the_delay()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.CreateTopicAsync(Topic);
        await CommitAsync(kafka, "current", 0);
        kafka.FailNext(ApiKey.OffsetFetch, ErrorCode.UnknownServerError, times: int.MaxValue);
        await using WebConsole console = Serve(kafka);
        using var browser = new Browser(console.Url);

        await browser.UntilAsync("", "Not examined: some groups");
    }

    [Theory]
    [InlineData("--lag")]
    [InlineData("--by-topic")]
    public async Task The_list_of_groups_shows_the_others_and_fails_if_one_is_forbidden(string option)
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.CreateTopicAsync(Topic);
        await CommitAsync(kafka, "first", 0);
        await CommitAsync(kafka, "second", 0);
        kafka.FailNext(ApiKey.OffsetFetch, ErrorCode.GroupAuthorizationFailed);

        Finished run = await ChildProcess.RunAsync(
            MoldauCli.Executable,
            ["group", "list", option],
            environment: new Dictionary<string, string> { ["MOLDAU_BOOTSTRAP"] = kafka.BootstrapServers },
            token: Cancellation
        );
        Assert.Equal(1, run.ExitCode);
        string forbidden = Assert.Single(["first", "second"], group =>
            run.Errors.Contains($"lag of group '{group}'", StringComparison.Ordinal)
        );
        Assert.Single(run.Lines, static line => line.EndsWith("\t0", StringComparison.Ordinal));
        Assert.DoesNotContain(run.Lines, line =>
            line.StartsWith(forbidden, StringComparison.Ordinal) && line.EndsWith("\t0", StringComparison.Ordinal)
        );
    }

    private static string Row(string group, string time) => $">{group}</a></td><td[^>]*>{time}</td>";

    private static async Task CommitAsync(TestKafka kafka, string group, long offset)
    {
        CommittedOffset[] offsets = [new CommittedOffset(new TopicPartition(Topic, 0), offset)];
        Assert.Equal(ErrorCode.None, Assert.Single(await kafka.Client.Admin.Groups.AlterOffsetsAsync(group, offsets, Cancellation)).Error);
    }

    private static WebConsole Serve(TestKafka kafka, ClientOptions? client = null) =>
        new(
            new WebAddress(new SocketTransport().Listen("127.0.0.1", 0)),
            client ?? ClientOptions.For(kafka.BootstrapServers),
            TimeProvider.System,
            NullLogger.Instance
        );
}
