using Moldau.Processes;

namespace Moldau.Cli.Tests.Refusals;

/// <summary>Each mistake in certificates, logins and clocks is named by the command line and by the log of the node.</summary>
public sealed class RefusalTests(RefusingNode node) : IClassFixture<RefusingNode>
{
    [Theory]
    [InlineData(
        "EXPIRED",
        "tls",
        "the certificate CN=node has expired on",
        "refuses the certificate of this listener, which has expired on"
    )]
    [InlineData(
        "EARLY",
        "tls",
        "the certificate CN=node is not valid before",
        "refuses the certificate of this listener, which is not valid before"
    )]
    [InlineData(
        "UNKNOWN",
        "tls",
        "was issued by an unknown CA, CN=Other CA",
        "does not know the CA that issued the certificate of this listener, CN=Other CA"
    )]
    [InlineData(
        "MISNAMED",
        "tls",
        "is valid for broker1.example, but not for localhost",
        "has connected with another host name than broker1.example"
    )]
    [InlineData("MUTUAL", "tls", "requires a certificate of the client", "the client has sent no certificate")]
    [InlineData("MUTUAL", "tls expired", "refuses the certificate of this client as expired", "the certificate CN=alice has expired on")]
    [InlineData(
        "MUTUAL",
        "tls early",
        "refuses the certificate of this client as expired or not valid yet",
        "the certificate CN=alice is not valid before"
    )]
    [InlineData(
        "MUTUAL",
        "tls unknown",
        "does not trust the certificate of this client",
        "the certificate CN=alice was issued by an unknown CA, CN=Other CA"
    )]
    [InlineData("TLS", "plain", "the broker requires an encrypted connection", "the client does not use TLS")]
    [InlineData("PLAINTEXT", "tls", "the server does not use TLS on this port", "the client uses TLS, but this listener does not")]
    [InlineData("LOGIN", "plain", "if its listener requires a login, set security.protocol", "has sent a request without a login")]
    [InlineData(
        "PLAINTEXT",
        "PLAIN alice alice-secret",
        "its listener does not use SASL",
        "tries to log in, but this listener does not use SASL"
    )]
    [InlineData("LOGIN", "PLAIN alice " + RefusingNode.WrongPassword, "Invalid username or password", "wrong password for user 'alice'")]
    [InlineData("LOGIN", "PLAIN bob " + RefusingNode.WrongPassword, "Invalid username or password", "unknown user 'bob'")]
    [InlineData(
        "LOGIN",
        "SCRAM-SHA-512 alice " + RefusingNode.WrongPassword,
        "invalid credentials with SASL mechanism SCRAM-SHA-512",
        "wrong password for user 'alice'"
    )]
    [InlineData(
        "LOGIN",
        "SCRAM-SHA-512 bob " + RefusingNode.WrongPassword,
        "invalid credentials with SASL mechanism SCRAM-SHA-512",
        "user 'bob' has no SCRAM-SHA-512 credential"
    )]
    [InlineData(
        "LOGIN",
        "SCRAM-SHA-256 alice alice-secret",
        "it offers PLAIN, SCRAM-SHA-512, OAUTHBEARER",
        "the SASL mechanism 'SCRAM-SHA-256' is not enabled"
    )]
    [InlineData("LOGIN", "token expired", "the token has expired", "the token has expired")]
    [InlineData("LOGIN", "token early", "the token is valid only in", "the token is valid only in")]
    [InlineData("LOGIN", "token audience", "the token is for 'billing', not cluster", "the token is for 'billing', not cluster")]
    [InlineData("LOGIN", "token issuer", "from the issuer 'https://other.example'", "from the issuer 'https://other.example'")]
    [InlineData("LOGIN", "token signature", "the signature of the token is invalid", "the signature of the token is invalid")]
    public async Task Both_sides_name_the_cause(string listener, string client, string said, string logged)
    {
        Finished refused = await node.ConnectAsync(listener, client);

        Assert.NotEqual(0, refused.ExitCode);
        Assert.Contains(said, refused.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("Is a broker running there", refused.Errors, StringComparison.Ordinal);
        // The client may have ended before the node has written its line.
        for (int i = 0; i < 100 && !HasLogged(listener, logged); i++)
            await Task.Delay(50, TestContext.Current.CancellationToken);
        Assert.True(HasLogged(listener, logged), node.Log);
        Assert.DoesNotContain(RefusingNode.WrongPassword, refused.Errors + node.Log, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("TLS", "tls")]
    [InlineData("MUTUAL", "tls good")]
    [InlineData("LOGIN", "PLAIN alice alice-secret")]
    [InlineData("LOGIN", "SCRAM-SHA-512 alice alice-secret")]
    [InlineData("LOGIN", "token good")]
    public async Task Without_a_mistake_they_connect(string listener, string client) =>
        Assert.DoesNotContain("warning", (await node.ConnectAsync(listener, client)).Succeeded().Errors, StringComparison.Ordinal);

    [Fact]
    public void A_certificate_that_is_not_valid_is_reported_at_the_start()
    {
        Assert.True(HasLogged("EXPIRED", "uses the certificate CN=node, which has expired on"), node.Log);
        Assert.True(HasLogged("EARLY", "uses the certificate CN=node, which is not valid before"), node.Log);
    }

    private bool HasLogged(string listener, string text) =>
        node
            .Log.Split('\n')
            .Any(line => line.Contains($"Listener {listener} ", StringComparison.Ordinal) && line.Contains(text, StringComparison.Ordinal));
}
