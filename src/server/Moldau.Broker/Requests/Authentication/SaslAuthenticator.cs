using Microsoft.Extensions.Logging;
using Moldau.Broker.Configuration;
using Moldau.Broker.Requests.Authentication.Kerberos;
using Moldau.Broker.Requests.Authentication.OAuth;
using Moldau.Runtime;
using Moldau.Security.Sasl;
using Moldau.Security.Sasl.OAuth;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Broker.Requests.Authentication;

/// <summary>Authenticates the connections of a listener with SASL. Thread-safe.</summary>
/// <param name="options">The configuration at the start.</param>
/// <param name="accounts">The accounts of SCRAM.</param>
/// <param name="scheduler">Runs delays and slow computations.</param>
/// <param name="logger">The logger.</param>
internal sealed class SaslAuthenticator(SaslListenerOptions options, ScramAccountFinder accounts, IScheduler scheduler, ILogger logger)
    : IAuthenticator
{
    private const int NonceBytes = 18;
    private const string IssuerThreads = "access tokens";

    // Users of whose clients a warning is logged.
    private const int NamedUsers = 1000;

    private readonly Lock gate = new();
    private readonly WarningLimiter refusals = new(scheduler.Time, Limits.RefusalWarning, Limits.RefusalsAtOnce);
    private readonly HashSet<string> outdated = new(StringComparer.Ordinal);
    private long refused;
    private volatile SaslListenerOptions current = options;
    private volatile SignedTokens? signedTokens;

    /// <summary>Gets or sets the configuration. A change applies to the next logins.</summary>
    public SaslListenerOptions Options
    {
        get => current;
        set => current = value;
    }

    /// <summary>Gets the number of logins that were refused.</summary>
    public long Refused => Volatile.Read(ref refused);

    public IScheduler Scheduler => scheduler;

    public IAuthentication Begin(IConnection connection) => new SaslAuthentication(this, connection);

    /// <summary>Begins an exchange.</summary>
    public async ValueTask<ISaslServer> StartAsync(SaslMechanismOptions mechanism)
    {
        if (mechanism.Principals is { } rules)
            return new KerberosServer(rules);
        if (mechanism.Name == SaslMechanisms.OAuthBearer)
            return new BearerServer(TokenValidation(mechanism));
        if (ScramMechanism.Find(mechanism.Name) is not { } scram)
            return new PlainServer(user =>
                mechanism
                    .Logins.Where(static login => login.IsPlain)
                    .Select(login => login.PasswordOf(user))
                    .FirstOrDefault(static password => password is not null)
            );
        await accounts.PrepareAsync();
        return new ScramExchange(accounts, scram, Convert.ToBase64String(RandomIds.Bytes(scheduler, NonceBytes)));
    }

    /// <summary>
    /// Evaluates a token of the client. Slow computations run on a thread for blocking work; those that may wait for the issuer of access
    /// tokens on threads of their own.
    /// </summary>
    public async ValueTask<SaslReply> EvaluateAsync(ISaslServer exchange, byte[] token)
    {
        bool asksIssuer = exchange is BearerServer && signedTokens is not null;
        if (!asksIssuer && exchange is not KerberosServer && (exchange is not ScramExchange || !accounts.IsSlow))
            return exchange.Evaluate(token);
        SaslReply? reply = null;
        void Evaluate() => reply = exchange.Evaluate(token);
        await (asksIssuer ? scheduler.RunBlockingOn(IssuerThreads, Evaluate) : scheduler.RunBlocking(Evaluate));
        return reply!;
    }

    /// <summary>Reads the keys for access tokens if that is due, and logs it if they are missing or outdated.</summary>
    public async Task CheckKeysAsync()
    {
        SaslListenerOptions now = current;
        if (now.LacksTokenKeys)
            logger.TokensUncheckable(now.Listener, SaslServerHandlers.UnsecuredTokens);
        if (now.Find(SaslMechanisms.OAuthBearer)?.Tokens is not { } rules)
            return;
        SignedTokens tokens = TokensOf(rules);
        (string Reason, bool HasKeys)? problem = await scheduler.ComputeOn(IssuerThreads, () => tokens.CheckKeys());
        if (problem is (var failure, true))
            logger.TokenKeysOutdated(now.Listener, failure);
        else if (problem is (var missing, false))
            logger.TokenKeysMissing(now.Listener, missing);
    }

    /// <summary>Reports a refused login, not more often than the limit.</summary>
    public void ReportRefusal(IConnection connection, string reason)
    {
        Interlocked.Increment(ref refused);
        if (refusals.ShouldLog(out int times))
            logger.LoginRefused(current.Listener, connection.Remote, times, reason);
    }

    /// <summary>Warns of a login that Apache Kafka would refuse, once for each user.</summary>
    public void ReportTolerated(IConnection connection, string user, string reason)
    {
        lock (gate)
        {
            if (outdated.Count >= NamedUsers || !outdated.Add(user))
                return;
        }

        logger.LoginTolerated(current.Listener, connection.Remote, reason);
    }

    /// <summary>Delays the response to a refused login, so that passwords cannot be tried quickly.</summary>
    public async ValueTask DelayRefusalAsync()
    {
        if (current.FailureDelay is var delay && delay > TimeSpan.Zero)
            await scheduler.Delay(delay);
    }

    private Func<string, TokenVerdict> TokenValidation(SaslMechanismOptions mechanism)
    {
        if (mechanism.Tokens is not { } rules)
        {
            signedTokens = null;
            if (!mechanism.AcceptsUnsecuredTokens)
                return static _ => TokenVerdict.Refuse("the node has no keys to check access tokens (sasl.oauthbearer.jwks.endpoint.url)");
            var unsecured = new UnsecuredTokens(mechanism.Logins.FirstOrDefault(static login => login.IsOAuth));
            return token => unsecured.Validate(token, scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds());
        }

        return TokensOf(rules).Validate;
    }

    // Keeps the keys of the issuer from login to login.
    private SignedTokens TokensOf(SaslTokenOptions rules)
    {
        SignedTokens? signed = signedTokens;
        if (!ReferenceEquals(signed?.Options, rules))
            signedTokens = signed = new SignedTokens(rules, scheduler.Time, signed);
        return signed!;
    }
}
