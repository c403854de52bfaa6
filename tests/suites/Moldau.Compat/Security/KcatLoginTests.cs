using Moldau.Processes;

namespace Moldau.Compat.Security;

/// <summary>librdkafka logs in with each mechanism that it has without plug-ins.</summary>
public sealed class KcatLoginTests(LoginNode node) : IClassFixture<LoginNode>
{
    private readonly string _kcat = Compat.Client.Require(ForeignProgramFinder.Kcat);

    [Theory]
    [InlineData("PLAIN", "alice-secret")]
    [InlineData("SCRAM-SHA-512", "scram-secret")]
    public async Task A_user_logs_in_and_a_wrong_password_is_refused(string mechanism, string password)
    {
        string admin = node.Client("PLAIN", "admin", "admin-secret");
        if (mechanism != "PLAIN")
            (
                await ChildProcess.RunAsync(
                    node.Program.Executable,
                    ["user", "add", "alice", "--bootstrap", node.Bootstrap, "--command-config", admin],
                    password,
                    token: TestContext.Current.CancellationToken
                )
            ).Succeeded();

        Assert.Contains("1 brokers:", (await ListAsync(mechanism, password)).Succeeded().Output);
        Finished refused = await ListAsync(mechanism, "guess");
        Assert.NotEqual(0, refused.ExitCode);
        Assert.Contains("Authentication failed", refused.Errors);
    }

    [Fact]
    public async Task An_unsecured_token_logs_in_and_one_without_a_subject_is_refused()
    {
        Assert.Contains(
            "1 brokers:",
            (await ListAsync("OAUTHBEARER", "", "enable.sasl.oauthbearer.unsecure.jwt=true", "sasl.oauthbearer.config=principal=alice"))
                .Succeeded()
                .Output
        );
        Finished refused = await ListAsync(
            "OAUTHBEARER",
            "",
            "enable.sasl.oauthbearer.unsecure.jwt=true",
            "sasl.oauthbearer.config=principalClaimName=name principal=alice"
        );
        Assert.NotEqual(0, refused.ExitCode);
        Assert.Contains("invalid_token", refused.Errors);
    }

    private Task<Finished> ListAsync(string mechanism, string password, params string[] more) =>
        ChildProcess.RunAsync(
            _kcat,
            [
                "-L",
                "-m",
                "10",
                "-b",
                node.Bootstrap,
                "-X",
                "security.protocol=sasl_plaintext",
                "-X",
                $"sasl.mechanism={mechanism}",
                "-X",
                "sasl.username=alice",
                "-X",
                $"sasl.password={password}",
                .. more.SelectMany(static setting => (string[])["-X", setting]),
            ],
            token: TestContext.Current.CancellationToken
        );
}
