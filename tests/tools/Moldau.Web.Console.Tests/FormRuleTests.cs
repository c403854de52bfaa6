using System.Net;
using System.Text.RegularExpressions;
using Moldau.Client.Admin;
using Moldau.Processes;
using Moldau.Testing;
using Moldau.Web.Forms;

namespace Moldau.Web.Tests;

/// <summary>Goes through all forms of the console, in the order of an operator's day, for the rules that each has to follow.</summary>
public abstract partial class FormRuleTests(ClusterSource clusters)
{
    private const string Schema = """{"type":"record","name":"Order","fields":[{"name":"id","type":"int"}]}""";

    private static readonly Step[] Day =
    [
        new(
            "topics",
            "create-topic",
            "name=orders|partitions=1|settings=cleanup.policy=compact,delete, retention.ms=3d",
            "partitions=0",
            "Topic orders is created"
        ),
        new(
            "topic?name=orders",
            "write-record",
            "key=1|value=first\nsecond|headers=a: b",
            "partition=7",
            "written to orders-0, at offset 0"
        ),
        new(
            "record?topic=orders&partition=0&offset=0",
            "copy-record",
            "target=orders",
            "target=ordres",
            "written to orders-0, at offset 1"
        ),
        new("topic?name=orders", "set-topic", "setting=segment.bytes|value=10M", "value=much", "segment.bytes of topic orders is 10485760"),
        new("topic?name=orders", "add-partitions", "partitions=2", "partitions=1", "Topic orders has 2 partitions"),
        new(
            "broker?id=1",
            "set-broker",
            "setting=log.retention.ms|value=30d|scope=all",
            "value=long",
            "log.retention.ms of all brokers is 2592000000"
        ),
        new("group?id=billing", "reset-group", "to=end", "to=soon", ""),
        new("offsets?id=billing&to=end", "move-group", "", null, "Group billing is reset in 1 partition"),
        new("group?id=billing", "delete-group", "confirmed=billing", "confirmed=Billing", "Group billing is deleted"),
        new("topic?name=orders", "trim-topic", "before=1|partition=0|confirmed=orders", "before=99", "Deleted 1 record of orders"),
        new("transactions", "terminate-transaction", "confirmed=slow", "confirmed=fast", "The transaction of slow has ended"),
        new(
            "edit-schema",
            "register-schema",
            $"subject=a-value|type=Avro|schema={Schema}",
            "schema={",
            "a-value has this schema as version 1"
        ),
        new("schema?subject=a-value", "set-compatibility", "level=full", "level=some", "The compatibility of a-value is full"),
        new("schema?subject=a-value", "delete-schema", "confirmed=a-value", "confirmed=a", "Deleted version 1 of a-value"),
        new("users", "add-user", "user=bob|password=a secret", "user=", "User bob is added, with SCRAM-SHA-512"),
        new("users", "add-permission", "user=bob|operation=read|resource=topic:orders", "operation=look", "Added: "),
        new("users", "delete-permission", "", null, "Removed: "),
        new(
            "quotas",
            "set-quota",
            "client-id=<default>|quota=producer_byte_rate|limit=10M",
            "limit=fast",
            "client id <default> is 10,485,760"
        ),
        new("quotas", "change-quota", "limit=1M", "limit=-1", "client id <default> is 1,048,576"),
        new("quotas", "remove-quota", "", null, "client id <default> is not limited"),
        new("users", "delete-user", "user=bob|confirmed=bob", "confirmed=Bob", "Deleted 1 credential, 0 ACLs and 0 quotas of user bob"),
        new(FailedSink.Address, "restart-connector", "only-failed=1", null, "is restarted"),
        new(FailedSink.Address, "pause-connector", "", null, "is paused"),
        new(FailedSink.Address, "resume-connector", "", null, "is resumed"),
        new("topic?name=orders", "delete-topic", "confirmed=orders", "confirmed=order", "Topic orders is deleted"),
    ];

    // These need the services of the moldau binary.
    private static readonly Step[] OfServices =
    [
        new("table?name=orders", "pause-table", "", null, "Table orders is paused"),
        new("table?name=orders", "resume-table", "", null, "Table orders is resumed"),
        new("table?name=orders", "retry-table", "", null, "asked to replay the error rows of orders"),
        new("mirror?name=old", "pause-mirror", "", null, "Mirror old is paused"),
        new("mirror?name=old", "resume-mirror", "", null, "Mirror old is resumed"),
    ];

    [Fact]
    public void Every_form_is_a_part_of_the_day() =>
        Assert.Equal(
            ConsolePages.Actions.Values.Select(static form => form.Path).Order(),
            Day.Concat(OfServices).Select(static step => step.Form).Order()
        );

    [Fact]
    public async Task Each_form_keeps_a_mistake_acts_once_reads_its_result_back_and_creates_nothing_that_is_gone()
    {
        await using FailedSink sink = await FailedSink.StartAsync(clusters);
        ConsoleCluster cluster = sink.Cluster;
        await sink.RepairAsync();
        await cluster.ProduceAsync("bills", "1", "a bill");
        await cluster.CommitAsync("billing", "bills", 0);
        await cluster.CreateTopicAsync("payments");
        await cluster.BeginAsync("slow", "payments", "open");

        List<(string Address, Dictionary<string, string> Fields)> sent = await CheckAsync(cluster.Browser, Day);

        Assert.Equal(["restart", "pause", "resume"], sink.Orders);
        // The pages of yesterday are still open, and their subjects are gone.
        string before = await StateAsync(cluster.Client.Admin);
        foreach ((string address, Dictionary<string, string> fields) in sent.Where(static each => IsOfDeletedSubject(each.Address)))
            await CheckRefusalAsync(cluster.Browser, address, [.. Pairs(fields), ("once", "another page")]);
        Assert.Equal(before, await StateAsync(cluster.Client.Admin));
    }

    // Returns the forms as they were sent.
    private static async Task<List<(string Address, Dictionary<string, string> Fields)>> CheckAsync(Browser browser, Step[] steps)
    {
        List<(string, Dictionary<string, string>)> sent = [];
        foreach (Step step in steps)
        {
            string page = await browser.PageAsync(step.Page),
                address = PageText.FormAt(page, step.Form);
            string form = page[page.IndexOf($"action=\"{step.Form}", StringComparison.Ordinal)..];
            Dictionary<string, string> fields = Parse(step.Fields);
            foreach (string hidden in (string[])["once", "back", "offsets"])
                fields[hidden] = PageText.ValueOf(form, hidden);
            if (step.Mistake is not null)
                await CheckMistakeAsync(browser, step, address, fields);
            await CheckOnceAsync(browser, step, address, fields);
            sent.Add((address, fields));
        }

        return sent;
    }

    private static async Task CheckMistakeAsync(Browser browser, Step step, string address, Dictionary<string, string> right)
    {
        (string field, string wrong) = Parse(step.Mistake!).Single();
        Dictionary<string, string> fields = new(right) { [field] = wrong };

        (HttpStatusCode status, string page) = await browser.ActAsync(address, Pairs(fields));

        Assert.True((int)status is >= 400 and < 500, $"{step.Form}: {status}\n{page}");
        Assert.Equal((step.Form, field), (step.Form, PageText.Mistake(page).Field));
        Assert.DoesNotMatch(ErrorCode(), PageText.Mistake(page).Message);
        Assert.Equal(address, PageText.FormAt(page, step.Form));
        Assert.Equal(step.Page == "edit-schema" ? "schemas" : step.Page, PageText.LinkTo(page, "Cancel"));
        foreach (Field each in ConsolePages.Actions[$"/{step.Form}"].Fields.Where(each => fields.ContainsKey(each.Name)))
        {
            string typed = fields[each.Name];
            if (each.Kind == FieldKind.Text)
                Assert.Equal(typed, PageText.ValueOf(page, each.Name));
            else if (each.Kind == FieldKind.Lines)
                Assert.Contains($"\n{typed}", PageText.Of(page), StringComparison.Ordinal);
            else if (each.Kind == FieldKind.Password)
                Assert.DoesNotContain(typed, page, StringComparison.Ordinal);
            else if (each.Name != field)
                Assert.Contains($"value=\"{typed}\" selected", page, StringComparison.Ordinal);
        }
    }

    private static async Task CheckOnceAsync(Browser browser, Step step, string address, Dictionary<string, string> fields)
    {
        (HttpStatusCode Status, string Page)[] clicks = await Task.WhenAll(
            browser.ActAsync(address, Pairs(fields)),
            browser.ActAsync(address, Pairs(fields))
        );
        (HttpStatusCode Status, string Page) late = await browser.ActAsync(address, Pairs(fields));

        foreach ((HttpStatusCode status, string page) in clicks.Append(late))
        {
            Assert.True(status == HttpStatusCode.OK, $"{step.Form}: {status}\n{page}");
            Assert.Contains(step.Outcome, PageText.Outcome(page), StringComparison.Ordinal);
            Assert.DoesNotContain("not confirmed", PageText.Outcome(page), StringComparison.Ordinal);
        }

        Assert.Equal(step.Outcome.Length > 0, PageText.Outcome(late.Page).Contains("carried out only once", StringComparison.Ordinal));
    }

    private static async Task CheckRefusalAsync(Browser browser, string address, (string, string)[] fields)
    {
        (HttpStatusCode status, string page) = await browser.ActAsync(address, fields);

        Assert.True((int)status >= 400, $"{address}: {status}\n{page}");
        Assert.DoesNotContain("fault of the console", page, StringComparison.Ordinal);
        Assert.DoesNotMatch(ErrorCode(), PageText.Of(page));
    }

    private static bool IsOfDeletedSubject(string address) =>
        address == "delete-user" || (address.Contains('?', StringComparison.Ordinal) && !Regex.IsMatch(address, "^set-broker|-connector"));

    private static async Task<string> StateAsync(AdminClient admin) =>
        string.Join(
            ' ',
            [
                .. (await admin.Topics.ListAsync()).Select(static topic => topic.Name).Where(static name => !name.StartsWith('_')).Order(),
                .. (await admin.Groups.ListAsync()).Select(static group => group.Id),
                .. (await admin.Quotas.ListAsync()).Select(static quota => string.Join(',', quota.Values)),
            ]
        );

    private static Dictionary<string, string> Parse(string fields) =>
        fields
            .Split('|', StringSplitOptions.RemoveEmptyEntries)
            .Select(static each => each.Split('=', 2))
            .ToDictionary(static pair => pair[0], static pair => pair[1]);

    private static (string, string)[] Pairs(Dictionary<string, string> fields) => [.. fields.Select(static each => (each.Key, each.Value))];

    [GeneratedRegex("[A-Z]{3,}_[A-Z]{2,}|errorType")]
    private static partial Regex ErrorCode();

    // A form on a page, with what is typed into it, one wrong field, and a part of its outcome.
    private sealed record Step(string Page, string Form, string Fields, string? Mistake, string Outcome);

    /// <summary>Adds the forms of tables and mirrors, which Apache Kafka lacks.</summary>
    public sealed class OnMoldau() : FormRuleTests(new NewMoldau())
    {
        [Fact]
        [Trait("category", "full")]
        public async Task The_forms_of_tables_and_mirrors_follow_the_same_rules()
        {
            await using TestKafka source = await TestKafka.StartAsync();
            await using var node = new TemporaryNode();
            int port = FreePorts.NextPair();
            string lake = node.PathOf("lake").Replace('\\', '/');
            await node.LaunchAsync(
                new Dictionary<string, string>
                {
                    ["moldau.console.listener"] = $"{port}",
                    ["moldau.console.wait.ms"] = "60000",
                    ["moldau.tables.places"] = lake,
                    ["offsets.topic.num.partitions"] = "1",
                    ["transaction.state.log.num.partitions"] = "1",
                }
            );
            using var browser = new Browser($"http://127.0.0.1:{port}/");
            await RunAsync(["produce", "orders"], """{"id":1}""");
            await RunAsync(["table", "create", "orders", "--to", $"{lake}/orders"]);
            await RunAsync(["mirror", "create", "old", "--from", source.BootstrapServers, "--topics", "later-*"]);

            List<(string Address, Dictionary<string, string> Fields)> sent = await CheckAsync(browser, OfServices);

            await RunAsync(["table", "delete", "orders"]);
            await RunAsync(["mirror", "delete", "old"]);
            foreach ((string address, Dictionary<string, string> fields) in sent)
                await CheckRefusalAsync(browser, address, [.. Pairs(fields), ("once", "another page")]);
            foreach (string list in (string[])["tables", "mirrors"])
                Assert.Empty(PageText.Rows(await browser.PageAsync(list)));

            async Task RunAsync(string[] words, string? input = null) =>
                (
                    await ChildProcess.RunAsync(
                        MoldauCli.Executable,
                        [.. words, "--bootstrap", node.Node.Setup.Bootstrap],
                        input,
                        token: TestContext.Current.CancellationToken
                    )
                ).Succeeded();
        }
    }

    [Trait("category", "long")]
    [Collection<KafkaTurns>]
    public sealed class OnKafka(SharedKafka kafka) : FormRuleTests(kafka);
}
