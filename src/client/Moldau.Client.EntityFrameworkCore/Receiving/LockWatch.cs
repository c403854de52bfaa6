using Microsoft.EntityFrameworkCore;

namespace Moldau.Client.EntityFrameworkCore.Receiving;

/// <summary>
/// Asks PostgreSQL whether a slow statement of a handler waits for a lock. Its timeout does not tell, and afterwards the lock may be gone.
/// Thread-safe.
/// </summary>
internal sealed class LockWatch(SharedParts parts) : IDisposable
{
    // By user and age instead of by process id, which a pooler hides.
    private const string Waiters = """
        SELECT count(*) AS "Value" FROM pg_stat_activity
        WHERE datname = current_database() AND usename = session_user AND wait_event_type = 'Lock'
            AND clock_timestamp() - query_start > {0} * 0.8
        """;

    private static readonly TimeSpan FirstLook = TimeSpan.FromMilliseconds(400);

    private readonly Lock gate = new();
    private ITimer? timer;
    private Statement? running;
    private Statement? last;

    /// <summary>Returns whether the last statement has waited for a lock; null if it has ended before anybody could look.</summary>
    public async Task<bool?> HasWaitedAsync(CancellationToken cancellation)
    {
        Statement? statement;
        lock (gate)
            statement = last;
        await (statement?.Look ?? Task.CompletedTask).WaitAsync(cancellation);
        return statement?.HasWaited;
    }

    public void OnExecuting()
    {
        lock (gate)
        {
            running = last = new Statement(parts.Time.GetTimestamp());
            timer ??= parts.Time.CreateTimer(static watch => ((LockWatch)watch!).OnSlow(), this, FirstLook, FirstLook);
        }
    }

    public void OnEnded()
    {
        lock (gate)
            running = null;
    }

    public void Dispose()
    {
        lock (gate)
        {
            running = null;
            timer?.Dispose();
        }
    }

    private void OnSlow()
    {
        lock (gate)
        {
            if (running is not { HasWaited: not true, Look.IsCompleted: true } statement)
                return;
            TimeSpan age = parts.Time.GetElapsedTime(statement.BeganAt);
            if (age < statement.NextLook)
                return;
            statement.NextLook = 2 * age;
            statement.Look = parts.Client.Scheduler.Start("look for a lock", () => LookAsync(statement, age));
        }
    }

    private async Task LookAsync(Statement statement, TimeSpan age)
    {
        try
        {
            bool waits = await parts.Database.RunAsync(db => db.Database.SqlQueryRaw<long>(Waiters, age).SingleAsync()) > 0;
            // A look that comes too late proves nothing.
            lock (gate)
                statement.HasWaited = waits || statement == running ? waits : statement.HasWaited;
        }
        catch (Exception)
        {
            // The evidence stays as it is. If the database fails, the probe after the statement reports that.
        }
    }

    private sealed class Statement(long beganAt)
    {
        public long BeganAt => beganAt;

        public TimeSpan NextLook { get; set; } = FirstLook / 2;

        public Task Look { get; set; } = Task.CompletedTask;

        public bool? HasWaited { get; set; }
    }
}
