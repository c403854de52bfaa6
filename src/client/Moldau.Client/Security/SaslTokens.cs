using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Moldau.Client.Telemetry;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Security.Sasl.OAuth;

namespace Moldau.Client.Security;

/// <summary>
/// Keeps the access token for OAUTHBEARER, which all connections with the same options share until most of its life is over. It comes from
/// <see cref="SaslOptions.TokenProvider"/>, or else from <see cref="TokenEndpoint"/>. Tokens are requested one at a time. Thread-safe.
/// </summary>
internal sealed class SaslTokens(SaslOptions options)
{
    private static readonly ConditionalWeakTable<SaslOptions, SaslTokens> Shared = new();

    private readonly Lock gate = new();
    private Task<Issued>? renewal;
    private Task<OAuthToken>? call;
    private Issued? last;
    private DateTimeOffset retryAt;
    private KafkaException? lastFailure;
    private int failures;

    /// <summary>Returns the tokens of some options.</summary>
    public static SaslTokens Of(SaslOptions options) => Shared.GetValue(options, static options => new SaslTokens(options));

    /// <summary>
    /// Returns a token. One that is due for renewal is used until it expires, and a new one is requested in the background.
    /// </summary>
    /// <param name="scheduler">Runs the request.</param>
    /// <param name="loggers">Gets a warning if a token cannot be renewed in time.</param>
    /// <param name="cancellation">Stops waiting. The request goes on, for the next caller.</param>
    /// <exception cref="KafkaException">There is no token, for example because the endpoint has refused the client.</exception>
    public async Task<OAuthToken> GetAsync(IScheduler scheduler, ILoggerFactory loggers, CancellationToken cancellation)
    {
        Task<Issued> waiting;
        lock (gate)
        {
            DateTimeOffset now = scheduler.Time.GetUtcNow();
            bool isUsable = last is not null && now < last.UsableUntil;
            if (isUsable && now < last!.RefreshAt)
                return last.Token;
            if (renewal is null or { IsCompleted: true })
            {
                if (lastFailure is not null && now < retryAt)
                    return last is not null && now < last.Token.ExpiresAt ? last.Token : throw AnotherTime(lastFailure);
                renewal = scheduler.StartShared("access token", () => RenewAsync(scheduler, loggers));
            }

            if (isUsable)
                return last!.Token;
            waiting = renewal;
        }

        try
        {
            return (await waiting.OrCancelled(cancellation)).Token;
        }
        catch (KafkaException failure)
        {
            lock (gate)
                return last is not null && scheduler.Time.GetUtcNow() < last.Token.ExpiresAt ? last.Token : throw AnotherTime(failure);
        }
    }

    /// <summary>Requests a new token in the background if the current one is due for renewal. Returns when to call again.</summary>
    public TimeSpan RenewIfDue(IScheduler scheduler, ILoggerFactory loggers)
    {
        lock (gate)
        {
            // A token without a lifetime is requested for each login.
            if (last is null || last.UsableUntil >= last.Token.ExpiresAt)
                return Timeout.InfiniteTimeSpan;
            DateTimeOffset now = scheduler.Time.GetUtcNow(),
                due = lastFailure is null ? last.RefreshAt : retryAt;
            if (now >= due && renewal is null or { IsCompleted: true })
                renewal = scheduler.StartShared("access token", () => RenewAsync(scheduler, loggers));
            return TimeSpan.FromMilliseconds(Math.Clamp((due - now).TotalMilliseconds, Limits.TokenCheckMs, Limits.SaslSessionMs));
        }
    }

    private async Task<Issued> RenewAsync(IScheduler scheduler, ILoggerFactory loggers)
    {
        try
        {
            Issued issued = Issue(await RequestAsync(scheduler), scheduler);
            lock (gate)
                (last, lastFailure, failures) = (issued, null, 0);
            return issued;
        }
        catch (KafkaException failure)
        {
            DateTimeOffset now = scheduler.Time.GetUtcNow();
            OAuthToken? current;
            lock (gate)
            {
                lastFailure = failure;
                retryAt = now + options.TokenLogin.PauseAfter(++failures);
                current = failures == 1 ? last?.Token : null;
            }

            // Without a valid token, the callers get the exception.
            if (current is not null && now < current.ExpiresAt)
                new SafeLogger(loggers.CreateLogger("Moldau.Client")).TokenNotRenewed(current.ExpiresAt, failure.Message);
            throw;
        }
    }

    private async Task<OAuthToken> RequestAsync(IScheduler scheduler)
    {
        if (options.TokenProvider is { } provider)
            return await AskAsync(provider, scheduler);
        var endpoint = new TokenEndpoint(await CredentialCallbacks.WithPasswordAsync(options, scheduler.Time));
        string? text = null;
        KafkaException? failure = null;
        DateTimeOffset now = scheduler.Time.GetUtcNow();
        await scheduler.RunBlocking(() =>
        {
            try
            {
                text = endpoint.Fetch(now);
            }
            catch (KafkaException e)
            {
                failure = e;
            }
        });
        if (text is null)
            throw failure!;
        // A token that does not tell its expiry is used once.
        DateTimeOffset expiresAt = TokenClaims.ExpiryOf(text) is { } expiry ? DateTimeOffset.FromUnixTimeMilliseconds(expiry) : now;
        return new OAuthToken(text, expiresAt) { Extensions = ExtensionsOfLogin() };
    }

    // KIP-342. Confluent Cloud needs logicalCluster and identityPoolId.
    private Dictionary<string, string> ExtensionsOfLogin()
    {
        const string prefix = "extension_";
        Dictionary<string, string> extensions = (SaslClients.ReadLogin(options)?.Options ?? new Dictionary<string, string>())
            .Where(static option => option.Key.StartsWith(prefix, StringComparison.Ordinal))
            .ToDictionary(static option => option.Key[prefix.Length..], static option => option.Value);
        return BearerExtensions.ProblemOf(extensions) is { } problem
            ? throw new KafkaException(ErrorCode.SaslAuthenticationFailed, $"sasl.jaas.config: {problem}")
            : extensions;
    }

    // A call that takes too long fails its callers. No second one begins beside it, and its late result is used.
    private async Task<OAuthToken> AskAsync(Func<CancellationToken, Task<OAuthToken>> provider, IScheduler scheduler)
    {
        OAuthToken token = await CredentialCallbacks.CallAsync(
            "access token",
            nameof(SaslOptions.TokenProvider),
            limit => call is null or { IsCompleted: true, IsCompletedSuccessfully: false } ? call = provider(limit) : call,
            scheduler.Time
        );
        call = null;
        return ProblemOf(token, scheduler.Time.GetUtcNow()) is { } problem
            ? throw new KafkaException(ErrorCode.SaslAuthenticationFailed, problem)
            : token;
    }

    private static string? ProblemOf(OAuthToken? token, DateTimeOffset now) =>
        token is null ? $"{nameof(SaslOptions.TokenProvider)} has returned no access token"
        : string.IsNullOrWhiteSpace(token.Value) ? $"{nameof(SaslOptions.TokenProvider)} has returned an empty access token"
        : token.ExpiresAt <= now
            ? $"{nameof(SaslOptions.TokenProvider)} has returned an access token that has expired at {token.ExpiresAt:u}; it is {now:u}"
        : BearerExtensions.ProblemOf(token.Extensions) is { } problem ? $"{nameof(SaslOptions.TokenProvider)}: {problem}"
        : null;

    private Issued Issue(OAuthToken token, IScheduler scheduler)
    {
        DateTimeOffset now = scheduler.Time.GetUtcNow();
        Span<byte> random = stackalloc byte[1];
        scheduler.FillRandom(random);
        TimeSpan life = token.ExpiresAt - now;
        // The broker's clock may be ahead.
        return new Issued(
            token,
            now + options.TokenLogin.RefreshAfter(life, random[0] / (double)byte.MaxValue),
            token.ExpiresAt - (life / 20)
        );
    }

    // Each caller gets an exception of its own, with its own stack trace.
    private static KafkaException AnotherTime(KafkaException failure) =>
        failure is KafkaConnectionException
            ? new KafkaConnectionException(failure.Message, failure)
            : new KafkaException(failure.Code, failure.Message, failure);

    private sealed record Issued(OAuthToken Token, DateTimeOffset RefreshAt, DateTimeOffset UsableUntil);
}
