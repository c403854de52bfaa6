using System.Net;
using System.Text;
using Moldau.Cli.Fixtures.Http;
using Moldau.Client.Admin;
using Moldau.Web.Pages;

namespace Moldau.Web.Tests;

/// <summary>Tests that the console shows and changes only what the cluster allows to the person who has logged in.</summary>
public sealed class ConsoleAccessTests(LoginNode node) : IClassFixture<LoginNode>
{
    // Every field that a page or a form knows.
    private static readonly (string Name, string Value)[] Fields =
    [
        ("topic", LoginNode.Topic),
        ("name", LoginNode.Topic),
        ("id", LoginNode.Group),
        ("subject", LoginNode.Subject),
        ("partition", "0"),
        ("offset", "0"),
        ("user", LoginNode.User),
        ("operation", "read"),
        ("resource", $"topic:{LoginNode.Topic}"),
        ("to", "beginning"),
        ("offsets", $"{LoginNode.Topic}:0:0:1"),
        ("before", "end"),
        ("target", LoginNode.Topic),
        ("value", "1"),
        ("setting", "retention.ms"),
        ("partitions", "3"),
        ("password", "changed"),
        ("quota", "producer_byte_rate"),
        ("limit", "1"),
        ("plain", "1"),
        ("broker", "1"),
        ("type", "Avro"),
        ("schema", "\"int\""),
        ("level", "none"),
    ];

    private static readonly string[] PagePaths =
    [
        .. ConsolePages.All.Keys.Select(static path => path.TrimStart('/')),
        "records",
        "export",
        "value",
    ];

    private static readonly string[] ActionPaths = [.. ConsolePages.Actions.Keys.Select(static path => path.TrimStart('/'))];

    public static TheoryData<string> Pages => [.. PagePaths];

    public static TheoryData<string> Actions => [.. ActionPaths];

    [Theory]
    [MemberData(nameof(Pages))]
    public async Task A_page_shows_nothing_without_a_login_or_a_permission(string path)
    {
        string query = QueryOf(path);
        using var stranger = new Browser(node.Url);
        Assert.Contains("<h1>Log in</h1>", await stranger.PageAsync($"{path}?{query}"), StringComparison.Ordinal);

        using var eve = new Browser(node.Url, "eve");
        Assert.Equal(HttpStatusCode.OK, (await eve.LogInAsync(LoginNode.Password)).Status);
        string asked = (await eve.OpenAsync($"{path}?{query}")).Page,
            all = (await eve.OpenAsync(path)).Page;
        Assert.All(LoginNode.Secrets, secret => Assert.DoesNotContain(secret, asked + all, StringComparison.Ordinal));
        // Without a question, the page does not even tell that there is something.
        Assert.DoesNotContain("unseen", all, StringComparison.Ordinal);
        Assert.DoesNotContain("fault of the console", asked + all, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("schemas", LoginNode.Subject)]
    [InlineData("schema?id=1", LoginNode.SchemaName)]
    [InlineData($"schema?subject={LoginNode.Subject}", LoginNode.SchemaName)]
    [InlineData("records?topic=_schemas", LoginNode.SchemaName)]
    public async Task Schemas_that_one_user_has_seen_stay_hidden_from_another(string address, string secret)
    {
        using var admin = new Browser(node.Url, "admin");
        await admin.LogInAsync(LoginNode.Password);
        Assert.Contains(secret, await admin.PageAsync(address), StringComparison.Ordinal);

        using var eve = new Browser(node.Url, "eve");
        await eve.LogInAsync(LoginNode.Password);
        string page = (await eve.OpenAsync(address)).Page;
        Assert.Contains("This page cannot be shown", page, StringComparison.Ordinal);
        Assert.DoesNotContain(secret, page, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Actions))]
    public async Task A_form_changes_nothing_without_a_login_or_a_permission(string path)
    {
        string before = await node.StateAsync();
        (string, string)[] confirmed = FormOf(path);
        using var stranger = new Browser(node.Url);
        Assert.Equal(HttpStatusCode.Forbidden, (await stranger.SendAsync(path, confirmed)).Status);

        using var eve = new Browser(node.Url, "eve");
        await eve.LogInAsync(LoginNode.Password);
        (HttpStatusCode status, string page) = await eve.ActAsync(path, confirmed);
        Assert.True((int)status >= 400, $"{status}\n{page}");
        Assert.Contains("This was not done", page, StringComparison.Ordinal);

        using var admin = new Browser(node.Url, "admin");
        await admin.LogInAsync(LoginNode.Password);
        Assert.Equal(HttpStatusCode.Forbidden, (await admin.SendAsync(path, [("token", "guessed"), .. confirmed])).Status);
        Assert.Equal(before, await node.StateAsync());
    }

    // The last two columns: the pages that show a secret, and the routes that may change something, which are not tried.
    [Theory]
    [InlineData("describe", $"topic:{LoginNode.Topic}", "", "")]
    [InlineData("read", $"topic:{LoginNode.Topic}", "export record records tail value", "")]
    [InlineData("write", $"topic:{LoginNode.Topic}", "", $"write-record topics/{LoginNode.Topic}")]
    [InlineData("create", $"topic:{LoginNode.Topic}", "", "")]
    [InlineData("delete", $"topic:{LoginNode.Topic}", "", "delete-topic trim-topic")]
    [InlineData("alter", $"topic:{LoginNode.Topic}", "", "add-partitions")]
    [InlineData("describe-configs", $"topic:{LoginNode.Topic}", "", "")]
    [InlineData("alter-configs", $"topic:{LoginNode.Topic}", "", "set-topic")]
    [InlineData("read", "topic:_schemas", "schema", "")]
    [InlineData("describe", $"group:{LoginNode.Group}", "", "")]
    [InlineData("read", $"group:{LoginNode.Group}", "", "")]
    [InlineData("delete", $"group:{LoginNode.Group}", "", "delete-group")]
    [InlineData("describe", "cluster", "events users", "")]
    [InlineData("create", "cluster", "", "")]
    [InlineData("describe-configs", "cluster", "quotas", "")]
    [InlineData("alter-configs", "cluster", "quotas", "set-quota set-broker")]
    [InlineData("alter", "cluster", "events users", "add-user delete-user add-permission delete-permission")]
    public async Task A_permission_opens_only_its_own_routes(string operation, string resource, string shown, string allowed)
    {
        using var admin = new Browser(node.Url, "admin");
        await admin.LogInAsync(LoginNode.Password);
        (string, string)[] permission = [("user", "eve"), ("operation", operation), ("resource", resource)];
        Assert.Equal(HttpStatusCode.OK, (await admin.ActAsync("add-permission", permission)).Status);
        try
        {
            string before = await node.StateAsync();
            using var eve = new Browser(node.Url, "eve");
            await eve.LogInAsync(LoginNode.Password);
            List<string> telling = [];
            foreach (string path in PagePaths.Order(StringComparer.Ordinal))
            {
                string page = (await eve.OpenAsync($"{path}?{QueryOf(path)}")).Page;
                if (LoginNode.Secrets.Any(secret => page.Contains(secret, StringComparison.Ordinal)))
                    telling.Add(path);
                // Events show ACLs, for which DescribeAcls needs the same permission.
                if (path == "events")
                    Assert.All(LoginNode.Secrets.Except([LoginNode.AclHost]), secret =>
                        Assert.DoesNotContain(secret, page, StringComparison.Ordinal)
                    );
            }

            Assert.Equal(shown, string.Join(' ', telling));
            foreach (string path in ActionPaths.Except(allowed.Split(' ')))
                Assert.True((int)(await eve.ActAsync(path, FormOf(path))).Status is >= 400 and < 500, path);
            if (!allowed.Contains("topics/", StringComparison.Ordinal))
                Assert.Contains("\"offset\":null", await SendBytesAsync("eve", LoginNode.Topic), StringComparison.Ordinal);
            Assert.Equal(before, await node.StateAsync());
        }
        finally
        {
            await admin.ActAsync("delete-permission", permission);
        }
    }

    // The answer is the same for a topic that does not exist, so it does not tell which ones do.
    [Theory]
    [InlineData(LoginNode.Topic)]
    [InlineData("no-such-topic")]
    public async Task A_topic_that_may_not_be_described_is_forbidden_and_not_missing(string topic)
    {
        using var eve = new Browser(node.Url, "eve");
        await eve.LogInAsync(LoginNode.Password);
        string place = $"topic={topic}&partition=0&offset=0";
        (HttpStatusCode Status, string Page)[] answers =
        [
            await eve.ActAsync("copy-record", ("topic", topic), ("partition", "0"), ("offset", "0"), ("target", topic)),
            await eve.OpenAsync($"record?{place}"),
            await eve.OpenAsync($"value?{place}"),
            await eve.OpenAsync($"value?{place}&part=key"),
            await eve.OpenAsync($"value?{place}&part=header&index=0"),
            await eve.OpenAsync($"records?topic={topic}"),
            await eve.OpenAsync($"export?topic={topic}"),
            await eve.OpenAsync($"topic?name={topic}"),
        ];
        Assert.All(answers, static answer => Assert.Equal(HttpStatusCode.Forbidden, answer.Status));
        Assert.All(answers, static answer => Assert.Contains("on the topic is needed", answer.Page, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_forbidden_topic_hides_only_itself()
    {
        using var admin = new Browser(node.Url, "admin");
        await admin.LogInAsync(LoginNode.Password);
        await admin.ActAsync("create-topic", ("name", "open"), ("partitions", "1"));
        await admin.ActAsync("write-record", ("topic", "open"), ("value", "1"));
        await CommitAsync("both", "open", LoginNode.Topic);
        (string, string)[] topic = [("user", "eve"), ("operation", "describe"), ("resource", "topic:open")],
            group = [("user", "eve"), ("operation", "describe"), ("resource", "group:both")];
        await admin.ActAsync("add-permission", topic);
        await admin.ActAsync("add-permission", group);
        try
        {
            using var eve = new Browser(node.Url, "eve");
            await eve.LogInAsync(LoginNode.Password);
            foreach (string address in new[] { "topics", "records", "group?id=both" })
            {
                string page = await eve.PageAsync(address);
                Assert.Contains(">open</a>", page, StringComparison.Ordinal);
                Assert.DoesNotContain("unseen", page, StringComparison.Ordinal);
            }

            Assert.Contains(">both</a>", await eve.PageAsync("groups"), StringComparison.Ordinal);
        }
        finally
        {
            await admin.ActAsync("delete-permission", topic);
            await admin.ActAsync("delete-permission", group);
        }
    }

    [Fact]
    public async Task A_group_that_may_not_be_described_hides_only_its_own_lag()
    {
        using var admin = new Browser(node.Url, "admin");
        await admin.LogInAsync(LoginNode.Password);
        await CommitAsync("closed", LoginNode.Topic);
        (string, string)[] permission = [("user", "eve"), ("operation", "describe"), ("resource", "cluster")];
        await admin.ActAsync("add-permission", permission);
        try
        {
            using var eve = new Browser(node.Url, "eve");
            await eve.LogInAsync(LoginNode.Password);
            Assert.Matches(">closed</a></td><td[^>]*>–</td>", await eve.PageAsync("groups"));
        }
        finally
        {
            await admin.ActAsync("delete-permission", permission);
        }
    }

    [Fact]
    public async Task A_topic_that_may_not_be_read_leaves_a_lower_bound_for_the_delay_of_a_group()
    {
        using var admin = new Browser(node.Url, "admin");
        await admin.LogInAsync(LoginNode.Password);
        await admin.ActAsync("create-topic", ("name", "readable"), ("partitions", "1"));
        await admin.ActAsync("write-record", ("topic", "readable"), ("value", "1"));
        await CommitAsync("partly", "readable", LoginNode.Topic);
        (string, string)[][] permissions =
        [
            [("user", "eve"), ("operation", "read"), ("resource", "topic:readable")],
            [("user", "eve"), ("operation", "describe"), ("resource", $"topic:{LoginNode.Topic}")],
            [("user", "eve"), ("operation", "describe"), ("resource", "group:partly")],
        ];
        foreach ((string, string)[] permission in permissions)
            await admin.ActAsync("add-permission", permission);
        try
        {
            using var eve = new Browser(node.Url, "eve");
            await eve.LogInAsync(LoginNode.Password);
            // On a busy machine, the readable record can be too late for the first pages.
            string page = await eve.PageAsync("groups");
            for (int attempt = 0; attempt < 5 && page.Contains(">unknown</td>", StringComparison.Ordinal); attempt++)
                page = await eve.PageAsync("groups");
            Assert.Matches(">partly</a></td><td[^>]*>at least [0-9]+ s</td>", page);
            Assert.Contains(GroupsPage.WhyUnknown, page, StringComparison.Ordinal);
        }
        finally
        {
            foreach ((string, string)[] permission in permissions)
                await admin.ActAsync("delete-permission", permission);
        }
    }

    [Fact]
    public async Task A_form_from_a_page_of_another_server_is_refused_with_a_valid_token()
    {
        using var admin = new Browser(node.Url, "admin");
        await admin.LogInAsync(LoginNode.Password);
        admin.SendOrigin("https://other.example");
        Assert.Equal(HttpStatusCode.Forbidden, (await admin.ActAsync("create-topic", ("name", "planted"))).Status);
        Assert.DoesNotContain("planted", await node.StateAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refusal_is_found_in_the_audit_log()
    {
        using var eve = new Browser(node.Url, "eve");
        await eve.LogInAsync(LoginNode.Password);
        await eve.ActAsync("create-topic", ("name", "audited"));
        using var admin = new Browser(node.Url, "admin");
        await admin.LogInAsync(LoginNode.Password);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(TimeSpan.FromMinutes(1));
        // Requests do not wait for the audit log.
        while (!(await admin.OpenAsync("records?topic=audit&q=audited")).Page.Contains("User:eve", StringComparison.Ordinal))
            deadline.Token.ThrowIfCancellationRequested();
        Assert.DoesNotContain("User:eve&quot;", (await eve.OpenAsync("records?topic=audit")).Page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Binary_records_over_HTTP_are_written_byte_by_byte()
    {
        using var admin = new Browser(node.Url, "admin");
        await admin.LogInAsync(LoginNode.Password);
        await admin.ActAsync("create-topic", ("name", "bytes"), ("partitions", "1"));
        Assert.Contains("\"offset\":0,", await SendBytesAsync("admin", "bytes"), StringComparison.Ordinal);
        string page = await admin.PageAsync("record?topic=bytes&partition=0&offset=0");
        Assert.Contains(">key</pre>", page, StringComparison.Ordinal);
        Assert.Contains(">00ff01</pre>", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_login_leads_to_the_wanted_page_and_ends()
    {
        using var admin = new Browser(node.Url, "admin");
        Assert.Contains(
            "name=\"next\" value=\"topic?name=unseen-topic\"",
            await admin.PageAsync("topic?name=unseen-topic"),
            StringComparison.Ordinal
        );
        (HttpStatusCode refused, string again) = await admin.LogInAsync("guessed");
        Assert.Equal(HttpStatusCode.Forbidden, refused);
        Assert.Contains("The cluster refuses this login", again, StringComparison.Ordinal);
        Assert.Contains(
            "<h1>Topic unseen-topic</h1>",
            (await admin.LogInAsync(LoginNode.Password, "topic?name=unseen-topic")).Page,
            StringComparison.Ordinal
        );
        Assert.Contains("an unseen value", await admin.PageAsync("records?topic=unseen-topic"), StringComparison.Ordinal);
        Assert.Contains("<h1>Log in</h1>", (await admin.ActAsync("logout")).Page, StringComparison.Ordinal);
        Assert.Contains("<h1>Log in</h1>", await admin.PageAsync("records?topic=unseen-topic"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("https://other.example/")]
    [InlineData("//other.example/")]
    [InlineData("topics?q=a\r\nSet-Cookie: b=c")]
    public async Task A_login_never_leads_to_another_server(string next)
    {
        using var admin = new Browser(node.Url, "admin");
        Assert.Contains("<h1>Overview</h1>", (await admin.LogInAsync(LoginNode.Password, next)).Page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_console_tells_why_a_user_may_not_write_and_changes_it()
    {
        using var admin = new Browser(node.Url, "admin");
        await admin.LogInAsync(LoginNode.Password);
        const string Question = "access?user=bob&operation=write&resource=topic:bills";
        Assert.Contains("✗ No: no permission allows it", await admin.PageAsync(Question), StringComparison.Ordinal);
        (string, string)[] permission = [("user", "bob"), ("operation", "write"), ("resource", "topic:bill*")];
        Assert.Contains("topic:bill*", (await admin.ActAsync("add-permission", permission)).Page, StringComparison.Ordinal);
        Assert.Contains("✓ Yes", await admin.PageAsync(Question), StringComparison.Ordinal);
        (string, string)[] denial = [("user", "*"), ("operation", "all"), ("resource", "topic:bills"), ("permission", "deny")];
        await admin.ActAsync("add-permission", denial);
        Assert.Contains("✗ No: a permission denies it", await admin.PageAsync(Question), StringComparison.Ordinal);
        await admin.ActAsync("delete-permission", denial);
        (string, string)[] elsewhere = [.. denial, ("host", "10.0.0.7")];
        await admin.ActAsync("add-permission", elsewhere);
        Assert.Contains(
            "✓ Yes: a permission allows it, except from some addresses",
            await admin.PageAsync(Question),
            StringComparison.Ordinal
        );
        await admin.ActAsync("delete-permission", permission);
        Assert.Contains("✗ No: no permission allows it", await admin.PageAsync(Question), StringComparison.Ordinal);
        await admin.ActAsync("delete-permission", elsewhere);
        Assert.Contains("✗ No: no permission allows it", await admin.PageAsync(Question), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("admin", "write", "topic:unseen-topic", "✓ Yes")]
    [InlineData("admin", "alter", "cluster", "✓ Yes")]
    [InlineData("eve", "write", "unseen-topic", "✗ No: the brokers refuse it to you")]
    [InlineData("eve", "write", "unseen-topic", "moldau acl add eve write topic:unseen-topic")]
    [InlineData("eve", "alter", "cluster", "✗ No: the brokers refuse it to you")]
    public async Task Readers_learn_what_they_may_do_as_the_brokers_decide_it(
        string user,
        string operation,
        string resource,
        string expected
    )
    {
        using var reader = new Browser(node.Url, user);
        await reader.LogInAsync(LoginNode.Password);
        string page = await reader.PageAsync($"access?user={user}&operation={operation}&resource={resource}");
        Assert.Contains(expected, page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Permissions_are_sorted_by_a_header()
    {
        using var admin = new Browser(node.Url, "admin");
        await admin.LogInAsync(LoginNode.Password);
        await admin.ActAsync("add-permission", ("user", "ada"), ("operation", "read"), ("resource", "topic:sorted-b"));
        await admin.ActAsync("add-permission", ("user", "zoe"), ("operation", "read"), ("resource", "topic:sorted-a"));

        string page = await admin.PageAsync($"users{PageText.LinkTo(await admin.PageAsync("users"), "Resource")}");
        Assert.Equal(
            ["User:zoe", "User:ada"],
            PageText.Rows(page).Where(static row => row is [_, _, _, "topic:sorted-a" or "topic:sorted-b", ..]).Select(static row => row[0])
        );
    }

    [Fact]
    public async Task A_denial_for_one_user_is_not_the_reason_for_another()
    {
        using var admin = new Browser(node.Url, "admin");
        await admin.LogInAsync(LoginNode.Password);
        await admin.ActAsync("add-permission", ("user", "dora"), ("operation", "write"), ("resource", "topic:wages"));
        (string, string)[] denial = [("user", "mallory"), ("operation", "write"), ("resource", "topic:wages"), ("permission", "deny")];
        await admin.ActAsync("add-permission", denial);
        string allowed = await admin.PageAsync("access?user=dora&operation=write&resource=wages"),
            unnamed = await admin.PageAsync("access?user=bob&operation=write&resource=wages"),
            denied = await admin.PageAsync("access?user=mallory&operation=write&resource=wages");
        Assert.Contains("✓ Yes: a permission allows it, and none denies it", allowed, StringComparison.Ordinal);
        Assert.Contains("✗ No: no permission allows it", unnamed, StringComparison.Ordinal);
        Assert.DoesNotContain("mallory", allowed + unnamed, StringComparison.Ordinal);
        Assert.Contains("✗ No: a permission denies it", denied, StringComparison.Ordinal);
        Assert.Contains("remove it first", denied, StringComparison.Ordinal);
        Assert.DoesNotContain("remove it first", unnamed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_writer_sees_the_page_of_a_topic_without_its_settings()
    {
        using var admin = new Browser(node.Url, "admin");
        await admin.LogInAsync(LoginNode.Password);
        (string, string)[] permission = [("user", "eve"), ("operation", "write"), ("resource", $"topic:{LoginNode.Topic}")];
        await admin.ActAsync("add-permission", permission);
        try
        {
            using var eve = new Browser(node.Url, "eve");
            await eve.LogInAsync(LoginNode.Password);
            string page = await eve.PageAsync($"topic?name={LoginNode.Topic}");
            Assert.Contains("<h2>Partitions</h2>", page, StringComparison.Ordinal);
            Assert.Contains("Produce record", page, StringComparison.Ordinal);
            Assert.Contains("DescribeConfigs", page, StringComparison.Ordinal);
            // The size needs no permission on the cluster. On a busy machine it can be too late for the first pages.
            await eve.UntilAsync("topics", static list => !list.Contains(ShownSizes.WhyUnknown, StringComparison.Ordinal));
            Assert.All(LoginNode.Secrets, secret => Assert.DoesNotContain(secret, page, StringComparison.Ordinal));
        }
        finally
        {
            await admin.ActAsync("delete-permission", permission);
        }
    }

    [Fact]
    public async Task A_refusal_mentions_names_that_do_not_exist()
    {
        using var admin = new Browser(node.Url, "admin");
        await admin.LogInAsync(LoginNode.Password);
        string page = await admin.PageAsync("access?user=unseen-usr&operation=write&resource=unseen-topc");
        Assert.Contains("There is no topic 'unseen-topc'", page, StringComparison.Ordinal);
        Assert.Contains("is called 'unseen-usr'", page, StringComparison.Ordinal);
        page = await admin.PageAsync($"access?user={LoginNode.User}&operation=read&resource={LoginNode.Topic}");
        Assert.DoesNotContain("There is no topic", page, StringComparison.Ordinal);
        Assert.DoesNotContain("is called", page, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("admin", LoginNode.Password, HttpStatusCode.OK, "\"offset\":0,\"error_code\":null")]
    [InlineData("eve", LoginNode.Password, HttpStatusCode.OK, "\"error_code\":1,\"error\":")]
    [InlineData("eve", "guessed", HttpStatusCode.Forbidden, "\"error_code\":40301")]
    [InlineData(null, "", HttpStatusCode.Unauthorized, "\"error_code\":40101")]
    public async Task Records_over_HTTP_are_written_as_their_sender(string? user, string password, HttpStatusCode status, string expected)
    {
        const string Topic = "sent";
        await node.Client.Admin.Topics.CreateAsync([new NewTopic(Topic, 1)]);
        using var program = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{node.Url}topics/{Topic}")
        {
            Content = new StringContent(
                "{\"records\":[{\"value\":{\"id\":9223372036854775807}}]}",
                null,
                "application/vnd.kafka.json.v2+json"
            ),
        };
        if (user is not null)
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));
        using HttpResponseMessage answer = await program.SendAsync(request, TestContext.Current.CancellationToken);
        Assert.Equal(status, answer.StatusCode);
        Assert.Contains(expected, await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/topics/sent", 401, "WWW-Authenticate: Basic realm=")]
    [InlineData("/create-topic", 403, "Connection: close")]
    [InlineData("/login", 413, "Connection: close")]
    public async Task A_stranger_is_answered_before_his_body_is_read(string path, int expected, string header)
    {
        using RawHttp stranger = await RawHttp.SendAsync(
            new Uri(node.Url).Port,
            $"POST {path} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 1000000\r\n\r\n{{"
        );
        (int status, string head, _) = await stranger.ReadAsync();
        Assert.Equal(expected, status);
        Assert.Contains(header, head, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_who_logs_in_again_and_again_does_not_end_the_logins_of_others()
    {
        using var admin = new Browser(node.Url, "admin");
        await admin.LogInAsync(LoginNode.Password);
        using var eve = new Browser(node.Url, "eve");
        for (int i = 0; i < WebLimits.Logins; i++)
            await eve.LogInAsync(LoginNode.Password, next: "login");
        Assert.Contains("<span>admin</span>", await admin.PageAsync("topics"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_ACL_that_another_overrides_is_added_only_after_a_warning()
    {
        using var admin = new Browser(node.Url, "admin");
        await admin.LogInAsync(LoginNode.Password);
        (string, string)[] allowed = [("user", "olga"), ("operation", "read"), ("resource", "topic:overridden")],
            denied = [.. allowed, ("permission", "deny")];
        await admin.ActAsync("add-permission", denied);

        (HttpStatusCode status, string page) = await admin.ProposeAsync("add-permission", allowed);

        await admin.ActAsync("delete-permission", denied);
        Assert.Equal(HttpStatusCode.Conflict, status);
        Assert.Contains("this ACL still overrides what is allowed", page, StringComparison.Ordinal);
        Assert.DoesNotContain("topic:overridden", await admin.PageAsync("users"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Users_and_quotas_are_changed()
    {
        using var admin = new Browser(node.Url, "admin");
        await admin.LogInAsync(LoginNode.Password);
        Assert.Contains(
            ">carol</td>",
            (await admin.ActAsync("add-user", ("user", "carol"), ("password", "x"))).Page,
            StringComparison.Ordinal
        );
        (string, string)[] quota = [("user", "carol"), ("quota", "consumer_byte_rate"), ("limit", "3M")];
        Assert.Contains("3,145,728", (await admin.ActAsync("set-quota", quota)).Page, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.BadRequest, (await admin.ActAsync("delete-user", ("user", "carol"))).Status);
        Assert.DoesNotContain(
            "carol",
            PageText.Names((await admin.ActAsync("delete-user", ("user", "carol"), ("confirmed", "carol"))).Page)
        );
        Assert.DoesNotContain("carol", await admin.PageAsync("quotas"), StringComparison.Ordinal);
        Assert.Contains("href=\"records?topic=audit\"", await admin.PageAsync("users"), StringComparison.Ordinal);
    }

    private async Task CommitAsync(string group, params string[] topics) =>
        await node.Client.Admin.Groups.AlterOffsetsAsync(group, [.. topics.Select(static topic => new CommittedOffset(new(topic, 0), 0))]);

    private static string QueryOf(string path)
    {
        string query = string.Join('&', Fields.Select(static field => $"{field.Name}={Uri.EscapeDataString(field.Value)}"));
        // These ids are numbers: with that of a group, the page would not even look.
        return path is "schema" or "broker" ? query.Replace($"id={LoginNode.Group}", "id=1", StringComparison.Ordinal) : query;
    }

    private static (string, string)[] FormOf(string path) =>
        [
            .. Fields,
            (
                "confirmed",
                path == "delete-group" ? LoginNode.Group
                : path == "terminate-transaction" ? LoginNode.Group
                : path == "delete-schema" ? LoginNode.Subject
                : path == "delete-user" ? LoginNode.User
                : LoginNode.Topic
            ),
        ];

    private async Task<string> SendBytesAsync(string user, string topic)
    {
        using var program = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{node.Url}topics/{topic}")
        {
            Content = new StringContent("""{"records":[{"key":"a2V5","value":"AP8B"}]}""", null, "application/vnd.kafka.binary.v2+json"),
        };
        request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{LoginNode.Password}")));
        using HttpResponseMessage answer = await program.SendAsync(request, TestContext.Current.CancellationToken);
        return await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
    }
}
