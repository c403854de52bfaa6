using System.Net;
using Moldau.Processes;

namespace Moldau.Web.Tests;

/// <summary>Starts the program with a name, a colour and a registry for its console.</summary>
public sealed class ConsoleOptionTests(MoldauCli cli)
{
    private const string Password = "the password";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_console_of_a_node_has_its_name_and_changes_schemas_with_the_permissions_of_the_visitor()
    {
        int port = FreePorts.NextPair();
        NodeSetup setup = LoginListener.NodeWith(
            cli.PathOf(MoldauCli.NewName("named")),
            port,
            "PLAIN",
            $"plain.PlainLoginModule required user_admin=\"{Password}\" user_eve=\"{Password}\"",
            ("moldau.registry.listener", $"{port + 1}"),
            ("moldau.console.name", "production"),
            ("moldau.console.color", "red")
        );
        await using NodeProcess node = await NodeProcess.StartedAsync(new MoldauProgram(MoldauCli.Executable), setup, Cancellation);
        using Browser admin = new($"http://127.0.0.1:{port}/", "admin"),
            eve = new($"http://127.0.0.1:{port}/", "eve");
        Assert.Contains("<b>production</b>", await eve.PageAsync(""), StringComparison.Ordinal);
        Assert.Contains("#b3261e", await eve.PageAsync("icon.svg"), StringComparison.Ordinal);
        await admin.LogInAsync(Password);
        await eve.LogInAsync(Password);
        (string, string)[] form = [("subject", "orders-value"), ("confirmed", "orders-value"), ("type", "Avro"), ("level", "none")];

        Assert.Equal(HttpStatusCode.OK, (await admin.ActAsync("register-schema", [.. form, ("schema", "\"int\"")])).Status);
        foreach (string action in new[] { "check-schema", "register-schema", "set-compatibility", "delete-schema" })
            Assert.Equal(
                (action, HttpStatusCode.Forbidden),
                (action, (await eve.ActAsync(action, [.. form, ("schema", "\"long\"")])).Status)
            );
        Assert.Equal(HttpStatusCode.Forbidden, (await eve.OpenAsync("edit-schema?subject=orders-value")).Status);
        Assert.DoesNotContain("orders-value", (await eve.OpenAsync("schemas")).Page, StringComparison.Ordinal);
        Assert.Equal(["orders-value", "1"], Assert.Single(PageText.Rows(await admin.PageAsync("schemas")))[..2]);
    }

    [Theory]
    [InlineData("--color", "pink")]
    [InlineData("--wait", "0")]
    [InlineData("--registry", "ftp://127.0.0.1")]
    public async Task An_invalid_option_of_the_console_exits_with_2(string option, string value)
    {
        Finished run = await cli.RunAsync("console", "--listen", $"{FreePorts.NextPair()}", option, value);
        Assert.Equal((2, ""), (run.ExitCode, run.Output));
    }

    [Fact]
    public void The_benchmark_of_pages_requests_each_page()
    {
        string cell = File.ReadAllText(Path.Combine(RepositoryFolder.Root, "bench/Load/Compare/Cells/ConsolePagesCell.cs"));

        Assert.All([.. ConsolePages.All.Keys, "/records", "/export", "/value"], path => Assert.Matches($"\"{path[1..]}[?\"]", cell));
    }

    [Fact]
    public void The_console_has_each_colour_that_the_configuration_accepts()
    {
        string row = File.ReadLines(Path.Combine(RepositoryFolder.Root, "docs/reference/configuration.md"))
            .Single(static line => line.StartsWith("| `moldau.console.color`", StringComparison.Ordinal));
        Assert.Contains($"[{string.Join(", ", ConsoleAssets.Colors)}]", row, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_serves_the_console_to_its_machine_only()
    {
        int port = FreePorts.NextPair();
        string[] start = ["start", "--data", cli.PathOf(MoldauCli.NewName("console")), "--listen", $"127.0.0.1:{FreePorts.NextPair()}"];
        Finished refused = await cli.RunAsync([.. start, "--console", $"0.0.0.0:{port}"]);
        Assert.Equal(3, refused.ExitCode);
        Assert.Contains("moldau.console.listener", refused.Errors, StringComparison.Ordinal);
        Finished served = await cli.InterruptAsync("Stop it with", [.. start, "--console", $"{port}"]);
        Assert.Contains($"http://127.0.0.1:{port}/", served.Output, StringComparison.Ordinal);
    }
}
