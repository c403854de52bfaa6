using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Security.Sasl;

namespace Moldau.Client.Connections;

/// <summary>
/// Keeps a connection logged in. If the broker limits the session, the client logs in again before it ends (KIP-368). Other requests wait
/// meanwhile, because Kafka's brokers would refuse them. Access tokens are renewed in time as long as a session exists.
/// </summary>
internal sealed class SaslSession : IDisposable
{
    // As Kafka's clients: between 85 and 95 percent of the session, so that the connections of many clients do not log in at the same time.
    private const double EarliestPart = 0.85,
        PartRange = 0.10;

    private readonly KafkaConnection connection;
    private readonly SaslLogin login;
    private readonly IScheduler scheduler;
    private readonly ITimer timer;
    private readonly ITimer tokenTimer;

    public SaslSession(KafkaConnection connection, SaslLogin login, IScheduler scheduler)
    {
        this.connection = connection;
        this.login = login;
        this.scheduler = scheduler;
        timer = scheduler.Time.CreateTimer(
            static self => ((SaslSession)self!).Renew(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        tokenTimer = scheduler.Time.CreateTimer(
            static self => ((SaslSession)self!).KeepToken(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    /// <summary>Logs in.</summary>
    /// <exception cref="KafkaException">The login has failed.</exception>
    public async Task BeginAsync(CancellationToken cancellation)
    {
        // Other requests do not wait for a new access token.
        ISaslClient exchange = await login.PrepareAsync(cancellation);
        using var owned = exchange as IDisposable;
        await connection.RunAloneAsync(async () =>
        {
            if (await login.RunAsync(exchange, cancellation) is not { } lifetime)
                return;
            Span<byte> random = stackalloc byte[1];
            scheduler.FillRandom(random);
            timer.Change(lifetime * (EarliestPart + (PartRange * random[0] / byte.MaxValue)), Timeout.InfiniteTimeSpan);
        });
        KeepToken();
    }

    public void Dispose()
    {
        timer.Dispose();
        tokenTimer.Dispose();
    }

    private void KeepToken()
    {
        if (!connection.IsClosed)
            tokenTimer.Change(login.RenewTokenIfDue(), Timeout.InfiniteTimeSpan);
    }

    private void Renew() => _ = scheduler.Start("SASL session", async () =>
        {
            try
            {
                await BeginAsync(CancellationToken.None);
            }
            catch (Exception failure) when (failure is not InvariantViolationException)
            {
                // Retriable: a broker refuses another principal only within a session, and the next request opens a new connection.
                if (!connection.IsClosed)
                    login.Logger.SessionNotRenewed(failure.Message);
                connection.Fail(new KafkaConnectionException($"the re-authentication has failed: {failure.Message}", failure));
            }
        });
}
