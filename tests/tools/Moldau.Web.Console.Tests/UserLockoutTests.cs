using System.Net;
using Moldau.Processes;

namespace Moldau.Web.Tests;

/// <summary>Changes the users with whom people log in to a node.</summary>
public sealed class UserLockoutTests(MoldauCli cli)
{
    private const string Weaker = "SCRAM-SHA-256";

    [Fact]
    public async Task A_new_password_ends_the_old_one_and_the_last_administrator_is_warned()
    {
        int port = FreePorts.NextPair();
        NodeSetup setup = LoginListener.NodeWith(cli.PathOf(MoldauCli.NewName("node")), port, Weaker, "scram.ScramLoginModule required");
        await using NodeProcess node = await NodeProcess.StartedAsync(
            new MoldauProgram(MoldauCli.Executable),
            setup,
            TestContext.Current.CancellationToken
        );
        await AddAsync("admin", "first", "--mechanism", Weaker);
        await AddAsync("bob", "first", "--mechanism", Weaker);
        using Browser admin = new($"http://127.0.0.1:{port}/", "admin"),
            bob = new($"http://127.0.0.1:{port}/", "bob");
        Assert.Equal(HttpStatusCode.OK, (await admin.LogInAsync("first")).Status);

        Assert.Contains(
            $"has a new password for {Weaker}.",
            (await admin.ActAsync("add-user", ("user", "bob"), ("password", "second"))).Page,
            StringComparison.Ordinal
        );
        await CheckAsync("first", "second");
        await AddAsync("bob", "third");
        await CheckAsync("second", "third");
        await AddAsync("bob", "fourth", "--mechanism", "SCRAM-SHA-512");
        await CheckAsync("third", "fourth");

        (string, string)[] own = [("user", "admin"), ("confirmed", "admin")];
        Assert.Matches(
            "(?s)you are logged in as admin.*no SCRAM user who may administer",
            (await admin.ProposeAsync("delete-user", own)).Page
        );
        Finished dryRun = await cli.RunAsync("user", "delete", "admin", "--dry-run", "--bootstrap", setup.Bootstrap);
        Assert.Contains("no SCRAM user who may administer", dryRun.Succeeded().Errors, StringComparison.Ordinal);
        await admin.ActAsync("add-permission", ("user", "bob"), ("operation", "alter"), ("resource", "cluster"));
        Assert.DoesNotContain("no SCRAM user", (await admin.ProposeAsync("delete-user", own)).Page, StringComparison.Ordinal);

        async Task AddAsync(string user, string password, params string[] options) =>
            (await cli.RunWithInputAsync($"{password}\n", ["user", "add", user, .. options, "--bootstrap", setup.Bootstrap])).Succeeded();

        async Task CheckAsync(string old, string present)
        {
            (HttpStatusCode status, string refusal) = await bob.LogInAsync(old);
            Assert.Equal((HttpStatusCode.Forbidden, "bob"), (status, PageText.ValueOf(refusal, "user")));
            Assert.Equal(HttpStatusCode.OK, (await bob.LogInAsync(present, "topics")).Status);
        }
    }

    [Fact]
    public async Task Connectors_are_hidden_from_a_user_who_may_not_describe_the_cluster()
    {
        int port = FreePorts.NextPair();
        NodeSetup setup = LoginListener.NodeWith(
            cli.PathOf(MoldauCli.NewName("node")),
            port,
            "PLAIN",
            "plain.PlainLoginModule required user_eve=\"secret\"",
            // Nothing listens there: the refusal has to come first.
            ("moldau.console.connect.url", $"http://127.0.0.1:{port + 1}")
        );
        await using NodeProcess node = await NodeProcess.StartedAsync(
            new MoldauProgram(MoldauCli.Executable),
            setup,
            TestContext.Current.CancellationToken
        );
        using var eve = new Browser($"http://127.0.0.1:{port}/", "eve");
        await eve.LogInAsync("secret");

        foreach (string address in (string[])["connectors", "connector?name=shop"])
            Assert.Equal(HttpStatusCode.Forbidden, (await eve.OpenAsync(address)).Status);
    }
}
