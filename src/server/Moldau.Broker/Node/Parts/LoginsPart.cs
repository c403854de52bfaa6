using Moldau.Broker.Controllers;
using Moldau.Broker.Handlers;
using Moldau.Broker.Requests;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security;
using Moldau.Security.Sasl;

namespace Moldau.Broker.Node.Parts;

/// <summary>Serves the APIs of SCRAM users and delegation tokens, and removes expired tokens on the controller.</summary>
internal sealed class LoginsPart(NodeContext node, ControllerPart? controller) : NodePart
{
    private BackgroundLoop? expiry;

    public override IEnumerable<ApiHandler> Handlers =>
        [
            new DescribeUserScramCredentialsHandler(node.Metadata),
            new DescribeDelegationTokenHandler(node.Metadata, SecretsOf(node.Options)),
            // v3 can create tokens for other users (KIP-373).
            new DelegationTokenHandler<CreateDelegationTokenRequest, CreateDelegationTokenResponse>(node.Controllers, 3, Refuse),
            new DelegationTokenHandler<RenewDelegationTokenRequest, RenewDelegationTokenResponse>(
                node.Controllers,
                2,
                static (context, error) => (context.Response.ErrorCode, context.Response.ExpiryTimestampMs) = ((short)error, -1)
            ),
            new DelegationTokenHandler<ExpireDelegationTokenRequest, ExpireDelegationTokenResponse>(
                node.Controllers,
                2,
                static (context, error) => (context.Response.ErrorCode, context.Response.ExpiryTimestampMs) = ((short)error, -1)
            ),
        ];

    /// <summary>Returns the secrets of delegation tokens; null if there is no <c>delegation.token.secret.key</c>.</summary>
    public static TokenSecrets? SecretsOf(NodeOptions options) =>
        options.Values.Get(SaslKeys.DelegationTokenSecretKey) is { Length: > 0 } key ? new TokenSecrets(key) : null;

    public override Task StartAsync(CancellationToken cancellation)
    {
        if (controller is null || SecretsOf(node.Options) is null)
            return Task.CompletedTask;
        TimeSpan interval = TimeSpan.FromMilliseconds(
            Math.Min(node.Options.Values.Get(SaslKeys.DelegationTokenExpiryCheckIntervalMs), int.MaxValue)
        );
        expiry = BackgroundLoop.Every(node.Scheduler, "delegation token expiry", () => interval, RemoveExpiredTokensAsync);
        return Task.CompletedTask;
    }

    // Not awaited: a removal may wait for the quorum.
    public override Task StopAsync(bool clean)
    {
        _ = expiry?.StopAsync();
        return Task.CompletedTask;
    }

    // Only the active controller removes any, and a limited number in each pass.
    private async Task RemoveExpiredTokensAsync(CancellationToken stopped)
    {
        CommittedResult<string> removed;
        do removed = await controller!.Loop.SubmitAsync(
            static (core, context) => core.RemoveExpiredDelegationTokens(context),
            0,
            Access.Unrestricted
        );
        while (removed.Response is not (null or "0"));
    }

    private static void Refuse(RequestContext<CreateDelegationTokenRequest, CreateDelegationTokenResponse> context, ErrorCode error)
    {
        CreateDelegationTokenResponse response = context.Response;
        response.ErrorCode = (short)error;
        bool isForOther = context.Request.OwnerPrincipalName is { Length: > 0 };
        response.PrincipalType = isForOther ? context.Request.OwnerPrincipalType ?? "" : context.Access.Principal.Type;
        response.PrincipalName = isForOther ? context.Request.OwnerPrincipalName! : context.Access.Principal.Name;
        (response.IssueTimestampMs, response.ExpiryTimestampMs, response.MaxTimestampMs) = (-1, -1, -1);
        if (context.Version >= 3)
            (response.TokenRequesterPrincipalType, response.TokenRequesterPrincipalName) = context.Access.Principal;
    }
}
