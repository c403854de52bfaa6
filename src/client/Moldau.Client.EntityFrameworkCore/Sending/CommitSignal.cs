using System.Data.Common;
using System.Threading.Channels;
using Microsoft.EntityFrameworkCore;
using Moldau.Client.EntityFrameworkCore.Adding;

namespace Moldau.Client.EntityFrameworkCore.Sending;

/// <summary>
/// Wakes the relay after a commit with records: in this process, and with PostgreSQL in others. A signal that is lost delays the records
/// until the relay's next poll. Thread-safe.
/// </summary>
internal sealed class CommitSignal(SharedParts parts)
{
    private const string Notify = "NOTIFY moldau_outbox";
    private const string Listen = "LISTEN moldau_outbox";

    private static readonly TimeSpan KeepAlive = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(5);

    private readonly Channel<bool> toRelay = Channel.CreateBounded<bool>(1);
    private readonly Channel<bool> toOthers = Channel.CreateBounded<bool>(1);
    private bool hasCommit;

    /// <summary>Gets or sets whether the active relay is in this process.</summary>
    public bool IsRelayHere { get; set; }

    /// <summary>Arranges the signal for a transaction of ADO.NET, which has no event for its commit.</summary>
    public async Task ExpectAsync(DbContext db, DbTransaction transaction, CancellationToken cancellation)
    {
        if (!Database.IsPostgres(db))
        {
            _ = WatchAsync(transaction);
            return;
        }

        await using DbCommand command = PlainCommands.CommandIn(transaction);
        command.CommandText = Notify;
        await command.ExecuteNonQueryAsync(cancellation);
    }

    public void Committed()
    {
        WakeRelay();
        if (!IsRelayHere)
            toOthers.Writer.TryWrite(true);
    }

    /// <summary>Waits for a commit since the last call, at most for a time, and returns whether there was one.</summary>
    public async Task<bool> WaitAsync(TimeSpan time, CancellationToken cancellation)
    {
        await using ITimer timer = parts.Time.CreateTimer(_ => toRelay.Writer.TryWrite(true), null, time, Timeout.InfiniteTimeSpan);
        await toRelay.Reader.ReadAsync(cancellation);
        return Interlocked.Exchange(ref hasCommit, false);
    }

    /// <summary>
    /// Waits for commits, and notifies the other instances once for all of them. A NOTIFY in each transaction would serialize the commits of
    /// the whole server.
    /// </summary>
    public async Task NotifyAsync(CancellationToken cancellation)
    {
        await toOthers.Reader.ReadAsync(cancellation);
        try
        {
            await parts.Database.RunAsync(db => db.Database.ExecuteSqlRawAsync(Notify, cancellation));
        }
        catch
        {
            toOthers.Writer.TryWrite(true);
            throw;
        }
    }

    /// <summary>Passes notifications on to the relay, while it is active here. Holds a connection meanwhile.</summary>
    /// <param name="works">Called whenever the connection has proved to work.</param>
    public Task ListenAsync(Action works, CancellationToken cancellation) =>
        parts.Database.RunAsync(async db =>
        {
            await db.Database.OpenConnectionAsync(cancellation);
            DbConnection connection = db.Database.GetDbConnection();
            // By reflection, so that the package does not depend on Npgsql.
            var wait = connection
                .GetType()
                .GetMethod("WaitAsync", [typeof(TimeSpan), typeof(CancellationToken)])
                ?.CreateDelegate<Func<TimeSpan, CancellationToken, Task<bool>>>(connection)
                ?? throw new NotSupportedException($"{connection.GetType()} cannot wait for notifications");
            for (bool isNotified = false; IsRelayHere; isNotified = await wait(KeepAlive, cancellation))
            {
                // Repeated after a silence, which finds a connection that has vanished.
                if (!isNotified)
                    await db.Database.ExecuteSqlRawAsync(Listen, cancellation);
                WakeRelay();
                works();
            }

            return true;
        });

    private void WakeRelay()
    {
        Volatile.Write(ref hasCommit, true);
        toRelay.Writer.TryWrite(true);
    }

    // A transaction has no connection once it has ended.
    private async Task WatchAsync(DbTransaction transaction)
    {
        long began = parts.Time.GetTimestamp();
        while (transaction.Connection is not null && parts.Time.GetElapsedTime(began) < KeepAlive)
            await parts.Client.Scheduler.Delay(WatchInterval, CancellationToken.None);
        Committed();
    }
}
