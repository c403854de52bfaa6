using Moldau.Client;
using Moldau.Client.Security;
using Moldau.Http;
using Moldau.Runtime;

namespace Moldau.Web.Visitors;

/// <summary>
/// Keeps who has logged in to the web console or the schema registry: a client as that user for each login, found by a random secret, or by
/// what programs send with each request. A login counts only if the cluster has accepted its credentials within the last minute. It ends
/// when the cluster refuses them, when it was not used for half an hour, and with a secret after twelve hours. Only logins that the cluster
/// has accepted are kept, so that strangers cannot displace any. Thread-safe.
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
        // From the first age on a request begins a check, and from the second one on it waits for the result.
        CheckAge = TimeSpan.FromSeconds(30),
        UncheckedMax = TimeSpan.FromMinutes(1),
        RequestTime = TimeSpan.FromSeconds(30),
        PauseAfterFailure = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly Dictionary<string, OpenLogin> logins = new(StringComparer.Ordinal);

    // Requests with the same login share a check. Each was begun by a request that waits for it, or for one of the logins.
    private readonly Dictionary<string, Check> checks = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim attempts = new(WebLimits.LoginAttempts);
    private readonly CredentialCheck credentials = new(options, scheduler.Time);

    /// <summary>Returns who has the secret of a login, without a check; null if it is unknown. Grants no access.</summary>
    public TUser? Find(string secret) => FindLogin(secret)?.User;

    /// <summary>Returns whether the login with a secret still counts.</summary>
    /// <exception cref="KafkaException">The cluster or the identity provider does not answer.</exception>
    public async Task<bool> ConfirmAsync(string secret)
    {
        if (FindLogin(secret) is not { } known)
            return false;
        try
        {
            await ConfirmAsync(known, survivesOutage: false);
            return true;
        }
        catch (PageException)
        {
            return false;
        }
    }

    /// <summary>Logs in to the cluster. Returns the secret of the login.</summary>
    /// <param name="user">The name of the user.</param>
    /// <param name="identify">Adds what the user has shown to the options of a client. Called again for each check.</param>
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
        return await (
            FindLogin(sent.Id) is { } known
                ? ConfirmAsync(known, survivesOutage)
                : CheckOnce(sent.Id, () => AddAsync(sent, TimeSpan.MaxValue)).User
        );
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

    private async Task<TUser> ConfirmAsync(OpenLogin login, bool survivesOutage)
    {
        TimeSpan age = scheduler.Time.GetElapsedTime(login.ConfirmedAt);
        if (age < CheckAge)
            return login.User;
        Check check = CheckOnce(login.Sent.Id, () => CheckAgainAsync(login));
        if (age < UncheckedMax)
            return login.User;
        bool isExcused = survivesOutage && age < ClusterQuestion.OutageTime && await check.Question.IsUnansweredAsync();
        // Looked up again, because a refusal removes the login before it is reported.
        return isExcused && FindLogin(login.Sent.Id) == login ? login.User : await check.User;
    }

    private Check CheckOnce(string id, Func<Task<TUser>> check)
    {
        lock (gate)
        {
            if (checks.TryGetValue(id, out Check? running))
                return running;
            Task<TUser> user = CheckAsync();
            _ = ObserveAsync(user);
            return checks[id] = new Check(user, new ClusterQuestion(user, scheduler));
        }

        async Task<TUser> CheckAsync()
        {
            // Leaves the lock.
            await Task.Yield();
            try
            {
                return await check();
            }
            finally
            {
                lock (gate)
                    checks.Remove(id);
            }
        }
    }

    // No request may be waiting for a check that fails. The next one begins another check, and reports its failure.
    private static async Task ObserveAsync(Task check) =>
        await check.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    // Does not wait for a place among the attempts, which strangers can occupy. There is at most one check for each login.
    private async Task<TUser> CheckAgainAsync(OpenLogin login)
    {
        long askedAt = scheduler.Time.GetTimestamp();
        try
        {
            await credentials.RunAsync(OptionsOf(login.Sent).Security, login.User.KnownBrokers, stopping);
        }
        catch (KafkaException e) when (CredentialCheck.IsRefusal(e))
        {
            Remove(login.Sent.Id)?.End(scheduler, RequestTime);
            throw Refused(e);
        }

        login.ConfirmedAt = askedAt;
        return login.User;
    }

    private async Task<TUser> AddAsync(SentLogin sent, TimeSpan lifetime)
    {
        OpenLogin login;
        try
        {
            login = await ConnectAsync(sent, lifetime);
        }
        catch (KafkaException e) when (CredentialCheck.IsRefusal(e))
        {
            await scheduler.Delay(PauseAfterFailure, stopping);
            throw Refused(e);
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

    private static PageException Refused(KafkaException refusal) => new(403, $"The cluster refuses this login: {refusal.Message}");

    private ClientOptions OptionsOf(SentLogin sent) =>
        options with
        {
            Security = options.Security with { Sasl = sent.Identify(options.Security.Sasl) },
            RetriesLogins = false,
        };

    // A user who logs in again and again displaces his own logins, and not those of others.
    private string LeastNeeded()
    {
        Dictionary<string, int> counts = new(logins.Values.CountBy(static each => each.Sent.User));
        return logins.MinBy(each => (-counts[each.Value.Sent.User], each.Value.UsedAt)).Key;
    }

    private async Task<OpenLogin> ConnectAsync(SentLogin sent, TimeSpan lifetime)
    {
        ClientOptions own = OptionsOf(sent);
        // Strangers must not pile up requests while the cluster does not answer.
        if (!await attempts.WaitAsync(options.OperationTimeout, stopping))
            throw new KafkaTimeoutException($"earlier authentications have not ended within {options.OperationTimeout.TotalSeconds:0} s");
        OpenLogin? login = null;
        try
        {
            var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            login = new OpenLogin(sent, create(sent.User, own, ending.Token), ending)
            {
                Lifetime = lifetime,
                ConfirmedAt = scheduler.Time.GetTimestamp(),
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
                    || each.Value.Sent.ExpiresAt <= date
                ),
            ];
            foreach ((string id, _) in ended)
                logins.Remove(id);
        }

        foreach ((_, OpenLogin login) in ended)
            login.End(scheduler, RequestTime);
    }

    private sealed record Check(Task<TUser> User, ClusterQuestion Question);

    private sealed class OpenLogin(SentLogin sent, TUser user, CancellationTokenSource ending) : IAsyncDisposable
    {
        public SentLogin Sent => sent;

        public TUser User => user;

        public long BegunAt { get; set; }

        /// <summary>Gets or sets when the last successful check of the credentials began.</summary>
        public long ConfirmedAt { get; set; }

        public long UsedAt { get; set; }

        public TimeSpan Lifetime { get; init; }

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
