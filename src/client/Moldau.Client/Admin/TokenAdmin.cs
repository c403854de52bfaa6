using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>
/// Represents a delegation token (KIP-48): a client logs in with SCRAM, the id as its name and the secret as its password.
/// </summary>
/// <param name="Id">The id.</param>
/// <param name="Secret">The secret in Base64.</param>
/// <param name="Owner">The principal that the token stands for, such as <c>User:alice</c>.</param>
public sealed record DelegationToken(string Id, string Secret, string Owner)
{
    /// <summary>Gets when the token expires unless it is renewed.</summary>
    public DateTimeOffset ExpiresAt { get; init; }

    /// <summary>Gets when the token expires in any case.</summary>
    public DateTimeOffset LastsUntil { get; init; }

    /// <summary>Gets the principals that may renew the token beside its owner.</summary>
    public IReadOnlyList<string> Renewers { get; init; } = [];

    /// <summary>Returns the id. The secret stays secret.</summary>
    public override string ToString() => Id;
}

/// <summary>Manages delegation tokens. The client must have logged in, and not with a token. See <see cref="AdminClient"/>.</summary>
public sealed class TokenAdmin
{
    private const string UserType = "User";

    private readonly AdminRequests requests;

    internal TokenAdmin(AdminRequests requests) => this.requests = requests;

    /// <summary>Creates a token for the user of this client, or for another one.</summary>
    /// <param name="owner">The name of the owner; null for the user of this client.</param>
    /// <param name="renewers">The names of the users that may renew the token.</param>
    /// <param name="lifetime">How long the token can be renewed; null for the default of the cluster.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The call has failed.</exception>
    public async Task<DelegationToken> CreateAsync(
        string? owner = null,
        IReadOnlyCollection<string>? renewers = null,
        TimeSpan? lifetime = null,
        CancellationToken cancellation = default
    )
    {
        var request = new CreateDelegationTokenRequest { MaxLifetimeMs = lifetime is { } time ? (long)time.TotalMilliseconds : -1 };
        if (owner is not null)
            (request.OwnerPrincipalType, request.OwnerPrincipalName) = (UserType, owner);
        foreach (string renewer in renewers ?? [])
            request.Renewers.Add(new CreateDelegationTokenRequest.CreatableRenewers { PrincipalType = UserType, PrincipalName = renewer });
        CreateDelegationTokenResponse response = await requests.AnyAsync(
            "delegation token",
            ApiKey.CreateDelegationToken,
            _ => request,
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        return new DelegationToken(
            response.TokenId,
            Convert.ToBase64String(response.Hmac),
            $"{response.PrincipalType}:{response.PrincipalName}"
        )
        {
            ExpiresAt = DateTimeOffset.FromUnixTimeMilliseconds(response.ExpiryTimestampMs),
            LastsUntil = DateTimeOffset.FromUnixTimeMilliseconds(response.MaxTimestampMs),
            Renewers = [.. (renewers ?? []).Select(static renewer => $"{UserType}:{renewer}")],
        };
    }

    /// <summary>Returns the tokens that this client may see.</summary>
    /// <exception cref="KafkaException">The call has failed.</exception>
    public async Task<IReadOnlyList<DelegationToken>> ListAsync(CancellationToken cancellation = default)
    {
        DescribeDelegationTokenResponse response = await requests.AnyAsync(
            "delegation tokens",
            ApiKey.DescribeDelegationToken,
            static _ => new DescribeDelegationTokenRequest { Owners = null },
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        return
        [
            .. response.Tokens.Select(static token => new DelegationToken(
                token.TokenId,
                Convert.ToBase64String(token.Hmac),
                $"{token.PrincipalType}:{token.PrincipalName}"
            )
            {
                ExpiresAt = DateTimeOffset.FromUnixTimeMilliseconds(token.ExpiryTimestamp),
                LastsUntil = DateTimeOffset.FromUnixTimeMilliseconds(token.MaxTimestamp),
                Renewers = [.. token.Renewers.Select(static renewer => $"{renewer.PrincipalType}:{renewer.PrincipalName}")],
            }),
        ];
    }

    /// <summary>Renews a token and returns when it expires.</summary>
    /// <param name="secret">The secret in Base64.</param>
    /// <param name="period">How long the token is valid from now on; null for the default of the cluster.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The call has failed.</exception>
    public async Task<DateTimeOffset> RenewAsync(string secret, TimeSpan? period = null, CancellationToken cancellation = default)
    {
        var request = new RenewDelegationTokenRequest
        {
            Hmac = Convert.FromBase64String(secret),
            RenewPeriodMs = period is { } time ? (long)time.TotalMilliseconds : -1,
        };
        RenewDelegationTokenResponse response = await requests.AnyAsync(
            "delegation token",
            ApiKey.RenewDelegationToken,
            _ => request,
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        return DateTimeOffset.FromUnixTimeMilliseconds(response.ExpiryTimestampMs);
    }

    /// <summary>Removes a token, or lets it expire after a time.</summary>
    /// <param name="secret">The secret in Base64.</param>
    /// <param name="after">When the token expires, from now on; null: at once.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The call has failed.</exception>
    public Task ExpireAsync(string secret, TimeSpan? after = null, CancellationToken cancellation = default)
    {
        var request = new ExpireDelegationTokenRequest
        {
            Hmac = Convert.FromBase64String(secret),
            ExpiryTimePeriodMs = after is { } time ? (long)time.TotalMilliseconds : -1,
        };
        return requests.AnyAsync(
            "delegation token",
            ApiKey.ExpireDelegationToken,
            _ => request,
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
    }
}
