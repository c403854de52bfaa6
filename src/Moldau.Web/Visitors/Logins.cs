using Moldau.Client;
using Moldau.Client.Security;
using Moldau.Http;
using Moldau.Protocol;
using Moldau.Protocol.Transport;

namespace Moldau.Web.Visitors;

/// <summary>
/// Keeps who has logged in to the web console or the schema registry: a client as that user for each login, found by a random secret, or by
/// what programs send with each request. A login ends when it was not used for half an hour, and after twelve hours. Only logins that the
/// cluster has accepted are kept, so that strangers cannot displace any. Thread-safe.
/// </summary>
/// <param name="options">How to connect to the cluster, without a user.</param>
/// <param name="create">Creates what is kept for a login.</param>
/// <param name="scheduler">Runs the checks.</param>
/// <param name="stopping">Cancelled when the server stops.</param>
internal sealed class Logins<TUser>(ClientOptions options, UserFactory<TUser> create, IScheduler scheduler, CancellationToken stopping)
    : IAsyncDisposable
    where TUser : class, IClusterUser
{
    private static readonly TimeSpan IdleMax = TimeSpan.FromMinutes(30),
        AgeMax = TimeSpan.FromHours(12),
        // Then the cluster is asked again: passwords change, and only the identity provider can read some tokens.
        UncheckedTime = TimeSpan.FromMinutes(5),
        RequestTime = TimeSpan.FromSeconds(30),
        PauseAfterFailure = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly Dictionary<string, OpenLogin> logins = new(StringComparer.Ordinal);

    // Requests with the same header share a check. Each was begun by a request that waits for it, or for one of the logins.
    private readonly Dictionary<string, Check> checks = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim attempts = new(WebLimits.LoginAttempts);

    /// <summary>Returns who has the secret of a login; null if it is unknown.</summary>
    public TUser? Find(string secret) => FindLogin(secret)?.User;

    /// <summary>Logs in to the cluster. Returns the secret of the login.</summary>
    /// <param name="user">The name of the user.</param>
    /// <param name="identify">Adds what the user has shown to the options of a client.</param>
    /// <exception cref="PageException">The cluster refuses the user.</exception>
    /// <exception cref="KafkaException">The cluster does not answer.</exception>
    public async Task<string> BeginAsync(string user, Func<SaslOptions, SaslOptions> identify)
    {
        string secret = Secret.New(scheduler);
        await AddAsync(new SentLogin(secret, user, identify, ExpiresAt: null), AgeMax);
        return secret;
    }

    /// <summary>
    /// Returns who has sent a request that has his name and password (HTTP Basic) or his access token with it, as programs send them; null
    /// if it has neither. The login is kept for the next request.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="survivesOutage">Whether an earlier check counts for <see cref="ClusterQuestion.OutageTime"/> while the cluster is
    /// away.</param>
    /// <exception cref="PageException">The header is damaged, or the cluster refuses the user.</exception>
    /// <exception cref="KafkaException">The cluster does not answer.</exception>
    public async Task<TUser?> FindByHeaderAsync(HttpRequest request, bool survivesOutage = false)
    {
        if (SentLogin.Read(request, scheduler.Time) is not { } sent)
            return null;
        OpenLogin? known = FindLogin(sent.Id);
        if (known is not null && (sent.ExpiresAt is not null || scheduler.Time.GetElapsedTime(known.BegunAt) < UncheckedTime))
            return known.User;
        Check check = CheckOnce(sent);
        // Looked up again, because a refusal removes the login before it is reported.
        if (known is not null && survivesOutage && await check.Question.IsUnansweredAsync() && FindLogin(sent.Id) is { } confirmed)
            return confirmed.User;
        return await check.User;
    }

    /// <summary>Ends the login with a secret.</summary>
    public void End(string secret) => Remove(secret)?.End(scheduler, TimeSpan.Zero);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        OpenLogin[] left;
        lock (gate)
        {
            left = [.. logins.Values];
            logins.Clear();
        }

        foreach (OpenLogin login in left)
            await login.DisposeAsync();
    }

    private OpenLogin? FindLogin(string id)
    {
        long now = scheduler.Time.GetTimestamp();
        EndOld(now);
        lock (gate)
        {
            if (logins.TryGetValue(id, out OpenLogin? found))
                found.UsedAt = now;
            return found;
        }
    }

    private OpenLogin? Remove(string id)
    {
        lock (gate)
            return logins.Remove(id, out OpenLogin? removed) ? removed : null;
    }

    private Check CheckOnce(SentLogin sent)
    {
        lock (gate)
        {
            if (checks.TryGetValue(sent.Id, out Check? running))
                return running;
            Task<TUser> user = CheckAsync();
            return checks[sent.Id] = new Check(user, new ClusterQuestion(user, scheduler));
        }

        async Task<TUser> CheckAsync()
        {
            // Leaves the lock.
            await Task.Yield();
            try
            {
                return await AddAsync(sent, sent.ExpiresAt is null ? ClusterQuestion.OutageTime : AgeMax);
            }
            finally
            {
                EndCheck(sent.Id);
            }
        }
    }

    // Not in the finally block itself: there the trimmer removes the release of the lock (docs/adr/0006).
    private void EndCheck(string id)
    {
        lock (gate)
            checks.Remove(id);
    }

    private async Task<TUser> AddAsync(SentLogin sent, TimeSpan lifetime)
    {
        OpenLogin login;
        try
        {
            login = await ConnectAsync(sent, lifetime);
        }
        catch (KafkaException e) when (e.Code is ErrorCode.SaslAuthenticationFailed or ErrorCode.UnsupportedSaslMechanism)
        {
            Remove(sent.Id)?.End(scheduler, RequestTime);
            await scheduler.Delay(PauseAfterFailure, stopping);
            throw new PageException(403, $"The cluster refuses this login: {e.Message}");
        }

        OpenLogin? displaced;
        lock (gate)
        {
            if (!logins.Remove(sent.Id, out displaced) && logins.Count >= WebLimits.Logins)
                logins.Remove(LeastNeeded(), out displaced);
            logins.Add(sent.Id, login);
        }

        displaced?.End(scheduler, RequestTime);
        return login.User;
    }

    // A user who logs in again and again displaces his own logins, and not those of others.
    private string LeastNeeded()
    {
        Dictionary<string, int> counts = new(logins.Values.CountBy(static each => each.Name));
        return logins.MinBy(each => (-counts[each.Value.Name], each.Value.UsedAt)).Key;
    }

    private async Task<OpenLogin> ConnectAsync(SentLogin sent, TimeSpan lifetime)
    {
        ClientOptions own = options with { Security = options.Security with { Sasl = sent.Identify(options.Security.Sasl) } };
        // Strangers must not pile up requests while the cluster does not answer.
        if (!await attempts.WaitAsync(options.OperationTimeout, stopping))
            throw new KafkaTimeoutException($"earlier logins have not ended within {options.OperationTimeout.TotalSeconds:0} s");
        OpenLogin? login = null;
        try
        {
            var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            login = new OpenLogin(sent.User, create(sent.User, own, Find(sent.Id), ending.Token), ending)
            {
                Lifetime = lifetime,
                ExpiresAt = sent.ExpiresAt,
            };
            await login.User.Client.ConnectAsync(stopping);
            login.BegunAt = login.UsedAt = scheduler.Time.GetTimestamp();
            return login;
        }
        catch (Exception) when (login is not null)
        {
            await login.DisposeAsync();
            throw;
        }
        finally
        {
            attempts.Release();
        }
    }

    private void EndOld(long now)
    {
        KeyValuePair<string, OpenLogin>[] ended;
        DateTimeOffset date = scheduler.Time.GetUtcNow();
        lock (gate)
        {
            ended =
            [
                .. logins.Where(each =>
                    scheduler.Time.GetElapsedTime(each.Value.UsedAt, now) > IdleMax
                    || scheduler.Time.GetElapsedTime(each.Value.BegunAt, now) > each.Value.Lifetime
                    || each.Value.ExpiresAt <= date
                ),
            ];
            foreach ((string id, _) in ended)
                logins.Remove(id);
        }

        foreach ((_, OpenLogin login) in ended)
            login.End(scheduler, RequestTime);
    }

    private sealed record Check(Task<TUser> User, ClusterQuestion Question);

    private sealed class OpenLogin(string name, TUser user, CancellationTokenSource ending) : IAsyncDisposable
    {
        public string Name => name;

        public TUser User => user;

        /// <summary>Gets or sets when the cluster has accepted the login.</summary>
        public long BegunAt { get; set; }

        public long UsedAt { get; set; }

        public TimeSpan Lifetime { get; init; }

        /// <summary>Gets when the access token of the login expires; null if it has none.</summary>
        public DateTimeOffset? ExpiresAt { get; init; }

        /// <summary>Closes the client without waiting for it.</summary>
        /// <param name="scheduler">Closes it.</param>
        /// <param name="pause">How long requests in progress can still use it.</param>
        public void End(IScheduler scheduler, TimeSpan pause) => _ = scheduler.Start("end of a login", async () =>
            {
                await scheduler.PauseAsync(pause, ending.Token);
                await DisposeAsync();
            });

        public async ValueTask DisposeAsync()
        {
            ending.Cancel();
            await user.DisposeAsync();
            ending.Dispose();
        }
    }
}
