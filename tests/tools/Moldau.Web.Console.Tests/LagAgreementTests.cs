using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Operations.Diagnosing;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Testing;
using Moldau.Web.Visitors;

namespace Moldau.Web.Tests;

/// <summary>Compares the lag that the command line, the console and the metrics of an embedded node show.</summary>
public sealed class LagAgreementTests
{
    private const string Topic = "orders",
        Group = "billing";

    private static readonly TopicPartition Partition = new(Topic, 0);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    // The log has two records that are an hour old, and the marker of their transaction.
    [Theory]
    [InlineData(1, 2, 1)]
    [InlineData(2, 0, 0)]
    [InlineData(3, 0, 0)]
    public async Task All_show_the_same_lag_and_none_if_only_a_marker_is_left(long committed, long records, int hours)
    {
        int port = FreePorts.NextPair();
        await using TestKafka kafka = await TestKafka.StartAsync(
            new TestKafkaOptions { Configuration = new Dictionary<string, string> { ["moldau.metrics.listener"] = $"127.0.0.1:{port}" } }
        );
        await ProduceAsync(kafka);
        await kafka.Client.Admin.Groups.AlterOffsetsAsync(Group, [new CommittedOffset(Partition, committed)], Cancellation);
        await using var console = new WebConsole(
            new WebAddress(new SocketTransport().Listen("127.0.0.1", 0)),
            ClientOptions.For(kafka.BootstrapServers),
            TimeProvider.System,
            NullLogger.Instance
        );
        using var browser = new Browser(console.Url);
        string time = hours == 0 ? "0 s" : @"6\d min";

        await ExpectAsync($"^{records} {hours}$", () => ScrapeAsync(port));
        await ExpectAsync($"^{records} {hours}$", () => DescribeAsync(kafka));
        await ExpectAsync($@"\t{records}\s*$", () => RunAsync(kafka, "group", "list", "--lag"));
        await ExpectAsync($@">{Group}</a></td><td[^>]*>{time}</td>\s*<td[^>]*>{records}</td>", () => browser.PageAsync("groups"));
        await ExpectAsync($">3</td><td[^>]*>{records}</td><td[^>]*>{time}</td>", () => browser.PageAsync($"group?id={Group}"));
    }

    // The charts take a sample every ten seconds, and the cards are read for the page.
    [Fact]
    public async Task A_card_and_its_chart_show_the_same_value()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions());
        await ProduceAsync(kafka);
        await using var console = new WebConsole(
            new WebAddress(new SocketTransport().Listen("127.0.0.1", 0)),
            ClientOptions.For(kafka.BootstrapServers),
            TimeProvider.System,
            NullLogger.Instance
        );
        using var browser = new Browser(console.Url);
        foreach (long committed in (long[])[0, 1])
        {
            await kafka.Client.Admin.Groups.AlterOffsetsAsync(Group, [new CommittedOffset(Partition, committed)], Cancellation);
            string group = PageText.Of(await browser.PageAsync($"group?id={Group}"));
            Assert.Matches(
                $@"Lag \(records\)\s*{3 - committed}\s*Members[\s\S]*Consumer lag \(records\)\s*{3 - committed}\s*lowest",
                group
            );
            MatchCollection sizes = Regex.Matches(PageText.Of(await browser.PageAsync("")), @"Disk usage\s*([\d.]+ (?:bytes|.iB)|–)");
            Assert.Equal(sizes[0].Groups[1].Value, sizes[1].Groups[1].Value);
        }
    }

    // Partition 0 has 20 records of an hour ago, and 5 more that were deleted. Partition 1 has 3 records, and partition 2 none.
    [Theory]
    [InlineData(GroupProtocol.Classic, null, null, 23, "up to 23")]
    [InlineData(GroupProtocol.Classic, 3L, null, 20, "up to 20")]
    [InlineData(GroupProtocol.Consumer, 1L, 2L, 22, "2 to 22")]
    public async Task All_show_the_same_bounds_if_an_assigned_partition_has_no_commit(
        GroupProtocol protocol,
        long? committed,
        long? lag,
        long atMost,
        string text
    )
    {
        int port = FreePorts.NextPair();
        await using TestKafka kafka = await TestKafka.StartAsync(
            new TestKafkaOptions { Configuration = new Dictionary<string, string> { ["moldau.metrics.listener"] = $"127.0.0.1:{port}" } }
        );
        await FillAsync(kafka, committed);
        await using var member = new Consumer(
            kafka.Client,
            new ConsumerOptions
            {
                GroupId = Group,
                GroupProtocol = protocol,
                AutoCommit = false,
            }
        );
        member.Subscribe([Topic]);
        for (int polls = 0; polls < 1200 && member.Assignment.Count < 3; polls++)
            await member.PollAsync(TimeSpan.FromMilliseconds(100), Cancellation);
        Assert.Equal(3, member.Assignment.Count);
        ClientOptions client = EmbeddedCluster.WithoutTimeouts(kafka.BootstrapServers);
        await using var console = new WebConsole(
            new WebAddress(new SocketTransport().Listen("127.0.0.1", 0)),
            client,
            TimeProvider.System,
            NullLogger.Instance
        );
        using var browser = new Browser(console.Url);

        await ExpectAsync($"^{lag} {atMost - (lag ?? 0)}$", async () =>
        {
            string metrics = await MetricsAsync(port);
            return $"{ValueIn(metrics, "sum_lag")} {ValueIn(metrics, "records_without_commit")}";
        });
        JsonNode listed = JsonNode.Parse(await RunAsync(kafka, "group", "list", "--lag", "--json"))![0]!;
        Assert.Equal((lag, atMost), ((long?)listed["lag"], (long)listed["lagAtMost"]!));
        await ExpectAsync($@">{Group}</a></td><td[^>]*>[^<]*</td>\s*<td[^>]*>{text}</td>", () => browser.PageAsync("groups"));
        await ExpectAsync($@">{Group}</a></td><td[^>]*>[^<]*</td>\s*<td[^>]*>{text}</td>", () => browser.PageAsync($"topic?name={Topic}"));
        await ExpectAsync($"(?s)its lag is {text}\\..*<b>{text}</b>", () => browser.PageAsync($"group?id={Group}"));
        await using var access = new ServerAccess(client, TimeProvider.System, Cancellation);
        Diagnosis diagnosis = await Doctor.ExamineAsync(access, new DoctorOptions { Watch = TimeSpan.Zero });
        Assert.Contains(diagnosis.Gaps, gap => gap.What == $"the lag of group {Group} ({text} records)");
    }

    private static async Task FillAsync(TestKafka kafka, long? committed)
    {
        await kafka.CreateTopicAsync(Topic, partitions: 3);
        DateTimeOffset old = TimeProvider.System.GetUtcNow().AddHours(-1);
        for (int i = 0; i < 28; i++)
            await kafka.ProduceAsync(new ProducerRecord(Topic, new byte[1]) { Partition = i / 25, Timestamp = old });
        await kafka.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [Partition] = 5 }, Cancellation);
        if (committed is { } offset)
            await kafka.Client.Admin.Groups.AlterOffsetsAsync(
                Group,
                [new CommittedOffset(new TopicPartition(Topic, 1), offset)],
                Cancellation
            );
    }

    private static async Task ProduceAsync(TestKafka kafka)
    {
        await kafka.CreateTopicAsync(Topic);
        await using var producer = new Producer(kafka.Client, new ProducerOptions { TransactionalId = "checkout" });
        await using (Transaction transaction = await producer.BeginTransactionAsync(cancellation: Cancellation))
        {
            for (int i = 0; i < 2; i++)
                await transaction.EnqueueAsync(
                    new ProducerRecord(Topic, new byte[1]) { Timestamp = TimeProvider.System.GetUtcNow().AddHours(-1) },
                    Cancellation
                );
            await transaction.CommitAsync(Cancellation);
        }

        // The marker is written after the answer to the commit. Readers of committed records get them only then.
        await using var consumer = new Consumer(kafka.Client, new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted });
        consumer.Assign([Partition]);
        consumer.Seek(Partition, 0);
        Assert.NotEmpty(await consumer.PollAsync(TimeSpan.FromMinutes(1), Cancellation));
    }

    // Each of them waits two seconds for the next record, which can be too little on a busy machine.
    private static async Task ExpectAsync(string pattern, Func<Task<string>> read)
    {
        string shown = await read();
        for (int attempt = 0; attempt < 10 && !Regex.IsMatch(shown, pattern); attempt++)
            shown = await read();
        Assert.Matches(pattern, shown);
    }

    // Returns the lag in records and in whole hours.
    private static async Task<string> ScrapeAsync(int port)
    {
        string metrics = await MetricsAsync(port);
        return $"{ValueIn(metrics, "lag")} {ValueIn(metrics, "lag_seconds") / 3600}";
    }

    private static async Task<string> MetricsAsync(int port)
    {
        using var http = new HttpClient();
        return await http.GetStringAsync(new Uri($"http://127.0.0.1:{port}/metrics"), Cancellation);
    }

    private static long? ValueIn(string metrics, string name) =>
        Regex.Match(metrics, $@"^kafka_consumergroup_group_{name}\{{.*\}} (\d+)", RegexOptions.Multiline) is { Success: true } found
            ? long.Parse(found.Groups[1].Value)
            : null;

    private static async Task<string> DescribeAsync(TestKafka kafka)
    {
        JsonNode partition = JsonNode.Parse(await RunAsync(kafka, "group", "describe", Group, "--json"))!["partitions"]![0]!;
        return $"{(long?)partition["lag"]} {(long?)partition["lagSeconds"] / 3600}";
    }

    private static async Task<string> RunAsync(TestKafka kafka, params string[] arguments) =>
        (await ChildProcess.RunAsync(MoldauCli.Executable, [.. arguments, "--bootstrap", kafka.BootstrapServers], token: Cancellation))
            .Succeeded()
            .Output;
}
