using System.Text;
using Moldau.Security.Sasl;
using Moldau.Security.Sasl.Jaas;
using Moldau.Security.Sasl.OAuth;

namespace Moldau.Security.Tests.Sasl;

public sealed class BearerTests
{
    private const long NowMs = 1_000_000_000;

    [Fact]
    public void Tokens_are_sent_in_the_format_of_RFC_7628()
    {
        var client = new BearerClient("a.b-c_d");
        byte[] first = client.Respond([])!;
        Assert.Equal("n,,\u0001auth=Bearer a.b-c_d\u0001\u0001", Encoding.UTF8.GetString(first));
        SaslReply reply = new BearerServer(static token => new TokenVerdict(new SaslLogin(token), null)).Evaluate(first);
        Assert.Equal("a.b-c_d", reply.Login!.Name);
        Assert.Null(client.Respond(reply.Token));
    }

    [Fact]
    public void A_refused_token_is_answered_with_an_error_that_the_client_acknowledges()
    {
        var client = new BearerClient("x");
        var server = new BearerServer(static _ => TokenVerdict.Refuse("expired"));
        SaslReply challenge = server.Evaluate(client.Respond([]));
        Assert.Equal("""{"status":"invalid_token"}""", Encoding.UTF8.GetString(challenge.Token));
        SaslReply end = server.Evaluate(client.Respond(challenge.Token));
        Assert.Equal("""{"status":"invalid_token"}""", end.RefusalForClient);
        Assert.EndsWith("expired", end.Refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("\u0001\u0001")]
    [InlineData("n,,\u0001\u0001")]
    [InlineData("n,,\u0001auth=Basic x\u0001\u0001")]
    [InlineData("n,,\u0001auth=Bearer \u0001\u0001")]
    [InlineData("n,,\u0001auth=Bearer a b\u0001\u0001")]
    [InlineData("n,,\u0001auth=Bearer x\u0001")]
    [InlineData("n,b,\u0001auth=Bearer x\u0001\u0001")]
    public void A_malformed_message_is_refused(string message) =>
        Assert.Equal(
            "malformed OAUTHBEARER message",
            new BearerServer(static _ => TokenVerdict.Refuse("")).Evaluate(Encoding.UTF8.GetBytes(message)).Refusal
        );

    [Fact]
    public void An_unsecured_token_needs_a_user_a_lifetime_and_the_scopes()
    {
        var login = new JaasEntry(
            "m",
            new Dictionary<string, string>
            {
                ["unsecuredValidatorRequiredScope"] = "read write",
                ["unsecuredValidatorAllowableClockSkewMs"] = "2000",
            }
        );
        var tokens = new UnsecuredTokens(login);
        double now = NowMs / 1000.0;
        Assert.Equal(
            new SaslLogin("alice") { ExpiresAtMs = NowMs + 60_000 },
            Validate(("sub", "alice"), ("exp", now + 60), ("scope", new[] { "write", "read" })).Login
        );
        Assert.Equal("read write", Validate(("sub", "alice"), ("exp", now + 60), ("scope", "read")).MissingScope);
        Assert.Contains("no claim sub", Validate(("exp", now + 60)).Refusal!, StringComparison.Ordinal);
        Assert.Contains("no expiry", Validate(("sub", "alice")).Refusal!, StringComparison.Ordinal);
        Assert.Contains("expired 3 s ago", Validate(("sub", "alice"), ("exp", now - 3)).Refusal!, StringComparison.Ordinal);
        Assert.Contains(
            "in the future",
            Validate(("sub", "alice"), ("exp", now + 60), ("iat", now + 3)).Refusal!,
            StringComparison.Ordinal
        );
        foreach (string malformed in (string[])["", "a.b.", "e30.e30.", "e30.e30.sig", "W10.W10."])
            Assert.NotNull(tokens.Validate(malformed, NowMs).Refusal);

        TokenVerdict Validate(params (string Name, object Value)[] claims) =>
            tokens.Validate(
                TokenClaims.WriteUnsecured(claims.ToDictionary(static claim => claim.Name, static claim => claim.Value)),
                NowMs
            );
    }
}
