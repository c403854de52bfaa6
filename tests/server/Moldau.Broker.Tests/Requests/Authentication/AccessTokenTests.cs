using System.Text;
using Microsoft.Extensions.Time.Testing;
using Moldau.Broker.Configuration;
using Moldau.Broker.Requests.Authentication.OAuth;
using Moldau.Broker.Tests.Node;
using Moldau.Client;
using Moldau.Client.Connections;
using Moldau.Client.Security;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security.Sasl.OAuth;

namespace Moldau.Broker.Tests.Requests.Authentication;

/// <summary>OAUTHBEARER with signed tokens.</summary>
public sealed class AccessTokenTests : IDisposable
{
    private readonly FakeTimeProvider time = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly TokenIssuer issuer;

    public AccessTokenTests() => issuer = new TokenIssuer(() => time.GetUtcNow());

    public void Dispose() => issuer.Dispose();

    [Fact]
    public void A_token_is_accepted_until_it_expires()
    {
        SignedTokens tokens = Tokens();
        string token = issuer.Issue("alice");
        TokenVerdict accepted = tokens.Validate(token);
        Assert.Equal(("alice", null), (accepted.Login?.Name, accepted.Refusal));
        Assert.Equal(time.GetUtcNow().AddMinutes(1).ToUnixTimeMilliseconds(), accepted.Login!.ExpiresAtMs);
        time.Advance(TimeSpan.FromMinutes(2));
        Assert.Contains("expired 60 s ago", tokens.Validate(token).Refusal!, StringComparison.Ordinal);
        Assert.Equal(1, issuer.KeyRequests);
    }

    [Theory]
    [InlineData(253_402_300_799, null)]
    [InlineData(1_767_225_660_000, null)]
    [InlineData(long.MaxValue, null)]
    [InlineData(1_767_225_660, "valid only in")]
    public void A_token_may_expire_at_the_end_of_time_and_begin_there(long expiry, string? refusal)
    {
        long issued = refusal is null ? 1_767_225_600 : 253_402_300_799;
        TokenVerdict verdict = Tokens()
            .Validate(
                issuer.Sign(
                    new Dictionary<string, object>
                    {
                        ["sub"] = "alice",
                        ["iss"] = issuer.Url,
                        ["aud"] = "cluster",
                        ["iat"] = issued,
                        ["exp"] = expiry,
                    }
                )
            );
        if (refusal is null)
            Assert.Equal(("alice", null), (verdict.Login?.Name, verdict.Refusal));
        else
            Assert.Contains(refusal, verdict.Refusal!, StringComparison.Ordinal);
    }

    [Fact]
    public void Each_reason_of_a_refusal_is_named()
    {
        SignedTokens tokens = Tokens();
        string good = issuer.Issue("alice"),
            payload = good.Split('.')[1];
        Assert.Contains(
            "is from the issuer 'evil'",
            tokens.Validate(issuer.Issue("alice", issuer: "evil")).Refusal!,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "is for 'other', not cluster",
            tokens.Validate(issuer.Issue("alice", audience: "other")).Refusal!,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "valid only in 3600 s: check the clocks",
            tokens.Validate(issuer.Issue("alice", issuedIn: TimeSpan.FromHours(1))).Refusal!,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "signature",
            tokens.Validate(good.Replace($".{payload}.", $".{issuer.Issue("mallory").Split('.')[1]}.", StringComparison.Ordinal)).Refusal!,
            StringComparison.Ordinal
        );
        Assert.NotNull(
            tokens
                .Validate(
                    TokenClaims.WriteUnsecured(
                        new Dictionary<string, object>
                        {
                            ["sub"] = "alice",
                            ["iss"] = issuer.Url,
                            ["aud"] = "cluster",
                            ["iat"] = 1767225600.0,
                            ["exp"] = 1767225660.0,
                        }
                    )
                )
                .Refusal
        );
        Assert.NotNull(tokens.Validate("x").Refusal);
        Assert.NotNull(tokens.Validate("a.b.c").Refusal);
    }

    [Fact]
    public void A_new_key_of_the_issuer_is_fetched_when_a_token_names_it_but_not_for_every_token()
    {
        SignedTokens tokens = Tokens();
        Assert.NotNull(tokens.Validate(issuer.Issue("alice")).Login);
        issuer.Rotate("2");
        time.Advance(TimeSpan.FromSeconds(11));
        Assert.NotNull(tokens.Validate(issuer.Issue("alice")).Login);
        using var stranger = new TokenIssuer(() => time.GetUtcNow());
        stranger.Rotate("3");
        for (int i = 0; i < 5; i++)
            Assert.Contains("'3'", tokens.Validate(stranger.Issue("alice", issuer: issuer.Url)).Refusal!, StringComparison.Ordinal);
        Assert.Equal(2, issuer.KeyRequests);
    }

    [Fact]
    public async Task While_the_issuer_hangs_tokens_are_checked_with_the_known_keys()
    {
        SignedTokens tokens = Tokens(retryPause: TimeSpan.FromSeconds(1));
        Assert.NotNull(tokens.Validate(issuer.Issue("alice")).Login);
        time.Advance(TimeSpan.FromHours(2));
        var hold = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        issuer.Hold = hold;
        string token = issuer.Issue("alice");
        Task<TokenVerdict> first = Task.Run(() => tokens.Validate(token));
        await issuer.Held;
        for (int i = 0; i < 3; i++)
            Assert.NotNull(tokens.Validate(token).Login);
        Assert.False(first.IsCompleted);

        // The pause begins when the attempt has ended.
        time.Advance(TimeSpan.FromSeconds(5));
        hold.SetResult(503);
        Assert.NotNull((await first).Login);
        Assert.NotNull(tokens.Validate(token).Login);
        Assert.Equal(2, issuer.KeyRequests);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.NotNull(tokens.Validate(token).Login);
        Assert.Equal(3, issuer.KeyRequests);
    }

    [Fact]
    public void A_change_of_the_configuration_does_not_forget_the_keys()
    {
        DateTimeOffset now = default;
        using var live = new TokenIssuer(() => now);
        // A request has a timeout by the real clock, and would be repeated on a busy machine.
        string file = Path.GetTempFileName();
        File.WriteAllText(file, live.Keys());
        SaslWorld.Run(
            async world =>
            {
                now = world.Time.GetUtcNow();
                await LogInAsync();
                File.Delete(file);
                IncrementalAlterConfigsRequest change = new()
                {
                    Resources =
                    [
                        new()
                        {
                            ResourceType = 4,
                            ResourceName = "",
                            Configs = [new() { Name = "log.cleaner.threads", Value = "2" }],
                        },
                    ],
                };
                Assert.Equal(ErrorCode.None, (ErrorCode)(await (await world.ConnectAsync()).AskAsync(change, 1)).Responses[0].ErrorCode);
                await world.Scheduler.Delay(TimeSpan.FromSeconds(5));
                await LogInAsync();

                async Task LogInAsync()
                {
                    RawClient client = await world.ConnectAsync(SaslWorld.Port);
                    await client.AskAsync(new SaslHandshakeRequest { Mechanism = "OAUTHBEARER" }, 1);
                    // The answer to a refused token is a challenge that names the reason.
                    Assert.Empty(
                        (
                            await client.AskAsync(
                                new SaslAuthenticateRequest
                                {
                                    AuthBytes = Encoding.UTF8.GetBytes($"n,,\u0001auth=Bearer {live.Issue("alice")}\u0001\u0001"),
                                },
                                2
                            )
                        ).AuthBytes
                    );
                }
            },
            ("sasl.enabled.mechanisms", "OAUTHBEARER"),
            ("sasl.oauthbearer.jwks.endpoint.url", new Uri(file).AbsoluteUri),
            ("sasl.oauthbearer.expected.issuer", live.Url),
            ("sasl.oauthbearer.expected.audience", "cluster")
        );
    }

    [Fact]
    public void Keys_are_read_from_a_file_and_a_missing_one_is_named()
    {
        string file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, issuer.Keys());
            Assert.NotNull(Tokens(new Uri(file)).Validate(issuer.Issue("alice")).Login);
            Assert.Contains(
                "cannot be read",
                Tokens(new Uri(file + ".missing")).Validate(issuer.Issue("alice")).Refusal!,
                StringComparison.Ordinal
            );
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public void Issuer_and_audience_must_be_set_or_exempted()
    {
        Assert.Contains(
            "sasl.oauthbearer.expected.issuer",
            Assert.Throws<ConfigException>(() => OptionsOf()).Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "sasl.oauthbearer.expected.audience",
            Assert.Throws<ConfigException>(() => OptionsOf(("sasl.oauthbearer.expected.issuer", "x"))).Message,
            StringComparison.Ordinal
        );
        Assert.NotNull(
            OptionsOf(
                ("sasl.oauthbearer.allow.unverified.issuer", "true"),
                ("listener.name.a.oauthbearer.sasl.oauthbearer.allow.unverified.audience", "true")
            )
        );

        static SaslTokenOptions? OptionsOf(params (string Key, string Value)[] settings) =>
            SaslTokenOptions.From(
                new ListenerValues(
                    ConfigValues.Parse(
                        ConfigCatalog.Broker,
                        [
                            new("sasl.oauthbearer.jwks.endpoint.url", "http://127.0.0.1:1"),
                            .. settings.Select(static setting => KeyValuePair.Create(setting.Key, setting.Value)),
                        ]
                    ),
                    "A"
                ),
                "OAUTHBEARER"
            );
    }

    [Fact]
    public void A_client_gets_its_token_from_the_endpoint_once_and_logs_in_until_the_secret_is_wrong()
    {
        DateTimeOffset now = default;
        using var live = new TokenIssuer(() => now);
        SaslWorld.Run(
            async world =>
            {
                now = world.Time.GetUtcNow();
                ClientOptions options = Options("secret");
                for (int i = 0; i < 3; i++)
                {
                    await using KafkaConnection connection = await OpenAsync(options);
                    Assert.Single((await connection.SendAsync(new MetadataRequest())).Brokers);
                }

                Assert.Equal(1, live.TokenRequests);
                KafkaException refused = await Assert.ThrowsAsync<KafkaException>(() => OpenAsync(Options("wrong")));
                Assert.Contains("refused the client alice: 401 invalid_client", refused.Message, StringComparison.Ordinal);

                Task<KafkaConnection> OpenAsync(ClientOptions login) =>
                    KafkaConnection.OpenAsync(world.World.Driver.Transport, world.Scheduler, "node", SaslWorld.Port, login);
            },
            ("sasl.enabled.mechanisms", "OAUTHBEARER"),
            ("sasl.oauthbearer.jwks.endpoint.url", $"{live.Url}/keys"),
            ("sasl.oauthbearer.expected.issuer", live.Url),
            ("sasl.oauthbearer.expected.audience", "cluster")
        );

        ClientOptions Options(string secret) =>
            ClientOptions.For($"node:{SaslWorld.Port}") with
            {
                Security = new ClientSecurity
                {
                    Protocol = SecurityProtocol.SaslPlaintext,
                    Sasl = new SaslOptions
                    {
                        Mechanism = "OAUTHBEARER",
                        UserName = "alice",
                        Password = secret,
                        TokenEndpoint = $"{live.Url}/token",
                    },
                },
            };
    }

    private SignedTokens Tokens(Uri? keys = null, TimeSpan retryPause = default) =>
        new(
            new SaslTokenOptions
            {
                Keys = keys ?? new Uri($"{issuer.Url}/keys"),
                Issuer = issuer.Url,
                Audiences = ["cluster"],
                SubjectClaim = "sub",
                ClockSkew = TimeSpan.FromSeconds(30),
                KeysMaxAge = TimeSpan.FromHours(1),
                KeysRetryPause = retryPause,
            },
            time
        );
}
