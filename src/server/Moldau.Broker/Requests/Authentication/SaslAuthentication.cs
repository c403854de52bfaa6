using Moldau.Broker.Configuration;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security;
using Moldau.Security.Sasl;

namespace Moldau.Broker.Requests.Authentication;

/// <summary>
/// Represents the SASL authentication of one connection: SaslHandshake selects a mechanism, then tokens follow until the client is accepted
/// or refused. While a session is limited, the client may authenticate again on the same connection, with the same mechanism and as the
/// same user (KIP-368). Its other requests are served meanwhile, until the session ends.
/// </summary>
internal sealed class SaslAuthentication(SaslAuthenticator authenticator, IConnection connection) : IAuthentication
{
    private static readonly TimeSpan ReauthenticationInterval = TimeSpan.FromSeconds(1);

    private readonly TimeProvider time = authenticator.Scheduler.Time;
    private SaslMechanismOptions? mechanism;
    private ISaslServer? exchange;
    private ScramExchange? uncertain;
    private string? rejection;
    private bool isRaw,
        hasFailed,
        isReported;
    private long sessionEnd = long.MaxValue;
    private long? reauthenticationStart;

    public Principal? Principal { get; private set; }

    public bool HasSession =>
        Principal is not null && (Volatile.Read(ref sessionEnd) is var end && (end == long.MaxValue || time.GetTimestamp() < end));

    public bool Serves(ApiKey api) => HasSession && (uncertain is not { } login || ServesUncertain(login, api));

    public bool IsByToken { get; private set; }

    public bool HasEndedSilently { get; private set; }

    public int FrameBytesMax => Principal is null ? authenticator.Options.ReceiveBytesMax : int.MaxValue;

    public bool ExpectsToken => exchange is not null && Principal is null;

    public bool ExpectsRawToken => ExpectsToken && isRaw;

    public async ValueTask<bool> SelectAsync(SaslHandshakeRequest request, short version, SaslHandshakeResponse response)
    {
        if (exchange is not null || hasFailed)
        {
            response.ErrorCode = (short)ErrorCode.IllegalSaslState;
            return await FailAsync("a SaslHandshake request during a login");
        }

        if (Principal is not null)
        {
            if (!MayAuthenticateAgain(version))
                return await NoSasl.Refuse(response);
            reauthenticationStart = time.GetTimestamp();
        }

        SaslListenerOptions options = authenticator.Options;
        foreach (SaslMechanismOptions enabled in options.Mechanisms)
            response.Mechanisms.Add(enabled.Name);
        if (options.Find(request.Mechanism) is not { } selected)
        {
            response.ErrorCode = (short)ErrorCode.UnsupportedSaslMechanism;
            return await FailAsync($"the SASL mechanism {SafeText.Quote(request.Mechanism)} is not enabled (sasl.enabled.mechanisms)");
        }

        // As in Kafka, the client learns of it with the next response.
        rejection =
            mechanism is null || mechanism.Name == selected.Name
                ? null
                : $"SASL mechanism '{selected.Name}' requested by client is not supported for re-authentication of mechanism '{mechanism.Name}'";
        if (rejection is null)
            mechanism = selected;
        isRaw = version == 0;
        exchange = await authenticator.StartAsync(selected);
        return true;
    }

    public async ValueTask<bool> AuthenticateAsync(SaslAuthenticateRequest request, SaslAuthenticateResponse response)
    {
        if (exchange is null)
        {
            if (Principal is not null && !hasFailed)
                return await NoSasl.Refuse(response);
            response.ErrorCode = (short)ErrorCode.IllegalSaslState;
            response.ErrorMessage = "SaslAuthenticate request received before SaslHandshake";
            return await FailAsync("a SaslAuthenticate request before SaslHandshake");
        }

        SaslReply reply = rejection is null ? await EvaluateAsync(exchange, request.AuthBytes) : SaslReply.RefuseOpenly(rejection);
        if (reply.Login is { } login)
            reply = Complete(login, reply, response);
        if (reply.Refusal is null)
        {
            if (reply is { Login.Name: var user, Objection: { } objection })
                authenticator.ReportTolerated(connection, user, objection);
            if (reply.ComingRefusal is { } coming)
                Report(coming);
            response.AuthBytes = reply.Token;
            HasEndedSilently = reply.IsSilent;
            return true;
        }

        response.ErrorCode = (short)ErrorCode.SaslAuthenticationFailed;
        response.ErrorMessage = reply.RefusalForClient
            ?? $"Authentication failed during {(Principal is null ? "authentication" : "re-authentication")} due to invalid credentials with SASL mechanism {mechanism!.Name}";
        return await FailAsync(reply.Refusal);
    }

    public async ValueTask EndLoginAsync(string request) => await FailAsync($"a {request} request during a login");

    // Whatever goes wrong with a token of a stranger ends the login. An exception that left here would spare the client the delay and the
    // end of its connection.
    private async ValueTask<SaslReply> EvaluateAsync(ISaslServer server, byte[] token)
    {
        try
        {
            return await authenticator.EvaluateAsync(server, token);
        }
        catch (Exception e) when (e is not InvariantViolationException)
        {
            return SaslReply.Refuse($"{mechanism!.Name} failed with {e.GetType().Name}: {SafeText.Quote(e.Message)}");
        }
    }

    // As in Kafka: only where sessions are limited, and once a second at most. The first login does not count.
    private bool MayAuthenticateAgain(short version) =>
        sessionEnd != long.MaxValue
        && version > 0
        && (reauthenticationStart is not { } last || time.GetElapsedTime(last) >= ReauthenticationInterval);

    private SaslReply Complete(SaslLogin login, SaslReply reply, SaslAuthenticateResponse response)
    {
        var principal = new Principal(Principal.User, login.Name);
        if (Principal is not null && Principal != principal)
            return SaslReply.RefuseOpenly(
                $"Cannot change principals during re-authentication from {Principal.Type}.{Principal.Name}: {principal.Type}.{principal.Name}"
            );
        uncertain = exchange is ScramExchange { IsCertain: false } scram ? scram : null;
        EndExchange();
        TimeSpan? lifetime = LifetimeOf(login);
        if (lifetime is { } limited)
            response.SessionLifetimeMs = (long)limited.TotalMilliseconds;
        Volatile.Write(
            ref sessionEnd,
            lifetime is null ? long.MaxValue : time.GetTimestamp() + (long)(lifetime.Value.TotalSeconds * time.TimestampFrequency)
        );

        IsByToken = login.IsByToken;
        Principal = principal;
        return reply;
    }

    // The credential is checked again as soon as the node knows whether it was removed or changed.
    private bool ServesUncertain(ScramExchange login, ApiKey api)
    {
        if (!login.CanCheck)
            return AuthenticationApis.AreForQuorum(api);
        if (!login.IsStillValid())
        {
            Volatile.Write(ref sessionEnd, 0);
            authenticator.ReportRefusal(connection, "the credential was removed or changed while this node was away");
            return false;
        }

        uncertain = null;
        return true;
    }

    // The session ends with the credential, or after connections.max.reauth.ms; null: never.
    private TimeSpan? LifetimeOf(SaslLogin login)
    {
        TimeSpan? longest = mechanism!.SessionMax > TimeSpan.Zero ? mechanism.SessionMax : null;
        if (login.ExpiresAtMs is not { } expiresAtMs)
            return longest;
        TimeSpan left = TimeSpan.FromMilliseconds(Math.Clamp(expiresAtMs - time.GetUtcNow().ToUnixTimeMilliseconds(), 0, int.MaxValue));
        return longest < left ? longest : left;
    }

    private async ValueTask<bool> FailAsync(string reason)
    {
        EndExchange();
        hasFailed = true;
        Report(reason);
        await authenticator.DelayRefusalAsync();
        return false;
    }

    // Once: what follows a refused token tells nothing new.
    private void Report(string reason)
    {
        if (!isReported)
            authenticator.ReportRefusal(connection, reason);
        isReported = true;
    }

    private void EndExchange()
    {
        (exchange as IDisposable)?.Dispose();
        exchange = null;
    }
}
