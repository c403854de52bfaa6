using System.Net;
using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Operations.Formats;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Web.Tests;

/// <summary>Sends forms that could change more than was meant, or something else.</summary>
public abstract class CarefulFormTests(ClusterSource clusters) : IAsyncLifetime
{
    private ConsoleCluster cluster = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private Browser Browser => cluster.Browser;

    private AdminClient Admin => cluster.Client.Admin;

    public async ValueTask InitializeAsync() => cluster = await clusters.StartWithRegistryAsync();

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [Theory]
    [InlineData("retention.ms", "1h", "retention.ms=3600000 deletes about 6 of the 10 records of")]
    [InlineData("retention.bytes", "1", "retention.bytes=1 deletes about 10 of the 10 records of")]
    [InlineData("cleanup.policy", "compact", "that deletes 7 of the 10 records of")]
    [InlineData("cleanup.policy", "compact, delete", "that deletes 7 of the 10 records of")]
    public async Task A_config_that_deletes_records_is_set_only_after_an_estimate(string key, string value, string estimate)
    {
        string topic = await FillAsync();

        (HttpStatusCode status, string page) = await Browser.ProposeAsync(
            "set-topic",
            ("topic", topic),
            ("setting", key),
            ("value", value)
        );

        Assert.Equal(HttpStatusCode.Conflict, status);
        Assert.Contains($"{estimate} {topic}", page, StringComparison.Ordinal);
        IReadOnlyList<ConfigEntry> configs = await Admin.Configs.DescribeAsync(
            new(ConfigResourceType.Topic, topic),
            cancellation: Cancellation
        );
        Assert.NotEqual(ConfigSource.DynamicTopic, configs.Single(each => each.Name == key).Source);
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("compact,delete")]
    [InlineData("")]
    public async Task A_compacted_topic_begins_to_expire_only_after_a_warning_although_nothing_is_due(string policy)
    {
        string topic = MoldauCli.NewName("state");
        await Browser.ActAsync("create-topic", ("name", topic), ("settings", "cleanup.policy=compact"));

        (HttpStatusCode status, string page) = await Browser.ProposeAsync(
            "set-topic",
            ("topic", topic),
            ("setting", "cleanup.policy"),
            ("value", policy)
        );

        Assert.Equal(HttpStatusCode.Conflict, status);
        Assert.Contains($"has kept the latest record of each key in {topic} for ever", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_size_limit_that_deletes_nothing_does_not_warn_of_unread_records()
    {
        string topic = await FillAsync();
        await cluster.CommitAsync(MoldauCli.NewName("behind"), topic, 3);
        (string, string)[] form = [("topic", topic), ("setting", "retention.bytes")];

        Assert.Equal(HttpStatusCode.OK, (await Browser.ProposeAsync("set-topic", [.. form, ("value", "10 GB")])).Status);
        Assert.Contains("(7 records)", (await Browser.ProposeAsync("set-topic", [.. form, ("value", "1")])).Page, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(
        "add-permission",
        "user=bob|operation=Read|resource=topic:a|host=localhost",
        "host",
        "'allow User:bob read topic:a from localhost'"
    )]
    [InlineData("add-permission", "user=bob|operation=read|resource=topic:a b|host=10.0.0.1", "resource", "'")]
    [InlineData("add-permission", "user=ann,bob|operation=read|resource=topic:a|permission=deny", "user", "'User:ann,bob'")]
    [InlineData("set-broker", "broker=1|setting=log.retention.hours|value=1", "setting", "configuration of broker 1")]
    [InlineData("register-schema", "subject=broken|type=Avro|schema={", "schema", "Invalid schema")]
    [InlineData("register-schema", "subject=blank|type=Avro|schema= ", "schema", "Schema is missing")]
    [InlineData("register-schema", "subject=*|type=Avro|schema=\"int\"", "subject", "The specified subject")]
    public async Task A_mistake_stands_beside_the_field_that_has_it(string form, string typed, string field, string beginning)
    {
        (string, string)[] fields = [.. from each in typed.Split('|') let pair = each.Split('=', 2) select (pair[0], pair[1])];

        (string found, string message) = PageText.Mistake((await Browser.ActAsync(form, fields)).Page);

        Assert.Equal(field, found);
        Assert.StartsWith(beginning, message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_deny_ACL_is_listed_as_one()
    {
        string page = (
            await Browser.ActAsync("add-permission", ("user", "eve"), ("operation", "all"), ("resource", "topic:*"), ("permission", "deny"))
        ).Page;

        Assert.Equal(["deny", "all", "topic:*"], PageText.Rows(page).Single(static row => row[0] == "User:eve")[1..4]);
    }

    [Fact]
    public async Task A_name_that_is_written_as_in_an_ACL_gets_advice_in_the_words_of_the_form()
    {
        string user = (await Browser.ProposeAsync("add-user", ("user", "User:carol"), ("password", "secret"))).Page,
            quota = (await Browser.ProposeAsync("set-quota", ("user", "*"), ("limit", "1M"))).Page;

        Assert.Contains("'User:' becomes a part of the name", PageText.Of(user), StringComparison.Ordinal);
        Assert.Contains("use <default>.", PageText.Of(quota), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_reset_takes_partitions_and_includes_those_of_its_topic_that_have_no_offset()
    {
        string topic = await FillAsync(),
            group = MoldauCli.NewName("behind");
        await cluster.CommitAsync(group, topic, 3);
        await Browser.ActAsync("add-partitions", ("topic", topic), ("partitions", "3"));
        async Task<string> PreviewAsync(string selection) =>
            (await Browser.ActAsync("reset-group", ("id", group), ("to", "beginning"), ("topic", selection))).Page;

        Assert.Equal(["3", "–", "–"], PageText.Rows(await PreviewAsync(topic)).Select(static row => row[2]));
        Assert.Equal("topic", PageText.Mistake(await PreviewAsync($"{topic}:3")).Field);
        await Browser.ActAsync("move-group", ("id", group), ("offsets", PageText.ValueOf(await PreviewAsync($"{topic}:1, 2"), "offsets")));

        IReadOnlyList<CommittedOffset> offsets = await Admin.Groups.OffsetsAsync(group, cancellation: Cancellation);
        Assert.Equal([3L, 0, 0], offsets.OrderBy(static each => each.Partition.Partition).Select(static each => each.Offset));
    }

    [Fact]
    public async Task A_reset_and_a_trim_take_a_time_in_milliseconds_but_not_in_seconds()
    {
        string topic = await FillAsync(),
            group = MoldauCli.NewName("behind");
        await cluster.CommitAsync(group, topic, 3);
        DateTimeOffset time = TimeProvider.System.GetUtcNow().AddHours(-1);
        async Task<(string Reset, string Trim)> ProposeAsync(long number) =>
            (
                (await Browser.ProposeAsync("reset-group", ("id", group), ("to", $"{number}"))).Page,
                (await Browser.ProposeAsync("trim-topic", ("topic", topic), ("confirmed", topic), ("before", $"{number}"))).Page
            );

        (string reset, string trim) = await ProposeAsync(time.ToUnixTimeMilliseconds());
        Assert.Equal("6", Assert.Single(PageText.Rows(reset))[3]);
        Assert.Contains(
            $"6 records of {topic}: those from before {Numbers.Time(time.ToUnixTimeMilliseconds())}",
            trim,
            StringComparison.Ordinal
        );

        (reset, trim) = await ProposeAsync(time.ToUnixTimeSeconds());
        Assert.Equal(("to", "before"), (PageText.Mistake(reset).Field, PageText.Mistake(trim).Field));
    }

    [Fact]
    public async Task A_record_is_not_copied_if_another_one_has_taken_its_offset()
    {
        string topic = await FillAsync(),
            action = PageText.FormAt(await Browser.PageAsync($"record?topic={topic}&partition=0&offset=0"), "copy-record");
        await Browser.ActAsync("delete-topic", ("topic", topic), ("confirmed", topic));
        await cluster.CreateTopicAsync(topic);
        await cluster.ProduceAsync(topic, "1", "another order");

        (HttpStatusCode status, string page) = await Browser.ActAsync(action, ("target", topic));

        Assert.Equal(HttpStatusCode.Conflict, status);
        Assert.Contains("has another record at this offset", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_retention_that_deletes_nothing_needs_no_consent_and_consent_covers_only_its_value()
    {
        string topic = await FillAsync();
        (string, string)[] form = [("topic", topic), ("setting", "retention.ms")];
        Assert.Equal(HttpStatusCode.OK, (await Browser.ProposeAsync("set-topic", [.. form, ("value", "3d")])).Status);
        string asked = (await Browser.ProposeAsync("set-topic", [.. form, ("value", "1h")])).Page,
            consent = asked.Split("name=\"accepted\" value=\"")[1].Split('"')[0];

        Assert.Equal(
            HttpStatusCode.Conflict,
            (await Browser.ProposeAsync("set-topic", [.. form, ("value", "1s"), ("accepted", consent)])).Status
        );
    }

    [Theory]
    [InlineData(" ", "␣")]
    [InlineData("\r", "␍")]
    [InlineData("\r\n", "␍␊")]
    [InlineData("\u0001", "␁")]
    public async Task A_group_whose_name_ends_invisibly_is_not_taken_for_its_neighbour(string end, string sign)
    {
        string topic = await FillAsync(),
            group = MoldauCli.NewName("shipping");
        await cluster.CommitAsync(group, topic, 1);
        await cluster.CommitAsync(group + end, topic, 2);

        string page = await Browser.PageAsync(PageText.LinkTo(await Browser.PageAsync("groups"), group + sign));
        await Browser.ActAsync(PageText.FormAt(page, "delete-group"), ("confirmed", group));

        Assert.Equal("2", PageText.Rows(page)[0][2]);
        Assert.Equal(
            [group],
            (await Admin.Groups.ListAsync(Cancellation)).Select(static each => each.Id).Where(id => id.TrimEnd(end.ToCharArray()) == group)
        );
    }

    [Fact]
    public async Task A_reset_to_the_future_shows_the_time_and_the_skipped_records()
    {
        string topic = await FillAsync(),
            group = MoldauCli.NewName("behind");
        await cluster.CommitAsync(group, topic, 3);

        string page = (await Browser.ActAsync("reset-group", ("id", group), ("to", "2999-01-31 12:00"))).Page;

        Assert.Contains("2999-01-31 12:00:00.000 UTC has not come yet", page, StringComparison.Ordinal);
        Assert.Equal([topic, "0", "3", "10", "7", "0"], Assert.Single(PageText.Rows(page)));
        await cluster.CommitAsync(group, topic, 4);
        Assert.Contains(
            "changed since the preview",
            (await Browser.ActAsync("move-group", ("id", group), ("offsets", PageText.ValueOf(page, "offsets")))).Page,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("Bob")]
    [InlineData("User:bob")]
    [InlineData("bob ")]
    public async Task Deleting_a_user_under_another_spelling_is_refused(string name)
    {
        await Browser.ActAsync("add-user", ("user", "bob"), ("password", "secret"));

        (HttpStatusCode status, string page) = await Browser.ActAsync("delete-user", ("user", name), ("confirmed", name));

        Assert.Equal(HttpStatusCode.NotFound, status);
        Assert.Contains("Is 'bob' meant?", PageText.Mistake(page).Message, StringComparison.Ordinal);
        Assert.Contains(await Admin.ScramUsers.ListAsync(Cancellation), static each => each.User == "bob");
    }

    [Theory]
    [InlineData("user")]
    [InlineData("client-id")]
    public async Task A_quota_is_typed_as_the_page_shows_it(string field)
    {
        (string, string)[] form = [(field, "<default>"), ("quota", "consumer_byte_rate")];

        await Browser.ActAsync("set-quota", [.. form, ("limit", "100M")]);
        Assert.Null(Assert.Single(Assert.Single(await Admin.Quotas.ListAsync(Cancellation)).Entity).Name);

        await Browser.ActAsync("set-quota", [.. form, ("limit", "none")]);
        Assert.Empty(await Admin.Quotas.ListAsync(Cancellation));
    }

    [Fact]
    public async Task Removing_the_ACL_of_a_name_with_an_asterisk_leaves_that_of_the_prefix()
    {
        AclEntry literal = new(ResourceType.Group, "team*", "User:starred", AclOperation.Read),
            prefixed = literal with { ResourceName = "team", Pattern = PatternType.Prefixed };
        await Admin.Acls.CreateAsync([prefixed, literal], Cancellation);
        await Browser.UntilAsync("users", static page => PageText.Rows(page).Length == 2);

        await Browser.ActAsync("delete-permission", Actions.AclActions.SubjectsOf(literal));

        Assert.Equal([prefixed], await Admin.Acls.DescribeAsync(new AclFilter { Principal = "User:starred" }, Cancellation));
    }

    [Fact]
    public async Task The_page_of_a_topic_does_not_change_a_later_topic_of_its_name()
    {
        string topic = await FillAsync(),
            page = await Browser.PageAsync($"topic?name={topic}");
        await Browser.ActAsync("write-record", ("topic", topic), ("value", "1"));
        await Browser.ActAsync("delete-topic", ("topic", topic), ("confirmed", topic));
        Assert.Equal(HttpStatusCode.OK, (await Browser.ActAsync("create-topic", ("name", topic))).Status);

        Assert.Equal(HttpStatusCode.Conflict, (await Browser.ActAsync(PageText.FormAt(page, "delete-topic"), ("confirmed", topic))).Status);
        Assert.Contains(
            "at offset 0",
            (await Browser.ActAsync("write-record", ("topic", topic), ("value", "2"))).Page,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_topic_is_emptied_after_an_estimate()
    {
        string topic = await FillAsync();
        (string, string)[] form = [("topic", topic), ("confirmed", topic)];

        Assert.Contains(
            "this deletes 6 records",
            (await Browser.ProposeAsync("trim-topic", [.. form, ("before", "-1h")])).Page,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "Deleted 10 records",
            (await Browser.ActAsync("trim-topic", [.. form, ("before", "end")])).Page,
            StringComparison.Ordinal
        );

        Assert.Empty(PageText.Rows(await Browser.PageAsync($"records?topic={topic}")));
    }

    [Fact]
    public async Task The_form_takes_a_record_of_the_size_that_its_topic_takes()
    {
        string topic = MoldauCli.NewName("large");
        await Browser.ActAsync("create-topic", ("name", topic), ("settings", "max.message.bytes=3M"));
        string address = PageText.FormAt(await Browser.PageAsync($"topic?name={topic}"), "write-record");

        Assert.Equal(HttpStatusCode.OK, (await Browser.ActAsync(address, ("value", new string('"', 3_000_000)))).Status);
        (string field, string message) = PageText.Mistake((await Browser.ActAsync(address, ("value", new string('x', 3_200_000)))).Page);

        Assert.Equal("value", field);
        Assert.Contains("too large", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_incompatible_schema_is_explained_in_words_and_a_deleted_version_is_marked()
    {
        Task<(HttpStatusCode Status, string Page)> RegisterAsync(string type) =>
            Browser.ActAsync("register-schema", ("subject", "a-value"), ("type", "Avro"), ("schema", $"\"{type}\""));
        await RegisterAsync("int");
        await RegisterAsync("long");

        (string field, string message) = PageText.Mistake((await RegisterAsync("string")).Page);
        await Browser.ActAsync("delete-schema", ("subject", "a-value"), ("version", "1"), ("confirmed", "a-value"));

        Assert.Equal("schema", field);
        Assert.DoesNotContain("errorType", message, StringComparison.Ordinal);
        Assert.Contains(">1 (deleted)</option>", await Browser.PageAsync("schema?subject=a-value"), StringComparison.Ordinal);
        string deleted = await Browser.PageAsync("schema?subject=a-value&version=1");
        Assert.Contains("This version is deleted", deleted, StringComparison.Ordinal);
        Assert.DoesNotContain("delete-schema", deleted, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_share_group_leads_to_its_dead_letters()
    {
        string topic = await FillAsync();
        await Admin.Topics.CreateAsync(
            [new NewTopic("dlq.jobs", 1) { Configs = new Dictionary<string, string> { ["errors.deadletterqueue.group.enable"] = "true" } }],
            cancellation: Cancellation
        );
        await Admin.ShareGroups.AlterOffsetsAsync("workers", [new ShareGroupOffset(new TopicPartition(topic, 0), 0)], Cancellation);
        await Admin.Configs.AlterAsync(
            new(ConfigResourceType.Group, "workers"),
            [new("errors.deadletterqueue.topic.name", ConfigOperation.Set, "dlq.jobs")],
            cancellation: Cancellation
        );

        string page = await Browser.UntilAsync("group?id=workers", "Dead letters in");

        Assert.Equal("records?topic=dlq.jobs&q=workers", PageText.LinkTo(page, "Dead letters in dlq.jobs"));
    }

    // Ten records with three keys, of which the first six are two hours old.
    private async Task<string> FillAsync()
    {
        string topic = MoldauCli.NewName("orders");
        await cluster.CreateTopicAsync(topic);
        await using var producer = new Producer(cluster.Client);
        for (int i = 0; i < 10; i++)
        {
            DateTimeOffset time = TimeProvider.System.GetUtcNow().AddHours(i < 6 ? -2 : 0);
            await producer.ProduceAsync(
                new ProducerRecord(topic, Encoding.UTF8.GetBytes($"{i % 3}"), "an order"u8.ToArray()) { Timestamp = time },
                Cancellation
            );
        }

        return topic;
    }

    /// <summary>Adds the tests of topic policies, which Apache Kafka lacks.</summary>
    public sealed class OnMoldau() : CarefulFormTests(new NewMoldau())
    {
        [Fact]
        public async Task A_share_group_shows_how_many_records_wait_for_their_back_off()
        {
            string topic = await FillAsync();
            await Admin.ShareGroups.AlterOffsetsAsync(topic, [new ShareGroupOffset(new TopicPartition(topic, 0), 0)], Cancellation);
            await Admin.Configs.AlterAsync(
                new(ConfigResourceType.Group, topic),
                [
                    new("share.release.backoff.mode", ConfigOperation.Set, "fixed"),
                    new("share.release.backoff.ms", ConfigOperation.Set, "600000"),
                ],
                cancellation: Cancellation
            );
            await using var consumer = new ShareConsumer(
                cluster.Client,
                new() { GroupId = topic, AcknowledgementMode = AcknowledgementMode.Explicit }
            );
            consumer.Subscribe([topic]);
            await foreach (SharedRecord job in consumer.ReadAsync(Cancellation).Take(10))
                consumer.Acknowledge(job, job.Offset is 2 or 5 or 7 ? Acknowledgement.Release : Acknowledgement.Accept);
            await consumer.CommitAsync(Cancellation);

            string[] row = Assert.Single(PageText.Rows(await Browser.UntilAsync($"group?id={topic}", "Waiting")), cells =>
                cells[0] == topic
            );

            Assert.Equal(["0", "2", "3"], row[1..4]);
        }

        [Theory]
        [InlineData("max.partitions=2", "partitions")]
        [InlineData("min.replicas=2", "replicas")]
        [InlineData("retention.ms=..1000", "settings")]
        [InlineData("max.bytes=1000", "settings")]
        public async Task The_refusal_of_a_policy_stands_beside_the_field_that_violates_it(string policy, string field)
        {
            string topic = MoldauCli.NewName("governed");
            await Admin.Configs.AlterAsync(
                new(ConfigResourceType.Broker, ""),
                [new($"moldau.topic.policy.{topic}", ConfigOperation.Set, policy)],
                validateOnly: false,
                Cancellation
            );

            string page = (
                await Browser.ActAsync(
                    "create-topic",
                    ("name", topic),
                    ("partitions", "3"),
                    ("replicas", "1"),
                    ("settings", "retention.ms=3d retention.bytes=1G")
                )
            ).Page;

            Assert.Equal(field, PageText.Mistake(page).Field);
            Assert.Contains("violates its policy", PageText.Mistake(page).Message, StringComparison.Ordinal);
        }

        [Fact]
        public async Task A_deleted_config_is_judged_and_read_back_as_the_default_of_its_policy()
        {
            string topic = await FillAsync();
            await Admin.Configs.AlterAsync(
                new(ConfigResourceType.Broker, ""),
                [new($"moldau.topic.policy.{topic}", ConfigOperation.Set, "default.retention.ms=3600000")],
                validateOnly: false,
                Cancellation
            );
            (string, string)[] form = [("topic", topic), ("setting", "retention.ms")];
            await Browser.ActAsync("set-topic", [.. form, ("value", "30d")]);

            string asked = (await Browser.ProposeAsync("set-topic", form)).Page,
                done = (await Browser.ActAsync("set-topic", form)).Page;

            Assert.Contains("retention.ms=3600000 deletes about 6 of the 10 records", asked, StringComparison.Ordinal);
            Assert.Contains("is 3600000, the default of its policy", PageText.Outcome(done), StringComparison.Ordinal);
        }
    }

    [Trait("category", "long")]
    [Collection<KafkaTurns>]
    public sealed class OnKafka(SharedKafka kafka) : CarefulFormTests(kafka);
}
