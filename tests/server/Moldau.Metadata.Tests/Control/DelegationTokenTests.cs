using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using Moldau.Security.Sasl;

namespace Moldau.Metadata.Tests.Control;

public sealed class DelegationTokenTests
{
    private const long Hour = 3_600_000;

    private static readonly TokenSecrets Secrets = new("secret key");

    private readonly TestCluster cluster = new(configure: static options =>
        options with
        {
            DelegationTokens = new DelegationTokenOptions(Secrets, 7 * Hour, 2 * Hour),
        }
    );
    private long utcMs = 1_000_000_000;

    [Fact]
    public void Without_a_secret_key_tokens_are_disabled()
    {
        var plain = new TestCluster();
        Assert.Equal(
            (short)ErrorCode.DelegationTokenAuthDisabled,
            plain.Run(plain.Controller.CreateDelegationToken(plain.Context(), new CreateDelegationTokenRequest())).ErrorCode
        );
        Assert.Equal(
            (short)ErrorCode.DelegationTokenAuthDisabled,
            plain.Run(plain.Controller.RenewDelegationToken(plain.Context(), new RenewDelegationTokenRequest())).ErrorCode
        );
    }

    [Fact]
    public void A_token_for_another_user_needs_a_permission_and_renewers_must_be_users()
    {
        Assert.Equal(
            (short)ErrorCode.DelegationTokenAuthorizationFailed,
            Create("alice", new CreateDelegationTokenRequest { OwnerPrincipalType = "User", OwnerPrincipalName = "bob" }).ErrorCode
        );
        Assert.Equal(
            (short)ErrorCode.InvalidPrincipalType,
            Create(
                "alice",
                new CreateDelegationTokenRequest { Renewers = [new() { PrincipalType = "Group", PrincipalName = "x" }] }
            ).ErrorCode
        );
    }

    [Fact]
    public void A_token_expires_unless_it_is_renewed_and_never_lives_longer_than_its_maximum()
    {
        CreateDelegationTokenResponse token = Create(
            "alice",
            new CreateDelegationTokenRequest
            {
                MaxLifetimeMs = 5 * Hour,
                Renewers = [new() { PrincipalType = "User", PrincipalName = "bob" }],
            }
        );
        Assert.Equal(
            (utcMs, utcMs + (2 * Hour), utcMs + (5 * Hour)),
            (token.IssueTimestampMs, token.ExpiryTimestampMs, token.MaxTimestampMs)
        );
        Assert.Equal(Secrets.SecretOf(token.TokenId), token.Hmac);
        Assert.Equal(ErrorCode.DelegationTokenNotFound, Renew("alice", [1, 2, 3]).Error);
        Assert.Equal(ErrorCode.DelegationTokenOwnerMismatch, Renew("carol", token.Hmac).Error);
        utcMs += Hour;
        Assert.Equal((ErrorCode.None, utcMs + (2 * Hour)), Renew("bob", token.Hmac));
        utcMs += 2 * Hour;
        Assert.Equal((ErrorCode.None, token.MaxTimestampMs), Renew("alice", token.Hmac));
        utcMs = token.MaxTimestampMs + 1;
        Assert.Equal(ErrorCode.DelegationTokenExpired, Renew("alice", token.Hmac).Error);
        Assert.Equal("1", cluster.Run(cluster.Controller.RemoveExpiredDelegationTokens(As("", 0))).ToString());
        Assert.Empty(cluster.Published.DelegationTokens.Tokens);
    }

    [Fact]
    public void An_owner_removes_a_token_at_once_or_shortens_its_life()
    {
        byte[] secret = Create("alice", new CreateDelegationTokenRequest()).Hmac;
        Assert.Equal((ErrorCode.DelegationTokenOwnerMismatch, 0), Expire("bob", secret, -1));
        Assert.Equal((ErrorCode.None, utcMs + 5), Expire("alice", secret, 5));
        Assert.Equal((ErrorCode.None, utcMs), Expire("alice", secret, -1));
        Assert.Equal((ErrorCode.DelegationTokenNotFound, 0), Expire("alice", secret, -1));
    }

    [Fact]
    public void A_made_up_secret_costs_the_same_however_many_tokens_there_are()
    {
        for (int i = 0; i < 2_000; i++)
            Create("alice", new CreateDelegationTokenRequest());
        byte[] madeUp = new byte[64];
        Renew("bob", madeUp);
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(ErrorCode.DelegationTokenNotFound, Renew("bob", madeUp).Error);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 20_000);
    }

    [Fact]
    public void Tokens_are_found_by_their_secrets_after_a_failover_and_in_a_snapshot()
    {
        byte[] kept = Create("alice", new CreateDelegationTokenRequest()).Hmac;
        long end = cluster.Controller.LastOffset;
        ControllerResult<CreateDelegationTokenResponse> lost = cluster.Controller.CreateDelegationToken(
            As("alice", 3),
            new CreateDelegationTokenRequest()
        );
        cluster.Append(lost);
        cluster.Append(
            cluster.Controller.ExpireDelegationToken(
                As("alice", 2),
                new ExpireDelegationTokenRequest { Hmac = kept, ExpiryTimePeriodMs = -1 }
            )
        );
        Assert.Equal(
            (ErrorCode.DelegationTokenNotFound, ErrorCode.None),
            (ErrorOf(cluster.Controller, kept), ErrorOf(cluster.Controller, lost.Response.Hmac))
        );
        cluster.Controller.RevertTo(end);
        Assert.Equal(
            (ErrorCode.None, ErrorCode.DelegationTokenNotFound),
            (ErrorOf(cluster.Controller, kept), ErrorOf(cluster.Controller, lost.Response.Hmac))
        );

        var next = new Controller(cluster.Options);
        next.LoadSnapshot(ImageWriter.Write(cluster.Image), end);
        next.Activate(cluster.NowMs, end + 1, []);
        Assert.Equal(ErrorCode.None, ErrorOf(next, kept));

        ErrorCode ErrorOf(Controller controller, byte[] secret) =>
            (ErrorCode)
                controller
                    .RenewDelegationToken(As("alice", 2), new RenewDelegationTokenRequest { Hmac = secret, RenewPeriodMs = -1 })
                    .Response.ErrorCode;
    }

    private CreateDelegationTokenResponse Create(string user, CreateDelegationTokenRequest request) =>
        cluster.Run(cluster.Controller.CreateDelegationToken(As(user, 3), request));

    private (ErrorCode Error, long Expiry) Renew(string user, byte[] secret)
    {
        RenewDelegationTokenResponse response = cluster.Run(
            cluster.Controller.RenewDelegationToken(As(user, 2), new RenewDelegationTokenRequest { Hmac = secret, RenewPeriodMs = -1 })
        );
        return ((ErrorCode)response.ErrorCode, response.ExpiryTimestampMs);
    }

    private (ErrorCode Error, long Expiry) Expire(string user, byte[] secret, long periodMs)
    {
        ExpireDelegationTokenResponse response = cluster.Run(
            cluster.Controller.ExpireDelegationToken(
                As(user, 2),
                new ExpireDelegationTokenRequest { Hmac = secret, ExpiryTimePeriodMs = periodMs }
            )
        );
        return ((ErrorCode)response.ErrorCode, response.ExpiryTimestampMs);
    }

    private ControllerContext As(string user, short version) =>
        new(cluster.NowMs, new Access(new Principal(Principal.User, user), "", DenyAll.Instance), version, cluster.NextOffset)
        {
            UtcMs = utcMs,
        };
}
