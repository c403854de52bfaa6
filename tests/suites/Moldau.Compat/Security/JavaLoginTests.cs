using Moldau.Processes;

namespace Moldau.Compat.Security;

/// <summary>
/// Apache Kafka's tools log in to a node with each mechanism, and manage its users and delegation tokens; our command line does the same.
/// </summary>
[Trait("category", "long")]
public sealed class JavaLoginTests(LoginNode node) : IClassFixture<LoginNode>
{
    private readonly KafkaPeer _peer = Compat.Client.RequirePeer();

    [Theory]
    [InlineData("PLAIN")]
    [InlineData("SCRAM-SHA-256")]
    [InlineData("SCRAM-SHA-512")]
    [InlineData("OAUTHBEARER")]
    public async Task A_user_produces_and_consumes(string mechanism)
    {
        string admin = node.Client("PLAIN", "admin", "admin-secret"),
            topic = NodeFixture.Name("java-login"),
            password = "pass,=word";
        if (mechanism.StartsWith("SCRAM", StringComparison.Ordinal))
            (await MoldauAsync(password, "user", "add", "alice", "--mechanism", mechanism, "--command-config", admin)).Succeeded();
        string alice = node.Client(
            mechanism,
            "alice",
            mechanism == "PLAIN" ? "alice-secret" : password,
            mechanism == "OAUTHBEARER" ? "unsecuredLoginStringClaim_sub=\"alice\"" : ""
        );

        (await ToolAsync("topics", alice, "--create", "--topic", topic)).Succeeded();
        (await ToolAsync("console-producer", alice, ["--topic", topic], "a\nb\n")).Succeeded();
        Finished read = await ToolAsync(
            "console-consumer",
            alice,
            "--topic",
            topic,
            "--from-beginning",
            "--max-messages",
            "2",
            "--timeout-ms",
            "60000"
        );

        Assert.Equal(["a", "b"], read.Succeeded().Lines);
    }

    [Fact]
    public async Task Clients_log_in_over_an_encrypted_connection()
    {
        string alice = node.Client("PLAIN", "alice", "alice-secret", isEncrypted: true),
            mallory = node.Client("PLAIN", "alice", "guess", isEncrypted: true),
            topic = NodeFixture.Name("java-encrypted");
        Task<Finished> JavaAsync(string config, params string[] arguments) =>
            _peer.RunToolAsync(
                ["topics", "--bootstrap-server", node.EncryptedBootstrap, "--command-config", config, .. arguments],
                token: TestContext.Current.CancellationToken
            );
        Task<Finished> OursAsync(string config) =>
            ChildProcess.RunAsync(
                node.Program.Executable,
                ["topic", "list", "--bootstrap", node.EncryptedBootstrap, "--command-config", config],
                token: TestContext.Current.CancellationToken
            );

        (await JavaAsync(alice, "--create", "--topic", topic)).Succeeded();
        Assert.Contains(topic, (await OursAsync(alice)).Succeeded().Output);
        Assert.Contains("Invalid username or password", (await JavaAsync(mallory, "--list")).Output);
        Assert.Contains("Invalid username or password", (await OursAsync(mallory)).Errors);
    }

    [Theory]
    [InlineData("PLAIN", "Authentication failed: Invalid username or password")]
    [InlineData(
        "SCRAM-SHA-256",
        "Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-256"
    )]
    public async Task A_refused_login_is_explained_on_both_sides(string mechanism, string reason)
    {
        string mallory = node.Client(mechanism, "mallory", "guess-secret");
        Finished refused = await ToolAsync("topics", mallory, "--list");
        Finished ours = await MoldauAsync(null, "topic", "list", "--command-config", mallory);

        Assert.NotEqual(0, refused.ExitCode);
        Assert.Contains(reason, refused.Output + refused.Errors);
        Assert.NotEqual(0, ours.ExitCode);
        Assert.Contains(reason, ours.Errors);
        Assert.Contains("refused a login from 127.0.0.1", node.Log);
        Assert.Contains("'mallory'", node.Log);
        Assert.DoesNotContain("guess-secret", node.Log + ours.Errors);
    }

    [Fact]
    public async Task Kafkas_tools_manage_users_and_tokens()
    {
        string admin = node.Client("PLAIN", "admin", "admin-secret");
        string[] ofCarol = ["--entity-type", "users", "--entity-name", "carol"];
        (
            await ToolAsync(
                "configs",
                admin,
                ["--alter", .. ofCarol, "--add-config", "SCRAM-SHA-256=[iterations=8192,password=carol-secret]"]
            )
        ).Succeeded();
        Assert.Contains(
            "carol\tSCRAM-SHA-256\t8192",
            (await MoldauAsync(null, "user", "list", "--command-config", admin)).Succeeded().Output
        );

        string carol = node.Client("SCRAM-SHA-256", "carol", "carol-secret");
        string created = (await ToolAsync("delegation-tokens", carol, "--create", "--max-life-time-period", "-1")).Succeeded().Output;
        string[] row = created
            .Split('\n')
            .First(static line => line.Contains("User:carol", StringComparison.Ordinal))
            .Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        string token = node.Client("SCRAM-SHA-256", row[0], row[1], "tokenauth=\"true\"");
        (await ToolAsync("topics", token, "--list")).Succeeded();
        (await MoldauAsync(null, "topic", "list", "--command-config", token)).Succeeded();
        Assert.StartsWith(
            $"{row[0]}\tUser:carol\t",
            (await MoldauAsync(null, "token", "list", "--command-config", carol)).Succeeded().Output
        );
        (await MoldauAsync(null, "token", "delete", row[0], "--command-config", carol)).Succeeded();
        Assert.NotEqual(0, (await ToolAsync("topics", token, "--list")).ExitCode);
        (await MoldauAsync(null, "user", "delete", "carol", "--command-config", admin)).Succeeded();
        Assert.NotEqual(0, (await ToolAsync("topics", carol, "--list")).ExitCode);
    }

    [Fact]
    public async Task A_java_client_logs_in_again_and_loses_no_record()
    {
        string alice = node.Client("PLAIN", "alice", "alice-secret"),
            topic = NodeFixture.Name("java-session");
        (await ToolAsync("topics", alice, "--create", "--topic", topic)).Succeeded();

        // 25 seconds with sessions of 10 seconds.
        Finished sent = await _peer.RunToolAsync(
            [
                "producer-perf",
                "--topic",
                topic,
                "--num-records",
                "500",
                "--record-size",
                "10",
                "--throughput",
                "20",
                "--bootstrap-server",
                node.Bootstrap,
                "--command-config",
                alice,
            ],
            token: TestContext.Current.CancellationToken
        );

        Assert.Contains("500 records sent", sent.Succeeded().Output);
        Assert.DoesNotContain("Exception", sent.Output + sent.Errors);
    }

    private Task<Finished> MoldauAsync(string? input, params string[] arguments) =>
        ChildProcess.RunAsync(
            node.Program.Executable,
            [.. arguments, "--bootstrap", node.Bootstrap],
            input,
            token: TestContext.Current.CancellationToken
        );

    private Task<Finished> ToolAsync(string tool, string config, params string[] arguments) => ToolAsync(tool, config, arguments, null);

    private Task<Finished> ToolAsync(string tool, string config, string[] arguments, string? input) =>
        _peer.RunToolAsync(
            [tool, "--bootstrap-server", node.Bootstrap, "--command-config", config, .. arguments],
            input,
            token: TestContext.Current.CancellationToken
        );
}
