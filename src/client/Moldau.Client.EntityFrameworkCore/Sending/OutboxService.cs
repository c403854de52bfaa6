using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;
using Moldau.Client.EntityFrameworkCore.Adding;
using Moldau.Client.EntityFrameworkCore.Tables;
using Moldau.Client.Waiting;

namespace Moldau.Client.EntityFrameworkCore.Sending;

/// <summary>Runs the loops of an outbox in an instance. A failure stops neither them nor the host: it is reported, and they try again.</summary>
internal sealed class OutboxService(OutboxParts parts, OutboxMonitor monitor) : BackgroundService
{
    /// <summary>A step deletes these rows and the rest of their last batch.</summary>
    private const int PrunedRows = TableAccess.RowsPerStatement / 2;

    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestBackoff = TimeSpan.FromSeconds(5);

    private readonly RelayLease lease = new(parts);
    private bool isPostgres;

    /// <exception cref="InvalidOperationException">The model lacks the tables, or the relay cannot have a context and a connection of its own.</exception>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await parts.Database.CheckAsync<KafkaOutboxRecord>(nameof(KafkaModelExtensions.AddOutboxTables), mayBeTransient: true);
        string? problem = parts.Database.FindConnectionProblem();
        if (problem is not null && parts.Options.RunsRelay)
            throw new InvalidOperationException($"{problem}. A test that only adds records can set OutboxOptions.RunsRelay to false");
        isPostgres = parts.Database.Run(db =>
        {
            parts.Served.Start(db);
            parts.CheckOptions(db);
            return Database.IsPostgres(db);
        });
        OutboxLookup.Add(parts);
        if (problem is null)
            await base.StartAsync(cancellationToken);
    }

    public override void Dispose()
    {
        OutboxLookup.Remove(parts);
        base.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // Records continue the traces in their headers, and not that in which the host was started.
        Activity.Current = null;
        TimeSpan slowly = parts.Options.LeaseTime / 2;
        List<Task> loops = [RepeatAsync("measuring the backlog", slowly, _ => MeasureAsync(stoppingToken), stoppingToken)];
        if (isPostgres)
            loops.Add(RepeatAsync("notifying the relay", TimeSpan.Zero, _ => parts.Signal.NotifyAsync(stoppingToken), stoppingToken));
        if (parts.Options.RunsRelay)
        {
            loops.Add(RepeatAsync("the relay", parts.StandbyInterval, recovered => RelayAsync(recovered, stoppingToken), stoppingToken));
            loops.Add(RepeatAsync("pruning", slowly, _ => IfActive(PruneAsync), stoppingToken));
            if (isPostgres)
                loops.Add(
                    RepeatAsync(
                        "listening for commits",
                        FirstBackoff,
                        works => IfActive(token => parts.Signal.ListenAsync(works, token)),
                        stoppingToken
                    )
                );
        }

        await Task.WhenAll(loops);
        await ReleaseAsync();

        Task IfActive(Func<CancellationToken, Task> work) => parts.Signal.IsRelayHere ? work(stoppingToken) : Task.CompletedTask;
    }

    private Task MeasureAsync(CancellationToken stopping) =>
        Task.WhenAll(parts.Served.LearnTableAsync(stopping), monitor.MeasureAsync(stopping));

    private async Task ReleaseAsync()
    {
        try
        {
            using var over = new CancellationTokenSource(LongestBackoff, parts.Time);
            await lease.ReleaseAsync(over.Token);
        }
        catch (Exception e)
        {
            parts.Logger.ReleaseFailed(e, parts.Database.Name);
        }
    }

    // A turn that lasts reports its successes with the action that it gets.
    private async Task RepeatAsync(string work, TimeSpan interval, Func<Action, Task> turn, CancellationToken stopping)
    {
        var log = new LogThrottle(parts.Time);
        TimeSpan backoff = FirstBackoff;
        while (!stopping.IsCancellationRequested)
        {
            TimeSpan pause = interval;
            try
            {
                await turn(Recovered);
                Recovered();
            }
            catch (Exception) when (stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                monitor.Failures[work] = e;
                Report(e);
                (pause, backoff) = (backoff, 2 * backoff < LongestBackoff ? 2 * backoff : LongestBackoff);
            }

            await Task.Delay(pause, parts.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        void Recovered()
        {
            monitor.Failures.TryRemove(work, out _);
            log.Reset();
            backoff = FirstBackoff;
        }

        void Report(Exception failure)
        {
            if (!log.ShouldLog())
                return;
            if (failure is RelayStoppedException)
                parts.Logger.RelayStopped(parts.Database.Name, failure.Message);
            else
                parts.Logger.WorkFailed(failure, parts.Database.Name, work);
        }
    }

    private async Task RelayAsync(Action recovered, CancellationToken stopping)
    {
        while (await lease.TryTakeAsync(stopping))
        {
            try
            {
                await RunSessionAsync(recovered, stopping);
            }
            catch (LeaseLostException)
            {
                parts.Logger.LeaseLost(parts.Database.Name);
            }
            catch (Exception) when (lease.IsProlonged)
            {
                // The renewals have led to nothing, and must not keep out an instance that can reach all brokers.
                await ReleaseAsync();
                throw;
            }
        }
    }

    private async Task RunSessionAsync(Action recovered, CancellationToken stopping)
    {
        try
        {
            await new RelaySession(parts, lease, new LeaseKeeper(parts, lease, stopping), stopping).RunAsync(recovered);
        }
        catch (RelayStoppedException e)
        {
            // The mismatch is real only if the lease has lasted: a relay that was frozen compares an old row with its successor's progress.
            await lease.WriteAsync(set => set.SetProperty(row => row.StopReason, e.Message), null, stopping);
            throw;
        }
        finally
        {
            parts.Signal.IsRelayHere = false;
        }
    }

    // Deletes the rows of committed batches in steps, each of which continues in the index where the last one ended.
    private Task PruneAsync(CancellationToken stopping) =>
        parts.Database.RunAsync(async db =>
        {
            long last = await db.Rows<KafkaOutboxRelay>().Select(static relay => relay.Batch).SingleAsync(stopping);
            long end = Math.Min(last - 1, parts.NowMs - (long)parts.Options.KeepSentFor.TotalMilliseconds);
            for (long after = 0, upTo = 0; after < end; after = upTo)
            {
                IQueryable<KafkaOutboxRecord> old = db.Rows<KafkaOutboxRecord>().Where(row => row.Batch > after && row.Batch <= end);
                upTo = await old.OrderBy(static row => row.Batch)
                    .Skip(PrunedRows)
                    .Select(static row => (long?)row.Batch)
                    .FirstOrDefaultAsync(stopping)
                    ?? end;
                await old.Where(row => row.Batch <= upTo).ExecuteDeleteAsync(stopping);
            }

            return true;
        });
}
