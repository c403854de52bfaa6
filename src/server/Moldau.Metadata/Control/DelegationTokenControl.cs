using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Metadata.Control;

/// <summary>Issues, renews and expires delegation tokens (KIP-48). Their secrets are not stored.</summary>
internal sealed class DelegationTokenControl(ControllerOptions options, ControllerState state)
{
    private const short FirstVersionWithRequester = 3;

    /// <summary>Handles CreateDelegationToken (key 38).</summary>
    /// <remarks>
    /// Errors: DELEGATION_TOKEN_AUTH_DISABLED, DELEGATION_TOKEN_AUTHORIZATION_FAILED, UNSUPPORTED_VERSION, INVALID_PRINCIPAL_TYPE.
    /// </remarks>
    internal ControllerResult<CreateDelegationTokenResponse> Create(ControllerContext context, CreateDelegationTokenRequest request)
    {
        Principal requester = context.Access.Principal;
        Principal owner = request.OwnerPrincipalName is { Length: > 0 } name
            ? new Principal(request.OwnerPrincipalType ?? Principal.User, name)
            : requester;
        var response = new CreateDelegationTokenResponse { PrincipalType = owner.Type, PrincipalName = owner.Name };
        if (context.ApiVersion >= FirstVersionWithRequester)
            (response.TokenRequesterPrincipalType, response.TokenRequesterPrincipalName) = (requester.Type, requester.Name);
        ErrorCode error = Check();
        if (
            error == ErrorCode.None
            && owner != requester
            && !context.Access.Allows(AclOperation.CreateTokens, ResourceType.User, owner.ToString())
        )
            error = ErrorCode.DelegationTokenAuthorizationFailed;
        if (error == ErrorCode.None && request.Renewers.Any(static renewer => renewer.PrincipalType != Principal.User))
            error = ErrorCode.InvalidPrincipalType;
        response.ErrorCode = (short)error;
        if (error != ErrorCode.None)
            return ControllerResult<CreateDelegationTokenResponse>.Of(response);

        DelegationTokenOptions rules = options.DelegationTokens!;
        long lifetime = request.MaxLifetimeMs > 0 ? Math.Min(request.MaxLifetimeMs, rules.LifetimeMaxMs) : rules.LifetimeMaxMs;
        response.TokenId = options.Random.NewId().ToString();
        response.Hmac = rules.Secrets.SecretOf(response.TokenId);
        response.IssueTimestampMs = context.UtcMs;
        response.MaxTimestampMs = After(context.UtcMs, lifetime);
        response.ExpiryTimestampMs = Math.Min(response.MaxTimestampMs, After(context.UtcMs, rules.ExpiryMs));
        var record = new DelegationTokenRecord
        {
            Owner = owner.ToString(),
            Requester = requester.ToString(),
            Renewers = [.. request.Renewers.Select(static renewer => $"{renewer.PrincipalType}:{renewer.PrincipalName}")],
            IssueTimestamp = response.IssueTimestampMs,
            MaxTimestamp = response.MaxTimestampMs,
            ExpirationTimestamp = response.ExpiryTimestampMs,
            TokenId = response.TokenId,
        };
        return new ControllerResult<CreateDelegationTokenResponse>([new MetadataRecord(record, 0)], response, true);
    }

    /// <summary>Handles RenewDelegationToken (key 39).</summary>
    /// <remarks>
    /// Errors: DELEGATION_TOKEN_AUTH_DISABLED, UNSUPPORTED_VERSION, DELEGATION_TOKEN_NOT_FOUND, DELEGATION_TOKEN_EXPIRED,
    /// DELEGATION_TOKEN_OWNER_MISMATCH.
    /// </remarks>
    internal ControllerResult<RenewDelegationTokenResponse> Renew(ControllerContext context, RenewDelegationTokenRequest request)
    {
        ErrorCode error = Find(request.Hmac, out DelegationToken? token);
        if (error == ErrorCode.None && IsExpired(token!, context.UtcMs))
            error = ErrorCode.DelegationTokenExpired;
        if (error == ErrorCode.None && !token!.MayBeRenewedBy(context.Access.Principal))
            error = ErrorCode.DelegationTokenOwnerMismatch;
        if (error != ErrorCode.None)
            return ControllerResult<RenewDelegationTokenResponse>.Of(new RenewDelegationTokenResponse { ErrorCode = (short)error });
        long longest = options.DelegationTokens!.ExpiryMs,
            period = request.RenewPeriodMs > 0 ? Math.Min(request.RenewPeriodMs, longest) : longest;
        long expiry = Math.Min(token!.MaxTimestamp, After(context.UtcMs, period));
        return new ControllerResult<RenewDelegationTokenResponse>(
            [Expiring(token, expiry)],
            new RenewDelegationTokenResponse { ExpiryTimestampMs = expiry },
            true
        );
    }

    /// <summary>Handles ExpireDelegationToken (key 40), which removes a token at once if the period is negative.</summary>
    /// <remarks>Errors: those of <see cref="Renew"/>.</remarks>
    internal ControllerResult<ExpireDelegationTokenResponse> Expire(ControllerContext context, ExpireDelegationTokenRequest request)
    {
        ErrorCode error = Find(request.Hmac, out DelegationToken? token);
        if (error == ErrorCode.None && !token!.MayBeRenewedBy(context.Access.Principal))
            error = ErrorCode.DelegationTokenOwnerMismatch;
        if (error == ErrorCode.None && request.ExpiryTimePeriodMs < 0)
            return new ControllerResult<ExpireDelegationTokenResponse>(
                [Removal(token!)],
                new ExpireDelegationTokenResponse { ExpiryTimestampMs = context.UtcMs },
                true
            );
        if (error == ErrorCode.None && IsExpired(token!, context.UtcMs))
            error = ErrorCode.DelegationTokenExpired;
        if (error != ErrorCode.None)
            return ControllerResult<ExpireDelegationTokenResponse>.Of(new ExpireDelegationTokenResponse { ErrorCode = (short)error });
        long expiry = Math.Min(token!.MaxTimestamp, After(context.UtcMs, request.ExpiryTimePeriodMs));
        return new ControllerResult<ExpireDelegationTokenResponse>(
            [Expiring(token, expiry)],
            new ExpireDelegationTokenResponse { ExpiryTimestampMs = expiry },
            true
        );
    }

    /// <summary>Removes expired tokens, at most <see cref="Limits.ExpiredTokensPerPass"/> at a time. The response tells how many.</summary>
    internal ControllerResult<string> RemoveExpired(ControllerContext context)
    {
        MetadataRecord[] removals =
        [
            .. state
                .Image.DelegationTokens.Tokens.Values.Where(token => IsExpired(token, context.UtcMs))
                .Take(Limits.ExpiredTokensPerPass)
                .Select(Removal),
        ];
        return new ControllerResult<string>(removals, $"{removals.Length}", false);
    }

    private static bool IsExpired(DelegationToken token, long utcMs) => token.MaxTimestamp < utcMs || token.ExpirationTimestamp < utcMs;

    private static long After(long utcMs, long periodMs) => periodMs > long.MaxValue - utcMs ? long.MaxValue : utcMs + periodMs;

    private static MetadataRecord Removal(DelegationToken token) => new(new RemoveDelegationTokenRecord { TokenId = token.TokenId }, 0);

    private static MetadataRecord Expiring(DelegationToken token, long expiry) =>
        new((token with { ExpirationTimestamp = expiry }).ToRecord(), 0);

    private ErrorCode Check() =>
        options.DelegationTokens is null ? ErrorCode.DelegationTokenAuthDisabled
        : state.MetadataVersion.SupportsDelegationTokens ? ErrorCode.None
        : ErrorCode.UnsupportedVersion;

    private ErrorCode Find(byte[] secret, out DelegationToken? token)
    {
        token = null;
        if (Check() is not ErrorCode.None and var error)
            return error;
        token = state.Tokens.Find(secret) is { } id ? state.Image.DelegationTokens.Tokens.GetValueOrDefault(id) : null;
        return token is null ? ErrorCode.DelegationTokenNotFound : ErrorCode.None;
    }
}
