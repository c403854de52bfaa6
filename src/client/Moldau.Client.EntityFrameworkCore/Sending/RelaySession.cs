using Microsoft.EntityFrameworkCore;
using Moldau.Client.Admin;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Sending;

/// <summary>
/// Sends the outbox from the taking of the lease until the first failure or switch of the transactional id. It stamps rows with a batch
/// number, and commits them together with the <see cref="Progress"/> in one Kafka transaction. Nothing is repeated here: the next session
/// finds out what has happened (docs/design/consumers.md#outbox).
/// </summary>
internal sealed class RelaySession(OutboxParts parts, RelayLease lease, LeaseKeeper keeper, CancellationToken cancellation)
{
    private const int BatchRows = TableAccess.RowsPerStatement;
    private const int BatchBytes = 2 * 1024 * 1024;

    /// <summary>How long after its last records an idle relay confirms them, which takes them out of the backlog.</summary>
    private static readonly TimeSpan ConfirmAfter = TimeSpan.FromMilliseconds(250);

    private readonly KafkaOutboxRelay relay = lease.Row;
    private readonly ParkedKeys parked = new(parts, lease, keeper, cancellation);
    private readonly SpareId spare = new(parts, lease, keeper, cancellation);
    private long selectedAt;

    /// <param name="sent">Called after each batch.</param>
    /// <exception cref="RelayStoppedException">Database and cluster do not match.</exception>
    /// <exception cref="LeaseLostException">The lease has ended.</exception>
    public async Task RunAsync(Action sent)
    {
        await CheckSnapshotsAsync();
        string relayId = parts.Options.RelayId ?? relay.RelayId;
        // Until its first batch a relay has no history that another id would leave behind.
        if (relayId != relay.RelayId && !relay.IsResumed && relay.Token != Guid.Empty)
            throw new RelayStoppedException(
                $"its id is '{relayId}', but the database has sent its records as '{relay.RelayId}'. If it is a copy, or the id was changed on purpose, call OutboxAdmin.ResumeAsync"
            );
        relay.RelayId = relayId;
        var topic = new ProgressTopic(parts.Client, relayId);
        await using var sender = new BatchSender(parts, relayId, relay.Token);
        Progress committed = await keeper.RunAsync("the start of the relay in Kafka", FenceAsync);
        await ContinueFromAsync(committed);
        parts.Signal.IsRelayHere = true;
        parts.Logger.RelayActive(parts.Database.Name, relayId);
        await RelayUnlessBlockedAsync(sender, isLastSent: committed.Token == BatchToken.Plain(relay.Token), sent);

        async Task<Progress> FenceAsync(CancellationToken token)
        {
            // Open and aborted records count here: each was in its database before it was written, and this check must not fence or wait.
            Check(await topic.ReadLastAsync(IsolationLevel.ReadUncommitted, token));
            await topic.CreateIfMissingAsync(token);
            await sender.FenceAsync(token);
            return Check(await topic.ReadLastAsync(IsolationLevel.ReadCommitted, token));
        }
    }

    // With locks instead of row versions, a selection waits for each open transaction, and can pass a row but return a later one of its key.
    private async Task CheckSnapshotsAsync()
    {
        const string Query = "SELECT is_read_committed_snapshot_on AS [Value] FROM sys.databases WHERE name = DB_NAME()";
        if (
            await parts.Database.RunAsync(async db =>
                Database.IsSqlServer(db) && !await db.Database.SqlQueryRaw<bool>(Query).SingleAsync(cancellation)
            )
        )
            throw new RelayStoppedException(
                "it needs row versioning to keep the order of records. Run ALTER DATABASE CURRENT SET READ_COMMITTED_SNAPSHOT ON, and it continues by itself"
            );
    }

    private Progress Check(Progress progress) =>
        !relay.IsResumed && progress.MismatchWith(relay) is { } reason ? throw new RelayStoppedException(reason) : progress;

    // The write also proves that the lease has lasted until after the fencing, so that no successor was fenced and is still sending.
    private async Task ContinueFromAsync(Progress committed)
    {
        bool adopts = relay.IsResumed && committed.Token != BatchToken.Plain(relay.Token);
        long firstUnsent = committed.DatabaseId == relay.DatabaseId ? Math.Min(committed.Batch + 1, relay.Batch) : relay.Batch;
        (long batch, Guid token) = adopts
            ? (Math.Max(relay.Batch, committed.Batch), BatchToken.Like(relay.Token, committed.Token))
            : (relay.Batch, relay.Token);
        int requeued = await lease.WriteAsync(
            set =>
                set.SetProperty(row => row.RelayId, relay.RelayId)
                    .SetProperty(row => row.Batch, batch)
                    .SetProperty(row => row.Token, token)
                    .SetProperty(row => row.IsResumed, false)
                    .SetProperty(row => row.StopReason, (string?)null),
            adopts ? rows => rows.Where(row => row.Batch > 0 && row.Batch >= firstUnsent).RequeueAsync(cancellation) : null,
            cancellation
        );
        (relay.Batch, relay.Token) = (batch, token);
        if (relay.IsResumed)
            parts.Logger.RelayResumed(parts.Database.Name, requeued);
        await parked.LoadAsync();
    }

    private async Task RelayUnlessBlockedAsync(BatchSender sender, bool isLastSent, Action sent)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task? firstIdIsFree = BatchToken.IsSpare(relay.Token) ? spare.WaitForFirstAsync(over.Token) : null;
        try
        {
            if (!isLastSent)
                await SendAsync(sender);
            await RelayAsync(sender, firstIdIsFree, sent);
            await spare.SwitchAsync();
        }
        catch (BatchBlockedException)
        {
            await sender.DisposeAsync();
            if (!await spare.TryLeaveBlockedAsync())
                throw;
        }
        finally
        {
            over.Cancel();
            await (firstIdIsFree ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // An empty batch confirms the one before it, and renews the lease. It also moves the cluster on, so that a copy of the database is behind
    // by the time that it sees the lease expire.
    private async Task RelayAsync(BatchSender sender, Task? until, Action sent)
    {
        List<Candidate> selection = [];
        parts.Signal.Committed();
        while (until is not { IsCompletedSuccessfully: true })
        {
            int next = 0;
            do
            {
                next = await StampAsync(selection, next);
                await SendAsync(sender);
                sent();
            } while (next < selection.Count);

            if (selection.Count == RelayQueries.SelectionRows)
                parts.Signal.Committed();
            await parked.ReleaseAsync();
            selection = await WaitForRowsAsync(selection.Count > 0 ? ConfirmAfter : parts.Options.LeaseTime / 4);
        }
    }

    // Selects after each commit and at each poll. Returns no rows when the time is over.
    private async Task<List<Candidate>> WaitForRowsAsync(TimeSpan time)
    {
        long began = parts.Time.GetTimestamp();
        for (TimeSpan left = time; left > TimeSpan.Zero; left = time - parts.Time.GetElapsedTime(began))
        {
            var wait = TimeSpan.FromMilliseconds(Math.Ceiling(Math.Clamp(UntilPoll().TotalMilliseconds, 0, left.TotalMilliseconds)));
            if (!await parts.Signal.WaitAsync(wait, cancellation) && UntilPoll() > TimeSpan.Zero)
                continue;
            selectedAt = parts.Time.GetTimestamp();
            if (await parts.Database.RunAsync(db => RelayQueries.SelectAsync(db, parts.NowMs, cancellation)) is { Count: > 0 } selection)
                return selection;
        }

        return [];

        TimeSpan UntilPoll() => parts.Options.PollInterval - parts.Time.GetElapsedTime(selectedAt);
    }

    // Forms the next batch, and returns the index of the first candidate after it.
    private async Task<int> StampAsync(List<Candidate> selection, int first)
    {
        (List<long> sending, List<long> held) = ([], []);
        int next = first;
        for (long bytes = 0; next < selection.Count && next - first < BatchRows && bytes < BatchBytes; bytes += selection[next++].Bytes)
            (parked.Contains(selection[next].KeyHash) ? held : sending).Add(selection[next].Id);
        // The number is also the time, by which sent rows are pruned, and which tells an operator how far a restore went back.
        (long batch, Guid previous) = (Math.Max(relay.Batch + 1, parts.NowMs), relay.Token);
        Guid token = BatchToken.Like(previous, Guid.CreateVersion7());
        await lease.WriteAsync(
            set =>
                set.SetProperty(row => row.Batch, batch)
                    .SetProperty(row => row.Token, token)
                    .SetProperty(row => row.PreviousToken, previous),
            next == first
                ? null
                : async rows =>
                    await rows.MoveAsync(sending, batch, null, cancellation)
                    + await rows.MoveAsync(held, KafkaOutboxRecord.Parked, null, cancellation),
            cancellation
        );
        (relay.Batch, relay.Token, relay.PreviousToken) = (batch, token, previous);
        return next;
    }

    private async Task SendAsync(BatchSender sender)
    {
        while (true)
        {
            List<KafkaOutboxRecord> rows = await parts.Database.RunAsync(db => RelayQueries.ReadAsync(db, relay.Batch, cancellation));
            Dictionary<long, string> refused = await keeper.RunAsync(
                "the sending of a batch to Kafka",
                token => sender.SendAsync(rows, Progress.Of(relay), token),
                sender.ThrowIfBlocked
            );
            if (refused.Count == 0)
                return;
            await parked.ParkAsync(rows, refused);
            await lease.RenewAsync(cancellation);
        }
    }
}
