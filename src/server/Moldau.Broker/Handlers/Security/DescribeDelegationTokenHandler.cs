using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using Moldau.Security.Sasl;

namespace Moldau.Broker.Handlers;

/// <summary>
/// DescribeDelegationToken (key 41, v1-3): returns the tokens that belong to the given owners and that the client may see: its own, those
/// that it may renew, and those for which it has permissions.
/// Null owners select all.
/// </summary>
/// <remarks>v3 has the requester (KIP-373). Errors: DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, DELEGATION_TOKEN_AUTH_DISABLED.</remarks>
internal sealed class DescribeDelegationTokenHandler(MetadataCache metadata, TokenSecrets? secrets)
    : ApiHandler<DescribeDelegationTokenRequest, DescribeDelegationTokenResponse>(ApiKey.DescribeDelegationToken, 1, 3, ListenerKind.Both)
{
    private const short FirstVersionWithRequester = 3;

    protected internal override ValueTask HandleAsync(Context context)
    {
        ErrorCode error =
            !DelegationTokenClients.Allows(context) ? ErrorCode.DelegationTokenRequestNotAllowed
            : secrets is null ? ErrorCode.DelegationTokenAuthDisabled
            : ErrorCode.None;
        context.Response.ErrorCode = (short)error;
        if (error != ErrorCode.None)
            return ValueTask.CompletedTask;
        Principal[]? owners = context
            .Request.Owners?.Select(static owner => new Principal(owner.PrincipalType, owner.PrincipalName))
            .ToArray();
        foreach (DelegationToken token in metadata.Image.DelegationTokens.Tokens.Values)
        {
            if (owners?.Any(token.IsOf) != false && (token.IsOf(context.Access.Principal) || IsPermitted(context.Access, token)))
                Add(context.Response, token, context.Version);
        }

        return ValueTask.CompletedTask;
    }

    private static bool IsPermitted(Access access, DelegationToken token) =>
        access.Allows(AclOperation.Describe, ResourceType.DelegationToken, token.TokenId)
        || access.Allows(AclOperation.DescribeTokens, ResourceType.User, token.Owner);

    private void Add(DescribeDelegationTokenResponse response, DelegationToken token, short version)
    {
        DescribeDelegationTokenResponse.DescribedDelegationToken described = response.Tokens.Add();
        (described.PrincipalType, described.PrincipalName) = Principal.Parse(token.Owner);
        if (version >= FirstVersionWithRequester)
            (described.TokenRequesterPrincipalType, described.TokenRequesterPrincipalName) = Principal.Parse(token.Requester);
        described.IssueTimestamp = token.IssueTimestamp;
        described.ExpiryTimestamp = token.ExpirationTimestamp;
        described.MaxTimestamp = token.MaxTimestamp;
        described.TokenId = token.TokenId;
        described.Hmac = secrets!.SecretOf(token.TokenId);
        foreach (string name in token.Renewers)
        {
            DescribeDelegationTokenResponse.DescribedDelegationTokenRenewer renewer = described.Renewers.Add();
            (renewer.PrincipalType, renewer.PrincipalName) = Principal.Parse(name);
        }
    }
}
