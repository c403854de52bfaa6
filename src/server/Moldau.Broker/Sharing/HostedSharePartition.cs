using Moldau.Broker.Coordination.Sharing;
using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Sharing;

/// <summary>
/// Represents a share partition on the leader of the partition: writes the changes of its state to the share coordinator, and ends locks and
/// waits in time. Thread-safe: a lock guards the state, and is never held during a write or an await.
/// </summary>
/// <remarks>
/// Ends when this node does not lead any more, when the coordinator has another state (<see cref="ShareStateLease"/>), and when the
/// group has neither members nor waiting records here. The next fetch loads it again.
/// </remarks>
internal sealed class HostedSharePartition(
    SharePartitionKey key,
    IPartition log,
    SharePartitionLoader loader,
    ShareStateClient states,
    ShareGroupSettings settings,
    DeadLetterQueue deadLetters,
    ShareLossLog losses,
    IScheduler scheduler
)
{
    /// <summary>How long a confirmation delays fetches. After that they go on with their other partitions.</summary>
    private const int ConfirmationWaitMs = 500;

    private readonly Lock gate = new();
    private readonly LeaderEpoch leaderEpoch = log.Leadership.Epoch;
    private readonly Dictionary<long, List<TaskCompletionSource<ErrorCode>>> awaitingWrite = [];
    private readonly WorkCounter work = new();
    private readonly long created = scheduler.Time.GetTimestamp();
    private readonly ShareTierReads tier = new(log);
    private readonly WakeUpRelay logChanges = new(log.Watchers);
    private SharePartition? partition;
    private ShareStateLease? lease;
    private (Task<ErrorCode> Outcome, long AskedMs)? confirmation;
    private volatile DeadLetterCopier? copier;
    private ITimer? expiry;
    private long expiresAtMs = long.MaxValue;
    private bool isReading,
        isContended,
        isWithheld;
    private volatile bool hasEnded;

    public SharePartitionKey Key => key;

    public IPartition Log => log;

    /// <summary>Gets the number of records whose lock has expired.</summary>
    public long ExpiredLocks { get; private set; }

    /// <summary>Gets the fetches that wait until records become free or arrive from the tier, or for the end of the load.</summary>
    public Watchers Watchers => tier.Watchers;

    /// <summary>Gets whether no member can get a record before the <see cref="Watchers"/> are woken.</summary>
    public bool IsDrained => IsLoaded && !HasEnded && !HasRecords();

    /// <summary>Gets why dead letters wait; null if their last write has not failed.</summary>
    public DeadLetterFailure? DeadLetterFailure => copier?.Failure;

    /// <summary>Gets the number of records that have to be copied to the dead letter queue.</summary>
    public long WaitingDeadLetters => FindDeadLetters().Sum(static batch => batch.LastOffset - batch.FirstOffset + 1);

    /// <summary>Gets the number of records that wait for the end of their back-off.</summary>
    public long WaitingRecords
    {
        get
        {
            lock (gate)
                return partition?.WaitingRecords ?? 0;
        }
    }

    /// <summary>Gets the error of the load that a fetch has to be told.</summary>
    public ErrorCode LoadError { get; private set; }

    /// <summary>Gets whether the share partition has to be replaced by a new one.</summary>
    public bool HasEnded => hasEnded || log.Writer.CommitOf(0, leaderEpoch) == ErrorCode.NotLeaderOrFollower;

    /// <summary>Gets whether the state is there, so that records can be read.</summary>
    public bool IsLoaded
    {
        get
        {
            lock (gate)
                return partition is not null;
        }
    }

    // Not the wall clock: locks last as long as members expect, also if somebody sets it.
    private long NowMs => (long)scheduler.Time.GetElapsedTime(created).TotalMilliseconds;

    private ShareLimits Limits => settings.Of(key.GroupId).Limits;

    /// <summary>Lets the next change of the log wake the <see cref="Watchers"/> too.</summary>
    public void WatchLog() => logChanges.Arm(Watchers);

    /// <summary>Loads the state. Fetches wait until then.</summary>
    public async Task LoadAsync()
    {
        long askedMs = NowMs;
        LoadedSharePartition loaded = await loader.LoadAsync(key, log, leaderEpoch);
        Change(() =>
        {
            LoadError = loaded.Error;
            // It may have ended during the load, and stays so.
            hasEnded |= loaded.Partition is null;
            if (!hasEnded)
            {
                (partition, lease) = (loaded.Partition, new ShareStateLease(loaded.State));
                lease.Renew(lease.Saved, askedMs, NowMs);
                losses.Watch(key.GroupId);
                partition!.LogStartMoved(log.LogStartOffset);
            }
        });
        // The start may be later than in the state, from which the lag is computed.
        Changed();
        CopyDeadLetters();
    }

    /// <summary>
    /// Has the coordinator confirm the state if the lease needs that. Completes at once unless there are records that need the answer, and
    /// otherwise when it is there, or has kept fetches waiting for too long.
    /// </summary>
    public Task ConfirmAsync() =>
        Confirm() is { } running && IsLeaseEnding() && HasRecords() && running.AskedMs + ConfirmationWaitMs - NowMs is > 0 and var leftMs
            ? running.Outcome.EndsWithinAsync(TimeSpan.FromMilliseconds(leftMs), scheduler)
            : Task.CompletedTask;

    /// <summary>Reads records and locks them for a member. Finds none while the state is not confirmed.</summary>
    /// <param name="demand">What the member wants.</param>
    /// <param name="maxBytes">The size from which on no further batch is read.</param>
    /// <param name="threads">The share of the API in the threads that wait for disks.</param>
    public async ValueTask<ShareRead> ReadAsync(ShareFetchDemand demand, int maxBytes, DirectoryThreads threads)
    {
        ShareSettings group = settings.Of(key.GroupId);
        var reader = new ShareLogReader(log, group);
        ShareFetchWindow window;
        lock (gate)
        {
            if (HasEnded || partition?.FindWork(demand.Records, group.Limits) is not { } found || found.First >= reader.End)
                return ShareRead.Nothing;
            isWithheld = lease!.IsOver(NowMs);
            if (isWithheld)
                return ShareRead.Nothing;
            isContended |= isReading;
            if (isReading)
                return ShareRead.Nothing;
            window = found;
            isReading = true;
        }

        ShareRead read = ShareRead.Nothing;
        try
        {
            read = await reader.ReadAsync(window, maxBytes, threads, tier, LogStartMoved, batches =>
                Acquire(demand, window, batches, group)
            );
            return read.Acquired.Any(each => each.Deliveries >= group.Limits.DeliveryLimit) ? read with { HasLastDelivery = true } : read;
        }
        finally
        {
            ReadEnded(read, window);
        }
    }

    /// <summary>Returns how many bytes a member could get, at most.</summary>
    public long AvailableBytes(int records)
    {
        ShareSettings group = settings.Of(key.GroupId);
        ShareFetchWindow? window;
        lock (gate)
            window = partition?.FindWork(records, group.Limits);
        return window is { } found ? new ShareLogReader(log, group).BytesFrom(found.First) : 0;
    }

    /// <summary>Returns the number of records that count towards the group's limit, and that of the ranges in the state.</summary>
    public (long Records, int Ranges) InFlight()
    {
        lock (gate)
            return partition is { } loaded ? (loaded.InFlight(Limits), loaded.RangeCount) : (0, 0);
    }

    /// <summary>Handles what a member says of records. Completes when that is written.</summary>
    public async Task<ErrorCode> AcknowledgeAsync(string member, IReadOnlyList<Acknowledgement> acknowledgements)
    {
        var written = new TaskCompletionSource<ErrorCode>(TaskCreationOptions.RunContinuationsAsynchronously);
        ErrorCode? outcome = Change<ErrorCode?>(() =>
        {
            if (partition is null || hasEnded)
                return ErrorCode.NotLeaderOrFollower;
            ErrorCode error = partition.Acknowledge(NowMs, member, acknowledgements, Limits, out long write);
            if (error != ErrorCode.None || write == 0)
                return error;
            if (!awaitingWrite.TryGetValue(write, out List<TaskCompletionSource<ErrorCode>>? waiting))
                awaitingWrite.Add(write, waiting = []);
            waiting.Add(written);
            return null;
        });
        if (outcome is { } known)
            return known;
        Save();
        return await written.Task;
    }

    /// <summary>Frees the records that a member has locked.</summary>
    public void Release(string member, SessionEnd end) =>
        ChangeAndSave(() =>
        {
            if (partition is null)
                return;
            if (end == SessionEnd.Closed)
                partition.Release(member, Limits);
            else
                partition.Abandon(NowMs, member, Limits);
            ExpireDue();
        });

    /// <summary>Begins to write what has changed, if anything has.</summary>
    public void Save()
    {
        ShareWrite? next = Change(() =>
        {
            ShareWrite? write = TakeWrite();
            if (write is not null)
                work.Begin();
            return write;
        });
        if (next is not null)
            _ = SaveAllAsync(next);
    }

    /// <summary>Completes when no change has to be written, and no record to be copied to the dead letter queue.</summary>
    public async Task SettledAsync()
    {
        // Each causes the other.
        do
        {
            await work.IdleAsync();
            await (copier?.Idle ?? Task.CompletedTask);
        } while (!work.IdleAsync().IsCompleted);
    }

    /// <summary>Has the coordinator confirm the state if the lease needs that. Completes when it has answered.</summary>
    public Task RenewLeaseAsync() => Confirm()?.Outcome ?? Task.CompletedTask;

    /// <summary>Returns the records that have to be copied to the dead letter queue.</summary>
    public IReadOnlyList<DeadRecords> FindDeadLetters()
    {
        lock (gate)
            return HasEnded ? [] : [.. partition?.DeadLetters ?? []];
    }

    /// <summary>Called when records have been copied to the dead letter queue.</summary>
    public void DeadLettersCopied(DeadRecords batch) => ChangeAndSave(() => partition!.DeadLettersCopied(batch));

    /// <summary>Gives up the records that wait for the dead letter queue.</summary>
    public void DropDeadLetters() => ChangeAndSave(() => partition!.DropDeadLetters());

    /// <summary>Tries at once to copy dead letters whose last write has failed.</summary>
    public void RetryDeadLetters()
    {
        if (copier is { Failure: not null } failing)
            failing.Wake();
    }

    /// <summary>Ends the share partition. Acknowledgements that are not written yet fail.</summary>
    public void End()
    {
        List<TaskCompletionSource<ErrorCode>> waiting;
        lock (gate)
        {
            hasEnded = true;
            waiting = [.. awaitingWrite.Values.SelectMany(static each => each)];
            awaitingWrite.Clear();
            expiry?.Dispose();
        }

        _ = copier?.StopAsync();
        tier.Close();
        logChanges.Close();
        foreach (TaskCompletionSource<ErrorCode> each in waiting)
            each.TrySetResult(ErrorCode.NotLeaderOrFollower);
        Watchers.Wake();
    }

    private IReadOnlyList<AcquiredRecords> Acquire(
        ShareFetchDemand demand,
        ShareFetchWindow window,
        FetchedBatches batches,
        ShareSettings group
    ) =>
        Change(() =>
        {
            // Another leader may have given the records to somebody else meanwhile.
            if (HasEnded)
                return [];
            long nowMs = NowMs;
            ExpireAt(nowMs + group.Limits.LockDurationMs);
            return partition!.Acquire(nowMs, demand, window.First, batches.All, group.Limits);
        });

    // A state whose change was interrupted is never written or used again. The next fetch loads it from the coordinator.
    private T Change<T>(Func<T> change)
    {
        lock (gate)
        {
            try
            {
                return change();
            }
            catch
            {
                hasEnded = true;
                throw;
            }
        }
    }

    private void Change(Action change) =>
        Change(() =>
        {
            change();
            return true;
        });

    // Wakes fetches that have found the partition in use. If the read has only passed over aborted records, its own fetch is one of them.
    private void ReadEnded(in ShareRead read, in ShareFetchWindow window)
    {
        bool wakes;
        lock (gate)
        {
            isReading = false;
            wakes = isContended || (read.Acquired.Count == 0 && partition!.FindWork(1, Limits)?.First > window.First);
            isContended = false;
        }

        if (wakes)
            Watchers.Wake();
    }

    private void LogStartMoved(long logStart) => Change(() => partition!.LogStartMoved(logStart));

    // Called under the lock. Losses are reported before they are written: a crash between the two repeats the report, and does not lose it.
    private ShareWrite? TakeWrite()
    {
        if (hasEnded || partition is null)
            return null;
        foreach (ShareLoss loss in partition.TakeLosses())
            losses.Add(key.GroupId, log.Name, loss, Limits);
        return partition.TakeWrite();
    }

    private void ChangeAndSave(Action change)
    {
        Change(change);
        Changed();
    }

    private void Changed()
    {
        Save();
        Watchers.Wake();
    }

    private bool IsLeaseEnding()
    {
        lock (gate)
            return lease!.IsEnding(NowMs);
    }

    private bool HasRecords()
    {
        ShareSettings group = settings.Of(key.GroupId);
        lock (gate)
            return partition!.FindWork(1, group.Limits)?.First < new ShareLogReader(log, group).End;
    }

    // Returns the confirmation that is running, and begins one if necessary; null if the lease needs none.
    private (Task<ErrorCode> Outcome, long AskedMs)? Confirm()
    {
        TaskCompletionSource<ErrorCode> outcome;
        (long, int) saved;
        long nowMs = NowMs;
        lock (gate)
        {
            if (hasEnded || lease?.NeedsRenewal(nowMs) != true)
                return null;
            if (confirmation is not null)
                return confirmation;
            outcome = new TaskCompletionSource<ErrorCode>(TaskCreationOptions.RunContinuationsAsynchronously);
            (confirmation, saved) = ((outcome.Task, nowMs), lease.Saved);
        }

        _ = RenewAsync(saved, nowMs, outcome);
        return (outcome.Task, nowMs);
    }

    private async Task RenewAsync((long, int) saved, long askedMs, TaskCompletionSource<ErrorCode> outcome)
    {
        var answer = new ShareStateAnswer(ErrorCode.UnknownServerError);
        try
        {
            answer = await loader.ConfirmAsync(key, log, IsSame);
        }
        finally
        {
            bool wakes;
            lock (gate)
            {
                // A fetch that is woken reads all of its partitions, and most confirmations are those of idle ones.
                (confirmation, wakes, isWithheld) = (null, isWithheld, false);
                if (answer.State is { } state)
                    lease!.Renew((state.StartOffset, state.CompleteCount), askedMs, NowMs);
            }

            if (!GoesOnAfter(answer.Error))
                End();
            outcome.SetResult(answer.Error);
            if (wakes)
                Watchers.Wake();
        }

        bool IsSame(ShareState summary)
        {
            lock (gate)
                return lease!.Matches(summary, saved);
        }
    }

    // Otherwise the state belongs to another leader, or was replaced or deleted.
    private static bool GoesOnAfter(ErrorCode error) => error is ErrorCode.None or ErrorCode.CoordinatorNotAvailable;

    // The coordinator would accept the write for a new state with the same epoch, and move its start.
    private async Task<ErrorCode> WriteAsync(ShareWrite write)
    {
        if (IsLeaseEnding() && Confirm() is { } running && await running.Outcome is not ErrorCode.None and var refusal)
            return refusal;
        long askedMs = NowMs;
        lock (gate)
        {
            if (hasEnded)
                return ErrorCode.NotLeaderOrFollower;
            lease!.Sending(write);
        }

        ShareStateAnswer answer = await states.AskAsync(
            new WriteShareState(key, lease.StateEpoch, leaderEpoch, write.StartOffset, write.CompleteCount, write.Batches)
        );
        if (answer.Error != ErrorCode.None)
            return SharePartitionLoader.ErrorOf(answer.Error);
        lock (gate)
            lease.Renew((write.StartOffset, write.CompleteCount), askedMs, NowMs);
        return ErrorCode.None;
    }

    // One write at a time. The next one has everything that has changed meanwhile.
    private async Task SaveAllAsync(ShareWrite first)
    {
        try
        {
            for (ShareWrite? write = first; write is not null; )
                write = await SaveAsync(write);
        }
        catch
        {
            // Acknowledgements would wait for ever.
            End();
            throw;
        }
        finally
        {
            work.End();
        }
    }

    // Returns the next write.
    private async Task<ShareWrite?> SaveAsync(ShareWrite write)
    {
        ErrorCode error = await WriteAsync(write);
        bool goesOn = GoesOnAfter(error);
        List<TaskCompletionSource<ErrorCode>>? waiting = null;
        ShareWrite? next = Change(() =>
        {
            hasEnded |= !goesOn;
            partition!.WriteEnded(error == ErrorCode.None);
            // Those of the acknowledgements may have expired meanwhile.
            ExpireDue();
            awaitingWrite.Remove(write.Number, out waiting);
            return TakeWrite();
        });
        foreach (TaskCompletionSource<ErrorCode> each in waiting ?? [])
            each.TrySetResult(error);
        CopyDeadLetters();
        Watchers.Wake();
        if (!goesOn)
            End();
        return next;
    }

    // Called under the lock.
    private void ExpireDue()
    {
        ExpiredLocks += partition!.ExpireLocks(NowMs, Limits);
        partition.EndWaits(NowMs);
        if (partition.NextExpiryMs is { } next)
            ExpireAt(next);
    }

    // Called under the lock. The timer may fire too early for locks that were given back or extended: that costs less than to set it each
    // time.
    private void ExpireAt(long timeMs)
    {
        if (hasEnded || timeMs >= expiresAtMs)
            return;
        expiresAtMs = timeMs;
        expiry ??= scheduler.Time.CreateTimer(
            static self => ((HostedSharePartition)self!).Expire(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        expiry.Change(TimeSpan.FromMilliseconds(Math.Max(1, timeMs - NowMs)), Timeout.InfiniteTimeSpan);
    }

    private void Expire()
    {
        lock (gate)
        {
            if (hasEnded)
                return;
            expiresAtMs = long.MaxValue;
            ExpireDue();
        }

        Changed();
    }

    private void CopyDeadLetters()
    {
        lock (gate)
        {
            if (hasEnded || !partition!.DeadLetters.Any())
                return;
            copier ??= new DeadLetterCopier(this, deadLetters, settings, scheduler);
        }

        // One that fails has its own pace.
        if (copier.Failure is null)
            copier.Wake();
    }
}
