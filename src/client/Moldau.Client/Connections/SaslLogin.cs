using Microsoft.Extensions.Logging;
using Moldau.Client.Security;
using Moldau.Client.Telemetry;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security.Sasl;
using Moldau.Security.Sasl.OAuth;

namespace Moldau.Client.Connections;

/// <summary>Logs in to a broker with SASL.</summary>
/// <param name="connection">The connection, which sends no other requests during an exchange.</param>
/// <param name="options">The options of the client, with the mechanism and the credential.</param>
/// <param name="broker">The address of the broker, for messages.</param>
/// <param name="scheduler">Computes the tokens.</param>
internal sealed class SaslLogin(KafkaConnection connection, ClientOptions options, string broker, IScheduler scheduler)
{
    private readonly SaslOptions sasl = options.Security.Sasl;
    private string? principal;

    /// <summary>The first version after which tokens are sent in requests.</summary>
    private const short FirstVersionWithRequests = 1;

    /// <summary>Gets the logger of the client.</summary>
    public ILogger Logger => new SafeLogger(options.LoggerFactory.CreateLogger("Moldau.Client"));

    /// <inheritdoc cref="SaslTokens.RenewIfDue"/>
    public TimeSpan RenewTokenIfDue() =>
        sasl.Mechanism == SaslMechanisms.OAuthBearer
            ? SaslTokens.Of(sasl).RenewIfDue(scheduler, options.LoggerFactory)
            : Timeout.InfiniteTimeSpan;

    /// <summary>Runs an exchange. Returns how long the session lasts; null if it is not limited.</summary>
    /// <exception cref="KafkaException">The broker has refused the login, or has not proven that it knows the credential.</exception>
    public async Task<TimeSpan?> RunAsync(ISaslClient exchange, CancellationToken cancellation)
    {
        await SelectAsync(cancellation);
        long lifetimeMs = 0;
        byte[] challenge = [];
        for (int round = 0; await RespondAsync(exchange, challenge) is { } token; round++)
        {
            if (round == Limits.SaslRounds)
                throw Refused(ErrorCode.SaslAuthenticationFailed, $"the exchange did not end after {round} tokens");
            SaslAuthenticateResponse response = await SendAsync(new SaslAuthenticateRequest { AuthBytes = token }, cancellation);
            if (response.ErrorCode != 0)
                throw Refused((ErrorCode)response.ErrorCode, response.ErrorMessage);
            (challenge, lifetimeMs) = (response.AuthBytes, response.SessionLifetimeMs);
        }

        return lifetimeMs > 0 ? TimeSpan.FromMilliseconds(Math.Min(lifetimeMs, Limits.SaslSessionMs)) : null;
    }

    /// <summary>Creates an exchange. May wait for the server that issues access tokens.</summary>
    /// <exception cref="KafkaException">There is no credential.</exception>
    public async Task<ISaslClient> PrepareAsync(CancellationToken cancellation)
    {
        if (sasl.Mechanism == SaslMechanisms.OAuthBearer)
        {
            OAuthToken token = await SaslTokens.Of(sasl).GetAsync(scheduler, options.LoggerFactory, cancellation);
            principal = token.Principal;
            return new BearerClient(token.Value, token.Extensions);
        }

        SaslOptions login = await CredentialCallbacks.WithPasswordAsync(sasl, scheduler.Time).OrCancelled(cancellation);
        ISaslClient? exchange = null;
        KafkaException? failure = null;
        await scheduler.RunBlocking(() =>
        {
            try
            {
                exchange = SaslClients.Create(login, broker[..broker.LastIndexOf(':')], scheduler);
            }
            catch (KafkaException e)
            {
                failure = e;
            }
        });
        return exchange ?? throw failure!;
    }

    private async Task SelectAsync(CancellationToken cancellation)
    {
        if (connection.VersionOf(ApiKey.SaslHandshake) < FirstVersionWithRequests)
            throw new UnsupportedApiException(
                ApiKey.SaslAuthenticate,
                $"the broker at {broker} does not support SaslAuthenticate requests"
            );
        SaslHandshakeResponse response = await SendAsync(new SaslHandshakeRequest { Mechanism = sasl.Mechanism }, cancellation);
        switch ((ErrorCode)response.ErrorCode)
        {
            case ErrorCode.None:
                return;
            case ErrorCode.UnsupportedSaslMechanism:
                throw Refused(ErrorCode.UnsupportedSaslMechanism, $"it offers {string.Join(", ", response.Mechanisms)} (sasl.mechanism)");
            case ErrorCode.IllegalSaslState:
                throw Refused(ErrorCode.IllegalSaslState, "its listener does not use SASL (security.protocol)");
            default:
                throw Refused((ErrorCode)response.ErrorCode, null);
        }
    }

    // Salting a password takes milliseconds.
    private async Task<byte[]?> RespondAsync(ISaslClient exchange, byte[] challenge)
    {
        byte[]? token = null;
        SaslException? failure = null;
        await scheduler.RunBlocking(() =>
        {
            try
            {
                token = exchange.Respond(challenge);
            }
            catch (SaslException e)
            {
                failure = e;
            }
        });
        return failure is null ? token : throw Refused(ErrorCode.SaslAuthenticationFailed, failure.Message);
    }

    private Task<TResponse> SendAsync<TResponse>(IRequest<TResponse> request, CancellationToken cancellation)
        where TResponse : IResponse, new() => connection.SendAloneAsync(request).OrCancelled(cancellation);

    private KafkaException Refused(ErrorCode code, string? reason) =>
        KafkaException.Of(
            code,
            $"the login to {broker} with {sasl.Mechanism}{(principal is null ? "" : $" as {principal}")} failed",
            reason
        );
}
