using System.Net;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Processes;

namespace Moldau.Web.Tests;

/// <summary>Changes a cluster through the forms of the web console.</summary>
public abstract class ConsoleActionTests(ClusterSource clusters) : IAsyncLifetime
{
    private ConsoleCluster cluster = null!;

    private Browser Browser => cluster.Browser;

    public async ValueTask InitializeAsync() => cluster = await clusters.StartAsync();

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    public async Task A_topic_is_created_changed_and_deleted()
    {
        string topic = MoldauCli.NewName("made");
        string page = await DoneAsync(
            "create-topic",
            ("name", topic),
            ("partitions", "2"),
            ("settings", "segment.bytes=20M, retention.ms=1000")
        );
        Assert.Contains($"<h1>Topic {topic}</h1>", page, StringComparison.Ordinal);
        Assert.Contains("20971520", page, StringComparison.Ordinal);
        Assert.DoesNotContain(
            "<dd>1000</dd>",
            await DoneAsync("set-topic", ("topic", topic), ("setting", "retention.ms")),
            StringComparison.Ordinal
        );
        Assert.Equal("5", PageText.ValueOf(await DoneAsync("add-partitions", ("topic", topic), ("partitions", "5")), "partitions"));
        foreach (
            (string action, string name, string value) in new[]
            {
                ("create-topic", "name", topic),
                ("create-topic", "name", "no topic"),
                ("set-topic", "setting", "no.such.setting"),
                ("add-partitions", "partitions", "2"),
                ("delete-topic", "confirmed", "another"),
            }
        )
        {
            (HttpStatusCode status, string refused) = await Browser.ActAsync(action, ("topic", topic), ("value", "1"), (name, value));
            Assert.True((int)status >= 400, $"{action}: {status}");
            Assert.Contains("This was not done", refused, StringComparison.Ordinal);
        }

        Assert.DoesNotContain(topic, PageText.Names(await DoneAsync("delete-topic", ("topic", topic), ("confirmed", topic))));
    }

    [Theory]
    [InlineData("create-topic", "name", "a b", HttpStatusCode.BadRequest)]
    [InlineData("create-topic", "name", null, HttpStatusCode.Conflict)]
    [InlineData("set-topic", "setting", "retention.ms", HttpStatusCode.BadRequest)]
    [InlineData("add-partitions", "partitions", "1", HttpStatusCode.BadRequest)]
    public async Task Invalid_input_is_not_reported_as_an_outage(string action, string field, string? text, HttpStatusCode expected)
    {
        string topic = MoldauCli.NewName("input");
        await DoneAsync("create-topic", ("name", topic), ("partitions", "2"));
        Assert.Equal(expected, (await Browser.ActAsync(action, ("topic", topic), ("value", "abc"), (field, text ?? topic))).Status);
    }

    [Theory]
    [InlineData("add-partitions", "partitions=2", "A consumer with auto.offset.reset=latest")]
    [InlineData("delete-topic", "", "that are deleted have not been read by group")]
    [InlineData("set-topic", "setting=retention.bytes value=1", "may delete have not been read by group")]
    [InlineData("set-topic", "setting=segment.ms", "segment.ms is not set there")]
    [InlineData("create-topic", "settings=max.message.bytes=10", "refuses every record")]
    [InlineData("set-quota", "user=User:billing quota=producer_byte_rate limit=1M", "this quota limits nobody")]
    [InlineData("set-quota", "user=nobody quota=producer_byte_rate", "there is no producer_byte_rate of")]
    public async Task A_form_with_a_warning_changes_nothing_until_it_is_accepted(string action, string values, string warning)
    {
        string topic = MoldauCli.NewName("read");
        await DoneAsync("create-topic", ("name", topic), ("partitions", "1"));
        await DoneAsync("write-record", ("topic", topic), ("value", "unread"));
        await using KafkaClient client = KafkaClient.Create(cluster.Bootstrap);
        await client.Admin.Groups.AlterOffsetsAsync(
            MoldauCli.NewName("behind"),
            [new(new(topic, 0), 0)],
            TestContext.Current.CancellationToken
        );
        (string, string)[] fields =
        [
            ("topic", topic),
            ("confirmed", topic),
            ("name", $"{topic}-new"),
            .. values
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(static each => each.Split('=', 2))
                .Select(static pair => (pair[0], pair[1])),
        ];

        // A change would end the warning, or make the second attempt fail.
        for (int attempt = 0; attempt < 2; attempt++)
        {
            (HttpStatusCode status, string page) = await Browser.ProposeAsync(action, fields);
            Assert.Equal(HttpStatusCode.Conflict, status);
            Assert.Contains(warning, page, StringComparison.Ordinal);
        }

        await DoneAsync(action, fields);
    }

    [Fact]
    public async Task A_form_for_a_missing_topic_says_so_in_words()
    {
        (HttpStatusCode status, string page) = await Browser.ActAsync("add-partitions", ("topic", "no-such-topic"), ("partitions", "2"));
        Assert.Equal(HttpStatusCode.NotFound, status);
        Assert.Contains("There is no topic 'no-such-topic'", PageText.Of(page), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_dead_letter_goes_back_to_its_topic_byte_by_byte()
    {
        string topic = MoldauCli.NewName("orders"),
            letters = MoldauCli.NewName("letters");
        (await cluster.RunAsync("topic", "create", topic, letters)).Succeeded();
        string page = await DoneAsync(
            "write-record",
            ("topic", letters),
            ("key", "42"),
            ("value", "first\r\nsecond & <third>"),
            ("headers", $"origin: shop\r\n__dlq.errors.topic: {topic}\r\n__dlq.errors.partition: 0\r\n__dlq.errors.message: no stock")
        );
        Assert.Contains("<p class=\"bad\">It could not be handled: no stock</p>", page, StringComparison.Ordinal);
        Assert.Contains("<h2>Redrive</h2>", page, StringComparison.Ordinal);
        Assert.Equal(topic, PageText.ValueOf(page, "target"));
        string copy = await DoneAsync("copy-record", ("topic", letters), ("partition", "0"), ("offset", "0"), ("target", topic));
        Assert.Contains("<dt>origin</dt>", copy, StringComparison.Ordinal);
        Assert.DoesNotContain("no stock", copy, StringComparison.Ordinal);
        (_, string again) = await Browser.ActAsync(
            "copy-record",
            ("topic", letters),
            ("partition", "0"),
            ("offset", "0"),
            ("target", topic)
        );
        Assert.Contains("This dead letter was sent back at", again, StringComparison.Ordinal);
        (_, string returned) = await Browser.OpenAsync($"record?topic={letters}&partition=0&offset=0");
        Assert.Contains("<p>It was sent back at ", returned, StringComparison.Ordinal);
        Assert.DoesNotContain("<h2>Redrive</h2>", returned, StringComparison.Ordinal);
        Finished read = (await cluster.RunAsync("consume", topic, "--from", "beginning", "--max", "1", "--json")).Succeeded();
        Assert.Contains(
            "first\\nsecond & <third>",
            read.Output.Replace("\\u0026", "&").Replace("\\u003C", "<").Replace("\\u003E", ">"),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("42", "\n__dlq.errors.omitted: value (1572864 bytes)", "value (1572864 bytes)")]
    [InlineData("", "", "key, value")]
    public async Task A_dead_letter_that_lacks_its_value_is_not_sent_back(string key, string header, string lacking)
    {
        string topic = MoldauCli.NewName("orders"),
            letters = MoldauCli.NewName("letters");
        (await cluster.RunAsync("topic", "create", topic, letters)).Succeeded();
        string page = await DoneAsync(
            "write-record",
            ("topic", letters),
            ("key", key),
            ("value", ""),
            ("empty", "on"),
            ("headers", $"__dlq.errors.topic: {topic}\n__dlq.errors.partition: 0\n__dlq.errors.offset: 7{header}")
        );
        string refusal = $"it lacks: {lacking}. The original is record 7 of {topic}-0";
        Assert.Contains(refusal, page, StringComparison.Ordinal);
        Assert.DoesNotContain("copy-record", page, StringComparison.Ordinal);
        foreach (string target in new[] { topic, letters })
        {
            (HttpStatusCode status, string refused) = await Browser.ActAsync(
                "copy-record",
                ("topic", letters),
                ("partition", "0"),
                ("offset", "0"),
                ("target", target)
            );
            Assert.Equal(HttpStatusCode.Conflict, status);
            Assert.Contains(refusal, refused, StringComparison.Ordinal);
        }

        Assert.Empty((await cluster.RunAsync("consume", topic, "--from", "beginning", "--exit-at-end", "--json")).Succeeded().Output);
    }

    [Fact]
    public async Task The_offsets_of_a_group_are_shown_before_they_are_moved()
    {
        string topic = MoldauCli.NewName("moved"),
            group = MoldauCli.NewName("group");
        (await cluster.RunWithInputAsync("1\n2\n3\n", "produce", topic)).Succeeded();
        (await cluster.RunAsync("consume", topic, "--group", group, "--from", "beginning", "--exit-at-end")).Succeeded();
        string preview = await Browser.PageAsync($"offsets?id={group}&to=1");
        Assert.Contains($"value=\"{topic}:0:1:3\"", preview, StringComparison.Ordinal);
        Assert.Contains(">3</td>", await Browser.PageAsync($"group?id={group}"), StringComparison.Ordinal);
        Assert.Contains(">2</td>", await DoneAsync("move-group", ("id", group), ("offsets", $"{topic}:0:1:3")), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.BadRequest, (await Browser.OpenAsync($"offsets?id={group}&to=9")).Status);
        Assert.DoesNotContain(group, PageText.Names(await DoneAsync("delete-group", ("id", group), ("confirmed", group))));
    }

    [Fact]
    public async Task A_group_with_a_member_shows_its_partitions_and_keeps_its_offsets()
    {
        string topic = MoldauCli.NewName("read"),
            group = MoldauCli.NewName("group");
        await DoneAsync("create-topic", ("name", topic), ("partitions", "2"));
        await DoneAsync("write-record", ("topic", topic), ("value", "1"));
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(TimeSpan.FromMinutes(1));
        await using KafkaClient client = KafkaClient.Create(cluster.Bootstrap);
        await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = group, OffsetReset = OffsetReset.Earliest });
        consumer.Subscribe([topic]);
        while ((await consumer.PollAsync(TimeSpan.FromSeconds(1), deadline.Token)).Count == 0)
            deadline.Token.ThrowIfCancellationRequested();
        Assert.Contains($">{topic}: 0, 1</td>", await Browser.PageAsync($"group?id={group}"), StringComparison.Ordinal);
        (HttpStatusCode status, string page) = await Browser.ActAsync("move-group", ("id", group), ("offsets", $"{topic}:0:0:0"));
        Assert.Equal(HttpStatusCode.Conflict, status);
        Assert.Contains("has members", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_redrive_warns_of_other_groups_as_its_command_does()
    {
        await cluster.CreateTopicAsync("orders");
        await cluster.CreateTopicAsync("letters");
        foreach (string group in (string[])["billing", "shipping"])
            await cluster.CommitAsync(group, "orders", 0);
        string headers = "__dlq.errors.topic: orders\n__dlq.errors.partition: 0\n__dlq.errors.group: billing",
            form = PageText.FormAt(
                await DoneAsync("write-record", ("topic", "letters"), ("value", "1"), ("headers", headers)),
                "copy-record"
            );

        (HttpStatusCode status, string page) = await Browser.ProposeAsync(form, ("target", "orders"));
        Finished command = (await cluster.RunAsync("dlq", "redrive", "letters", "--dry-run")).Succeeded();

        Assert.Equal(HttpStatusCode.Conflict, status);
        foreach (string output in (string[])[PageText.Of(page), command.Errors])
            Assert.Matches("shipping'? reads orders too, and will see these records a second time", output);
        Assert.Empty(await cluster.ReadAllAsync("orders"));
        Assert.Contains("written to orders-0, at offset 0", await DoneAsync(form, ("target", "orders")), StringComparison.Ordinal);
    }

    private async Task<string> DoneAsync(string action, params (string, string)[] fields)
    {
        (HttpStatusCode status, string page) = await Browser.ActAsync(action, fields);
        Assert.True(status == HttpStatusCode.OK, $"{action}: {status}\n{page}");
        return page;
    }

    public sealed class OnMoldau() : ConsoleActionTests(new NewMoldau());

    [Trait("category", "long")]
    [Collection<KafkaTurns>]
    public sealed class OnKafka(SharedKafka kafka) : ConsoleActionTests(kafka);
}
